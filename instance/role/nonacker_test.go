package role

import (
	"testing"

	"cnmsql.co/operator/instance/protocol"
)

func TestANonAckerConfirmsOnlyOnceItCannotAcknowledge(t *testing.T) {
	for name, tc := range map[string]struct {
		semiSync  protocol.SemiSync
		receiving bool
		step      StepKind
		confirms  int64
	}{
		"it acknowledges":                     {protocol.SemiSync{ReplicaEnabled: true, ReplicaActive: true}, true, StopAcks, 0},
		"it has started with semi-sync on":    {protocol.SemiSync{ReplicaEnabled: true}, false, StopAcks, 0},
		"its receiver has not been restarted": {protocol.SemiSync{ReplicaActive: true}, true, StopReceiver, 0},
		"it receives without acknowledging":   {protocol.SemiSync{}, true, Rest, 7},
	} {
		f, i := revokedReplica()
		i.Transition, i.NonAcker = nil, 7
		f.MySQL.SemiSync, f.MySQL.Replication.IORunning = tc.semiSync, tc.receiving
		if d := Decide(f, i); d.Step.Kind != tc.step || d.NonAcker != tc.confirms || AcksAsReplica(f, i) {
			t.Errorf("%s: %+v", name, d)
		}
	}
}
