package store_test

import (
	"crypto/rand"
	"crypto/rsa"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tokentest"
)

const sasToken = "sv=2022-11-02&sp=rl&sig=hunter2"

var googleKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })

func mockGCS(t *testing.T, handle http.HandlerFunc) (*protocol.GCS, *tokentest.Service) {
	key, err := googleKey()
	must(t, err)
	service := &tokentest.Service{Google: &key.PublicKey, Store: handle}
	endpoint, ca := storetest.Serve(t, service)
	return &protocol.GCS{Endpoint: endpoint, Bucket: "bucket", CA: ca, ServiceAccountKey: tokentest.KeyFile(key, endpoint)}, service
}

func openGCS(t *testing.T, handle http.HandlerFunc) store.Store {
	c, _ := mockGCS(t, handle)
	return hurried(t, protocol.Store{GCS: c})
}

func mockAzure(t *testing.T, handle http.HandlerFunc) *protocol.Azure {
	endpoint, ca := storetest.Serve(t, handle)
	return &protocol.Azure{Endpoint: endpoint, Account: "account", Container: "bucket", CA: ca, SASToken: "?" + sasToken}
}

func openAzure(t *testing.T, handle http.HandlerFunc) store.Store {
	return hurried(t, protocol.Store{Azure: mockAzure(t, handle)})
}

func hurried(t *testing.T, c protocol.Store) store.Store { return store.Hurry(open(t, c), time.Minute) }

func refuseGCS(w http.ResponseWriter, status int, reason string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, `{"error": {"message": "request %s", "errors": [{"reason": %q}]}}`, rand.Text(), reason)
}

// azureIdentity sets what Azure's webhook gives a Pod, and returns the projected token's file.
func azureIdentity(t *testing.T, authority string) string {
	file := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(file, []byte(tokentest.JWT(tokentest.Audience)), 0o600))
	t.Setenv("AZURE_FEDERATED_TOKEN_FILE", file)
	t.Setenv("AZURE_CLIENT_ID", tokentest.ClientID)
	t.Setenv("AZURE_TENANT_ID", tokentest.Tenant)
	t.Setenv("AZURE_AUTHORITY_HOST", authority+"/")
	return file
}

// wantStableFailure requires a cause, the same message twice, and no secret in it.
func wantStableFailure(t *testing.T, s store.Store, want protocol.Cause) {
	t.Helper()
	everyCallFails(t, s, want)
	wantCause(t, store.CheckAccess(t.Context(), s, "k"), want)
	a, b := fmt.Sprint(s.Delete(t.Context(), "k")), fmt.Sprint(s.Delete(t.Context(), "k"))
	if a != b || strings.Contains(a, "hunter2") {
		t.Errorf("%v\n%v", a, b)
	}
}

func TestGCSAndAzureErrorsHaveACauseAndAStableMessage(t *testing.T) {
	for _, tc := range []struct {
		status     int
		gcs, azure string
		want       protocol.Cause
	}{
		{401, "authError", "InvalidAuthenticationInfo", protocol.CauseStoreAccessDenied},
		{403, "forbidden", "AuthorizationPermissionMismatch", protocol.CauseStoreAccessDenied},
		{404, "notFound", "ContainerNotFound", protocol.CauseBucketNotFound},
		{404, "", "", protocol.CauseStoreMisconfigured}, // a proxy's page
		{302, "", "", protocol.CauseStoreMisconfigured},
		{429, "rateLimitExceeded", "", protocol.CauseStoreUnreachable},
		{503, "backendError", "ServerBusy", protocol.CauseStoreUnreachable},
	} {
		wantStableFailure(t, openGCS(t, func(w http.ResponseWriter, _ *http.Request) { refuseGCS(w, tc.status, tc.gcs) }), tc.want)
		wantStableFailure(t, openAzure(t, func(w http.ResponseWriter, _ *http.Request) { refuse(w, tc.status, tc.azure) }), tc.want)
	}
}

func TestAWebPageIsNeitherAListingNorAnUpload(t *testing.T) {
	for _, text := range []string{"<html><body>Welcome</body></html>", "{}", ""} {
		page := func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, text) }
		for _, s := range []store.Store{openGCS(t, page), openAzure(t, page)} {
			_, listErr := list(t.Context(), s, "", store.Shallow)
			for _, err := range []error{listErr, s.Put(t.Context(), "k", nil, store.PutOptions{})} {
				if wantCause(t, err, protocol.CauseStoreMisconfigured); strings.Contains(fmt.Sprint(err), "hunter2") {
					t.Error(err)
				}
			}
		}
	}
}

func TestACloudListingIsCompleteAndOrderedOrAnError(t *testing.T) {
	type page struct{ key, directory, next string }
	for name, tc := range map[string]struct {
		pages map[string]page
		want  protocol.Cause
	}{
		"a directory on two pages": {map[string]page{"": {"a", "b/", "1"}, "1": {"folder/", "b/", "2"}, "2": {"d", "c/", ""}}, ""},
		"a page fails":             {map[string]page{"": {"a", "b/", "1"}}, protocol.CauseStoreUnreachable},
		"a page repeats":           {map[string]page{"": {"a", "b/", "1"}, "1": {"folder/", "b/", "1"}}, protocol.CauseStoreMisconfigured},
		"out of order":             {map[string]page{"": {"c", "d/", "1"}, "1": {"a", "b/", ""}}, protocol.CauseStoreMisconfigured},
	} {
		serve := func(parameter, format string) http.HandlerFunc {
			return func(w http.ResponseWriter, r *http.Request) {
				if p, ok := tc.pages[r.FormValue(parameter)]; ok {
					fmt.Fprintf(w, format, p.key, p.directory, p.next)
				} else {
					w.WriteHeader(http.StatusBadGateway)
				}
			}
		}
		for _, s := range []store.Store{
			openGCS(t, serve("pageToken", `{"kind": "storage#objects", "items": [{"name": %q}], "prefixes": [%q], "nextPageToken": %q}`)),
			openAzure(t, serve("marker", `<EnumerationResults ContainerName="bucket"><Blobs><Blob><Name>%s</Name></Blob>
				<Blob><Name>hierarchical</Name><Properties><ResourceType>directory</ResourceType></Properties></Blob>
				<BlobPrefix><Name>%s</Name></BlobPrefix></Blobs><NextMarker>%s</NextMarker></EnumerationResults>`)),
		} {
			keys, err := list(t.Context(), s, "", store.Shallow)
			if protocol.CauseOf(err) != tc.want || err == nil && fmt.Sprint(keys) != "[a b/ c/ d]" {
				t.Errorf("%s: %v, %v", name, keys, err)
			}
		}
	}
}

func TestAGCSObjectIsMissingOnlyIfTheResponseOrAListingShowsThat(t *testing.T) {
	for _, tc := range []struct {
		text, listing string
		want          protocol.Cause
	}{
		{"No such object: bucket/k", "unused", protocol.CauseObjectMissing},
		{"Not Found", `{"kind": "storage#objects", "items": [{"name": "k2"}]}`, protocol.CauseObjectMissing},
		{"Not Found", `{"kind": "storage#objects", "items": [{"name": "k"}]}`, protocol.CauseStoreUnreachable},
		{"Not Found", `{"kind": "storage#objects", "nextPageToken": "1"}`, protocol.CauseStoreUnreachable},
	} {
		_, err := read(t.Context(), openGCS(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Has("prefix") {
				io.WriteString(w, tc.listing)
			} else {
				http.Error(w, tc.text, http.StatusNotFound)
			}
		}), "k", store.Range{})
		wantCause(t, err, tc.want)
	}
}

func TestALockedCloudStoreAcceptsOnlyTheSameContentAgain(t *testing.T) {
	locked := func(refusal func(http.ResponseWriter)) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				io.WriteString(w, "first")
			} else {
				refusal(w)
			}
		}
	}
	for _, s := range []store.Store{
		openGCS(t, locked(func(w http.ResponseWriter) { refuseGCS(w, 403, "retentionPolicyNotMet") })),
		openAzure(t, locked(func(w http.ResponseWriter) { refuse(w, 409, "BlobImmutableDueToPolicy") })),
	} {
		must(t, s.Put(t.Context(), "k", []byte("first"), store.PutOptions{}))
		wantCause(t, s.Put(t.Context(), "k", []byte("other"), store.PutOptions{}), protocol.CauseStoreLocked)
		wantCause(t, s.Put(t.Context(), "k", []byte("other"), store.PutOptions{Immutable: true}), protocol.CauseObjectExists)
		wantCause(t, s.Delete(t.Context(), "k"), protocol.CauseStoreLocked)
		if got, err := read(t.Context(), s, "k", store.Range{Offset: 1, Length: 2}); got != "ir" || err != nil {
			t.Errorf("a range that the server ignores: %q, %v", got, err)
		}
	}
}

func TestTheGCSAccessCheckNeedsWritingAndDeleting(t *testing.T) {
	for denied, want := range map[string]protocol.Cause{"": "", "POST": protocol.CauseStoreAccessDenied, "DELETE": protocol.CauseStoreAccessDenied} {
		wantCause(t, store.CheckAccess(t.Context(), openGCS(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Method == denied:
				refuseGCS(w, 403, "forbidden")
			case r.Method == http.MethodPost:
				refuseGCS(w, 400, "invalid")
			case r.URL.Query().Has("prefix"):
				io.WriteString(w, `{"kind": "storage#objects"}`)
			default:
				refuseGCS(w, 404, "notFound")
			}
		}), "k"), want)
	}
}

func TestACloudStorageClassAppliesOnlyToBulkData(t *testing.T) {
	var cold atomic.Int32
	handle := func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"storageClass":"COLDLINE"`) || r.Header.Get("X-Ms-Access-Tier") == "Cold" {
			cold.Add(1)
		}
		w.WriteHeader(http.StatusCreated)
		io.WriteString(w, `{"kind": "storage#object"}`)
	}
	gcs, _ := mockGCS(t, handle)
	azure := mockAzure(t, handle)
	gcs.StorageClass, azure.AccessTier = "COLDLINE", "Cold"
	for _, c := range []protocol.Store{{GCS: gcs}, {Azure: azure}} {
		for _, bulk := range []bool{false, true} {
			must(t, open(t, c).Put(t.Context(), "k", []byte("x"), store.PutOptions{Bulk: bulk}))
			if got := cold.Swap(0) == 1; got != bulk {
				t.Errorf("bulk %v, class sent %v", bulk, got)
			}
		}
	}
}

func TestOnlyAGCSRuleThatDeletesAllOldVersionsEndsTheWarning(t *testing.T) {
	for condition, warns := range map[string]bool{
		`"daysSinceNoncurrentTime": 7`:                          false,
		`"isLive": false, "age": 7, "matchesPrefix": ["c/"]`:    false,
		`"daysSinceNoncurrentTime": 7, "matchesPrefix": ["d/"]`: true,
		`"isLive": false, "numNewerVersions": 2`:                true,
		`"age": 7`:                                              true,
	} {
		warning, err := store.OldVersions(t.Context(), openGCS(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"kind": "storage#bucket", "versioning": {"enabled": true},
				"lifecycle": {"rule": [{"action": {"type": "Delete"}, "condition": {%s}}]}}`, condition)
		}), "c/")
		if err != nil || (warning != "") != warns {
			t.Errorf("%s: %q, %v", condition, warning, err)
		}
	}
	warning, err := store.OldVersions(t.Context(), openGCS(t, func(w http.ResponseWriter, _ *http.Request) { refuseGCS(w, 403, "forbidden") }), "c/")
	if warning != "" || err != nil {
		t.Errorf("without the permission: %q, %v", warning, err)
	}
}

// tokenStores are a store for each kind of token. intercept may answer in the place of the token service.
func tokenStores(t *testing.T, intercept func(http.ResponseWriter) bool) (map[string]protocol.Store, *tokentest.Service) {
	gcs, service := mockGCS(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusAccepted) })
	issuer := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !intercept(w) {
			service.ServeHTTP(w, r)
		}
	})
	authority, _ := storetest.Serve(t, issuer) // All such servers have the same certificate.
	metadata := httptest.NewServer(issuer)
	t.Cleanup(metadata.Close)
	t.Setenv("GCE_METADATA_HOST", metadata.Listener.Addr().String())
	azureIdentity(t, authority)
	key, _ := googleKey()
	gcs.ServiceAccountKey = tokentest.KeyFile(key, authority)
	return map[string]protocol.Store{
		"Google key":      {GCS: gcs},
		"Google identity": {GCS: &protocol.GCS{Endpoint: gcs.Endpoint, Bucket: "bucket", CA: gcs.CA, WorkloadIdentity: true}},
		"Azure identity":  {Azure: &protocol.Azure{Endpoint: gcs.Endpoint, Account: "account", Container: "bucket", CA: gcs.CA, WorkloadIdentity: true}},
	}, service
}

func TestATokenIsSharedUntilTheStoreRejectsIt(t *testing.T) {
	stores, service := tokenStores(t, func(http.ResponseWriter) bool { return false })
	for name, c := range stores {
		s, before := open(t, c), service.Issued()
		for round := 1; round <= 2; round++ {
			var callers errgroup.Group
			for range 4 {
				callers.Go(func() error { return s.Delete(t.Context(), "k") })
			}
			if err := callers.Wait(); err != nil || service.Issued()-before != round {
				t.Errorf("%s: %d tokens in %d rounds: %v", name, service.Issued()-before, round, err)
			}
			service.Revoke()
		}
	}
}

func TestAnExpiredTokenIsReplaced(t *testing.T) {
	var fetched atomic.Int32
	stores, _ := tokenStores(t, func(w http.ResponseWriter) bool {
		fmt.Fprintf(w, `{"access_token": "t%d", "expires_in": 0}`, fetched.Add(1))
		return true
	})
	c := stores["Google identity"]
	c.GCS.Endpoint, _ = storetest.Serve(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	s := open(t, c)
	must(t, s.Delete(t.Context(), "k"))
	must(t, s.Delete(t.Context(), "k"))
	if fetched.Load() != 2 {
		t.Errorf("%d tokens", fetched.Load())
	}
}

func TestAFailureOfTheTokenServiceHasItsCause(t *testing.T) {
	for status, want := range map[int]protocol.Cause{
		400: protocol.CauseStoreAccessDenied, 404: protocol.CauseStoreAccessDenied,
		503: protocol.CauseStoreUnreachable, 200: protocol.CauseStoreUnreachable,
	} {
		stores, _ := tokenStores(t, func(w http.ResponseWriter) bool {
			w.WriteHeader(status)
			fmt.Fprintf(w, `{"error": "invalid_client", "error_codes": [700213], "error_description": "%s"}`, rand.Text())
			return true
		})
		for _, c := range stores {
			wantStableFailure(t, hurried(t, c), want)
		}
	}
}

func TestInsecureSkipVerifyDoesNotApplyToTheTokenService(t *testing.T) {
	c, _ := mockGCS(t, nil)
	c.CA, c.InsecureSkipVerify = "", true
	wantCause(t, hurried(t, protocol.Store{GCS: c}).Delete(t.Context(), "k"), protocol.CauseStoreUntrusted)
}

func TestAnAzureIdentityFollowsItsProjectedToken(t *testing.T) {
	stores, _ := tokenStores(t, func(http.ResponseWriter) bool { return false })
	s, file := hurried(t, stores["Azure identity"]), os.Getenv("AZURE_FEDERATED_TOKEN_FILE")
	must(t, os.WriteFile(file, []byte(tokentest.JWT("another audience")), 0o600))
	wantCause(t, s.Delete(t.Context(), "k"), protocol.CauseStoreAccessDenied)
	must(t, os.WriteFile(file, []byte(tokentest.JWT(tokentest.Audience)), 0o600))
	must(t, s.Delete(t.Context(), "k"))

	t.Setenv("AZURE_FEDERATED_TOKEN_FILE", "") // a Pod that the webhook has not seen
	wantStableFailure(t, hurried(t, stores["Azure identity"]), protocol.CauseStoreAccessDenied)
}

func TestAnExpiredSASTokenIsNamed(t *testing.T) {
	c := mockAzure(t, func(w http.ResponseWriter, _ *http.Request) { refuse(w, 403, "AuthenticationFailed") })
	c.SASToken += "&se=2020-01-02T03%3A04Z"
	if err := open(t, protocol.Store{Azure: c}).Delete(t.Context(), "k"); !strings.Contains(fmt.Sprint(err), "2020-01-02T03:04:00Z") {
		t.Error(err)
	}
}

// Open makes no request.
func TestTheDefaultEndpointsAreThePublicServices(t *testing.T) {
	for want, c := range map[string]protocol.Store{
		"https://storage.googleapis.com":        {GCS: &protocol.GCS{Bucket: "bucket", WorkloadIdentity: true}},
		"https://account.blob.core.windows.net": {Azure: &protocol.Azure{Account: "account", Container: "bucket", WorkloadIdentity: true}},
	} {
		if got := store.CloudURL(open(t, c)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestBadCloudSettingsAreRefusedWithTheFieldAndWithoutSecrets(t *testing.T) {
	key, err := googleKey()
	must(t, err)
	gcs := func(file string) protocol.Store {
		return protocol.Store{GCS: &protocol.GCS{Bucket: "bucket", ServiceAccountKey: file}}
	}
	azure := func(c protocol.Azure) protocol.Store {
		c.Account, c.Container = "account", "bucket"
		return protocol.Store{Azure: &c}
	}
	valid := tokentest.KeyFile(key, "https://127.0.0.1")
	for _, tc := range []struct {
		field string
		store protocol.Store
	}{
		{"credentials:", gcs("")},
		{"credentials.serviceAccountKey:", gcs("hunter2")},
		{"credentials.serviceAccountKey:", gcs(`{"type": "external_account", "credential_source": {"executable": {"command": "hunter2"}}}`)},
		{"credentials.serviceAccountKey:", gcs(strings.Replace(valid, "service_account", "impersonated_service_account", 1))},
		{"credentials.serviceAccountKey:", gcs(`{"type": "service_account", "client_email": "a@b", "private_key": "hunter2"}`)},
		{"credentials.serviceAccountKey:", gcs(tokentest.KeyFile(key, "file:///hunter2"))},
		{"bucket:", protocol.Store{GCS: &protocol.GCS{Bucket: "a/../b", WorkloadIdentity: true}}},
		{"endpoint:", protocol.Store{GCS: &protocol.GCS{Bucket: "bucket", Endpoint: "http://127.0.0.1", WorkloadIdentity: true}}},
		{"credentials:", azure(protocol.Azure{})},
		{"credentials:", azure(protocol.Azure{SASToken: sasToken, WorkloadIdentity: true})},
		{"credentials.storageKey:", azure(protocol.Azure{StorageKey: "AccountName=account;AccountKey=hunter2"})},
		{"credentials.sasToken:", azure(protocol.Azure{SASToken: "https://127.0.0.1/bucket?" + sasToken})},
		{"credentials.sasToken:", azure(protocol.Azure{SASToken: "hunter2"})},
		{"endpoint:", azure(protocol.Azure{SASToken: sasToken, Endpoint: "https://127.0.0.1/?" + sasToken})},
		{"tls.caBundleSecret", azure(protocol.Azure{SASToken: sasToken, CA: "hunter2"})},
		{"storageAccount:", protocol.Store{Azure: &protocol.Azure{Account: "a/b", Container: "bucket", SASToken: sasToken}}},
		{"set exactly one", protocol.Store{GCS: gcs(valid).GCS, Directory: "/"}},
	} {
		_, err := store.Open(tc.store)
		if text := fmt.Sprint(err); protocol.CauseOf(err) != protocol.CauseStoreMisconfigured || !strings.HasPrefix(text, tc.field) || strings.Contains(text, "hunter2") {
			t.Errorf("%s %v", tc.field, err)
		}
	}
}
