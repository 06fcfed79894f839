package role

import "testing"

func TestALapseEndsOnlyWithALaterAcknowledgement(t *testing.T) {
	type reading struct{ acknowledged, unacknowledged uint64 }
	for name, tc := range map[string]struct {
		readings []reading
		open     bool
	}{
		"every commit is acknowledged":    {[]reading{{1, 0}, {5, 0}}, false},
		"a commit is cancelled":           {[]reading{{1, 0}, {1, 1}, {1, 1}}, true},
		"a later one is acknowledged":     {[]reading{{1, 0}, {1, 1}, {2, 1}}, false},
		"their order is unknown":          {[]reading{{1, 0}, {2, 1}}, true},
		"the server restarts":             {[]reading{{5, 1}, {0, 0}}, true},
		"and a commit is acknowledged":    {[]reading{{5, 1}, {1, 0}}, false},
		"a cancel follows a FLUSH STATUS": {[]reading{{5, 3}, {6, 3}, {0, 1}}, true},
	} {
		var w LapseWatch
		for _, r := range tc.readings {
			w, _ = w.Observe(r.acknowledged, r.unacknowledged)
		}
		if w.Open != tc.open {
			t.Errorf("%s: the lapse is open: %t, want %t", name, w.Open, tc.open)
		}
	}
}
