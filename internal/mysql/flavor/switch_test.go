package flavor_test

import (
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// A server counts as writable only if that is certain.
func TestOnlyZeroAndOffAreWritable(t *testing.T) {
	const (
		writable = "writable"
		readOnly = "read-only"
		unknown  = "an error"
	)
	for _, tc := range []struct{ text, readOnly, on string }{
		{"0", writable, writable},
		{"OFF", writable, writable},
		{"off", writable, writable},
		{"1", readOnly, readOnly},
		{"ON", readOnly, readOnly},
		{"NO_LOCK", readOnly, unknown},
		{"NO_LOCK_NO_ADMIN", readOnly, unknown},
		{"", unknown, unknown},
		{"2", unknown, unknown},
		{"FALSE", unknown, unknown},
		{"OFF ", unknown, unknown},
		{"NO_ADMIN", unknown, unknown},
	} {
		for name, c := range map[string]struct {
			read func(string) (bool, error)
			want string
		}{"read_only": {flavor.IsReadOnly, tc.readOnly}, "a switch": {flavor.IsOn, tc.on}} {
			is, err := c.read(tc.text)
			got := writable
			switch {
			case err != nil && !is:
				t.Errorf("%s %q: writable for a caller that ignores the error", name, tc.text)
			case err != nil:
				got = unknown
			case is:
				got = readOnly
			}
			if got != c.want {
				t.Errorf("%s %q: %s, want %s", name, tc.text, got, c.want)
			}
		}
	}
}
