package observer

import (
	"testing"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestShapeIgnoresRoutineProgress(t *testing.T) {
	report := func(lag, waiting int64, failed string) *protocol.Report {
		return &protocol.Report{
			MySQL:     &protocol.MySQL{SemiSync: protocol.SemiSync{Waiting: int(waiting)}},
			Heartbeat: &protocol.Heartbeat{LagMillis: &lag, WaitingMillis: waiting, StampError: failed},
		}
	}
	before := shapeOf(report(10, 0, ""))
	if shapeOf(report(2000, 1, "")) != before {
		t.Error("a little more lag, or a pending heartbeat write, causes a reconcile")
	}
	if shapeOf(report(10, 0, "no space left")) == before {
		t.Error("a failed heartbeat write causes no reconcile")
	}
	const own, source = "3e11fa47-71ca-11e1-9e33-c80aa9429562", "4d22aa10-0000-11ee-be56-0242ac120002"
	replica := func(executed string) *protocol.Report {
		set, err := gtid.Parse(executed)
		if err != nil {
			t.Fatal(err)
		}
		return &protocol.Report{MySQL: &protocol.MySQL{ServerUUID: own, ReadOnly: true, SuperReadOnly: true, Executed: set}}
	}
	calm := shapeOf(replica(source + ":1-10"))
	if shapeOf(replica(source+":1-11")) != calm {
		t.Error("each transaction of the primary causes a reconcile")
	}
	if shapeOf(replica(source+":1-10,"+own+":1")) == calm {
		t.Error("an errant transaction on a replica causes no reconcile")
	}
	late := report(10, 6000, "")
	late.MySQL.SemiSync.Waiting = 0
	if shapeOf(late) == before {
		t.Error("commits that stall without waiting for an acknowledgement cause no reconcile")
	}
	if shapeOf(report(10, 6000, "")) == before {
		t.Error("missing or resumed acknowledgements cause no reconcile")
	}
}

// The primary's label is set and removed according to this.
func TestReadOnlyChangeCausesAReconcile(t *testing.T) {
	server := func(readOnly, superReadOnly bool) shape {
		return shapeOf(&protocol.Report{MySQL: &protocol.MySQL{ReadOnly: readOnly, SuperReadOnly: superReadOnly}})
	}
	writable, readOnly, superReadOnly := server(false, false), server(true, false), server(true, true)
	if writable == readOnly || readOnly == superReadOnly || writable == superReadOnly {
		t.Error("a change of read_only or super_read_only causes no reconcile")
	}
}

func TestUploadsAndRecoveryProgressCauseFewReconciles(t *testing.T) {
	archive := func(second int64, failure *protocol.Failure) shape {
		at := time.Unix(second, 0)
		state := &protocol.ArchiveState{LastUpload: at, PendingSince: at, Windows: []protocol.Window{{To: at}}}
		return shapeOf(&protocol.Report{Archive: &protocol.Archive{State: state, Failure: failure}})
	}
	if archive(1, nil) != archive(2, nil) {
		t.Error("every upload causes a reconcile")
	}
	if archive(1, nil) == archive(1, &protocol.Failure{Cause: protocol.CauseStoreFull}) {
		t.Error("an archiving failure causes no reconcile")
	}
	recovery := func(percent int32) shape {
		p := &protocol.Progress{Percent: percent, Bytes: int64(percent), SecondsLeft: int64(100 - percent), CommitTime: time.Unix(int64(percent), 0)}
		return shapeOf(&protocol.Report{Provision: &protocol.Provision{Step: protocol.StepReplaying, Recovery: p}})
	}
	if recovery(11) != recovery(19) || recovery(19) == recovery(20) {
		t.Error("a recovery should cause one reconcile per 10%")
	}
}

func TestSilenceOfThePrimaryWakesOnlyAtThresholds(t *testing.T) {
	silent := func(millis int64) shape {
		r := protocol.Report{PrimaryContact: &protocol.PrimaryContact{Instance: "demo-1", SilentMillis: millis, TimedOut: millis >= 2000}}
		return shapeOf(&r)
	}
	if silent(0) == silent(1000) || silent(1800) == silent(2000) || silent(2000) == silent(0) {
		t.Error("a crossed threshold is not a change")
	}
	if silent(1000) != silent(1800) || silent(2000) != silent(9000) {
		t.Error("a growing silence is a change")
	}
}
