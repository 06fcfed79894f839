package store_test

import (
	"context"
	"errors"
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

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// provider is a bucket that answers 403 for an absent object, as Ceph does.
type provider struct {
	mu      sync.Mutex
	objects map[string]string
	// refuses returns a status other than 0 to refuse a request for an object.
	refuses func(method string, present bool) (status int, code string)
	listed  func()
}

func (p *provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	key := strings.TrimPrefix(r.URL.Path, "/bucket/")
	if key == "" {
		if p.listed != nil {
			p.listed()
		}
		io.WriteString(w, "<ListBucketResult>")
		for key := range p.objects {
			if strings.HasPrefix(key, r.URL.Query().Get("prefix")) {
				fmt.Fprintf(w, "<Contents><Key>%s</Key></Contents>", key)
			}
		}
		io.WriteString(w, "</ListBucketResult>")
		return
	}
	content, present := p.objects[key]
	if p.refuses != nil {
		if status, code := p.refuses(r.Method, present); status != 0 {
			refuse(w, status, code)
			return
		}
	}
	switch {
	case r.Method == http.MethodPut:
		body, _ := io.ReadAll(r.Body)
		p.objects[key] = string(body)
	case !present:
		refuse(w, http.StatusForbidden, "AccessDenied")
	case r.Method == http.MethodDelete:
		delete(p.objects, key)
	default:
		io.WriteString(w, content)
	}
}

func (p *provider) open(t *testing.T) store.Store { return openMock(t, mock(t, p.ServeHTTP)) }

func denying(denied string) func(string, bool) (int, string) {
	return func(method string, _ bool) (int, string) {
		return map[string]int{denied: http.StatusForbidden}[method], "AccessDenied"
	}
}

func TestA403ForAnAbsentObjectMeansMissing(t *testing.T) {
	s := (&provider{objects: map[string]string{"key.longer": "x"}}).open(t)
	_, err := read(t.Context(), s, "key", store.Range{})
	wantCause(t, err, protocol.CauseObjectMissing)
	must(t, s.Delete(t.Context(), "key"))

	unreadable := &provider{objects: map[string]string{"key": "x"}, refuses: denying(http.MethodGet)}
	_, err = read(t.Context(), unreadable.open(t), "key", store.Range{})
	wantCause(t, err, protocol.CauseStoreAccessDenied)

	late := &provider{objects: map[string]string{}}
	late.listed = func() { late.objects["key"] = "stored meanwhile" }
	if got, err := read(t.Context(), late.open(t), "key", store.Range{}); err != nil || got != "stored meanwhile" {
		t.Errorf("%q, %v", got, err)
	}

	outage := openMock(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
		refuse(w, map[bool]int{true: http.StatusServiceUnavailable, false: http.StatusForbidden}[r.URL.Query().Has("prefix")], "")
	}))
	_, err = read(t.Context(), outage, "key", store.Range{})
	wantCause(t, err, protocol.CauseStoreUnreachable)
}

func TestABucketThatRefusesOverwritesIsReportedAsLocked(t *testing.T) {
	for code, status := range map[string]int{"AccessDenied": 403, "RetentionPolicyNotMet": 403, "ObjectLockedByBucketPolicy": 409, "ObjectLocked": 400} {
		t.Run(code, func(t *testing.T) {
			s := (&provider{objects: map[string]string{}, refuses: func(method string, present bool) (int, string) {
				return map[bool]int{true: status}[present && method != http.MethodGet], code
			}}).open(t)
			for _, o := range []store.PutOptions{{}, {}, {Immutable: true}} { // repeats after a lost response
				must(t, s.Put(t.Context(), "k", []byte("x"), o))
			}
			wantCause(t, s.Put(t.Context(), "k", []byte("y"), store.PutOptions{}), protocol.CauseStoreLocked)
			wantCause(t, s.Put(t.Context(), "k", []byte("y"), store.PutOptions{Immutable: true}), protocol.CauseObjectExists)
			if err := s.Delete(t.Context(), "k"); err == nil || !strings.Contains(err.Error(), "retention rule") {
				t.Errorf("deleting: %v", err)
			}
		})
	}
	readOnly := (&provider{objects: map[string]string{"old": "x"}, refuses: denying(http.MethodPut)}).open(t)
	for _, key := range []string{"old", "new"} {
		wantCause(t, readOnly.Put(t.Context(), key, []byte("y"), store.PutOptions{}), protocol.CauseStoreAccessDenied)
	}
}

func TestTheAccessCheckNeedsEachPermissionAndLeavesNothing(t *testing.T) {
	for denied, want := range map[string]protocol.Cause{"": "", "GET": protocol.CauseStoreAccessDenied, "PUT": protocol.CauseStoreAccessDenied} {
		p := &provider{objects: map[string]string{"a/k": "x"}, refuses: denying(denied)}
		wantCause(t, store.CheckAccess(t.Context(), p.open(t), "a/k"), want)
		wantKeys(t, p.open(t), "", store.Recursive, "a/k")
	}
}

// The server reads the bucket from the host or the path, and takes its second mention as part of the key.
func TestAnEndpointThatNamesTheBucketFailsWithThatCause(t *testing.T) {
	for name, listing := range map[string]http.HandlerFunc{
		"an empty listing": func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "<ListBucketResult/>") },
		"no such key":      func(w http.ResponseWriter, _ *http.Request) { refuse(w, http.StatusNotFound, "NoSuchKey") },
	} {
		for _, endpoint := range []string{"http://bucket.s3.invalid", "http://s3.invalid/bucket/"} {
			c := mock(t, func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Query().Has("prefix") {
					listing(w, r)
				}
			})
			address := strings.TrimPrefix(c.Endpoint, "http://")
			c.Endpoint = endpoint
			s := store.DialOnly(openMock(t, c), address)
			must(t, s.Put(t.Context(), "a/k", nil, store.PutOptions{}))
			for _, err := range []error{store.CheckListed(t.Context(), s, "a/k"), store.CheckAccess(t.Context(), s, "a/k")} {
				if protocol.CauseOf(err) != protocol.CauseStoreMisconfigured || !strings.Contains(err.Error(), "remove it from endpoint") ||
					errors.Is(err, store.ErrUnlisted) != (name == "an empty listing") {
					t.Errorf("%s from %s: %v", name, endpoint, err)
				}
			}
		}
	}
}

// withRole opens a mock bucket whose credentials come from a mock STS. fail may answer a call of STS, counted from 1.
func withRole(t *testing.T, bucket http.HandlerFunc, fail func(w http.ResponseWriter, call int32) bool) store.Store {
	var calls atomic.Int32
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if call := calls.Add(1); !fail(w, call) {
			fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>
				<AccessKeyId>id</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>%d</SessionToken><Expiration>%s</Expiration>
				</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, call, time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
		}
	}))
	t.Cleanup(sts.Close)
	token := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(token, []byte("valid"), 0o600))
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", token)
	c := mock(t, bucket)
	c.AccessKeyID, c.SecretAccessKey, c.IAMRole = "", "", true
	s := openMock(t, c)
	store.UseRoleEndpoint(s, sts.URL)
	return s
}

func TestATemporaryFailureOfSTSIsRetried(t *testing.T) {
	for name, failure := range map[string]func(http.ResponseWriter){
		"503":            func(w http.ResponseWriter) { refuse(w, http.StatusServiceUnavailable, "ServiceUnavailable") },
		"a proxy's page": func(w http.ResponseWriter) { http.Error(w, "bad gateway", http.StatusBadGateway) },
		"throttling":     func(w http.ResponseWriter) { refuse(w, http.StatusBadRequest, "Throttling") },
		"no OIDC issuer": func(w http.ResponseWriter) { refuse(w, http.StatusBadRequest, "IDPCommunicationError") },
		"a short body":   func(w http.ResponseWriter) { w.Header().Set("Content-Length", "9") },
	} {
		for failures, want := range map[int32]protocol.Cause{1: "", 100: protocol.CauseStoreUnreachable} {
			t.Run(fmt.Sprint(name, " ", failures), func(t *testing.T) {
				s := withRole(t, func(http.ResponseWriter, *http.Request) {}, func(w http.ResponseWriter, call int32) bool {
					if call <= failures {
						failure(w)
					}
					return call <= failures
				})
				wantCause(t, s.Delete(t.Context(), "k"), want)
			})
		}
	}
}

func TestAnExpiredSessionIsRenewedWithinTheRequest(t *testing.T) {
	s := withRole(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Amz-Security-Token") == "1" {
			refuse(w, http.StatusBadRequest, "ExpiredToken")
		}
	}, func(http.ResponseWriter, int32) bool { return false })
	must(t, s.Put(t.Context(), "k", []byte("x"), store.PutOptions{}))
}

func TestOnlyARuleThatExpiresAllOldVersionsEndsTheWarning(t *testing.T) {
	const expiry = "<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>"
	const enabled = "<Status>Enabled</Status>"
	for name, tc := range map[string]struct {
		// An empty versioning or rule is denied.
		versioning, versionID, rule string
		warns                       bool
	}{
		"not versioned":           {versioning: "Suspended", versionID: "1"},
		"unreadable rules":        {versioning: "Enabled", warns: true},
		"a rule for the bucket":   {versioning: "Enabled", rule: enabled + "<Filter/>" + expiry},
		"a rule for the path":     {versioning: "Enabled", rule: enabled + "<Filter><Prefix>p/</Prefix></Filter>" + expiry},
		"a rule for another path": {versioning: "Enabled", rule: enabled + "<Filter><Prefix>q/</Prefix></Filter>" + expiry, warns: true},
		"a rule for a tag":        {versioning: "Enabled", rule: enabled + "<Filter><And><Tag><Key>k</Key></Tag></And></Filter>" + expiry, warns: true},
		"a disabled rule":         {versioning: "Enabled", rule: "<Status>Disabled</Status>" + expiry, warns: true},
		"a rule that keeps one": {
			versioning: "Enabled", warns: true,
			rule: enabled + strings.Replace(expiry, "</NoncurrentDays>", "</NoncurrentDays><NewerNoncurrentVersions>1</NewerNoncurrentVersions>", 1),
		},
		"only objects show versions": {versionID: "1", warns: true},
		"nothing shows versions":     {versionID: "null"},
	} {
		c := mock(t, func(w http.ResponseWriter, r *http.Request) {
			switch q := r.URL.Query(); {
			case q.Has("versioning") && tc.versioning != "":
				fmt.Fprintf(w, "<VersioningConfiguration><Status>%s</Status></VersioningConfiguration>", tc.versioning)
			case q.Has("lifecycle") && tc.rule != "":
				fmt.Fprintf(w, "<LifecycleConfiguration><Rule>%s</Rule></LifecycleConfiguration>", tc.rule)
			case q.Has("prefix"):
				io.WriteString(w, "<ListBucketResult><Contents><Key>p/c/k</Key></Contents></ListBucketResult>")
			case r.Method == http.MethodHead:
				w.Header().Set("X-Amz-Version-Id", tc.versionID)
			default:
				refuse(w, http.StatusForbidden, "AccessDenied")
			}
		})
		if warning, err := store.OldVersions(t.Context(), open(t, protocol.Store{S3: c, Path: "p"}), "c/"); err != nil || (warning != "") != tc.warns {
			t.Errorf("%s: %q, %v", name, warning, err)
		}
	}
}

func TestADownloadContinuesWithRotatedCredentials(t *testing.T) {
	old := mock(t, func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Authorization"), "Credential=new/") {
			refuse(w, http.StatusForbidden, "InvalidAccessKeyId")
		}
	})
	mounted := *old
	s := store.Renewing(openMock(t, old), protocol.Store{S3: old}, func(context.Context) (protocol.Store, error) {
		return protocol.Store{S3: new(mounted)}, nil
	})
	_, err := read(t.Context(), s, "k", store.Range{})
	wantCause(t, err, protocol.CauseStoreAccessDenied)
	mounted.AccessKeyID = "new"
	_, err = read(t.Context(), s, "k", store.Range{})
	must(t, err)
}
