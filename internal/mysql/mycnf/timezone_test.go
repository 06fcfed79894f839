package mycnf_test

import (
	"testing"

	"cnmsql.co/operator/internal/mysql/mycnf"
)

func TestTheNamedTimeZoneIsTheOneThatWins(t *testing.T) {
	for _, tc := range []struct{ key, value, file, want string }{
		{"loose-default-time-zone", "europe/berlin", "", "Europe/Berlin"},
		{"default_time_zone", "+02:00", "", ""},
		{"default_time_zone", "UTC", "default-time-zone = '+02:00'", ""},
		{"default_time_zone", "SYSTEM", "default-time-zone = 'Asia/Tokyo' # comment", "Asia/Tokyo"},
		{"wait_timeout", "1", "[client]\ndefault_time_zone = UTC", ""},
	} {
		if got := mycnf.NamedTimeZone(map[string]string{tc.key: tc.value}, map[string]string{"a.cnf": tc.file}); got != tc.want {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}
