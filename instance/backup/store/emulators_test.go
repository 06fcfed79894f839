package store_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/sas"
	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
	"cnmsql.co/operator/internal/testing/tokentest"
)

func TestFakeGCSServer(t *testing.T) {
	base := storetest.FakeGCS(t)
	with := func(change func(*protocol.GCS)) store.Store {
		c := *base.GCS
		change(&c)
		return hurried(t, protocol.Store{GCS: &c})
	}
	other, err := googleKey()
	must(t, err)
	everyCallFails(t, with(func(c *protocol.GCS) { c.ServiceAccountKey = tokentest.KeyFile(other, c.Endpoint) }), protocol.CauseStoreAccessDenied)
	everyCallFails(t, with(func(c *protocol.GCS) { c.Bucket = "no.bucket" }), protocol.CauseBucketNotFound)
	everyCallFails(t, with(func(c *protocol.GCS) { c.CA = "" }), protocol.CauseStoreUntrusted)
}

func TestAzurite(t *testing.T) {
	base := storetest.Azurite(t)
	with := func(change func(*protocol.Azure)) store.Store {
		c := *base.Azure
		change(&c)
		return hurried(t, protocol.Store{Azure: &c})
	}
	withSAS := func(permissions string, lifetime time.Duration) store.Store {
		key, err := container.NewSharedKeyCredential(base.Azure.Account, base.Azure.StorageKey)
		must(t, err)
		token, err := sas.BlobSignatureValues{
			ContainerName: base.Azure.Container, Permissions: permissions, ExpiryTime: time.Now().Add(lifetime).UTC(),
		}.SignWithSharedKey(key)
		must(t, err)
		return with(func(c *protocol.Azure) { c.StorageKey, c.SASToken = "", token.Encode() })
	}
	t.Run("accepts each credential", func(t *testing.T) {
		authority, ca := storetest.Serve(t, &tokentest.Service{})
		azureIdentity(t, authority)
		for _, s := range []store.Store{
			withSAS("rwdl", time.Hour),
			with(func(c *protocol.Azure) { c.StorageKey, c.WorkloadIdentity, c.CA = "", true, c.CA+ca }),
			with(func(c *protocol.Azure) { c.CA, c.InsecureSkipVerify, c.AccessTier = "", true, "Cool" }),
		} {
			checkAccess(t, s)
			checkRanges(t, s)
			must(t, s.Put(t.Context(), "other/a b+c", []byte("x"), store.PutOptions{Bulk: true, Immutable: true}))
			wantKeys(t, s, "other/", store.Shallow, "other/a b+c")
			must(t, s.Delete(t.Context(), "other/a b+c"))
		}
	})
	t.Run("lists more than a page", func(t *testing.T) {
		s := open(t, base)
		var keys, directories []string
		var writers errgroup.Group
		writers.SetLimit(8)
		for i := range 1100 {
			key := fmt.Sprintf("many/%04d/k", i)
			keys, directories = append(keys, key), append(directories, key[:len(key)-1])
			writers.Go(func() error { return s.Put(t.Context(), key, nil, store.PutOptions{}) })
		}
		must(t, writers.Wait())
		wantKeys(t, s, "many/", store.Recursive, keys...)
		wantKeys(t, s, "many/", store.Shallow, directories...)
	})
	t.Run("never reports a failure as absence", func(t *testing.T) {
		wantCause(t, store.CheckAccess(t.Context(), withSAS("rl", time.Hour), "k"), protocol.CauseStoreAccessDenied)
		everyCallFails(t, withSAS("rwdl", -time.Hour), protocol.CauseStoreAccessDenied)
		everyCallFails(t, with(func(c *protocol.Azure) { c.StorageKey = "d3Jvbmc=" }), protocol.CauseStoreAccessDenied)
		everyCallFails(t, with(func(c *protocol.Azure) { c.Container = "absent" }), protocol.CauseBucketNotFound)
		everyCallFails(t, with(func(c *protocol.Azure) { c.CA = string(pkitest.New(t, "other").Certificate) }), protocol.CauseStoreUntrusted)
	})
}
