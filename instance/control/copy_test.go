package control_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func (*fakeInstance) MayCopy(subject string) bool {
	return subject == "c-2" || subject == api.SubjectReplication
}

func (*fakeInstance) AllowsCopy(password string) bool { return password == "secret" }

func (*fakeInstance) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	_, _ = io.WriteString(w, "data")
}

func TestOnlyAuthorizedCallersGetACopy(t *testing.T) {
	c := newControl(t)
	for subject, want := range map[string]int{"c-2": http.StatusOK, "c-9": http.StatusForbidden, "cnmsql-control": http.StatusForbidden} {
		code, body := c.do(c.as(subject), http.MethodGet, protocol.PathCopy, "")
		if code != want || (string(body) == "data") != (code == http.StatusOK) {
			t.Errorf("%s: %d %s", subject, code, body)
		}
	}
}

func TestTheReplicationCertificateAloneReadsNothing(t *testing.T) {
	c := newControl(t)
	client, address := c.as(api.SubjectReplication), strings.TrimPrefix(c.url, "https://")
	for _, tc := range []struct {
		login, method, path string
		want                int
	}{
		{"", http.MethodGet, protocol.PathCopy, http.StatusForbidden},
		{"replication:wrong@", http.MethodGet, protocol.PathCopy, http.StatusForbidden},
		{"replication:secret@", http.MethodGet, protocol.PathCopy, http.StatusOK},
		{"replication:secret@", http.MethodPost, protocol.PathBinlog, http.StatusForbidden},
		{"replication:secret@", http.MethodGet, protocol.PathStatus, http.StatusForbidden},
	} {
		c.url = "https://" + tc.login + address
		if code, body := c.do(client, tc.method, tc.path, "{}"); code != tc.want {
			t.Errorf("%+v: %d %s", tc, code, body)
		}
	}
}
