package store_test

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

func TestAnS3CompatibleServer(t *testing.T) {
	checkS3Server(t, storetest.MinIO(t), s3Features{signatureV2: storetest.IsMinIO(t), lifecycle: storetest.IsMinIO(t)})
}

// SeaweedFS accepts a signature of version 2 only for a key that needs no escaping.
func TestSeaweedFS(t *testing.T) {
	checkS3Server(t, seaweedFS(t), s3Features{lifecycle: true, createsBuckets: true})
}

func seaweedFS(t *testing.T) protocol.Store {
	c := storetest.SeaweedFS(t)
	must(t, store.CreateBucket(t.Context(), open(t, c)))
	return c
}

// s3Features are what only some servers have.
type s3Features struct{ signatureV2, lifecycle, createsBuckets bool }

// The server has TLS from a private CA, a bucket with a dot in its name, and no region.
func checkS3Server(t *testing.T, base protocol.Store, has s3Features) {
	with := func(t *testing.T, change func(*protocol.S3)) store.Store {
		c := *base.S3
		change(&c)
		return store.Hurry(open(t, protocol.Store{S3: &c}), time.Minute)
	}
	t.Run("lists 2500 keys in pages of either version", func(t *testing.T) {
		s := open(t, base)
		var keys, directories []string
		var writers errgroup.Group
		writers.SetLimit(16)
		for i := range 2500 {
			key := fmt.Sprintf("many/%04d/k", i)
			keys, directories = append(keys, key), append(directories, key[:len(key)-1])
			writers.Go(func() error { return s.Put(t.Context(), key, nil, store.PutOptions{}) })
		}
		must(t, writers.Wait())
		old := with(t, func(c *protocol.S3) { c.Endpoint = withoutListV2(t, c.Endpoint) })
		for _, s := range []store.Store{s, old} {
			wantKeys(t, s, "many/", store.Recursive, keys...)
			wantKeys(t, s, "many/", store.Shallow, directories...)
		}
	})
	t.Run("lists each directory in order across pages", func(t *testing.T) {
		mysqltest.Extended(t)
		checkNestedPages(t, open(t, base))
	})
	t.Run("accepts other settings", func(t *testing.T) {
		for _, change := range []func(*protocol.S3){
			func(c *protocol.S3) { c.SignatureV2 = has.signatureV2 },
			func(c *protocol.S3) { c.CA, c.InsecureSkipVerify = "", true },
			func(c *protocol.S3) { c.StorageClass = "REDUCED_REDUNDANCY" },
			func(c *protocol.S3) { c.Endpoint = withoutListV2(t, c.Endpoint) }, // plain HTTP signs the payload
		} {
			s := with(t, change)
			must(t, s.Put(t.Context(), "other/a b", []byte("x"), store.PutOptions{Bulk: true}))
			wantKeys(t, s, "other/", store.Shallow, "other/a b")
			must(t, s.Delete(t.Context(), "other/a b"))
		}
	})
	t.Run("does not rely on an endpoint that names the bucket", func(t *testing.T) {
		s := with(t, func(c *protocol.S3) { c.Endpoint += "/" + c.Bucket })
		err := s.Put(t.Context(), "twice/k", nil, store.PutOptions{})
		if err == nil {
			err = store.CheckListed(t.Context(), s, "twice/k")
		}
		wantCause(t, err, protocol.CauseStoreMisconfigured)
	})
	t.Run("works with versioning and Object Lock", func(t *testing.T) { checkLockedBucket(t, *base.S3, has) })
	t.Run("never reports a failure as absence", func(t *testing.T) {
		everyCallFails(t, with(t, func(c *protocol.S3) { c.SecretAccessKey = "wrong" }), protocol.CauseStoreAccessDenied)
		everyCallFails(t, with(t, func(c *protocol.S3) { c.AccessKeyID = "unknown" }), protocol.CauseStoreAccessDenied)
		absent := with(t, func(c *protocol.S3) { c.Bucket = "no.bucket" })
		wantCause(t, store.CheckAccess(t.Context(), absent, "k"), protocol.CauseBucketNotFound)
		if !has.createsBuckets {
			everyCallFails(t, absent, protocol.CauseBucketNotFound)
		}
		everyCallFails(t, with(t, func(c *protocol.S3) { c.CA = string(pkitest.New(t, "other").Certificate) }), protocol.CauseStoreUntrusted)
	})
}

// checkNestedPages has directories whose names sort differently with their slash.
func checkNestedPages(t *testing.T, s store.Store) {
	want, got := map[string][]string{}, map[string][]string{}
	for _, directory := range []string{"nested/a/1", "nested/a-1/1", "nested"} {
		for i := range 550 {
			key := fmt.Sprintf("%s/a.%03d", directory, i)
			want[directory] = append(want[directory], key)
			must(t, s.Put(t.Context(), key, nil, store.PutOptions{}))
		}
	}
	keys, err := list(t.Context(), s, "nested/", store.Recursive)
	for _, key := range keys {
		got[path.Dir(key)] = append(got[path.Dir(key)], key)
	}
	if err != nil || !maps.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the listing of %d keys is incomplete or out of order: %v", len(keys), err)
	}
}

func checkLockedBucket(t *testing.T, c protocol.S3, has s3Features) {
	c.Bucket = "locked"
	s := open(t, protocol.Store{S3: &c, Path: "p"})
	must(t, store.PutBucket(t.Context(), s, "", ""))
	must(t, store.PutBucket(t.Context(), s, "object-lock", `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>
		<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>`))
	must(t, store.CheckAccess(t.Context(), s, "c/k"))
	if versions, err := store.GetBucket(t.Context(), s, "versions"); err != nil || bytes.Contains(versions, []byte("<Key>")) {
		t.Errorf("the check left versions behind: %s, %v", versions, err)
	}
	checkImmutable(t, s)
	// MinIO's shallow listings go on showing a directory whose objects are all deleted, so readers must expect empty ones.
	must(t, s.Delete(t.Context(), "race/key"))
	wantKeys(t, s, "", store.Recursive, "once")
	_, err := read(t.Context(), s, "race/key", store.Range{})
	wantCause(t, err, protocol.CauseObjectMissing)
	if warning, err := store.OldVersions(t.Context(), s, "c/"); warning == "" || err != nil {
		t.Errorf("without a rule: %q, %v", warning, err)
	}
	if !has.lifecycle {
		return // versitygw has no lifecycle rules, and takes a delete marker for an object in a conditional PUT.
	}
	must(t, s.Put(t.Context(), "race/key", []byte("again"), store.PutOptions{Immutable: true}))
	must(t, store.PutBucket(t.Context(), s, "lifecycle", `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>p/</Prefix></Filter>
		<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>
		<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration></Rule></LifecycleConfiguration>`))
	if warning, err := store.OldVersions(t.Context(), s, "c/"); warning != "" || err != nil {
		t.Errorf("with the manual's rule: %q, %v", warning, err)
	}
	if warning := store.Expiry(t.Context(), s, "c/"); warning != "" {
		t.Errorf("with the manual's rule: %q", warning)
	}
	must(t, store.PutBucket(t.Context(), s, "lifecycle", `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>p/</Prefix></Filter>
		<Expiration><Days>7</Days></Expiration></Rule></LifecycleConfiguration>`))
	if store.Expiry(t.Context(), s, "c/") == "" {
		t.Error("a rule that expires current objects got no warning")
	}
}

// withoutListV2 is a plain HTTP proxy to the test's server that rejects ListObjectsV2.
func withoutListV2(t *testing.T, endpoint string) string {
	target, err := url.Parse(endpoint)
	must(t, err)
	proxy, transport := httputil.NewSingleHostReverseProxy(target), &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	proxy.Transport = transport
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("list-type") {
			refuse(w, http.StatusNotImplemented, "NotImplemented")
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	t.Cleanup(transport.CloseIdleConnections)
	return server.URL
}
