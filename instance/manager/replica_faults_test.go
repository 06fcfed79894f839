package manager

import (
	"syscall"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

// crash kills mysqld and waits for the next one.
func (m *member) crash() {
	m.c.t.Helper()
	restarts := m.supervisor.State().Restarts
	m.supervisor.Kill()
	m.await("restarted", replicaWait, func(r protocol.Report) bool { return r.Server.Restarts > restarts && r.MySQL != nil })
}

// changeAccess sends a changed access, as the operator does after a Secret has changed.
func (m *member) changeAccess(change func(*protocol.SourceAccess)) {
	m.c.t.Helper()
	a, _ := m.replicaCluster.SourceAccess.Current()
	change(&a)
	a.Version += "+"
	m.c.must(m.replicaCluster.SourceAccess.SetSourceAccess(a))
}

// restarted crashes the server of the first instance and then restarts its manager. It calls check after each.
func (m *member) restarted(check func(*member)) *member {
	m.crash()
	check(m)
	m.stop()
	m = m.c.start(1)
	check(m)
	return m
}

func TestReplicaClusterResumesEachStateAfterRestarts(t *testing.T) {
	a1, b1 := sourceAndFollower(t)
	a, b := a1.c, b1.c
	b1 = b1.restarted(func(m *member) { m.awaitExecuted(a1.write()) })

	a.useSource(b1, a1)
	last := a1.write()
	a.setReplica(api.ReplicaStatus{State: api.ReplicaDemoting, Attempt: "d"})
	final := a1.awaitCompleted("d")
	a1 = a1.restarted(func(m *member) {
		if got := m.awaitCompleted("d"); got != final {
			t.Errorf("demoted at %s, and then at %s", final, got)
		}
	})
	b.setReplica(api.ReplicaStatus{State: api.ReplicaPromoting, Attempt: "p"})
	b1.awaitProblem(api.ReasonSourceNotDemoted)

	a.setReplica(api.ReplicaStatus{State: api.ReplicaFollowing, Handover: true, FinalGTIDSet: final})
	a1 = a1.restarted(func(m *member) { m.await("streaming", replicaWait, streaming) })
	b1 = b1.restarted(func(m *member) { m.awaitCompleted("p") })
	b1.awaitExecuted(last)

	b.api.Change(func(o *api.Cluster) { o.Spec.MinSyncReplicas, o.Spec.MySQL.SemiSync = 0, nil })
	b.setReplica(api.ReplicaStatus{State: api.ReplicaPromoted, PromotedGTIDSet: b1.awaitCompleted("p")})
	b1.await("writable", replicaWait, writable)
	b1.restarted(func(m *member) {
		m.await("writable without a source channel", replicaWait, func(r protocol.Report) bool { return writable(r) && !m.hasSourceChannel() })
		a1.awaitExecuted(m.write())
	})
}

func TestReplicaClusterFollowsChangedCredentials(t *testing.T) {
	a1, b1 := sourceAndFollower(t)
	recovers := func() {
		t.Helper()
		b1.await("streaming", replicaWait, func(r protocol.Report) bool { return streaming(r) && len(r.Following.Problems) == 0 })
		b1.awaitExecuted(a1.write())
	}
	a1.asRoot("ALTER USER follow IDENTIFIED BY '" + sourcePassword + "2'")
	a1.crash()
	b1.awaitProblem(api.ReasonSourceAccessDenied)
	b1.changeAccess(func(a *protocol.SourceAccess) { a.Password += "2" })
	recovers()

	b1.changeAccess(func(a *protocol.SourceAccess) { a.CA = string(pkitest.New(t, "other").Certificate) })
	b1.awaitProblem(api.ReasonSourceTLS)
	b1.changeAccess(func(a *protocol.SourceAccess) { a.CA = string(a1.c.authority.Certificate) })
	recovers()

	a2 := a1.c.addSecond()
	switchOver(a1, a2)
	b1.c.useSource(a2, b1)
	b1.changeAccess(func(a *protocol.SourceAccess) { a.Password += "2" })
	a1.stop()
	b1.awaitExecuted(a2.write())
}

func TestHangingSourceBlocksNeitherSwitchoverNorForcedPromotion(t *testing.T) {
	a1, b1 := sourceAndFollower(t)
	b := b1.c
	b2 := b.addSecond()
	b.useSource(a1, b2)
	hang := func() (resume func()) {
		pid := a1.supervisor.State().Pid
		b.must(syscall.Kill(pid, syscall.SIGSTOP))
		resume = func() {
			if a1.supervisor.State().Pid == pid {
				_ = syscall.Kill(pid, syscall.SIGCONT)
			}
		}
		t.Cleanup(resume)
		return resume
	}
	resume := hang()
	b1.awaitProblem(api.ReasonSourceUnreachable)
	b1.await("no longer streaming", replicaWait, func(r protocol.Report) bool { return r.Following != nil && !r.Following.Streaming })
	switchOver(b1, b2)
	resume()
	a1.await("writable", replicaWait, writable)
	last := a1.write()
	b1.awaitExecuted(last)

	hang()
	b.setReplica(api.ReplicaStatus{State: api.ReplicaPromoting, Attempt: "p", Forced: true})
	b.setReplica(api.ReplicaStatus{State: api.ReplicaPromoted, PromotedGTIDSet: b2.awaitCompleted("p")})
	b2.await("writable", replicaWait, writable)
	b1.awaitExecuted(b2.write())
}

func TestSourceFailoverThatLosesTransactionsStopsTheReplicaCluster(t *testing.T) {
	a1, b1 := sourceAndFollower(t)
	a, b := a1.c, b1.c
	a.addSecond().stop()
	b1.awaitExecuted(a1.write())
	rows := b1.rows()
	a1.signals <- syscall.SIGTERM
	a1.stop()
	a2 := a.start(2)
	a.transition(api.TransitionFailover, "c-1", "c-2")
	a2.await("writable", replicaWait, writable)
	a.api.Change(func(o *api.Cluster) { o.Status.PrimaryTransition = nil })

	// On MariaDB, the first write reuses the lost sequence number, and the second one passes it.
	a2.write()
	b.useSource(a2, b1)
	b1.awaitProblem(api.ReasonSourceDiverged)
	a2.write()
	b1 = b1.restarted(func(m *member) { m.awaitProblem(api.ReasonSourceDiverged) })

	a.setReplica(api.ReplicaStatus{State: api.ReplicaDemoting, Attempt: "d"})
	a.setReplica(api.ReplicaStatus{State: api.ReplicaFollowing, Handover: true, FinalGTIDSet: a2.awaitCompleted("d")})
	b.setReplica(api.ReplicaStatus{State: api.ReplicaPromoting, Attempt: "p"})
	b1.await("refusing the promotion", replicaWait, func(r protocol.Report) bool {
		f := r.Following
		return f != nil && f.Source != nil && f.Source.HandsOver && len(f.Problems) > 0 && f.Problems[0].Reason == api.ReasonSourceDiverged
	})
	if got := b1.rows(); got != rows {
		t.Errorf("%d rows, and %d when the source failed", got, rows)
	}
}

func TestSourceLossOutlastsASwitchover(t *testing.T) {
	a1, b1 := sourceAndFollower(t)
	b := b1.c
	b2 := b.addSecond()
	b.useSource(a1, b2)
	held := a1.write()
	b2.awaitExecuted(held)
	b1.await("aware of the source's set", replicaWait, func(r protocol.Report) bool {
		return r.Following != nil && r.Following.Source != nil && r.Following.Source.Executed.Contains(held.Position())
	})
	rows := b2.rows()
	a1.asRoot(mysqltest.Flavor(t).ResetBinaryLogs)
	b1.await("aware of the loss", replicaWait, func(protocol.Report) bool {
		return b.api.Lease().Annotations[replicacluster.AnnotationSourceLoss] != ""
	})
	for reused := false; !reused; {
		reused = a1.write().Contains(held)
	}
	a1.write()

	switchOver(b1, b2)
	b2.awaitProblem(api.ReasonSourceDiverged)
	if got := b2.rows(); got != rows || b2.hasSourceChannel() {
		t.Errorf("the new primary has resumed: %d rows, and %d at the loss", got, rows)
	}
	b.setReplica(api.ReplicaStatus{State: api.ReplicaPromoting, Attempt: "p", Forced: true})
	b.setReplica(api.ReplicaStatus{State: api.ReplicaPromoted, PromotedGTIDSet: b2.awaitCompleted("p")})
	b2.await("writable", replicaWait, writable)
}

func TestOnlyTheNamedStandbyIsPromoted(t *testing.T) {
	a1, b1 := sourceAndFollower(t)
	a, b := a1.c, b1.c
	b.setReplica(api.ReplicaStatus{State: api.ReplicaPromoting, Attempt: "p"})
	a.setReplica(api.ReplicaStatus{State: api.ReplicaDemoting, Attempt: "d", Source: "north"})
	a.setReplica(api.ReplicaStatus{State: api.ReplicaFollowing, Handover: true, Source: "north", FinalGTIDSet: a1.awaitCompleted("d")})
	r := b1.await("aware of the other successor", replicaWait, func(r protocol.Report) bool {
		return r.Following != nil && r.Following.Source != nil && r.Following.Source.OtherSuccessor
	})
	if r.Following.Completed != "" {
		t.Errorf("the promotion has completed: %+v", r.Following)
	}
	b.api.Change(func(o *api.Cluster) { o.Spec.Replica.Self = "north" })
	b1.awaitCompleted("p")
}
