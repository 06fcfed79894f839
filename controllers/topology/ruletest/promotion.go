package ruletest

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// ExpireLease lets the lease expire, and marks the reports as read after that.
func (w *World) ExpireLease() *World {
	if w.Lease.Holder != "" {
		w.Lease.Unchanged = api.PrimaryLeaseTTL
	}
	w.Fresh = true
	return w
}

// StartTransition records a change of primary from c1-1, and removes its primary label.
func (w *World) StartTransition(kind api.TransitionKind, to string) {
	deadline := metav1.NewMicroTime(Now.Add(time.Hour))
	w.Cluster.Status.TargetPrimary = to
	w.Cluster.Status.PrimaryTransition = &api.PrimaryTransition{
		Attempt: "attempt-1", Kind: kind, From: "c1-1", To: to, Generation: 4, StartedAt: metav1.NewMicroTime(Now.Add(-time.Second)),
	}
	if kind == api.TransitionSwitchover {
		w.Cluster.Status.PrimaryTransition.Deadline = &deadline
	}
	for n := range w.Instances {
		if w.Instances[n].Name == "c1-1" && w.Instances[n].Pod != nil {
			w.Instances[n].Pod.Role, w.Instances[n].Pod.Routable = "", false
		}
	}
	w.noticeTransition()
}

// noticeTransition lets the managers see the transition in the status.
func (w *World) noticeTransition() {
	attempt := ""
	if t := w.Cluster.Status.PendingTransition(); t != nil {
		attempt = t.Attempt
	}
	for _, i := range w.Instances {
		if i.Report != nil {
			i.Report.Role.Attempt = attempt
		}
	}
}

// BecomingReadOnly makes c1-1 refuse clients while SET GLOBAL super_read_only = ON waits for a running statement.
func (w *World) BecomingReadOnly() *World {
	w.Inst(1).Report.MySQL.SuperReadOnly, w.Inst(1).Report.MySQL.Offline = true, true
	return w
}

// StepDown makes c1-1 read-only, and writes its handoff on the lease.
func (w *World) StepDown(handoff string) *World {
	w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = true, true
	s := GTIDs(handoff)
	w.Lease = snapshot.Lease{Known: true, Unchanged: time.Second, Handoff: &s, HandoffAttempt: "attempt-1"}
	return w
}

// RecordPromotion makes c1-2 the primary of the next generation, as its manager does.
func (w *World) RecordPromotion() *World {
	st := &w.Cluster.Status
	st.CurrentPrimary, st.CurrentPrimaryGeneration, st.CurrentPrimaryServerUUID = "c1-2", 4, UUIDs[1]
	st.PromotionGTIDExecuted = GTIDs("1:1-100").String()
	w.Lease = snapshot.Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: time.Second}
	return w
}

// MakeWritable makes c1-2 writable.
func (w *World) MakeWritable() *World {
	r := w.Inst(2).Report
	r.Role.Generation, r.Role.Name = 4, "primary"
	r.MySQL.ReadOnly, r.MySQL.SuperReadOnly, r.MySQL.Replication = false, false, nil
	return w
}

// ConfirmLease sets whether each replica, from c1-2 on, has promised not to take the lease.
func (w *World) ConfirmLease(is ...bool) *World {
	for n := range is {
		w.Inst(n + 2).Report.Lease.Vouching = is[n]
	}
	return w
}

// FailingFor records that the primary has been failing for this long.
func FailingFor(w *World, ago time.Duration) {
	at := metav1.NewMicroTime(Now.Add(-ago))
	w.Cluster.Status.PrimaryFailingSince = &at
}

// HealthyFor makes the primary's healthy period start d ago. A negative d means that it was never healthy.
func (w *World) HealthyFor(d time.Duration) *World {
	w.Cluster.Status.PrimaryHealthySince = nil
	if d >= 0 {
		at := metav1.NewMicroTime(Now.Add(-d))
		w.Cluster.Status.PrimaryHealthySince = &at
	}
	return w
}

// ElectionWaited records that the last election has been waiting for d.
func (w *World) ElectionWaited(d time.Duration) {
	since := metav1.NewMicroTime(w.Now.Add(-d))
	w.Cluster.Status.LastElection = &api.Election{WaitingSince: &since}
}

// LastFailover records a failover to c1-1 in the status.
func (w *World) LastFailover(ago time.Duration, generation int64) *World {
	at := metav1.NewTime(Now.Add(-ago))
	st := &w.Cluster.Status
	st.LastFailoverTimestamp, st.LastFailoverTarget, st.LastFailoverGeneration = &at, "c1-1", generation
	return w
}

// AnnotateFailover records a failover to c1-1 in the annotations.
func (w *World) AnnotateFailover(ago time.Duration, generation int64) *World {
	w.annotate((&plan.FailoverRecord{At: Now.Add(-ago), Target: "c1-1", Generation: generation}).Annotations())
	return w
}
