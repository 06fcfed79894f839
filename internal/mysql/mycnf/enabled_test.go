package mycnf

import "testing"

func TestEnabledReadsEverySpelling(t *testing.T) {
	for line, want := range map[string]bool{
		"": false, "partial_revokes": true, "partial-revokes = on": true, "loose_partial_revokes=1": true,
		"partial_revokes=OFF": false, "skip-partial-revokes": false, "[client]\npartial_revokes=ON": false,
	} {
		if got := Enabled(nil, map[string]string{"a.cnf": line}, "partial_revokes"); got != want {
			t.Errorf("%q: got %t", line, got)
		}
	}
}
