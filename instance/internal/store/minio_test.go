package store_test

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/internal/store"
	"cnmsql.co/operator/instance/internal/store/storetest"
	"cnmsql.co/operator/instance/pki/pkitest"
	"cnmsql.co/operator/instance/protocol"
)

// The server has TLS from a private CA, a bucket with a dot in its name, and no region.
func TestAnS3CompatibleServer(t *testing.T) {
	base := storetest.MinIO(t)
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
	t.Run("accepts other settings", func(t *testing.T) {
		for _, change := range []func(*protocol.S3){
			func(c *protocol.S3) { c.SignatureV2 = true },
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
	t.Run("never reports a failure as absence", func(t *testing.T) {
		everyCallFails(t, with(t, func(c *protocol.S3) { c.SecretAccessKey = "wrong" }), protocol.CauseStoreAccessDenied)
		everyCallFails(t, with(t, func(c *protocol.S3) { c.AccessKeyID = "unknown" }), protocol.CauseStoreAccessDenied)
		everyCallFails(t, with(t, func(c *protocol.S3) { c.Bucket = "no.bucket" }), protocol.CauseBucketNotFound)
		everyCallFails(t, with(t, func(c *protocol.S3) { c.CA = string(pkitest.New(t, "other").Certificate) }), protocol.CauseStoreUntrusted)
	})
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
