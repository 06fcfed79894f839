package eventstate

import (
	"testing"
)

func FuzzARecordRoundTrips(f *testing.F) {
	f.Add(`[["a","b"],["","altered=5&scheduler=off&server=1"]]`)
	f.Fuzz(func(t *testing.T, text string) {
		r, err := ParseRecord(text)
		if err != nil {
			return
		}
		if again, err := ParseRecord(r.String()); err != nil || again.String() != r.String() {
			t.Fatalf("got %+v, %+v, %+v", r, again, err)
		}
	})
}
