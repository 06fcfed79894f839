package health

import (
	"testing"

	"cnmsql.co/operator/internal/protocol"
)

func TestServerCause(t *testing.T) {
	for name, tc := range map[string]struct {
		server protocol.Server
		want   failureCause
	}{
		"SIGKILL":                     {protocol.Server{LastSignal: 9, LastExit: "any wording"}, causeKilled},
		"SIGKILL from an old manager": {protocol.Server{LastExit: "killed by signal 9 (killed)"}, causeKilled},
		"another signal":              {protocol.Server{LastSignal: 6, LastExit: "killed by signal 6 (aborted)"}, causeUnknown},
		"login refused":               {protocol.Server{LoginRefused: true, LastSignal: 9}, causeLoginRefused},
		"rejected option":             {protocol.Server{LastError: "unknown variable 'x=1'.", LastSignal: 9}, causeBadOption},
	} {
		if got := serverCause(tc.server); got != tc.want {
			t.Errorf("%s: cause %d, want %d", name, got, tc.want)
		}
	}
}
