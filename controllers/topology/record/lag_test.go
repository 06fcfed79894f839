package record_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/controllers/topology/record"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestLagIsRecordedPeriodically(t *testing.T) {
	w := Healthy().Lag(2, 2*time.Second).Lag(3, 90*time.Second)
	d := w.Decide()
	if got := d.Status.ReplicationLagByInstance; len(got) != 2 || got["c1-2"] != 0 || got["c1-3"] != 90_000 {
		t.Fatalf("recorded %v", got)
	}
	w.Apply(d)
	w.Lag(3, 120*time.Second)
	w.Now = w.Now.Add(10 * time.Second)
	if got := w.Decide().Status.ReplicationLagByInstance["c1-3"]; got != 90_000 {
		t.Errorf("after 10 s: %d", got)
	}
	w.Now = w.Now.Add(20 * time.Second)
	d = w.Decide()
	if got := d.Status.ReplicationLagByInstance["c1-3"]; got != 120_000 {
		t.Errorf("after 30 s: %d", got)
	}
	w.Apply(d)
	w.Lag(2, time.Second).Lag(3, -1)
	w.Now = w.Now.Add(record.Interval)
	d = w.Decide()
	if got := d.Status.ReplicationLagByInstance; len(got) != 1 {
		t.Errorf("one lag is unknown: %v", got)
	}
	w.Apply(d)
	w.Now = w.Now.Add(time.Hour)
	if at := w.Decide().Status.ReplicationLagUpdatedAt; !at.Equal(d.Status.ReplicationLagUpdatedAt) {
		t.Error("nothing has changed, and it is written")
	}
}

func TestFirstLagOfAReplicaIsRecordedAtOnce(t *testing.T) {
	w := Healthy().Lag(2, time.Second).Lag(3, -1)
	w.Apply(w.Decide())
	w.Lag(3, 90*time.Second)
	w.Now = w.Now.Add(time.Second)
	if got := w.Decide().Status.ReplicationLagByInstance; got["c1-3"] != 90_000 {
		t.Errorf("recorded %v", got)
	}
}

func TestLagBeyondMaxReadyLagIsRecordedHoweverSmall(t *testing.T) {
	w := Healthy().MaxReadyLag(3*time.Second).Lag(2, 4*time.Second).Lag(3, 4*time.Second)
	w.Inst(2).Pod.Ready, w.Inst(2).Age = false, 0
	if got := w.Decide().Status.ReplicationLagByInstance; got["c1-2"] != 4000 || got["c1-3"] != 0 {
		t.Errorf("recorded %v", got)
	}
}

func TestLagIsKeptUntilARestartedOperatorHasQueriedTheReplica(t *testing.T) {
	w := Healthy().Lag(2, 90*time.Second).Lag(3, 90*time.Second)
	w.Apply(w.Decide())
	w.Now = w.Now.Add(record.Interval)
	w.Inst(2).Report, w.Inst(2).Asked = nil, false
	w.Inst(3).Report, w.Inst(3).Asked = nil, true
	if got := w.Decide().Status.ReplicationLagByInstance; len(got) != 1 || got["c1-2"] != 90_000 {
		t.Errorf("recorded %v", got)
	}
}
