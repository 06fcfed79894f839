package control

import (
	"io"
	"net/http"
	"testing"

	"cnmsql.co/operator/internal/protocol/pki/pkitest"
	"cnmsql.co/operator/internal/tablecompare"
)

func TestVerifySucceedsOnlyWithAWholeResult(t *testing.T) {
	const progress = `{"progress":{"step":"reading","percent":40}}` + "\n" + `{"future":1}` + "\n"
	const result = `{"result":{"position":"0-1-5","tables":[{"name":"t","outcome":"equal"}]}}`
	a, pod := pkitest.New(t, "ca"), aPod()
	for _, last := range []string{result, result[:len(result)-3], `{"error":"refused"}`, ""} {
		dial := serve(t, a, pod.Name, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, progress+last) })
		var seen tablecompare.Progress
		got, err := Verify(t.Context(), dial, credentials(t, a), pod, func(p tablecompare.Progress) { seen = p })
		if whole := last == result; (err == nil) != whole || (len(got.Tables) == 1) != whole || seen.Percent != 40 {
			t.Errorf("%s: %+v after %+v, %v", last, got, seen, err)
		}
	}
}
