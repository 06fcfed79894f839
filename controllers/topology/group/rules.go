package group

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/primary"
	"cnmsql.co/operator/controllers/topology/quorum"
	"cnmsql.co/operator/controllers/topology/switchover"
)

// Rules is in priority order: the first rule that applies decides. The agreed primary is in the status before they run.
// A rule has the code of the asynchronous rule for the same situation.
var Rules = []primary.Rule{
	// No empty primary is created when volumes or failover annotations show that there was one. Every instance with a
	// volume counts as a member: a running group is mirrored, and a stopped one is restarted as after an outage.
	primary.NewRule("StatusLost", "the status was lost", quorum.StatusLost,
		"Finds the group or restarts it from the existing volumes, or blocks; never creates an empty primary.",
		api.PhaseBlocked, api.PhaseProvisioning),
	// The first instance is named and admitted, and a bootstrap transition to it is written.
	primary.NewRule("NoPrimary", "no primary yet", quorum.NoPrimary,
		"Names the first instance and orders it to start the group.",
		api.PhaseProvisioning, api.PhaseBlocked),
	// Waits until every admitted instance has stopped Group Replication and reported its transactions, or the user has
	// excluded it. Then one that holds all of them starts the group. An instance that finds a majority ends the attempt.
	primary.NewRule("Bootstrapping", "the group is being started", quorum.Bootstrapping,
		"Waits for every member's transactions, then orders the one that holds them all to start the group.",
		api.PhaseProvisioning, api.PhaseFailingOver, api.PhaseUpgrading, api.PhaseBlocked, api.PhaseDegraded),
	// Some server runs, and none is in a group: after an outage, a lost quorum or hibernation. Writes a bootstrap
	// transition without a target.
	primary.NewRule("GroupDown", "no instance is in a group", quorum.GroupDown,
		"Asks all instances to stop Group Replication and report their transactions.",
		api.PhaseProvisioning, api.PhaseFailingOver, api.PhaseUpgrading, api.PhaseBlocked),
	// The user requested it (mysql.cnmsql.co/hibernation). No Pod is created, and no primary that the departing members
	// elect is mirrored.
	primary.NewRule("Hibernated", "the Cluster is hibernated", hibernated,
		"Stops all instances and starts no group.",
		api.PhaseHibernated),
	// The old primary has no label meanwhile. Aborts when the switchover is cancelled, the group refuses it, the target
	// drops out, the old primary fails or has not seen the request after 10 s, or maxSwitchoverDelay passes.
	primary.NewRule("SwitchoverRunning", "a switchover is running", switchoverRunning,
		"Waits for the group to change its primary; aborts the switchover if it cannot finish.",
		api.PhaseSwitchover),
	// The group is electing, has lost its majority, or is unreachable. Only a primary that is known to have failed
	// loses its label. One that the other members still follow and -rw does not route to is replaced as below. So is
	// one that they have elected and the operator cannot reach.
	primary.NewRule("NoAgreedView", "no majority reports the same primary", noAgreedView,
		"Waits for the group; removes the label of a primary that is known to have failed.",
		api.PhaseFailingOver, api.PhaseDegraded, api.PhaseBlocked, api.PhaseProvisioning, api.PhaseUpgrading, api.PhaseSwitchover),
	// Without a switchover, the primary leaves the group before its server stops, and the group elects.
	primary.NewRule("PrimaryStopping", "the primary's Pod is being stopped", primaryStopping,
		"Switches over to the best secondary, unless enableSwitchoverOnDrain is false.",
		api.PhaseSwitchover, api.PhaseDegraded),
	primary.NewRule("PrimaryFenced", "the primary is fenced", primaryFenced,
		"Switches over to the best secondary; without one, the primary leaves the group.",
		api.PhaseSwitchover, api.PhaseDegraded),
	// The target must be Ready and of the lowest version, and all members ONLINE. A refusal resets targetPrimary, and the
	// next rule decides.
	primary.NewRule("SwitchoverRequested", "a switchover is requested", switchoverRequested,
		"Refuses the target, or starts the switchover once the target has caught up.",
		api.PhaseSwitchover, api.PhaseReady, api.PhaseDegraded, api.PhaseProvisioning, api.PhaseUpgrading, api.PhaseWaitingForUser),
	// The group makes a new primary writable once it has applied its backlog.
	primary.NewRule("PrimaryOpening", "the primary is not writable yet", primaryNotWritable,
		"Waits until the primary is writable.",
		api.PhaseFailingOver, api.PhaseSwitchover, api.PhaseProvisioning, api.PhaseDegraded),
	// The primary's Pod is not Ready, as when its node is partitioned from the API server. The group does not notice
	// that. failoverPolicy.minTimeBetweenFailovers applies.
	primary.NewRule("PrimaryUnroutable", "-rw does not route to the primary", primaryUnroutable,
		"Switches over to a Ready secondary once -rw has not routed to the primary for 15 s.",
		api.PhaseSwitchover, api.PhaseDegraded),
	// If the switchover hangs for another 15 s and the other members are a majority, the primary's Pod is deleted.
	// failoverPolicy.minTimeBetweenFailovers applies.
	primary.NewRule("PrimaryStorageFailed", "the primary cannot write to its volume", primaryStorageFailed,
		"Reports it, switches over after 15 s, and recreates the primary's Pod if that hangs.",
		api.PhaseDegraded, api.PhaseSwitchover),
	primary.NewRule("SwitchoverWaiting", "a switchover waits for its target", switchover.Waiting,
		"Waits for the requested target to catch up while writes continue; aborts after maxSwitchoverDelay.",
		api.PhaseReady, api.PhaseDegraded, api.PhaseProvisioning, api.PhaseUpgrading, api.PhaseWaitingForUser),
	// After an aborted switchover it pauses as a failback does.
	primary.NewRule("PrimaryCordoned", "the primary's node is cordoned", onceRouted(primaryCordoned),
		"Switches over to a caught-up secondary on another node, unless enableSwitchoverOnDrain is false.",
		api.PhaseSwitchover),
	// The last member of the old version cannot switch over. Its Pod is deleted instead, and the group elects.
	primary.NewRule("PrimaryRestart", "the primary needs a restart", onceRouted(primaryRestarts),
		"Switches over once the secondaries have restarted or moved, unless they all run a later version.",
		api.PhaseSwitchover),
	// Not while an instance is being cloned, nor during a rollout or the failover cooldown. After an aborted attempt it
	// pauses for ten minutes, doubling each time.
	primary.NewRule("Failback", "another instance is preferred", onceRouted(failBack),
		"Switches over to the first eligible instance in failoverPolicy.preferredPrimary.",
		api.PhaseSwitchover),
	primary.NewRule("PrimaryHealthy", "the primary is healthy", primaryHealthy,
		"Nothing, unless the group is too small and a member keeps a majority out: then it recreates that Pod.",
		api.PhaseReady, api.PhaseDegraded, api.PhaseProvisioning, api.PhaseUpgrading, api.PhaseWaitingForUser),
}
