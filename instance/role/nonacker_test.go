package role

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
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

func TestAnUnresponsiveServerConfirmsOnlyOnceItHasExited(t *testing.T) {
	for gone, want := range map[bool]int64{false: 0, true: 7} {
		f, i := revokedReplica()
		f.MySQL, f.ServerRunning, f.ServerGone, i.NonAcker = nil, false, gone, 7
		if got := Decide(f, i).NonAcker; got != want {
			t.Errorf("exited %t: confirms %d", gone, got)
		}
	}
}

func position(t *testing.T, text string) gtid.Set {
	t.Helper()
	set, err := gtid.ParseAny(text)
	if err != nil {
		t.Fatal(err)
	}
	return set
}

func TestAMariaDBNonAckerThatLacksItsOwnTransactionsStaysDetached(t *testing.T) {
	for executed, want := range map[string]StepKind{"0-2-9": Wait, "0-2-10": StartReplica} {
		f, i := revokedReplica()
		i.Transition, i.NonAcker, i.Generation = nil, 7, 2
		i.Timeline = i.Timeline.Append(gtid.TimelineEntry{Generation: 1, ServerID: 2}).
			Append(gtid.TimelineEntry{Generation: 2, ServerID: 1, Handoff: position(t, "0-2-10")})
		f.MySQL.ServerUUID, f.MySQL.Executed = "2", i.Timeline.Resolve(position(t, executed))
		f.Peers = &Peers{Answers: []Peer{{Instance: "c-1", ServerUUID: "1", Generation: 2, Executed: i.Timeline.Resolve(position(t, "0-1-20"))}}}
		if d := Decide(f, i); d.Step.Kind != want {
			t.Errorf("at %s: %+v", executed, d)
		}
	}
}

func TestADivergedPeerDoesNotKeepThePrimaryReadOnly(t *testing.T) {
	f, _ := revokedReplica()
	errant := position(t, "0-3-1")
	f.Closed, f.Peers = &Closed{}, &Peers{Answers: []Peer{{Instance: "c-3", ReadOnly: true, Held: errant, Errant: errant}}}
	if d, _ := reassert(f); d.Step.Kind != RecordReassert {
		t.Errorf("%+v", d)
	}
}

func TestANewReplicaAttachesOnceTheStatusRecordsIt(t *testing.T) {
	for recorded, want := range map[string]StepKind{"c-1": Wait, "c-2": Follow} {
		f, i := revokedReplica()
		f.MySQL.Replication, f.MySQL.SemiSync.ReplicaEnabled = nil, true
		f.Peers = &Peers{Answers: []Peer{{Instance: "c-1", Generation: 1}}}
		status := &api.ClusterStatus{ObservedGeneration: 1, GTIDExecutedByInstance: map[string]string{recorded: ""}}
		i.Transition, i.Unrecorded = nil, Unrecorded(status, f.Instance)
		if d := Decide(f, i); d.Step.Kind != want {
			t.Errorf("with a set recorded for %s: decided %+v, want %v", recorded, d, want)
		}
	}
}
