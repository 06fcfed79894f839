package control_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"testing"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func (f *fakeInstance) Export(_ context.Context, want gtid.Set, out io.Writer) error {
	if want.IsEmpty() {
		return errors.New("the server is down")
	}
	_, err := io.WriteString(out, want.String())
	return err
}

func TestOnlyInstancesOfTheClusterReadBinaryLogs(t *testing.T) {
	const set = "aaaaaaaa-0000-0000-0000-000000000001:1-5"
	const request = `{"gtids":"` + set + `"}`
	c := newControl(t)
	for _, q := range []struct {
		subject, body string
		code          int
	}{
		{"c-2", request, http.StatusOK},
		{"cnmsql-control", request, http.StatusForbidden},
		{"d-1", request, http.StatusForbidden},
		{"c-2", `{"gtids":"no set"}`, http.StatusBadRequest},
		{"c-2", `{}`, http.StatusServiceUnavailable},
	} {
		code, body := c.do(c.as(q.subject), http.MethodPost, protocol.PathBinlog, q.body)
		if code != q.code || (string(body) == set) != (code == http.StatusOK) {
			t.Errorf("%+v: %d %s", q, code, body)
		}
	}
}
