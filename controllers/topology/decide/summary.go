package decide

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/replicacluster"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/volumes/claims"
	"cnmsql.co/operator/internal/protocol"
)

// summarize sets the phase, the counts and the conditions.
func summarize(p *plan.Plan) {
	st := p.Status
	st.ObservedGeneration = p.Cluster.Generation
	st.Flavor, st.Image = p.Cluster.Spec.Flavor, p.Cluster.WantedImage()
	recordVersion(p)
	recordWindow(p)
	st.Instances = int32(len(st.InstanceNames)) // #nosec G115 -- at most 100
	st.LabelSelector = api.LabelCluster + "=" + p.Cluster.Name
	st.ReadyInstances = 0
	for _, i := range p.Snapshot.Instances {
		if p.IsMember(i.Name) && i.Ready() && !i.Stopping() {
			st.ReadyInstances++
		}
	}
	if p.Outcome.Keep {
		return
	}
	lacking, scalingOnly := shortfalls(p)
	complete := st.ReadyInstances == st.Instances && int(st.Instances) == lifecycle.Wanted(p) && len(lacking) == 0
	if p.Outcome.Phase == api.PhaseReady && !complete {
		reportIncomplete(p, lacking, scalingOnly)
	}
	explainWithheld(p)
	explainBlockedWrites(p)
	explainAlone(p)
	if p.Outcome.Phase == api.PhaseReady && complete && st.EstablishedAt == nil {
		now := metav1.NewTime(p.Snapshot.Now)
		st.EstablishedAt = &now
		p.Event(api.EventEstablished, "all %d instances are ready; the primary is %s", st.ReadyInstances, st.CurrentPrimary)
	}
	explainBypassedReadOnly(p)
	explainDeletedClaims(p)
	explainFinalizers(p)
	explainRollout(p)
	explainHeldExpansion(p)
	if p.Snapshot.SpecProblem != "" && p.Outcome.Message == "" {
		p.Outcome.Message = "the spec is invalid: " + p.Snapshot.SpecProblem
	}
	replicacluster.Report(p)
	if p.Cluster.MaintenanceInProgress() {
		p.AddNote("node maintenance is in progress (nodeMaintenanceWindow): evictions are not blocked")
	}
	if p.Waiting != "" {
		p.AddNote(p.Waiting)
	}
	explainUnreachable(p)
	explainSharedZone(p)
	worst := explainFlaws(p)
	st.Phase, st.PhaseReason = p.Outcome.Phase, p.Outcome.Message
	setConditions(p, worst)
}

// reportIncomplete sets the outcome of a Cluster whose primary is healthy and whose instances are not all ready.
func reportIncomplete(p *plan.Plan, lacking []string, scalingOnly bool) {
	p.SetOutcome(api.PhaseDegraded, api.ReasonInstancesNotReady, "%s", strings.Join(lacking, "; "))
	problem := firstProblem(p)
	// Scaling a healthy Cluster is progress, and a new replica has to catch up. Replacing a lost one is a repair.
	scaling := scalingOnly && (problem == "" || problem == api.ReasonBehindMaxReadyLag || problem == api.ReasonMemberNotOnline) &&
		slices.Contains([]api.Phase{api.PhaseReady, api.PhaseProvisioning, api.PhaseSwitchover, api.PhaseUpgrading, api.PhaseWaitingForUser}, p.Cluster.Status.Phase)
	if scalingOnly {
		p.Outcome.Reason, p.Outcome.Creating = api.ReasonProvisioning, true
	}
	if scaling || scalingOnly && p.Status.EstablishedAt == nil {
		p.Outcome.Phase = api.PhaseProvisioning
	}
	if problem != "" && !scaling {
		p.Outcome.Reason = problem
	}
}

// explainDeletedClaims leaves the phase alone: the backup, re-clone or switchover that saves the data must still work.
func explainDeletedClaims(p *plan.Plan) {
	if warning := claims.DeletionWarning(p.AllKeptClaims()); warning != "" {
		p.AddNote(warning)
	}
}

// UnreachableDelay is how long a server must be unread before the status explains why its manager does not report. A
// quick restart is not worth a status write.
const UnreachableDelay = 30 * time.Second

// explainUnreachable explains why running managers do not report. Such a replica may serve its clients, but cannot be
// promoted.
func explainUnreachable(p *plan.Plan) {
	for _, i := range p.Snapshot.Instances {
		switch {
		case !i.Unreachable() || i.Silence == "" || i.Pod == nil || !i.Pod.Running || i.Stopping():
		case i.Unread < UnreachableDelay:
			p.Recheck(UnreachableDelay - i.Unread)
		default:
			p.AddNote("the operator gets no report from " + i.Name + ": " + i.Silence)
		}
	}
}

// recordVersion records the MySQL version of the data.
func recordVersion(p *plan.Plan) {
	if i := p.Primary(); i.Leads(p.Status) && i.Report.Server.Version != "" {
		p.Status.ServerVersion = i.Report.Server.Version
	}
}

// nextWaits returns what the next new instance waits for; empty when it is about to be created.
func nextWaits(p *plan.Plan) string {
	n := len(p.Status.InstanceNames)
	if n == 0 {
		return ""
	}
	if last := p.Status.InstanceNames[n-1]; !p.Instance(last).Ready() {
		return ", once " + last + " is Ready"
	}
	if blocker := p.Judge.ScaleUpBlocker(); blocker != "" {
		return ", once " + blocker
	}
	if other := lifecycle.OtherSeries(p, ""); other != "" {
		return ": " + other
	}
	return ""
}

// shortfalls lists what keeps the Cluster from being complete. making is set if all of it is instances being added or
// removed.
func shortfalls(p *plan.Plan) (why []string, scalingOnly bool) {
	scalingOnly = true
	for n, name := range p.Status.InstanceNames {
		i := p.Instance(name)
		_, seen := p.Status.GTIDExecutedByInstance[name]
		if text := shortfall(p, name, i, !seen); text != "" {
			why = append(why, text+p.Standing(name).Replica().FailoverNote)
			joins := lifecycle.IsSuccessor(p, name) || n == len(p.Status.InstanceNames)-1 && neverReady(p, i)
			scalingOnly = scalingOnly && (!seen || name == p.Status.LeavingInstance || firstStart(p, i) || joins)
		}
	}
	if missing := lifecycle.Wanted(p) - len(p.Status.InstanceNames); missing > 0 {
		why = append(why, fmt.Sprintf("%d more to be created", missing)+nextWaits(p))
	}
	if extra := len(p.Status.InstanceNames) - lifecycle.Wanted(p); extra > 0 && len(why) == 0 {
		why = append(why, fmt.Sprintf("%d to be removed", extra))
	}
	return why, scalingOnly
}

// firstStart reports whether an instance of a new Cluster runs without a known fault. The first instances are created
// together, so any of them may be the last to become Ready.
func firstStart(p *plan.Plan, i *snapshot.Instance) bool {
	if p.Status.EstablishedAt != nil || p.Cluster.Status.Phase != api.PhaseProvisioning || !i.Running() {
		return false
	}
	problem := firstProblem(p)
	return problem == "" || problem == api.ReasonBehindMaxReadyLag
}

// neverReady reports whether the last instance has yet to be Ready for the first time. Otherwise the Cluster would
// have become complete, or another instance would have been added.
func neverReady(p *plan.Plan, last *snapshot.Instance) bool {
	scalingUp := p.Cluster.Status.Phase == api.PhaseProvisioning && p.HadReason(api.ReasonProvisioning) &&
		len(p.Status.InstanceNames) <= lifecycle.Wanted(p)
	return p.Status.EstablishedAt == nil || scalingUp && last.Running()
}

// shortfall returns what is wrong with one instance; empty when nothing is. first is set during its first provisioning.
func shortfall(p *plan.Plan, name string, i *snapshot.Instance, first bool) string {
	if message, _ := health.Problem(i); message != "" {
		return message
	}
	switch {
	case p.Discarding(name):
		return lifecycle.DiscardProgress(p, p.InstanceOrEmpty(name))
	case p.Status.LeavingInstance == name:
		return name + " " + p.Judge.Traits().Leaving
	case p.Fenced(name):
		return name + " is fenced"
	case p.Diverged(name):
		return fmt.Sprintf("%s has diverged from the primary (%s); kubectl cnmsql errant shows these transactions, and "+
			"kubectl cnmsql reinit %s %s discards its data and re-clones it", name, p.Divergence(name).GTIDSet, p.Cluster.Name, name)
	case slices.Contains(p.Status.ReplicationBrokenInstances, name) && !outOfSpace(i):
		return plan.Join(name+" "+p.Standing(name).Problem(), i.StorageProblem())
	case i.StorageProblem() != "":
		return name + " cannot write: " + i.StorageProblem()
	case withheld(p, i) != "":
		return name + " has no Pod"
	case i == nil || i.Pod == nil || i.Report != nil && i.Report.Provision != nil:
		return health.Progress(name, i)
	case i.Stopping():
		return stopping(i)
	case p.Standing(name).Replica().NotOnline != "":
		return name + " " + p.Standing(name).Replica().NotOnline
	case i.Ready():
		return ""
	case slices.Contains(p.Ahead, name):
		return name + " is ahead of the primary, and waits until the primary has got the same transactions from the source"
	case p.Standing(name).Replica().Lagging && p.Judge.Primary().AcksMissing:
		return "behind maxReadyLag: " + name + ", because heartbeat writes stop while commits wait for acknowledgements"
	case p.Standing(name).Replica().Lagging:
		return "behind maxReadyLag: " + name
	case first:
		return health.Progress(name, i)
	}
	return name + " is not Ready"
}

// stopping describes an instance whose Pod is being stopped. That never ends on a node that is off.
func stopping(i *snapshot.Instance) string {
	if i.Unreachable() && i.Pod.Node != "" {
		return i.Name + " is being stopped, and is unreachable; if that lasts, check its node " + i.Pod.Node
	}
	return i.Name + " is being stopped"
}

// firstProblem is the reason of the first problem of any instance; empty when there is none.
func firstProblem(p *plan.Plan) string {
	for _, name := range p.Status.InstanceNames {
		if _, reason := health.Problem(p.Instance(name)); reason != "" {
			return reason
		}
	}
	switch {
	case len(p.Status.Reinit) > 0:
		return api.ReasonReinitialising
	case len(p.Names(func(i *snapshot.Instance) bool { return p.IsMember(i.Name) && i.StorageProblem() != "" })) > 0:
		return api.ReasonVolumeNotWritable
	case len(p.Status.DivergedInstances) > 0:
		return api.ReasonDiverged
	case len(p.Status.ReplicationBrokenInstances) > 0:
		return api.ReasonReplicationBroken
	case slices.ContainsFunc(p.Status.InstanceNames, p.Fenced):
		return api.ReasonFenced
	case len(laggingMembers(p)) > 0:
		return api.ReasonBehindMaxReadyLag
	case slices.ContainsFunc(p.Status.InstanceNames, func(name string) bool { return p.Standing(name).Replica().NotOnline != "" }):
		return api.ReasonMemberNotOnline
	}
	return ""
}

// ifSo selects the message of a condition that is bad when True. A False one does not repeat the problem.
func ifSo(so bool, message, otherwise string) string {
	if !so {
		return otherwise
	}
	return cmp.Or(message, otherwise)
}

// setConditions derives Ready, Progressing, Degraded, FailoverBlocked and UpToDate.
func setConditions(p *plan.Plan, worst flaw) {
	phase := p.Status.Phase
	message := p.Status.PhaseReason
	p.SetCondition(api.ConditionReady, serving(p), p.Outcome.Reason, cmp.Or(message, "a writable primary and every replica are ready"))
	progressing := phase == api.PhaseProvisioning || phase == api.PhaseSwitchover || phase == api.PhaseFailingOver || phase == api.PhaseUpgrading || p.Outcome.Creating
	p.SetCondition(api.ConditionProgressing, progressing, p.Outcome.Reason, ifSo(progressing, message, "no change is in progress"))
	setDegraded(p, worst)
	blocked, reason := p.Outcome.Blocked, p.Outcome.Reason
	if !blocked {
		reason, message = api.ReasonNotFailing, "no failover is blocked"
	}
	p.SetCondition(api.ConditionFailoverBlocked, blocked, reason, message)
	accountsReady(p)
	specValid(p)
	reportHeldEvents(p)
	lifecycle.ReportUpToDate(p)
}

// specValid sets the condition SpecValid, by the same checks as admission.
func specValid(p *plan.Plan) {
	problem := p.Snapshot.SpecProblem
	// A catalog's problem blocks nothing: the Cluster keeps its last image.
	if s := p.Status.Catalog; problem == "" && s != nil && p.Cluster.Spec.ImageCatalogRef != nil {
		problem = s.Problem
	}
	if problem == "" {
		p.SetCondition(api.ConditionSpecValid, true, api.ReasonValid, "the spec is valid")
		return
	}
	old := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionSpecValid)
	if old == nil || old.Status != metav1.ConditionFalse || old.Message != problem {
		p.Warn(api.EventInvalidSpec, "%s", problem)
	}
	p.SetCondition(api.ConditionSpecValid, false, api.ReasonInvalid, problem)
}

// laggingMembers are the replicas that maxReadyLag keeps from being Ready.
func laggingMembers(p *plan.Plan) []string {
	return p.Names(func(i *snapshot.Instance) bool { return p.IsMember(i.Name) && p.Standing(i.Name).Replica().Lagging })
}

// outOfSpace reports whether a volume of the instance is full. That stops replication, and a re-clone would not help.
func outOfSpace(i *snapshot.Instance) bool {
	return i != nil && i.Report != nil && slices.ContainsFunc(i.Report.Volumes, func(v protocol.Volume) bool { return v.Full })
}
