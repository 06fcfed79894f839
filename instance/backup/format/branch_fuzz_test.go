package format

import (
	"testing"
)

func FuzzRunsAreOrdered(f *testing.F) {
	f.Add("0-1-5..9,0-2-3")
	f.Add(marker + "0000-0000-0000-000100000002:1-4:7")
	f.Fuzz(func(t *testing.T, text string) {
		var last run
		for _, r := range parseRuns(text) {
			if r.first == 0 || r.domain < last.domain || r.domain == last.domain && r.first < last.first {
				t.Fatalf("got %+v, %+v", last, r)
			}
			last = r
		}
	})
}
