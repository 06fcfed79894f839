package primary

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/switchover"
	"cnmsql.co/operator/controllers/topology/transition"
)

// Observe updates what the status records about the primary. It runs before Rules.
func Observe(p *plan.Plan) {
	if leaseSuperseded(p) {
		p.Snapshot.Lease.Kept, p.Snapshot.Lease.Unchanged = false, api.PrimaryLeaseTTL
	}
	failover.LoadHistory(p)
	CompleteTransition(p)
	failover.TrackServerStarts(p)
	failover.TrackRouting(p)
	failover.TrackHealthyPeriod(p)
	switchover.AbortWaitOnFailure(p)
}

// Apply runs the first of the rules that applies, and names it in the decision.
func Apply(p *plan.Plan, rules []Rule) {
	for _, r := range rules {
		if r.apply(p) || p.Decision.Refresh {
			p.Decision.Rule, p.Decision.Code = r.Name, r.Code
			return
		}
	}
}

// Rule is one situation in the decision about which instance is the primary.
type Rule struct {
	// Code identifies the rule. It is stable across releases.
	Code string
	// Name is the situation, and the value of "rule" in the log.
	Name string
	// Does describes the rule in one line. Phases are the phases that it can set.
	Does   string
	Phases []api.Phase
	apply  func(*plan.Plan) bool
}

// NewRule returns a rule for another mode's list. apply reports whether the rule has decided.
func NewRule(code, name string, apply func(*plan.Plan) bool, does string, phases ...api.Phase) Rule {
	return Rule{Code: code, Name: name, Does: does, Phases: phases, apply: apply}
}

// The codes of the rules that follow a promotion.
const ()

// Rules is in priority order: the first rule that applies decides.
var Rules = []Rule{
	// No empty primary is created when volumes, a Lease or failover annotations show that there was one. An instance
	// that is still writable becomes read-only within a minute; until then the phase is Blocked (BootstrapRefused).
	// Once the lease is free, an instance is promoted if all volumes belong to this Cluster, every instance is
	// reachable, and either all hold the same transactions or the Lease's last holder holds all of them. Otherwise the
	// phase stays Blocked until the user names an instance and accepts the loss (mysql.cnmsql.co/accept-loss). That is
	// handled as below, provided that every instance shows that it accepts no writes. A new Cluster with volumeRetention
	// retain first adopts the volumes of an earlier one; the primary that they record replaces the Lease's last holder.
	{
		Code: "StatusLost", Name: "the status was lost", apply: statusLost,
		Does:   "Identifies the primary from the instances' data, or blocks; never creates an empty primary.",
		Phases: []api.Phase{api.PhaseBlocked, api.PhaseFailingOver, api.PhaseProvisioning},
	},
	// The first instance is named and a bootstrap transition to it is written.
	{
		Code: "NoPrimary", Name: "no primary yet", apply: NoPrimaryYet,
		Does:   "Names the first instance and starts the bootstrap.",
		Phases: []api.Phase{api.PhaseProvisioning, api.PhaseBlocked},
	},
	// Waits until the first instance has initialized its server and recorded its promotion.
	{
		Code: "Bootstrapping", Name: "the first primary is being made", apply: BootstrapRunning,
		Does:   "Waits until the first instance is initialized and has become the primary.",
		Phases: []api.Phase{api.PhaseProvisioning, api.PhaseBlocked},
	},
	// The user named an instance and a loss (mysql.cnmsql.co/accept-loss). Once the primary has failed, its lease is
	// free, and no reachable instance shows a larger loss: writes a failover transition to that instance, and marks
	// instances that hold more as diverged. Removes the annotation, whether accepted or refused.
	{
		Code: "LossAccepted", Name: "a loss was accepted", apply: lossAccepted,
		Does:   "Promotes the instance named by accept-loss, if no more is lost than was accepted.",
		Phases: []api.Phase{api.PhaseFailingOver},
	},
	// Waits for the handoff and the promotion. Aborts when the switchover is cancelled, the target cannot finish, the
	// old primary is not read-only within a minute, or the deadline passes; the old primary then becomes writable
	// again. If the old primary fails before the target holds the whole handoff: elects once its lease is free, without
	// waiting for failoverDelay or failoverPolicy.minTimeBetweenFailovers.
	{
		Code: "SwitchoverRunning", Name: "a switchover is running", apply: switchover.Running,
		Does:   "Waits for the handoff; retries later if it is slow, and aborts or fails over if it cannot finish.",
		Phases: []api.Phase{api.PhaseSwitchover, api.PhaseFailingOver, api.PhaseBlocked},
	},
	// Waits for the promotion, and elects again if the winner cannot finish. If the old primary must stop first, waits
	// for that and then elects. While the winner applies its relay log, an old primary that is back and holds everything
	// takes the role back: once in ten minutes, or on request. The same applies to a switchover from a stopping Pod.
	{
		Code: "FailoverRunning", Name: "a failover is running", apply: failover.Running,
		Does:   "Waits for the elected instance; elects again if it cannot finish, or the old primary is ready first.",
		Phases: []api.Phase{api.PhaseFailingOver, api.PhaseBlocked},
	},
	// The user requested it (mysql.cnmsql.co/hibernation). No instance is promoted and no Pod is created. After waking,
	// waits up to ten minutes for the primary; the user may request another meanwhile.
	{
		Code: "Hibernated", Name: "the Cluster is hibernated", apply: Hibernated,
		Does:   "Promotes no instance; after waking, waits up to 10 minutes for the primary.",
		Phases: []api.Phase{api.PhaseHibernated, api.PhaseProvisioning},
	},
	// A rollout recreates the primary's Pod without a switchover: primaryUpdateMethod is restart, or there is no replica.
	// Waits up to ten minutes for the primary. A Pod or server that cannot start ends the wait, and so does a request
	// for another primary.
	{
		Code: "PrimaryUpdating", Name: "the primary is restarted in place", apply: primaryUpdating,
		Does:   "Promotes no instance; waits up to 10 minutes for the primary's new Pod, unless that fails.",
		Phases: []api.Phase{api.PhaseUpgrading},
	},
	// The primary renews its lease, but its server hangs, or no semi-sync replica can connect to it while they reach each
	// other. If a trial election has a winner, and after failoverDelay and the cooldown: writes a failover transition
	// without a target. The primary's manager then steps down or kills the server, and releases the lease. For a
	// stalled disk, the winner's test write must have succeeded since.
	{
		Code: "PrimaryStalled", Name: "the primary hangs or is partitioned from its replicas", apply: failover.PrimaryStalled,
		Does:   "Stops the primary if a replica can take over, after failoverDelay and the cooldown.",
		Phases: []api.Phase{api.PhaseFailingOver, api.PhaseBlocked, api.PhaseDegraded},
	},
	// Waits for failoverDelay, for failoverPolicy.minTimeBetweenFailovers (unless the primary is fenced or the user
	// requests another) and for the lease to be free (the operator releases it if the primary's container has exited).
	// Then queries every instance again, elects, and writes a failover transition. Unless the primary is fenced, its
	// Pod is stopped if it holds the lease without serving, or is unreachable when another is elected. With fencing by
	// acknowledgements, it revokes a silent primary instead of waiting for the lease.
	{
		Code: "PrimaryFailed", Name: "the primary has failed", apply: failover.PrimaryFailed,
		Does:   "Elects a replica after failoverDelay and the cooldown, once the lease is free or the primary is revoked.",
		Phases: []api.Phase{api.PhaseFailingOver, api.PhaseBlocked, api.PhaseDegraded},
	},
	// Only reports it, since the fault may lie between the operator and the primary. If replicas reach the primary but
	// -rw does not route to it, it is replaced as below. If it renews its lease, a requested switchover works.
	{
		Code: "PrimaryUnreachable", Name: "the primary cannot be reached", apply: primaryUnreachable,
		Does:   "Reports it and waits, since the primary may still be serving clients.",
		Phases: []api.Phase{api.PhaseDegraded, api.PhaseSwitchover, api.PhaseFailingOver},
	},
	// Waits until its manager has made the server read-only, released the lease and begun to stop the server, for up to
	// 15 s plus failoverDelay. Then the primary counts as failed.
	{
		Code: "PrimaryFenced", Name: "the primary is fenced", apply: failover.PrimaryFenced,
		Does:   "Waits up to 15 s plus failoverDelay for the server to stop, then treats it as failed.",
		Phases: []api.Phase{api.PhaseFailingOver},
	},
	// Waits until the promoted instance is writable. A requested switchover waits too.
	{
		Code: transition.CodeOpening, Name: "the primary is not writable yet", apply: primaryNotWritable,
		Does:   "Waits until the primary is writable.",
		Phases: []api.Phase{api.PhaseFailingOver, api.PhaseSwitchover, api.PhaseProvisioning, api.PhaseDegraded},
	},
	// Switches over to the best replica before the Pod terminates, unless enableSwitchoverOnDrain is false. The replica
	// may first catch up, within smartShutdownTimeout.
	{
		Code: "PrimaryStopping", Name: "the primary's Pod is being stopped", apply: switchover.PrimaryStopping,
		Does:   "Switches over to the best replica, unless enableSwitchoverOnDrain is false.",
		Phases: []api.Phase{api.PhaseSwitchover, api.PhaseDegraded},
	},
	// Validates the target, then either refuses and resets targetPrimary or writes a switchover transition. Waits a few
	// seconds for a target that has not reported yet or is connecting to the primary. While the target has a backlog, the
	// following rules decide.
	{
		Code: "SwitchoverRequested", Name: "a switchover is asked for", apply: switchover.Requested,
		Does:   "Refuses the target, or starts the switchover once the target has caught up.",
		Phases: []api.Phase{api.PhaseSwitchover, api.PhaseReady, api.PhaseDegraded, api.PhaseProvisioning, api.PhaseUpgrading, api.PhaseWaitingForUser},
	},
	// The primary is writable, but its Pod has not been Ready for 15 s plus failoverDelay, as when its node is
	// partitioned from the API server. Promotes an eligible replica whose Pod is Ready, unless
	// failoverPolicy.minTimeBetweenFailovers blocks that. A primary that does not renew its lease cannot hand over: its
	// peers stop confirming its lease, it stops, and then a replica is elected.
	{
		Code: "PrimaryUnroutable", Name: "the primary is not routed", apply: failover.PrimaryUnroutable,
		Does:   "Promotes a Ready replica once -rw has not routed to the primary for 15 s plus failoverDelay.",
		Phases: []api.Phase{api.PhaseDegraded, api.PhaseSwitchover, api.PhaseFailingOver},
	},
	// Reports it. After 15 s plus failoverDelay, if a replica could take over, the primary counts as failed: commits
	// hang on a full volume, and the server cannot hand over.
	{
		Code: "PrimaryStorageFailed", Name: "the primary cannot write to its volume", apply: failover.PrimaryStorageFailed,
		Does:   "Fails over after 15 s plus failoverDelay if a replica can take over. An expansion gets 3 minutes.",
		Phases: []api.Phase{api.PhaseDegraded},
	},
	// The primary is not touched. The request is withdrawn if the primary fails, or one of the rules above replaces it.
	{
		Code: "SwitchoverWaiting", Name: "a switchover waits for its target", apply: switchover.Waiting,
		Does:   "Waits for the requested target to catch up while writes continue; aborts after maxSwitchoverDelay.",
		Phases: []api.Phase{api.PhaseReady, api.PhaseDegraded, api.PhaseProvisioning, api.PhaseUpgrading, api.PhaseWaitingForUser},
	},
	// Switches over to the best replica on an uncordoned node once one has caught up, unless enableSwitchoverOnDrain is
	// false. After an aborted switchover it pauses as a failback does.
	{
		Code: "PrimaryCordoned", Name: "the primary's node is cordoned", apply: switchover.PrimaryCordoned,
		Does:   "Switches over to a caught-up replica on another node, unless enableSwitchoverOnDrain is false.",
		Phases: []api.Phase{api.PhaseSwitchover},
	},
	// Once all replicas have restarted as requested and one has caught up, switches over to the best replica, unless
	// enableSwitchoverOnDrain is false. A rollout switches over to an updated replica, if primaryUpdateMethod is
	// switchover. After an aborted switchover it pauses as a failback does.
	{
		Code: "PrimaryRestart", Name: "the primary needs a restart", apply: switchover.PrimaryRestarts,
		Does:   "Switches over once the replicas have restarted or moved, unless the primary is to restart in place.",
		Phases: []api.Phase{api.PhaseSwitchover},
	},
	// Switches over to the first eligible instance in failoverPolicy.preferredPrimary, but not while an instance is
	// being cloned, during a rollout, or outside the maintenance windows. After an aborted attempt it pauses for ten
	// minutes, doubling each time.
	{
		Code: "Failback", Name: "another instance is preferred", apply: switchover.FailBack,
		Does:   "Switches over to the first eligible instance in preferredPrimary, or away from a primary in neverPromote.",
		Phases: []api.Phase{api.PhaseSwitchover},
	},
	{
		Code: transition.CodeHealthy, Name: "the primary is healthy", apply: primaryHealthy,
		Does:   "Nothing.",
		Phases: []api.Phase{api.PhaseReady, api.PhaseDegraded, api.PhaseProvisioning, api.PhaseUpgrading, api.PhaseWaitingForUser},
	},
}
