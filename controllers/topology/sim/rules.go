package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/internal/rollout"
	"cnmsql.co/operator/controllers/semisync"
	"cnmsql.co/operator/controllers/topology/core"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/lease"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/role"
)

// Rules are what decides in a world: the shipped functions, or mutations that wrap them. The switches are of
// the model: each leaves out a guard that lies in what carries the decisions out.
type Rules struct {
	Core func(snapshot.Snapshot) core.Decision
	Acks func(semisync.Facts) semisync.Decision
	// Rollout runs only with Config.Rollouts.
	Rollout func(rollout.Input) rollout.Decision
	Role    func(role.Facts, role.Intent) role.Decision
	Times   lease.Times
	// Timeline interprets MariaDB positions, and Recovery decides whether a crashed MariaDB server truncates its binary log.
	Timeline func(*api.ClusterStatus) gtid.Timeline
	Recovery func(role.Crash) role.Recovery

	// Vouch makes holders ask their peers when they cannot renew.
	Vouch bool
	// NoFence, NoWatchdog: a holder that cannot renew goes on; one whose manager hangs, too.
	NoFence, NoWatchdog bool
	// ForgetPromises takes the lease although one has vouched for its holder.
	ForgetPromises bool
	// TrustRenewTime judges expiry by the time that the holder wrote and the own date.
	TrustRenewTime bool
	// ClaimBlindly and CommitBlindly write the status without the version that was read, LabelLate a label also
	// of an earlier generation.
	ClaimBlindly, CommitBlindly, LabelLate bool
	// TellFirst tells the primary of another number of acknowledgements before the status has it, LowerBlindly has it wait for fewer
	// than that says.
	TellFirst, LowerBlindly bool
	// AnswerWaiters switches semi-sync off before the clients' sessions have ended.
	AnswerWaiters bool
	// LoseRelayLog throws away what was received and not applied when a server starts, as relay_log_recovery does.
	LoseRelayLog bool
	// NoVolumeLock starts a server on a volume that another manager holds. HoldByName takes the lease of a former Pod of the
	// same instance as the own.
	NoVolumeLock, HoldByName bool
	// FreeNext gives the lease back although the next manager of the Pod holds it, not the one that has ended.
	FreeNext bool
	// CountFromAnswer has the holder's deadlines begin when a renewal or a vouch is heard of, not when it was asked for.
	CountFromAnswer bool
	// Impatient takes every lease as expired.
	Impatient bool
	// HideRelayLogLoss does not report a damaged relay log. KillWaiters kills sessions while commits wait on MariaDB.
	HideRelayLogLoss, KillWaiters bool
	// IgnoreBootID reports no possible loss after a node crash. ForgetDebt stops reporting one when the manager restarts,
	// and ClearDebtEarly when the replica reconnects.
	IgnoreBootID, ForgetDebt, ClearDebtEarly bool
	// MarkLate stores the record of an unflushed relay log after the server stops flushing. UnmarkEarly removes it before
	// the last flush.
	MarkLate, UnmarkEarly bool
	// PresentSpec builds every instance from the present spec, whatever the rollout lists.
	PresentSpec bool
	// actFirst runs all actions before the status is committed.
	actFirst bool
}

// Shipped are the rules of the product.
func Shipped() *Rules {
	return &Rules{
		Core: core.Decide, Acks: semisync.Decide, Role: role.Decide, Times: lease.DefaultTimes(), Vouch: true,
		Timeline: protocol.TimelineOf, Recovery: role.DecideRecovery, Rollout: rollout.Decide,
	}
}

// expired is an instance's judgement of another's lease.
func (r *Rules) expired(k *keeper, now time.Duration) bool {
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

// acksRefused is an instance's judgement of the number of acknowledgements that the operator asks for.
func (r *Rules) acksRefused(m *manager, c *stored, want protocol.SemiSyncSettings) bool {
	i := m.intentOf(c)
	if r.LowerBlindly {
		i.AckCount = 0
	}
	return role.AcksRefused(m.me(), c.c.SemiSyncEnabled(), i, want) != ""
}

// lease is the operator's judgement.
func (r *Rules) lease(w *World, o *operator, l *snapshot.Lease) {
	if r.Impatient {
		l.Unchanged = api.PrimaryLeaseTTL
	}
	if r.TrustRenewTime && l.Holder != "" {
		l.Unchanged = w.date(o.p).Sub(o.lease.renewTime)
	}
}
