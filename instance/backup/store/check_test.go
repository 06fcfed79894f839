package store_test

import (
	"fmt"
	"io"
	"net/http"
	"testing"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

func TestTheAccessCheckFailsIfEveryWriteIsABadRequest(t *testing.T) {
	for _, code := range []string{"KMS.DisabledException", "KMS.NotFoundException", "InvalidArgument", "InvalidStorageClass", ""} {
		p := &provider{refuses: func(method string, _ bool) (int, string) {
			return map[string]int{http.MethodPut: http.StatusBadRequest}[method], code
		}}
		wantCause(t, store.CheckAccess(t.Context(), p.open(t), "a/k"), protocol.CauseStoreMisconfigured)
	}
	wantCause(t, store.CheckAccess(t.Context(), openGCS(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodPost:
			refuseGCS(w, 400, "cloudKmsDisabledKey")
		case r.URL.Query().Has("prefix"):
			io.WriteString(w, `{"kind": "storage#objects"}`)
		default:
			refuseGCS(w, 404, "notFound")
		}
	}), "k"), protocol.CauseStoreMisconfigured)
}

func TestTheAccessCheckPassesWithAnUnknownCodeForTheWrongDigest(t *testing.T) {
	once := map[string]int{http.MethodPut: http.StatusBadRequest}
	s := (&provider{objects: map[string]string{"a/k": "x"}, refuses: func(method string, _ bool) (int, string) {
		defer delete(once, method)
		return once[method], "InvalidRequest"
	}}).open(t)
	must(t, store.CheckAccess(t.Context(), s, "a/k"))
	wantKeys(t, s, "", store.Recursive, "a/k")
}

func TestARuleThatRemovesCurrentObjectsGetsAWarning(t *testing.T) {
	const on, expiry = "<Status>Enabled</Status>", "<Expiration><Days>30</Days></Expiration>"
	for _, tc := range []struct {
		rule  string
		warns bool
	}{
		{on + expiry, true},
		{on + expiry + "<Prefix>p/</Prefix>", true},
		{on + expiry + "<Filter><And><Prefix>p/c/b</Prefix><ObjectSizeGreaterThan>9</ObjectSizeGreaterThan></And></Filter>", true},
		{on + "<Expiration><Date>2030-01-01T00:00:00Z</Date></Expiration>", true},
		{on + "<Transition><StorageClass>GLACIER</StorageClass></Transition>", true},
		{on + "<Transition><StorageClass>GLACIER_IR</StorageClass></Transition>", false},
		{on + "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>", false},
		{on + expiry + "<Filter><Prefix>c/</Prefix></Filter>", false},
		{on + expiry + "<Filter><Tag><Key>k</Key></Tag></Filter>", false},
		{"<Status>Disabled</Status>" + expiry, false},
	} {
		c := mock(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, "<LifecycleConfiguration><Rule>%s</Rule></LifecycleConfiguration>", tc.rule)
		})
		if got := store.Expiry(t.Context(), open(t, protocol.Store{S3: c, Path: "p"}), "c/"); (got != "") != tc.warns {
			t.Errorf("%+v: got the warning %q", tc, got)
		}
	}
	for condition, warns := range map[string]bool{
		`"age": 7`: true,
		`"isLive": true, "matchesPrefix": ["c/b"]`: true,
		`"age": 7, "matchesPrefix": ["d/"]`:        false,
		`"age": 7, "isLive": false`:                false,
		`"daysSinceNoncurrentTime": 7`:             false,
		`"daysSinceCustomTime": 7`:                 false,
		`"numNewerVersions": 2`:                    false,
	} {
		s := openGCS(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"kind": "storage#bucket", "lifecycle": {"rule": [{"action": {"type": "Delete"}, "condition": {%s}}]}}`, condition)
		})
		if got := store.Expiry(t.Context(), s, "c/"); (got != "") != warns {
			t.Errorf("%s: got the warning %q; want one: %t", condition, got, warns)
		}
	}
}
