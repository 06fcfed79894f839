package mycnf

import (
	"strings"
	"testing"
)

func TestLogFilesAreSizedByTheVolume(t *testing.T) {
	const binlog, relay = "--max-binlog-size=8388608", "--max-relay-log-size=8388608"
	for name, tc := range map[string]struct {
		defaults, user, managed string
		volume                  uint64
		want                    string
	}{
		"a small volume":         {volume: 512 * mebibyte, want: binlog + " " + relay},
		"a large volume":         {volume: 64 * gibibyte},
		"an unknown volume":      {},
		"the user's binary logs": {user: "loose-max-binlog-size = 1G", volume: 512 * mebibyte, want: relay},
		"the user's relay logs":  {user: "max_relay_log_size = 1G", volume: 512 * mebibyte, want: binlog},
		"a larger default":       {defaults: "max_relay_log_size = 64M", volume: 512 * mebibyte, want: binlog + " " + relay},
		"a smaller default":      {defaults: "max_relay_log_size = 4M", volume: 512 * mebibyte, want: binlog},
		"archiving":              {managed: "max_binlog_size = 16M", volume: 10 * gibibyte},
	} {
		text := tc.defaults + "\n# " + parametersComment + "\n" + tc.user + managedHeading + tc.managed
		if got := strings.Join(LogSizeArgs(text, tc.volume), " "); got != tc.want {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}
