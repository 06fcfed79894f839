package protocol

import (
	"testing"
	"time"
)

func TestGrantTermsSurviveTheirAnnotationAndOtherTextIsNoPromise(t *testing.T) {
	terms := GrantTerms{Period: 1500 * time.Millisecond, Needs: 2, Grantors: "db-2,db-3"}
	if got := ParseGrantTerms(terms.String()); got != terms {
		t.Errorf("%q is read as %+v, want %+v", terms, got, terms)
	}
	for _, text := range []string{"", "true", "2s 1 of db-2", "0ms 1 of db-2", "2000ms 0 of db-2", "2000ms 1 of"} {
		if got := ParseGrantTerms(text); got.Apply() {
			t.Errorf("%q is read as %+v, want no terms", text, got)
		}
	}
}
