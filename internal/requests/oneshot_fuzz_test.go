package requests

import (
	"strings"
	"testing"
)

func FuzzALossRequestKeepsItsSet(f *testing.F) {
	f.Add("0-1-5")
	f.Add("a=b@3")
	f.Fuzz(func(t *testing.T, text string) {
		if r := Loss("c-1@7=" + text); r.Instance != "c-1" || r.number != 7 || r.loss != "="+text {
			t.Fatalf("got %+v", r)
		}
		if r := Loss(text); r.number < 0 || strings.ContainsAny(r.Instance, "@=") {
			t.Fatalf("got %+v", r)
		}
	})
}
