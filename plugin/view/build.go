package view

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

// unknown is the placeholder for a value that could not be determined.
const unknown = "unknown"

// podMissing is the Pod state of an instance without one.
const podMissing = "missing"

// Input is what was read.
type Input struct {
	Cluster *api.Cluster
	// Pods are the Cluster's; PodsProblem is why they could not be read, empty when they could.
	Pods        []corev1.Pod
	PodsProblem string
	// NamespacePods are searched for proxy sidecars.
	NamespacePods []corev1.Pod
	// Now is the clock for time-limited states.
	Now time.Time
	// Readings are the answers of the instances, if they were queried.
	Readings Readings
}

// New builds the Status from the input.
func New(in Input) Status {
	c := in.Cluster.Resolved()
	st := &c.Status
	s := Status{
		Namespace: c.Namespace, Cluster: c.Name,
		Flavor: string(c.Spec.Flavor), Image: c.WantedImage(),
		Phase: string(st.Phase), Reason: st.PhaseReason,
		UpToDate: st.ObservedGeneration == c.Generation,
		Next:     explain.WaysOn(st), Election: election(st),
		Primary: primary(c), Transition: transition(c), SemiSync: semiSync(c), Replica: replica(c),
		Brake: failover.DescribeCooldown(in.Cluster, in.Now), Certificates: certificates(c),
		Backup: backupSummary(c), Recovery: st.Recovery, Rollout: openRollout(in.Cluster), Resizing: st.ResizingPVC,
		Wanted: c.Spec.Instances, Conditions: conditions(st), Notes: append([]string{}, in.Readings.Notes...),
		NextMaintenanceWindow: st.NextMaintenanceWindow, FailoverDelaySeconds: c.Spec.FailoverDelay,
		Sidecars: sidecars(c, in.NamespacePods), Keyless: in.Readings.Keyless,
	}
	if at := st.GTIDExecutedUpdatedAt; at != nil {
		s.RecordedAt = &at.Time
	}
	if s.Phase == "" {
		s.Phase, s.Reason = unknown, "the operator has not processed this Cluster yet: "+operatorRuns
	}
	pods := byInstance(in.Pods)
	s.Lease = lease(c, pods, in.PodsProblem == "")
	for _, name := range names(c, pods) {
		i := instance(c, name, pods[name], in.PodsProblem == "")
		i.Trouble = append(trouble(c, name, in.Readings.OutOfSpace(name)), i.Trouble...)
		i.NeverPromote, i.Live = c.Spec.NeverPromotes(name), in.Readings.Live(c.Name, name)
		if name == st.CurrentPrimary && i.Live != nil {
			i.Live.Problems = append(i.Live.Problems, in.Readings.LongWrites(c)...)
		}
		if behind, lag, known := in.Readings.Position(c, name); known && i.Behind != nil {
			i.Behind, i.LagMillis, i.Stale, i.current = &behind, lag, false, true
		}
		// Without a report, only a current lag that has no known fault needs an explanation.
		if i.Live != nil || !i.Stale && len(i.Trouble) == 0 {
			i.Lag = in.Readings.Lag(c, name)
		}
		s.Instances = append(s.Instances, i)
	}
	if s.Group = NewGroupStatus(c); s.Group != nil {
		s.inGroup(st)
	}
	if in.PodsProblem != "" {
		s.Notes = append(s.Notes, "cannot read the Pods: "+in.PodsProblem)
		return s
	}
	s.Ready = new(int32)
	for _, i := range s.Instances {
		if i.Ready != nil && *i.Ready {
			*s.Ready++
		}
	}
	return s
}

func byInstance(pods []corev1.Pod) map[string]*corev1.Pod {
	out := map[string]*corev1.Pod{}
	for n := range pods {
		if name := pods[n].Labels[api.LabelInstance]; name != "" {
			out[name] = &pods[n]
		}
	}
	return out
}

// names are the instances of the status and those that only have a Pod (being removed), by ordinal.
func names(c *api.Cluster, pods map[string]*corev1.Pod) []string {
	list := slices.Clone(c.Status.InstanceNames)
	for name := range pods {
		if !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	slices.SortFunc(list, func(a, b string) int {
		x, _ := c.InstanceOrdinal(a)
		y, _ := c.InstanceOrdinal(b)
		return int(x - y)
	})
	return list
}

func primary(c *api.Cluster) Primary {
	st := &c.Status
	p := Primary{
		Instance: st.CurrentPrimary, Generation: st.CurrentPrimaryGeneration,
		Since: micro(st.CurrentPrimaryTimestamp), FailingSince: micro(st.PrimaryFailingSince),
	}
	if st.TargetPrimary != "" && st.TargetPrimary != st.CurrentPrimary {
		p.Asked = st.TargetPrimary
	}
	switch {
	case p.Instance == "":
	case p.Generation <= 1:
		p.Why = "initial primary"
	case st.PrimaryResumedAt != nil:
		p.Why = "took the role back during a failover"
	case byFailover(st):
		p.Why = "promoted by a failover" + verdict(st)
	case byFence(st):
		p.Why = "promoted because the previous primary was fenced" + verdict(st)
	case mayHaveLost(st):
		p.Why = "promoted by request, and commits may have been lost"
	default:
		p.Why = "promoted by a switchover"
	}
	return p
}

// mayHaveLost reports whether the status records the last promotion as one that may have lost commits.
func mayHaveLost(st *api.ClusterStatus) bool {
	current := st.CurrentPrimaryGeneration
	return slices.ContainsFunc(st.Promotions, func(p api.Promotion) bool { return p.Generation == current && !p.Lossless }) ||
		slices.ContainsFunc(st.MariaDBTimeline, func(e api.TimelineEntry) bool { return e.Generation == current && !e.Lossless })
}

// undecided are the reasons of the Ready condition after an election without a winner.
var undecided = []string{api.ReasonNoSafeCandidate, api.ReasonWitnessesMissing, api.ReasonWitnessesAwaited}

// election returns the last election if it is why the Cluster has no primary now, and nil otherwise.
func election(st *api.ClusterStatus) *api.Election {
	e, ready := st.LastElection, meta.FindStatusCondition(st.Conditions, api.ConditionReady)
	if e == nil || e.Winner != "" || ready == nil {
		return nil
	}
	// PrimaryFailed is also the reason during failoverDelay, when the last election belongs to an earlier failure.
	waiting := e.WaitingSince != nil && st.PrimaryFailingSince != nil && !e.WaitingSince.Before(st.PrimaryFailingSince)
	if slices.Contains(undecided, ready.Reason) || ready.Reason == api.ReasonPrimaryFailed && waiting {
		return e
	}
	return nil
}

// verdict is the result of the current primary's election, for the end of a sentence.
func verdict(st *api.ClusterStatus) string {
	if e := st.LastElection; e != nil && e.Winner == st.CurrentPrimary && e.Verdict != "" {
		return ": " + e.Verdict
	}
	return ""
}

// byFailover reports whether the last promotion was automatic. The operator records a failover's time when it sees the
// promotion, shortly after the instance recorded its own, each by its own clock.
func byFailover(st *api.ClusterStatus) bool {
	if st.LastFailoverTimestamp == nil || st.LastFailoverTarget != st.CurrentPrimary {
		return false
	}
	if g := st.LastFailoverGeneration; g != 0 && g != st.CurrentPrimaryGeneration {
		return false // The role has left that instance and returned.
	}
	return st.CurrentPrimaryTimestamp == nil || st.LastFailoverTimestamp.Sub(st.CurrentPrimaryTimestamp.Time).Abs() < 5*time.Minute
}

// byFence reports whether the last promotion followed the user's fencing of the former primary. It was an election, but
// is not recorded as a failover, unlike an automatic one.
func byFence(st *api.ClusterStatus) bool {
	e := st.LastElection
	if e != nil && st.LastFailoverTarget == e.Winner && st.LastFailoverTimestamp != nil && !e.At.After(st.LastFailoverTimestamp.Time) {
		return false // The election was that of the last failover.
	}
	return e != nil && e.Winner == st.CurrentPrimary && startedPromotion(e, st) && st.LastFailoverGeneration != st.CurrentPrimaryGeneration
}

// startedPromotion reports whether an election started the last promotion. The operator records an election and its
// target together, the former in whole seconds. If a later attempt has replaced the target's time, only an election just
// before the promotion counts.
func startedPromotion(e *api.Election, st *api.ClusterStatus) bool {
	started, promoted := st.TargetPrimaryTimestamp, st.CurrentPrimaryTimestamp
	if started.Before(promoted) {
		return started.Sub(e.At.Time).Abs() <= time.Second
	}
	return promoted != nil && promoted.Sub(e.At.Time).Abs() < api.PrimaryLeaseTTL
}

func transition(c *api.Cluster) *Transition {
	t := c.Status.PendingTransition()
	if t == nil {
		return nil
	}
	return &Transition{
		Kind: string(t.Kind), From: t.From, To: t.To, Generation: t.Generation,
		Since: t.StartedAt.Time, Deadline: micro(t.Deadline), Why: t.Reason,
	}
}

func lease(c *api.Cluster, pods map[string]*corev1.Pod, podsKnown bool) Lease {
	l := c.Status.PrimaryLease
	if l == nil {
		return Lease{}
	}
	out := Lease{Known: true, Holder: api.HolderInstance(l.Holder)}
	if l.Since != nil {
		out.Since = &l.Since.Time
	}
	if l.Holder != "" && podsKnown {
		pod := pods[out.Holder]
		out.FormerPod = pod == nil || api.LeaseHolder(out.Holder, string(pod.UID)) != l.Holder
	}
	return out
}

func semiSync(c *api.Cluster) *SemiSync {
	if !c.SemiSyncEnabled() {
		return nil
	}
	s := &SemiSync{Wanted: c.SyncReplicas(), Ackers: []string{}}
	if st := c.Status.SemiSync; st != nil {
		// Effective is what a failover relies on. It trails the server's number until replicas have caught up.
		s.Known, s.WaitFor, s.Active = true, max(st.Effective, c.Status.AcksRaise().To), st.Active
		if st.Active {
			s.WaitFor = max(s.WaitFor, 1)
		}
		s.Ackers = append(s.Ackers, st.Ackers...)
	}
	return s
}

func instance(c *api.Cluster, name string, pod *corev1.Pod, podsKnown bool) Instance {
	st := &c.Status
	i := Instance{Name: name, Role: unknown, Pod: unknown, Executed: st.GTIDExecutedByInstance[name]}
	if s := st.SemiSync; s != nil && c.SemiSyncEnabled() {
		i.Acknowledges = slices.Contains(s.Ackers, name)
	}
	if replicates(c, name) {
		i.Behind = behind(st, name)
		if lag, known := st.ReplicationLagByInstance[name]; known {
			i.LagMillis = &lag
		}
	}
	switch {
	case pod != nil:
		fromPod(&i, pod)
	case podsKnown:
		i.Pod, i.Role, i.Ready = podMissing, "none", new(false)
	}
	if i.Role == api.RoleReplica && pod.Labels[api.LabelRoutable] == "true" {
		i.Source = st.CurrentPrimary
	}
	i.Stale = i.Behind != nil && stale(c, i)
	if !slices.Contains(st.InstanceNames, name) {
		i.Trouble = append(i.Trouble, "is being removed")
	}
	return i
}

// stale reports whether the recorded GTID set of the instance or of the primary is no longer refreshed.
func stale(c *api.Cluster, i Instance) bool {
	st := &c.Status
	ready := meta.FindStatusCondition(st.Conditions, api.ConditionReady)
	switch {
	case c.Hibernated() || st.PrimaryFailingSince != nil || i.Pod == podMissing:
		return true
	case ready != nil && (ready.Reason == api.ReasonPrimaryUnreachable || ready.Reason == api.ReasonWaking):
		return true
	case c.UsesGroup():
		return st.GroupReplication == nil || !st.GroupReplication.HasQuorum || i.Ready != nil && !*i.Ready
	case c.HeartbeatEnabled():
		// A replica has no lag until the first heartbeat of a new primary, or while heartbeat writes fail. One that the
		// operator cannot read also leaves the Services.
		return i.LagMillis == nil && i.Source == ""
	}
	return i.Ready != nil && !*i.Ready
}

// replicates reports whether an instance's lag is meaningful. A value recorded before it was stopped or re-cloned is
// not.
func replicates(c *api.Cluster, name string) bool {
	st := &c.Status
	return name != st.CurrentPrimary && !slices.Contains(st.FencedInstances, name) && st.Discarding(name) == nil &&
		!slices.ContainsFunc(st.Provisioning, func(p api.InstanceProvisioning) bool { return p.Instance == name })
}

func fromPod(i *Instance, pod *corev1.Pod) {
	i.Pod, i.Role, i.Node, i.Created = string(pod.Status.Phase), "none", pod.Spec.NodeName, &pod.CreationTimestamp.Time
	if role := pod.Labels[api.LabelRole]; role != "" {
		i.Role = role
	}
	if pod.DeletionTimestamp != nil {
		i.Pod = "Terminating"
	}
	i.Ready = new(objects.PodReady(pod))
	for _, container := range pod.Status.ContainerStatuses {
		if container.Name == podlayout.ContainerMySQL {
			i.Restarts = container.RestartCount
			if last := container.LastTerminationState.Terminated; last != nil {
				i.LastTermination = last.Reason
			}
		}
	}
	for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if w := container.State.Waiting; w != nil && w.Reason != "" && w.Reason != "PodInitializing" && w.Reason != "ContainerCreating" {
			i.Trouble = append(i.Trouble, join(w.Reason, w.Message))
		}
	}
}

// behind counts what the primary had executed and this instance had not, as last recorded.
func behind(st *api.ClusterStatus, name string) *uint64 {
	if name == st.CurrentPrimary {
		return nil
	}
	ours, known := st.GTIDExecutedByInstance[name]
	theirs, primaryKnown := st.GTIDExecutedByInstance[st.CurrentPrimary]
	if !known || !primaryKnown {
		return nil
	}
	timeline := protocol.TimelineOf(st)
	a, err := timeline.Parse(ours)
	if err != nil {
		return nil
	}
	b, err := timeline.Parse(theirs)
	if err != nil {
		return nil
	}
	return new(b.Minus(a).Count())
}

// trouble lists an instance's problems according to the Cluster's status.
func trouble(c *api.Cluster, name string, outOfSpace bool) []string {
	st := &c.Status
	out := []string{}
	for _, p := range st.Provisioning {
		if p.Instance != name || slices.Contains(st.FencedInstances, name) {
			continue
		}
		text := p.Step
		if p.Percent > 0 {
			text += fmt.Sprintf(" (%d%%)", p.Percent)
		}
		if p.LastError != "" {
			text += fmt.Sprintf("; attempt %d failed: %s", p.Attempts, p.LastError)
		}
		out = append(out, text)
	}
	if text := reinit(c, name); text != "" {
		out = append(out, text)
	}
	out = append(out, repairNotes(st.Repair(name))...)
	for _, d := range st.Divergence {
		if d.Instance == name {
			out = append(out, fmt.Sprintf("diverged: it has %d errant transactions (%s); show them with kubectl cnmsql errant %[3]s %[4]s; "+
				"discard them and re-clone it with kubectl cnmsql reinit %[3]s %[4]s", d.Count, d.GTIDSet, c.Name, name))
		}
	}
	if slices.Contains(st.FencedInstances, name) {
		server := "is stopping"
		if slices.Contains(st.StoppedInstances, name) || st.Phase == api.PhaseHibernated {
			server = "has stopped"
		}
		out = append(out, fmt.Sprintf("fenced: removed from all Services, mysqld %s; unfence it with kubectl cnmsql fence off %s %s", server, c.Name, name))
	}
	if slices.Contains(st.ReplicationBrokenInstances, name) {
		remedy := fmt.Sprintf("if you cannot fix it, re-clone it with kubectl cnmsql reinit %s %s", c.Name, name)
		if outOfSpace {
			remedy = "give it disk space first"
		}
		out = append(out, "replication is broken, so it serves no reads; "+remedy)
		if warning := health.AckWarning(c, name); warning != "" && !outOfSpace {
			out = append(out, warning)
		}
		if text := st.ReplicationErrorByInstance[name]; text != "" {
			out = append(out, "mysqld error: "+text)
		}
	}
	if slices.Contains(st.FailedInstances, name) {
		problem := "its Pod or mysqld is down or hung"
		if c.AwaitsServerImport() {
			problem = "it cannot finish the import yet"
		}
		out = append(out, problem+" (see State and kubectl cnmsql logs "+c.Name+" "+name+")")
	}
	return out
}

// reinit is the progress of an instance's re-clone; empty if none is requested.
func reinit(c *api.Cluster, name string) string {
	switch {
	case c.Status.Discarding(name) != nil:
		return "re-cloning: deleting its Pod and PVCs"
	case slices.Contains(api.ParseReinit(c.Annotations[api.AnnotationReinit]), name):
		return "re-clone requested; waiting to start"
	}
	return ""
}

// bad are the conditions that are good when False.
var bad = []string{api.ConditionProgressing, api.ConditionDegraded, api.ConditionFailoverBlocked, api.ConditionArchiveForked}

// expected are the reasons of progress and of states that the user requested.
var expected = []string{
	api.ReasonProvisioning, api.ReasonSwitchover, api.ReasonHibernating, api.ReasonHibernated, api.ReasonWaking,
	api.ReasonGroupBootstrapping, api.ReasonStoreNotChecked, api.ReasonManagerUpgradePending,
	api.ReasonSeeding, api.ReasonDemoting, api.ReasonSourceNotChecked, api.ReasonApplyingBacklog,
	api.ReasonWaitingForWindow, api.ReasonWaitingForTurn,
}

func expectedIn(phase api.Phase, reason string) bool {
	if reason == api.ReasonPasswordChanging {
		return phase == api.PhaseProvisioning // A new Cluster has this reason until its primary runs.
	}
	return slices.Contains(expected, reason) && phase != api.PhaseDegraded
}

func conditions(st *api.ClusterStatus) []Condition {
	list, out := st.Conditions, []Condition{}
	for _, c := range list {
		good := meta.IsStatusConditionTrue(list, c.Type)
		if slices.Contains(bad, c.Type) {
			good = meta.IsStatusConditionFalse(list, c.Type)
		}
		// StoreAccessible stays True while a lifecycle rule deletes the backups.
		good = good && c.Reason != string(protocol.CauseStoreMisconfigured)
		out = append(out, Condition{
			Type: c.Type, Status: string(c.Status), Reason: c.Reason, Message: c.Message,
			Since: c.LastTransitionTime.Time, Good: good,
			Expected: !good && (c.Type == api.ConditionProgressing || expectedIn(st.Phase, c.Reason)),
		})
	}
	return out
}

func micro(t *metav1.MicroTime) *time.Time {
	if t == nil {
		return nil
	}
	return &t.Time
}

func join(what, detail string) string {
	if detail == "" {
		return what
	}
	return what + ": " + detail
}
