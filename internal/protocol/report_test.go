package protocol

import "testing"

// A new primary's first heartbeat write is due before its replicas have connected.
func TestAcksAreMissingOnlyAfterLongWait(t *testing.T) {
	for _, tc := range []struct {
		name             string
		clients, waiting int
		stampWaits       int64
		missing          bool
	}{
		{"nothing waits", 1, 0, 0, false},
		{"a commit waits for its acknowledgement", 1, 1, 10, false},
		{"none comes", 1, 1, 5000, true},
		{"the replicas of a new primary are about to connect", 0, 0, 900, false},
		{"none does", 0, 0, 5000, true},
		{"one has, and the next heartbeat is not due yet", 1, 0, 20_000, false},
	} {
		r := Report{
			MySQL:     &MySQL{SemiSync: SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1, Clients: tc.clients, Waiting: tc.waiting}},
			Heartbeat: &Heartbeat{WaitingMillis: tc.stampWaits, Unacknowledged: tc.waiting == 0 && tc.stampWaits > 0},
		}
		if got := r.AcksMissing(); got != tc.missing {
			t.Errorf("%s: %t", tc.name, got)
		}
		if r.CommitsWait() {
			t.Errorf("%s: commits wait for something else", tc.name)
		}
	}
}
