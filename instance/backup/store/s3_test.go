package store_test

import (
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

func refuse(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>request %s</Message><RequestId>%[2]s</RequestId></Error>", code, rand.Text())
}

func mock(t *testing.T, handle http.HandlerFunc) *protocol.S3 {
	server := httptest.NewServer(handle)
	t.Cleanup(server.Close)
	return &protocol.S3{Endpoint: server.URL, Bucket: "bucket", PathStyle: true, AccessKeyID: "id", SecretAccessKey: "secret"}
}

func openMock(t *testing.T, c *protocol.S3) store.Store {
	return store.Hurry(open(t, protocol.Store{S3: c}), time.Minute)
}

func TestS3ErrorsHaveACauseAndAStableMessage(t *testing.T) {
	for _, tc := range []struct {
		status int
		code   string
		want   protocol.Cause
	}{
		{403, "AccessDenied", protocol.CauseStoreAccessDenied},
		{400, "ExpiredToken", protocol.CauseStoreAccessDenied},
		{404, "NoSuchBucket", protocol.CauseBucketNotFound},
		{404, "", protocol.CauseStoreMisconfigured}, // a proxy's page
		{301, "PermanentRedirect", protocol.CauseStoreMisconfigured},
		{507, "XMinioStorageFull", protocol.CauseStoreFull},
		{503, "SlowDown", protocol.CauseStoreUnreachable},
	} {
		s := openMock(t, mock(t, func(w http.ResponseWriter, _ *http.Request) { refuse(w, tc.status, tc.code) }))
		everyCallFails(t, s, tc.want)
		if a, b := s.Delete(t.Context(), "k"), s.Delete(t.Context(), "k"); a.Error() != b.Error() {
			t.Errorf("%v\n%v", a, b)
		}
	}
}

func TestAWrongRegionIsReportedWithTheRightOne(t *testing.T) {
	s := openMock(t, mock(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
		refuse(w, http.StatusMovedPermanently, "PermanentRedirect")
	}))
	if err := s.Delete(t.Context(), "k"); err == nil || !strings.Contains(err.Error(), "set region to eu-west-1") {
		t.Error(err)
	}
}

func TestAPutCarriesTheEndpointsPathAndTheConfiguredHeaders(t *testing.T) {
	seen := make(chan *http.Request, 1)
	c := mock(t, func(_ http.ResponseWriter, r *http.Request) { seen <- r })
	c.Endpoint, c.ServerSideEncryption, c.StorageClass, c.SessionToken = c.Endpoint+"/gateway/s3/", "aws:kms:arn:key", "STANDARD_IA", "token"
	s := open(t, protocol.Store{S3: c, Path: "p"})
	for bulk, class := range map[bool]string{true: "STANDARD_IA", false: ""} {
		must(t, s.Put(t.Context(), "k", []byte("x"), store.PutOptions{Bulk: bulk}))
		r := <-seen
		for name, want := range map[string]string{
			"X-Amz-Storage-Class": class, "X-Amz-Server-Side-Encryption": "aws:kms", "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id": "arn:key",
			"X-Amz-Security-Token": "token", "Content-Md5": "ndTkYSaMgDT1yFZOFVxnpg==", "Content-Length": "1",
		} {
			if got := r.Header.Get(name); got != want || r.RequestURI != "/gateway/s3/bucket/p/k" {
				t.Errorf("%s has %s: %q", r.RequestURI, name, got)
			}
		}
	}
}

func TestAServerWithoutConditionalPutsIsProbedOnce(t *testing.T) {
	var refused, stored atomic.Int32
	s := openMock(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("If-None-Match") != "" {
			refused.Add(1)
			refuse(w, http.StatusNotImplemented, "NotImplemented")
		} else if body, _ := io.ReadAll(r.Body); string(body) == "x" {
			stored.Add(1)
		}
	}))
	for range 3 {
		must(t, s.Put(t.Context(), "k", []byte("x"), store.PutOptions{Immutable: true}))
	}
	if refused.Load() != 1 || stored.Load() != 3 {
		t.Errorf("%d refused, %d stored", refused.Load(), stored.Load())
	}
}

func TestAPutWhoseResponseWasLostSucceeds(t *testing.T) {
	var stored atomic.Bool
	s := openMock(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodGet:
			io.WriteString(w, "x")
		case stored.Swap(true):
			refuse(w, http.StatusPreconditionFailed, "PreconditionFailed")
		default:
			panic(http.ErrAbortHandler)
		}
	}))
	must(t, s.Put(t.Context(), "k", []byte("x"), store.PutOptions{Immutable: true}))
}

func TestALargeUploadAsksForConsentOnlyAfterABrokenConnection(t *testing.T) {
	var denied atomic.Bool
	s := openMock(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
		switch asks := r.Header.Get("Expect") != ""; {
		case asks:
			refuse(w, http.StatusForbidden, "InvalidAccessKeyId")
		case denied.Load():
			panic(http.ErrAbortHandler)
		default:
			_, _ = io.Copy(io.Discard, r.Body)
		}
	}))
	data := make([]byte, 4<<20)
	must(t, s.Put(t.Context(), "k", data, store.PutOptions{}))
	denied.Store(true)
	if err := s.Put(t.Context(), "k", data, store.PutOptions{}); protocol.CauseOf(err) != protocol.CauseStoreAccessDenied {
		t.Errorf("got %v, want the refusal", err)
	}
}

func TestAListingIsCompleteOrAnError(t *testing.T) {
	page := func(key string, truncated bool) string {
		return fmt.Sprintf("<ListBucketResult><IsTruncated>%t</IsTruncated><Contents><Key>%s</Key></Contents></ListBucketResult>", truncated, key)
	}
	for name, tc := range map[string]struct {
		byMarker map[string]string
		want     []string
	}{
		"the server ignores version 2": {map[string]string{"": page("a", true), "a": page("b/", true), "b/": page("c", false)}, []string{"a", "c"}},
		"it repeats a page":            {map[string]string{"": page("a", true), "a": page("a", true)}, nil},
		"it is a web console":          {map[string]string{"": "<html></html>"}, nil},
		"a page is cut off":            {map[string]string{"": page("a", true), "a": page("b", false)[:40]}, nil},
	} {
		s := openMock(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
			io.WriteString(w, tc.byMarker[r.URL.Query().Get("marker")])
		}))
		if got, err := list(t.Context(), s, "", store.Recursive); (err != nil) != (tc.want == nil) || err == nil && !slices.Equal(got, tc.want) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

func TestAStalledOrBrokenConnectionIsAnError(t *testing.T) {
	release := make(chan struct{})
	defer close(release)
	for name, handle := range map[string]http.HandlerFunc{
		"no response": func(http.ResponseWriter, *http.Request) { <-release },
		"half a body": func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, "half")
			w.(http.Flusher).Flush()
			<-release
		},
		"a short body": func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Length", "9") },
	} {
		s := store.Hurry(open(t, protocol.Store{S3: mock(t, handle)}), 50*time.Millisecond)
		_, err := read(t.Context(), s, "k", store.Range{})
		wantCause(t, err, protocol.CauseStoreUnreachable)
		if name == "no response" {
			everyCallFails(t, s, protocol.CauseStoreUnreachable)
		}
	}
}

func TestRoleCredentialsComeFromWebIdentityOrTheMetadataService(t *testing.T) {
	expires := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch token := r.FormValue("WebIdentityToken"); {
		case token == "revoked":
			w.WriteHeader(http.StatusForbidden)
			io.WriteString(w, `<ErrorResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><Error><Code>AccessDenied</Code></Error></ErrorResponse>`)
		case token != "":
			fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>
				<AccessKeyId>web</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>%s</Expiration>
				</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, expires)
		case strings.HasSuffix(r.URL.Path, "/the-role"):
			fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":"node","SecretAccessKey":"s","Token":"t","Expiration":%q}`, expires)
		default:
			io.WriteString(w, "the-role")
		}
	}))
	defer service.Close()
	t.Setenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "")
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", "")
	for token, id := range map[string]string{"": "node", "valid": "web", "revoked": ""} {
		file := ""
		if token != "" {
			file = filepath.Join(t.TempDir(), "token")
			must(t, os.WriteFile(file, []byte(token), 0o600))
		}
		t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", file)
		c := mock(t, func(_ http.ResponseWriter, r *http.Request) {
			if got := r.Header.Get("Authorization"); !strings.Contains(got, "Credential="+id+"/") || r.Header.Get("X-Amz-Security-Token") != "t" {
				t.Errorf("token %q: %s", token, got)
			}
		})
		c.AccessKeyID, c.SecretAccessKey, c.IAMRole = "", "", true
		s := openMock(t, c)
		store.UseRoleEndpoint(s, service.URL)
		wantCause(t, s.Delete(t.Context(), "k"), map[string]protocol.Cause{"revoked": protocol.CauseStoreAccessDenied}[token])
	}
}

// Open makes no request, so these addresses are only compared.
func TestTheBucketsAddressFollowsTheSettings(t *testing.T) {
	for want, c := range map[string]protocol.S3{
		"https://s3.us-east-1.amazonaws.com/bucket":     {Bucket: "bucket", PathStyle: true},
		"https://bucket.s3.cn-north-1.amazonaws.com.cn": {Bucket: "bucket", Region: "cn-north-1"},
		"https://s3.example/my.bucket":                  {Bucket: "my.bucket", Endpoint: "s3.example:443"},
		"http://bucket.s3.example:9000/x":               {Bucket: "bucket", Endpoint: "http://s3.example:9000/x/"},
		"http://[::1]:9000/bucket":                      {Bucket: "bucket", Endpoint: "http://[::1]:9000"},
	} {
		c.AccessKeyID, c.SecretAccessKey = "id", "secret"
		if got := store.BucketURL(open(t, protocol.Store{S3: &c})); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestBadSettingsAreRefusedWithTheFieldAndWithoutSecrets(t *testing.T) {
	for field, change := range map[string]func(*protocol.Store){
		"credentials: set":     func(c *protocol.Store) { c.S3.AccessKeyID, c.S3.SecretAccessKey = "", "" }, // no role unless requested
		"credentials: a value": func(c *protocol.Store) { c.S3.SecretAccessKey += "\n" },
		"endpoint":             func(c *protocol.Store) { c.S3.Endpoint = "https://user:hunter2@s3.example" },
		"bucket":               func(c *protocol.Store) { c.S3.Bucket = "a/b/c" },
		"region":               func(c *protocol.Store) { c.S3.Region = "x/y" },
		"serverSideEncryption": func(c *protocol.Store) { c.S3.ServerSideEncryption = "yes" },
		"tls.caBundleSecret":   func(c *protocol.Store) { c.S3.CA = "hunter2" },
		"path":                 func(c *protocol.Store) { c.Path = "a/../b" },
		"set exactly one":      func(c *protocol.Store) { c.Directory = "/d" },
	} {
		c := protocol.Store{S3: &protocol.S3{Endpoint: "https://s3.example", Bucket: "bucket", AccessKeyID: "id", SecretAccessKey: "hunter2"}}
		change(&c)
		_, err := store.Open(c)
		if protocol.CauseOf(err) != protocol.CauseStoreMisconfigured || !strings.HasPrefix(err.Error(), field) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func TestTheBinaryCarriesPublicCAs(t *testing.T) {
	if store.BundledRoots().Equal(x509.NewCertPool()) {
		t.Error("the bundle is empty")
	}
}
