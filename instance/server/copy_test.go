package server_test

import (
	"io"
	"net/http"
	"testing"

	"cnmsql.co/operator/instance/protocol"
)

func (*fakeInstance) MayCopy(subject string) bool { return subject == "c-2" }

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
