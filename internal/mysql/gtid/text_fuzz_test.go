package gtid

import (
	"testing"
)

func FuzzAnySetRoundTrips(f *testing.F) {
	f.Add("0-1-219..225")
	f.Add("0-1-5,1-2-3")
	f.Add("3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5")
	f.Fuzz(func(t *testing.T, text string) {
		set, err := ParseAny(text)
		if err != nil {
			return
		}
		if again, err := ParseAny(set.String()); err != nil || again.String() != set.String() {
			t.Fatalf("got %+v, %+v, %+v", set, again, err)
		}
	})
}
