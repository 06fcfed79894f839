package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/controllers/semisync"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/role/hang"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Rules are the decision functions of a world: the shipped ones, or mutations that wrap them. Each switch removes a
// guard from the modelled code that carries out the decisions.
type Rules struct {
	Core func(snapshot.Snapshot) plan.Decision
	Acks func(semisync.Facts) semisync.Decision
	// Rollout runs only with Config.Rollouts.
	Rollout func(rollout.Input) rollout.Decision
	Role    func(role.Facts, role.Intent) role.Decision
	Times   lease.Times
	// Timeline interprets MariaDB positions, and Recovery decides whether a crashed server truncates its binary log.
	Timeline func(*api.ClusterStatus) gtid.Timeline
	Recovery func(role.Crash) role.Recovery

	// AttachUncompared attaches a replica without looking for reused GTIDs.
	AttachUncompared bool
	// Vouch makes a lease holder that cannot renew ask its peers to confirm the lease.
	Vouch bool
	// NoFence leaves the server writable when the lease holder cannot renew. NoWatchdog does so when its manager hangs.
	NoFence, NoWatchdog bool
	// ForgetPromises lets an instance acquire the lease although it has confirmed the lease for its holder.
	ForgetPromises bool
	// TrustRenewTime computes expiry from the holder's renewTime and the observer's wall clock.
	TrustRenewTime bool
	// ClaimBlindly and CommitBlindly write the status without the version precondition. LabelLate accepts a label
	// change from an earlier generation.
	ClaimBlindly, CommitBlindly, LabelLate bool
	// TellFirst sends the primary a new acknowledgement count before the status has it. LowerBlindly lets the primary
	// wait for fewer acknowledgements than the status says.
	TellFirst, LowerBlindly bool
	// AnswerWaiters disables semi-sync before the clients' sessions are killed.
	AnswerWaiters bool
	// LoseRelayLog discards received but unapplied transactions when a server starts, as relay_log_recovery does.
	LoseRelayLog bool
	// NoVolumeLock starts a server on a volume that another manager has locked. HoldByName treats the lease of an
	// earlier Pod of the same instance as the manager's own.
	NoVolumeLock, HoldByName bool
	// FreeNext releases the lease although the Pod's next manager holds it, not the one that has exited.
	FreeNext bool
	// CountFromAnswer starts the holder's deadlines when the response to a renewal or a peer confirmation arrives, not
	// when the request was sent.
	CountFromAnswer bool
	// Impatient treats every lease as expired.
	Impatient bool
	// HideRelayLogLoss does not report a damaged relay log. KillWaiters kills sessions while commits wait on MariaDB.
	HideRelayLogLoss, KillWaiters bool
	// IgnoreBootID reports no possible loss after a node crash. ForgetDebt stops reporting one when the manager restarts,
	// and ClearDebtEarly when the replica reconnects.
	IgnoreBootID, ForgetDebt, ClearDebtEarly bool
	// MarkLate stores the record of an unflushed relay log after the server stops flushing. UnmarkEarly removes it before
	// the last flush.
	MarkLate, UnmarkEarly bool
	// ReleaseBlocked releases blocked commits although a rewind could follow. KeepUUID does not rename a rewound server.
	ReleaseBlocked, KeepUUID bool
	// PresentSpec builds every instance from the present spec, whatever the rollout lists.
	PresentSpec bool
	// StaleFirstRead lets a new manager start from the Cluster as it was before the last revocation.
	StaleFirstRead bool
	// killDue decides when a manager kills a hung server.
	killDue func(hang.Verdict, *api.Cluster, string, int) bool
	// reportWhileSkipping lets a lease holder report its peers although it relies on a round that skipped one.
	reportWhileSkipping bool
	// readmitFenced admits readers after self-fencing.
	readmitFenced bool
	grants        grantRules
	// noLoginLimit admits the connection that cancels a commit. hideLapse does not report a cancelled commit.
	noLoginLimit, hideLapse bool
	// actFirst runs all actions before the status is committed.
	actFirst bool
	// atExec changes what survives an exec.
	atExec func(*instance, *lease.Handover)
}

// Shipped returns the rules of the product.
func Shipped() *Rules {
	return &Rules{
		Core: decide.Run, Acks: semisync.Decide, Role: role.Decide, Times: lease.DefaultTimes(), Vouch: true,
		Timeline: protocol.TimelineOf, Recovery: role.DecideRecovery, Rollout: rollout.Decide, killDue: hang.KillDue,
	}
}

// expired reports whether an instance considers another instance's lease expired.
func (r *Rules) expired(k *leaseHolder, now time.Duration) bool {
	if k.seen.holder == k.identity() || k.seen.holder == "" {
		return false
	}
	if r.Impatient {
		return true
	}
	if r.TrustRenewTime {
		return k.w().date(k.m.p).Sub(k.seen.renewTime) >= api.PrimaryLeaseTTL
	}
	return k.state.UntilExpiry(now) == 0 && k.state.MayAcquire(now)
}

// acksRefused reports whether an instance rejects the acknowledgement count that the operator requests.
func (r *Rules) acksRefused(m *manager, c *stored, want protocol.SemiSyncSettings) bool {
	i := m.intentOf(c)
	if r.LowerBlindly {
		i.AckCount = 0
	}
	return role.AcksRefused(m.me(), c.c.SemiSyncEnabled(), i, want) != ""
}

// lease applies the switches to the age of the lease as the operator sees it.
func (r *Rules) lease(w *World, o *operator, l *snapshot.Lease) {
	if r.Impatient {
		l.Unchanged = api.PrimaryLeaseTTL
	}
	if r.TrustRenewTime && l.Holder != "" {
		l.Unchanged = w.date(o.p).Sub(o.lease.renewTime)
	}
}
