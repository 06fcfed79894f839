package protocol

import (
	"testing"
)

func FuzzAGivenTargetIsNeverTheLatestPoint(f *testing.F) {
	f.Add("0-1-5")
	f.Add("3e11fa47-71ca-11e1-9e33-c80aa9429562:7")
	f.Add("2026-03-01T14:30:00Z")
	f.Add(" ")
	f.Fuzz(func(t *testing.T, text string) {
		for _, given := range []TargetText{{Time: text}, {GTID: text}, {BeforeGTID: text}} {
			target, err := given.Parse()
			if err == nil && text != "" && target.Kind != TargetTime && target.GTIDs.IsEmpty() {
				t.Fatalf("got %+v, %+v", given, target)
			}
		}
	})
}
