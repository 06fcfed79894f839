package ruletest

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Situations cover every primary rule, with the code of the rule that decides and the resulting phase.
var Situations = []struct {
	Name, Code string
	World      func() *World
	Phase      api.Phase
}{
	{"the Cluster is healthy", "PrimaryHealthy", Healthy, api.PhaseReady},
	{"a rollout recreates the primary's Pod", "PrimaryUpdating", PrimaryBeingUpdated, api.PhaseUpgrading},
	{"a new Cluster", "NoPrimary", NewCluster, api.PhaseProvisioning},
	{"the first primary is being created", "Bootstrapping", Bootstrapping, api.PhaseProvisioning},
	{"the status was wiped", "StatusLost", Wiped, api.PhaseBlocked},
	{"the primary is fenced and its server still runs", "PrimaryFenced", func() *World { return Healthy().Fence(1) }, api.PhaseFailingOver},
	{"the primary's volume is full", "PrimaryStorageFailed", func() *World { return Healthy().DiskSpace(0, 1) }, api.PhaseDegraded},
	{"the primary is partitioned from its replicas", "PrimaryStalled", Isolated, api.PhaseFailingOver},
	{"the primary's server is down", "PrimaryFailed", FailedPrimary, api.PhaseFailingOver},
	{"the primary's Pod is gone", "PrimaryFailed", func() *World { return Healthy().LosePod(1).ExpireLease() }, api.PhaseFailingOver},
	{"the primary failed a moment ago", "PrimaryFailed", func() *World { return Healthy().LosePod(1) }, api.PhaseFailingOver},
	{"a switchover is running", "SwitchoverRunning", SwitchingOver, api.PhaseSwitchover},
	{"the primary handed over", "SwitchoverRunning", func() *World { return SwitchingOver().StepDown("1:1-100") }, api.PhaseSwitchover},
	{"the target has recorded its promotion", "PrimaryOpening", func() *World { return SwitchingOver().StepDown("1:1-100").RecordPromotion() }, api.PhaseFailingOver},
	{"the target is writable", "PrimaryHealthy", func() *World { return SwitchingOver().StepDown("1:1-100").RecordPromotion().MakeWritable() }, api.PhaseReady},
	{"a failover is running", "FailoverRunning", FailingOver, api.PhaseFailingOver},
	{"only the replicas reach the primary", "PrimaryUnreachable", func() *World { w := Healthy(); w.Inst(1).Report = nil; return w }, api.PhaseDegraded},
	{"the primary's machine shuts down", "PrimaryStopping", func() *World { w := Healthy(); w.Inst(1).Report.Stopping = true; return w }, api.PhaseSwitchover},
	{"the primary's Pod is being stopped", "PrimaryStopping", func() *World { w := Healthy(); w.Inst(1).Pod.Terminating = true; return w }, api.PhaseSwitchover},
	{"a switchover is requested", "SwitchoverRequested", func() *World { w := Healthy(); w.Cluster.Status.TargetPrimary = "c1-3"; return w }, api.PhaseSwitchover},
	{"the target of a switchover lags", "SwitchoverWaiting", func() *World {
		w := Healthy()
		w.Cluster.Status.TargetPrimary = "c1-3"
		return w.Backlog(3, time.Minute)
	}, api.PhaseReady},
	{"the primary's node is cordoned", "PrimaryCordoned", func() *World { w := Healthy(); w.Inst(1).Pod.Cordoned = true; return w }, api.PhaseSwitchover},
	{"only the primary needs a restart", "PrimaryRestart", func() *World { return Healthy().Annotate(api.AnnotationRestart, "c1-1@"+RestartOrder) }, api.PhaseSwitchover},
	{"a replica needs a restart", "PrimaryHealthy", func() *World { return Healthy().Annotate(api.AnnotationRestart, RestartOrder) }, api.PhaseReady},
	{"a preferred instance is eligible", "Failback", func() *World { return Healthy().Prefer("c1-3") }, api.PhaseSwitchover},
	{"no instance is eligible, and a loss was accepted", "LossAccepted", func() *World { return Torn().Annotate(api.AnnotationAcceptLoss, "c1-2="+GTIDs("3:1").String()) }, api.PhaseFailingOver},
	{"no instance is eligible", "PrimaryFailed", func() *World { return FailedPrimary().Holds(2, "1:1-99, 2:1", "").Holds(3, "1:1-99, 3:1", "") }, api.PhaseBlocked},
	{"-rw does not route to the primary", "PrimaryUnroutable", func() *World { return Unrouted(time.Minute) }, api.PhaseSwitchover},
	{"no client reaches the primary, which cannot hand over", "PrimaryUnroutable", func() *World { return Partitioned(time.Minute) }, api.PhaseFailingOver},
	{"the primary has not stopped yet", "FailoverRunning", func() *World { w := Partitioned(0); w.StartTransition(api.TransitionFailover, ""); return w }, api.PhaseFailingOver},
	{"a replica is lost", "PrimaryHealthy", func() *World { return Healthy().LosePod(3) }, api.PhaseDegraded},
	{"a replica is being re-cloned", "PrimaryHealthy", func() *World { return Healthy().OwnPVCs().Reinit("c1-3") }, api.PhaseDegraded},
	{"a re-clone of the primary is requested", "PrimaryHealthy", func() *World { return Healthy().OwnPVCs().Reinit("c1-1,c1-9") }, api.PhaseReady},
	{"a re-clone is requested during a switchover", "SwitchoverRunning", func() *World { return SwitchingOver().OwnPVCs().Reinit("c1-3") }, api.PhaseSwitchover},
	{"a replica is too far behind", "PrimaryHealthy", func() *World { return Healthy().Purge("1:1-95").StopReceiverAt(3, "1:1-90") }, api.PhaseDegraded},
	{"the only instance failed", "PrimaryFailed", FailedOnlyInstance, api.PhaseDegraded},
	{"hibernation is requested", "Hibernated", func() *World { return Healthy().Annotate(api.AnnotationHibernation, "on") }, api.PhaseHibernated},
	{"the Cluster is hibernated", "Hibernated", Hibernated, api.PhaseHibernated},
	{"the Cluster is waking", "Hibernated", Waking, api.PhaseProvisioning},
}
