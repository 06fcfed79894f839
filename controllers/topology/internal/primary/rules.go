package primary

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/plan"
)

// Observe updates what the status records about the primary. It runs before Rules.
func Observe(p *plan.Plan) {
	if leaseSuperseded(p) {
		p.Snapshot.Lease.Kept, p.Snapshot.Lease.Unchanged = false, api.PrimaryLeaseTTL
	}
	loadHistory(p)
	completeTransition(p)
	trackServerStarts(p)
	trackRouting(p)
	trackHealthyPeriod(p)
}

// Apply runs the first of the rules that applies, and names it in the decision.
func Apply(p *plan.Plan, rules []Rule) {
	for _, r := range rules {
		if r.apply(p) {
			p.Decision.Rule, p.Decision.Code = r.Name, r.Code
			return
		}
	}
}

// Rule is one situation in which the question "who is the primary?" can be.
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

// Rules is tried in order; the first that applies speaks. The order is the priority.
var Rules = []Rule{
	// No empty primary is made where volumes, a Lease or the annotations of the last failover tell that there was one.
	// An instance that still writes closes by itself within a minute; until then Blocked (BootstrapRefused). Then,
	// once the lease is free: if all volumes are this Cluster's own, every instance answers, and all hold the same or
	// the Lease's last holder holds all, that one is promoted. Else Blocked, until a person names one and accepts the
	// loss (mysql.cnmsql.co/accept-loss): that is followed as below, if every instance shows that it takes no writes.
	{
		Code: "StatusLost", Name: "the status was lost", apply: statusLost,
		Does:   "Identifies the primary from the instances' data, or blocks; never creates an empty primary.",
		Phases: []api.Phase{api.PhaseBlocked, api.PhaseFailingOver},
	},
	// The first instance is named and a bootstrap transition to it is written.
	{
		Code: "NoPrimary", Name: "no primary yet", apply: noPrimaryYet,
		Does:   "Names the first instance and starts the bootstrap.",
		Phases: []api.Phase{api.PhaseProvisioning, api.PhaseBlocked},
	},
	// Waits until the first instance has initialised its server and claimed the role.
	{
		Code: "Bootstrapping", Name: "the first primary is being made", apply: bootstrapRunning,
		Does:   "Waits until the first instance is initialized and has become the primary.",
		Phases: []api.Phase{api.PhaseProvisioning, api.PhaseBlocked},
	},
	// A person named an instance and a loss (mysql.cnmsql.co/accept-loss). Once the primary has failed and its lease
	// is free, and nobody who answers shows that more would be lost: writes a failover transition to that instance,
	// and marks who holds more as diverged. Removes the annotation, followed or refused.
	{
		Code: "LossAccepted", Name: "a loss was accepted", apply: lossAccepted,
		Does:   "Promotes the instance named by accept-loss, if no more is lost than was accepted.",
		Phases: []api.Phase{api.PhaseFailingOver},
	},
	// Waits for the handoff and the claim. Ends it when it is cancelled, when the target cannot finish, when the old
	// primary has not become read-only within a minute, or at its deadline: the old primary opens again. When the old
	// primary fails before the target holds all that it handed over: elects once its lease is free, without waiting
	// for failoverDelay or failoverPolicy.minTimeBetweenFailovers.
	{
		Code: "SwitchoverRunning", Name: "a switchover is running", apply: switchoverRunning,
		Does:   "Waits for the handoff; aborts the switchover or fails over if it cannot finish.",
		Phases: []api.Phase{api.PhaseSwitchover, api.PhaseFailingOver, api.PhaseBlocked},
	},
	// Waits for the claim; elects again when the chosen instance cannot finish. A primary that has still to stop is
	// waited for, and then one is elected.
	{
		Code: "FailoverRunning", Name: "a failover is running", apply: failoverRunning,
		Does:   "Waits for the elected instance, and elects another if it cannot finish.",
		Phases: []api.Phase{api.PhaseFailingOver, api.PhaseBlocked},
	},
	// A person asked for it (mysql.cnmsql.co/hibernation). Nobody is promoted, and no Pod is made. When it is woken,
	// the primary is waited for, for ten minutes at most; a person may ask for another meanwhile.
	{
		Code: "Hibernated", Name: "the Cluster is hibernated", apply: hibernated,
		Does:   "Promotes no instance; after waking, waits up to 10 minutes for the primary.",
		Phases: []api.Phase{api.PhaseHibernated, api.PhaseProvisioning},
	},
	// After failoverDelay, when failoverPolicy.minTimeBetweenFailovers does not hold it back (it holds nothing back
	// when the primary is fenced, or a person asks for another), and once its lease is free (it is given back for a
	// primary whose container has ended): reads everybody anew, elects, writes a failover transition. A primary that
	// keeps its lease and does not serve has its Pod stopped, and so has one that does not answer when another is
	// elected, unless it is fenced.
	{
		Code: "PrimaryFailed", Name: "the primary has failed", apply: primaryFailed,
		Does:   "Elects a replica after failoverDelay, the failover cooldown and the release or expiry of the lease.",
		Phases: []api.Phase{api.PhaseFailingOver, api.PhaseBlocked, api.PhaseDegraded},
	},
	// Nothing: the fault may lie between the operator and the primary. Says so. One that replicas hear and no client
	// is led to is relieved as below, and one that renews its lease hands over when another is asked for.
	{
		Code: "PrimaryUnreachable", Name: "the primary cannot be reached", apply: primaryUnreachable,
		Does:   "Reports it and waits, since the primary may still be serving clients.",
		Phases: []api.Phase{api.PhaseDegraded, api.PhaseSwitchover, api.PhaseFailingOver},
	},
	// Waits until its manager has made the server read-only, given the lease back and begun to stop the server, for 15
	// s and failoverDelay at most; then the primary has failed.
	{
		Code: "PrimaryFenced", Name: "the primary is fenced", apply: primaryFenced,
		Does:   "Waits up to 15 s plus failoverDelay for the server to stop, then treats it as failed.",
		Phases: []api.Phase{api.PhaseFailingOver},
	},
	// Waits until the instance that claimed the role is writable; a switchover that is asked for waits with it.
	{
		Code: "PrimaryOpening", Name: "the primary is opening", apply: primaryOpening,
		Does:   "Waits until the primary is writable.",
		Phases: []api.Phase{api.PhaseFailingOver, api.PhaseSwitchover, api.PhaseProvisioning},
	},
	// Moves the role to the best replica before the Pod ends, unless enableSwitchoverOnDrain is false.
	{
		Code: "PrimaryStopping", Name: "the primary's Pod is being stopped", apply: primaryStopping,
		Does:   "Switches over to the best replica, unless enableSwitchoverOnDrain is false.",
		Phases: []api.Phase{api.PhaseSwitchover, api.PhaseDegraded},
	},
	// Validates; refuses and resets targetPrimary, or writes a switchover transition. A target that was not heard yet,
	// or connects to the primary, is waited for, for some seconds.
	{
		Code: "SwitchoverRequested", Name: "a switchover is asked for", apply: switchoverRequested,
		Does:   "Validates the target, then starts the switchover or refuses it.",
		Phases: []api.Phase{api.PhaseSwitchover, api.PhaseReady, api.PhaseDegraded, api.PhaseProvisioning},
	},
	// It is writable, and its Pod has not been Ready for 15 s and failoverDelay, as when its node is cut off from the
	// API server. If a fit replica's Pod is Ready, and failoverPolicy.minTimeBetweenFailovers does not hold it back:
	// moves the role there. A primary that does not renew its lease cannot be asked for that: it has to stop first,
	// since no instance vouches for it any more, and then another is elected.
	{
		Code: "PrimaryUnroutable", Name: "no client is led to the primary", apply: primaryUnroutable,
		Does:   "Promotes a Ready replica once -rw has not routed to the primary for 15 s plus failoverDelay.",
		Phases: []api.Phase{api.PhaseDegraded, api.PhaseSwitchover, api.PhaseFailingOver},
	},
	// Says so. If that lasts for 15 s and failoverDelay, and a replica could take over, the primary has failed: the
	// commits of a server on a full volume wait, and it cannot hand over.
	{
		Code: "PrimaryStorageFailed", Name: "the primary has no room to write", apply: primaryStorageFailed,
		Does:   "Reports it, and fails over after 15 s plus failoverDelay if a replica can take over.",
		Phases: []api.Phase{api.PhaseDegraded},
	},
	// Moves the role to the best replica on a node that is not, once one of them has caught up, unless
	// enableSwitchoverOnDrain is false. After a move that had to be ended it waits as for a preferred instance.
	{
		Code: "PrimaryCordoned", Name: "the primary's node is cordoned", apply: primaryCordoned,
		Does:   "Switches over to a caught-up replica on another node, unless enableSwitchoverOnDrain is false.",
		Phases: []api.Phase{api.PhaseSwitchover},
	},
	// Once all others have been restarted as was asked for, and one of them has caught up: moves the role to the best
	// replica, unless enableSwitchoverOnDrain is false. After a move that had to be ended it waits as for a preferred
	// instance.
	{
		Code: "PrimaryRestart", Name: "the primary is to be restarted", apply: primaryRestarts,
		Does:   "Switches over once the replicas have restarted, unless enableSwitchoverOnDrain is false.",
		Phases: []api.Phase{api.PhaseSwitchover},
	},
	// Moves the role, in a switchover, to the first of failoverPolicy.preferredPrimary that is fit. Not while an
	// instance is being cloned, and after one that had to be ended not for ten minutes, then twice as long each time.
	{
		Code: "Failback", Name: "another instance is preferred", apply: failBack,
		Does:   "Switches over to the first eligible instance in failoverPolicy.preferredPrimary.",
		Phases: []api.Phase{api.PhaseSwitchover},
	},
	{
		Code: "PrimaryHealthy", Name: "the primary is healthy", apply: primaryHealthy,
		Does:   "Nothing.",
		Phases: []api.Phase{api.PhaseReady, api.PhaseDegraded, api.PhaseProvisioning},
	},
}
