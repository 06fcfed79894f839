package quorum_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/diff"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const groupName = "99999999-0000-4000-8000-000000000009"

func uuid(n int) string { return fmt.Sprintf("aaaaaaaa-0000-4000-8000-%012d", n) }

func name(n int) string { return fmt.Sprintf("c1-%d", n) }

func names(ordinals ...int) (all []string) {
	for _, n := range ordinals {
		all = append(all, name(n))
	}
	return all
}

// set reads "g:1-5,2:1" as five transactions of the group and one of the server of c1-2.
func set(text string) gtid.Set {
	var parts []string
	for part := range strings.SplitSeq(text, ",") {
		if strings.HasPrefix(part, "g") {
			parts = append(parts, groupName+part[1:])
		} else if part != "" {
			parts = append(parts, uuid(int(part[0]-'0'))+part[1:])
		}
	}
	s, err := gtid.Parse(strings.Join(parts, ","))
	if err != nil {
		panic(err)
	}
	return s
}

// world is a Cluster that a test changes and the operator decides on.
type world struct {
	snapshot.Snapshot
	t        *testing.T
	attempts int
}

// empty is a new Cluster of three.
func empty(t *testing.T) *world {
	t.Helper()
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: groupName, Generation: 1, Annotations: map[string]string{}}}
	c.Spec.Instances, c.Spec.Replication.Mode = 3, api.ReplicationGroup
	c.Default()
	return &world{t: t, Snapshot: snapshot.Snapshot{Now: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC), Cluster: c}}
}

// healthy is a group of three in view 1:3, with c1-1 as the primary of generation 3.
func healthy(t *testing.T) *world {
	t.Helper()
	w := empty(t)
	w.Cluster.Status = api.ClusterStatus{
		CurrentPrimary: name(1), TargetPrimary: name(1), CurrentPrimaryGeneration: 3, CurrentPrimaryServerUUID: uuid(1),
		PromotionGTIDExecuted: set("g:1-50").String(), InstanceNames: names(1, 2, 3), LatestGeneratedNode: 3,
		GroupReplication: &api.GroupReplicationStatus{Admitted: names(1, 2, 3), ViewID: "1:3"},
	}
	w.add(1).add(2).add(3).view("1:3", 1, 1, 2, 3)
	w.step()
	w.step()
	return w
}

// outage is a group whose servers have all restarted, with a bootstrap that none has answered.
func outage(t *testing.T) *world {
	t.Helper()
	w := healthy(t).offline(1, 2, 3)
	w.step()
	if w.pending().Kind != api.TransitionBootstrap {
		t.Fatalf("no bootstrap: %s", w.status().PhaseReason)
	}
	return w
}

// stranded is an outage in which only c1-3 answers, and lacks ten transactions.
func stranded(t *testing.T) *world {
	t.Helper()
	w := outage(t).disconnect(1, 2).holds(3, "g:1-90").answer(3)
	w.step()
	return w
}

// recovered is a group that c1-3 has restarted from g:1-90 without the others.
func recovered(t *testing.T) *world {
	t.Helper()
	w := stranded(t).recoverWithout(1, 2)
	w.step()
	w.view("2:1", 3, 3).holds(3, "g:1-200").step()
	if w.status().CurrentPrimary != name(3) {
		t.Fatalf("not recovered: %s", w.status().PhaseReason)
	}
	return w
}

func (w *world) status() *api.ClusterStatus         { return &w.Cluster.Status }
func (w *world) group() *api.GroupReplicationStatus { return w.Cluster.Status.GroupReplication }
func (w *world) i(n int) *snapshot.Instance         { return w.Instance(name(n)) }

// pending is the pending transition; zero for none.
func (w *world) pending() api.PrimaryTransition {
	return *cmp.Or(w.status().PendingTransition(), &api.PrimaryTransition{})
}

// add adds an instance whose server runs outside the group.
func (w *world) add(n int) *world {
	if w.i(n) == nil {
		w.Instances = append(w.Instances, snapshot.Instance{})
	}
	*cmp.Or(w.i(n), &w.Instances[len(w.Instances)-1]) = snapshot.Instance{
		Name: name(n), Ordinal: int32(n), CertificateReady: true, Asked: true,
		Pod: &snapshot.Pod{UID: "pod-" + name(n), Running: true}, Volumes: []snapshot.Volume{{Name: name(n), UID: "pvc-" + name(n), Ours: true}},
	}
	return w.offline(n)
}

// offline makes servers run outside the group, with the transactions that they had.
func (w *world) offline(ordinals ...int) *world {
	for _, n := range ordinals {
		i, executed := w.i(n), set("g:1-100")
		if i.Running() {
			executed = i.Report.MySQL.Executed
		}
		i.Pod.Ready, i.Asked = false, true
		i.Report = &protocol.Report{
			Instance: i.Name, Server: protocol.Server{State: protocol.ServerRunning, Version: "8.4.6"},
			Role: protocol.Role{Name: "replica"}, Membership: &protocol.Membership{},
			MySQL: &protocol.MySQL{
				ServerUUID: uuid(n), ReadOnly: true, SuperReadOnly: true, Offline: true, Executed: executed,
				Group: &protocol.Group{Name: groupName, State: api.MemberOffline},
			},
		}
	}
	return w
}

// view makes all members report a view.
func (w *world) view(id protocol.ViewID, primary int, members ...int) *world {
	for _, n := range members {
		w.sees(n, id, primary, members...)
	}
	return w
}

// sees makes one member report a view.
func (w *world) sees(n int, id protocol.ViewID, primary int, members ...int) *world {
	i := w.offline(n).i(n)
	m := i.Report.MySQL
	i.Pod.Ready, m.Offline, m.ReadOnly, m.SuperReadOnly = true, false, n != primary, n != primary
	m.Group.State, m.Group.View, m.Group.Protocol = api.MemberOnline, id, "8.0.27"
	for _, o := range members {
		m.Group.Members = append(m.Group.Members, protocol.GroupMember{
			Instance: name(o), ServerUUID: uuid(o), State: api.MemberOnline, Primary: o == primary, Version: "8.4.6",
		})
	}
	if n == primary {
		i.Report.Role.Name = "primary"
	}
	return w
}

// row changes what all servers report of one member.
func (w *world) row(n int, change func(*protocol.GroupMember)) *world {
	for _, i := range w.Instances {
		if m := i.Report.Group().Member(name(n)); m != nil {
			change(m)
		}
	}
	return w
}

// suspect makes the group find members unreachable.
func (w *world) suspect(ordinals ...int) *world {
	for _, n := range ordinals {
		w.row(n, func(m *protocol.GroupMember) { m.State = api.MemberUnreachable })
	}
	return w
}

func (w *world) holds(n int, executed string) *world {
	w.i(n).Report.MySQL.Executed = set(executed)
	return w
}

// disconnect makes instances unreachable and not Ready.
func (w *world) disconnect(ordinals ...int) *world {
	for _, n := range ordinals {
		w.i(n).Report, w.i(n).Pod.Ready = nil, false
	}
	return w
}

// forget drops the reports, as an operator that has just started lacks them.
func (w *world) forget(ordinals ...int) *world {
	for _, n := range ordinals {
		w.i(n).Report, w.i(n).Asked = nil, false
	}
	return w
}

func (w *world) removePod(ordinals ...int) *world {
	for _, n := range ordinals {
		w.i(n).Pod, w.i(n).Report, w.i(n).Asked = nil, nil, false
	}
	return w
}

func (w *world) removeVolume(n int) *world {
	w.removePod(n).i(n).Volumes, w.i(n).MissingVolumes = nil, names(n)
	return w
}

func (w *world) provisioning(n int, step string) *world {
	w.i(n).Pod.Ready = false
	w.i(n).Report = &protocol.Report{Server: protocol.Server{State: protocol.ServerProvisioning}, Provision: &protocol.Provision{Step: step}}
	return w
}

// answer makes instances answer the pending bootstrap with what they hold.
func (w *world) answer(ordinals ...int) *world {
	for _, n := range ordinals {
		w.answerWith(n, protocol.BootstrapStopped)
	}
	return w
}

func (w *world) answerWith(n int, outcome protocol.BootstrapOutcome) *world {
	r := w.i(n).Report
	r.Membership.Bootstrap = &protocol.BootstrapAnswer{Attempt: w.pending().Attempt, Outcome: outcome, Held: r.MySQL.Held()}
	return w
}

func (w *world) annotate(key, value string) *world {
	w.Cluster.Annotations[key] = value
	return w
}

func (w *world) annotated(key string) bool {
	_, there := w.Cluster.Annotations[key]
	return there
}

func (w *world) recoverWithout(ordinals ...int) *world {
	return w.annotate(api.AnnotationGroupRecover, api.FormatGroupRecover(w.pending().Attempt, names(ordinals...)))
}

func (w *world) acceptLoss(n int, loss string) *world {
	return w.annotate(api.AnnotationAcceptLoss, name(n)+"="+set(loss).String())
}

func (w *world) after(d time.Duration) *world {
	w.Now = w.Now.Add(d)
	return w
}

// decide is one pass, with fresh reports if the rules ask for them.
func (w *world) decide() plan.Decision {
	w.attempts++
	w.NewAttempt, w.Fresh = fmt.Sprint("attempt-", w.attempts), false
	d := decide.Run(w.Snapshot)
	if w.Fresh = d.Refresh; d.Refresh {
		d = decide.Run(w.Snapshot)
	}
	if d.Refresh {
		w.t.Fatal("fresh reports are not enough")
	}
	return d
}

// step decides, stores the status, and carries out what concerns labels and annotations.
func (w *world) step() plan.Decision {
	w.t.Helper()
	d := w.decide()
	w.admissible(&d.Status)
	d.Status.DeepCopyInto(w.status())
	for _, a := range slices.Concat(d.First, d.Actions) {
		switch a.Kind {
		case plan.LabelPod:
			pod := w.Instance(a.Instance).Pod
			pod.Role, pod.Routable, pod.RoleGeneration = a.Role, a.Routable, a.Generation
		case plan.ClearAcceptLoss:
			delete(w.Cluster.Annotations, api.AnnotationAcceptLoss)
		case plan.ClearGroupRecover:
			delete(w.Cluster.Annotations, api.AnnotationGroupRecover)
		case plan.RecordFailover:
			for key, value := range a.Record.Annotations() {
				w.annotate(key, *value)
			}
		}
	}
	return d
}

// admissible fails on a status that the rules of the CRD reject.
func (w *world) admissible(next *api.ClusterStatus) {
	w.t.Helper()
	g := next.GroupReplication
	switch rise := next.CurrentPrimaryGeneration - w.status().CurrentPrimaryGeneration; {
	case rise == 0 && next.CurrentPrimary == w.status().CurrentPrimary:
	case rise != 1 || !g.HasQuorum || g.PrimaryMember != next.CurrentPrimary:
		w.t.Errorf("the primary becomes %s, %d generations later, with %+v", next.CurrentPrimary, rise, g)
	}
}

// settles fails unless the status stops changing, and events with it.
func (w *world) settles() {
	w.t.Helper()
	w.step()
	before := w.status().DeepCopy()
	d := w.after(time.Second).step()
	if !equality.Semantic.DeepEqual(before, w.status()) || len(d.Events) > 0 {
		w.t.Errorf("the status keeps changing, with events %v:\n%s", d.Events, diff.Diff(before, w.status()))
	}
}

// wantPhase checks the phase, the reason of the condition Ready, and parts of the message.
func (w *world) wantPhase(phase api.Phase, reason string, parts ...string) {
	w.t.Helper()
	st := w.status()
	got := meta.FindStatusCondition(st.Conditions, api.ConditionReady).Reason
	if st.Phase != phase || got != reason || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(st.PhaseReason, part) }) {
		w.t.Errorf("%s (%s): %s\nwant %s (%s) with %q", st.Phase, got, st.PhaseReason, phase, reason, parts)
	}
}

func (w *world) excluded() (all []string) {
	for _, e := range w.group().Excluded {
		all = append(all, e.Instance)
	}
	return all
}

// event is the message of a decision's event with this reason; empty for none.
func event(d plan.Decision, reason string) string {
	for _, e := range d.Events {
		if e.Reason == reason {
			return e.Message
		}
	}
	return ""
}

func wantEvent(t *testing.T, d plan.Decision, reason, part string) {
	t.Helper()
	if got := event(d, reason); got == "" || !strings.Contains(got, part) {
		t.Errorf("no event %s with %q in %v", reason, part, d.Events)
	}
}

func acts(d plan.Decision, kind plan.ActionKind, n int) bool {
	return slices.ContainsFunc(d.Actions, func(a plan.Action) bool { return a.Kind == kind && a.Instance == name(n) })
}

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !equality.Semantic.DeepEqual(got, want) {
		t.Errorf("%s: %+v, want %+v", what, got, want)
	}
}
