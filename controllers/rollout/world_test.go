package rollout

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
)

const (
	// static needs a restart, and failsAtStart also keeps the server from starting. Other parameters are dynamic.
	static       = "innodb_buffer_pool_instances"
	failsAtStart = "authentication_policy"
)

// world is a Cluster with a model of the topology and the managers. Every decision reads only the stored status, so
// each one is also that of a restarted operator.
type world struct {
	Input
	t *testing.T
	// log has the restarts and switchovers, and events the reasons of the events.
	log, events []string
	// running is the Cluster that each server was configured from.
	running map[string]*api.Cluster
	pods    int
	last    Decision
	resizes resizes
}

func newWorld(t *testing.T, instances int32, changes ...func(*api.ClusterSpec)) *world {
	t.Helper()
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", Generation: 1, Annotations: map[string]string{}}}
	c.Spec = api.ClusterSpec{Instances: instances, ImageName: "mysql:8.4.2", PrimaryUpdateStrategy: api.UpdateUnsupervised}
	c.Spec.Upgrade = &api.UpgradeConfiguration{BackupBeforeUpgrade: new(false)}
	for _, change := range changes {
		change(&c.Spec)
	}
	c.Default()
	c.Status = api.ClusterStatus{CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 1, ServerVersion: "8.4.2"}
	w := &world{t: t, Input: Input{Now: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC), Cluster: c}, running: map[string]*api.Cluster{}}
	w.Rehearsal.Result = &rehearsal.Result{}
	w.resizes.answered = map[string]string{}
	for n := range instances {
		w.add(int(n) + 1)
	}
	w.settle()
	return w
}

func (w *world) add(n int) {
	name := fmt.Sprintf("c1-%d", n)
	w.Cluster.Status.InstanceNames = append(w.Cluster.Status.InstanceNames, name)
	w.Instances = append(w.Instances, Instance{Instance: snapshot.Instance{Name: name}})
	w.createPod(w.i(n))
}

func (w *world) i(n int) *Instance { return &w.Instances[n-1] }

func (w *world) status() *api.RolloutStatus { return w.Cluster.Status.Rollout }

func (w *world) change(changes ...func(*api.ClusterSpec)) *world {
	for _, change := range changes {
		change(&w.Cluster.Spec)
	}
	w.Cluster.Generation++
	return w
}

func env(value string) func(*api.ClusterSpec) {
	return func(s *api.ClusterSpec) {
		if s.Env = nil; value != "" {
			s.Env = []corev1.EnvVar{{Name: "A", Value: value}}
		}
	}
}

func parameter(name string) func(*api.ClusterSpec) {
	return func(s *api.ClusterSpec) {
		if s.MySQL.Parameters = nil; name != "" {
			s.MySQL.Parameters = map[string]string{name: "2"}
		}
	}
}

func image(name string) func(*api.ClusterSpec) {
	return func(s *api.ClusterSpec) { s.ImageName = name }
}

func strategy(is api.PrimaryUpdateStrategy) func(*api.ClusterSpec) {
	return func(s *api.ClusterSpec) { s.PrimaryUpdateStrategy = is }
}

func byRestart(s *api.ClusterSpec) { s.PrimaryUpdateMethod = api.UpdateByRestart }

func version(c *api.Cluster) string { return strings.TrimPrefix(c.Spec.ImageName, "mysql:") }

// createPod gives an instance a new Pod, as the topology builds it.
func (w *world) createPod(i *Instance) {
	from := w.Cluster.ForInstance(i.Name).DeepCopy()
	w.pods++
	w.running[i.Name], i.Size = from, newSize(from)
	i.Revision, i.Image, i.Restarts, i.CreatedAt = from.Revision(), from.Spec.ImageName, 0, w.Now
	i.Pod = &snapshot.Pod{UID: fmt.Sprint("pod-", w.pods), Ready: true, Running: true, RestartOrder: w.Cluster.Annotations[api.AnnotationRestart]}
	i.Report = &protocol.Report{
		PodUID: i.Pod.UID, Upgrade: &protocol.Upgrade{DataVersion: version(from), Facts: &protocol.UpgradeFacts{}, Tables: &protocol.TableCheck{}},
		Server: protocol.Server{State: protocol.ServerRunning, Version: version(from)},
	}
	w.takeRole(i)
	if from.Spec.MySQL.Parameters[failsAtStart] != "" {
		w.crash(i)
	}
}

func (w *world) crash(i *Instance) {
	s := &i.Report.Server
	s.State, s.FailedStarts, s.LastError = protocol.ServerDown, 1, "invalid value"
	i.Report.MySQL, i.Pod.Ready = nil, false
}

func (w *world) takeRole(i *Instance) {
	status := &w.Cluster.Status
	i.Report.Role.Generation, i.Report.MySQL = status.CurrentPrimaryGeneration, &protocol.MySQL{}
	if w.Cluster.UsesGroup() {
		i.Report.MySQL.Group = &protocol.Group{State: api.MemberOnline, Members: []protocol.GroupMember{{Instance: i.Name, State: api.MemberOnline}}}
	}
	if i.Name == status.CurrentPrimary {
		status.ServerVersion = i.Report.Server.Version
		return
	}
	if w.Cluster.UsesGroup() {
		i.Report.MySQL.ReadOnly = true
		return
	}
	i.Report.MySQL = &protocol.MySQL{ReadOnly: true, SuperReadOnly: true, Replication: &protocol.Replication{
		SourceHost: w.Cluster.InstanceHost(status.CurrentPrimary), IORunning: true, SQLRunning: true, Connected: true, SecondsBehind: new(int64(0)),
	}}
}

func (w *world) promote(name string) {
	w.Cluster.Status.CurrentPrimary = name
	w.Cluster.Status.CurrentPrimaryGeneration++
	for n := range w.Instances {
		if i := &w.Instances[n]; i.Running() {
			w.takeRole(i)
		}
	}
}

// reload is what a manager does when the Cluster changes.
func (w *world) reload(i *Instance) {
	if !i.Running() {
		return
	}
	want, has := w.Cluster.ForInstance(i.Name).DeepCopy(), w.running[i.Name]
	r := &protocol.Reload{Revision: want.Revision(), Outcome: protocol.ReloadApplied}
	differs := func(name string) bool { return want.Spec.MySQL.Parameters[name] != has.Spec.MySQL.Parameters[name] }
	switch {
	case want.Revision() == has.Revision():
	case want.Spec.MySQL.Parameters["rejected"] != "":
		r.Outcome, r.Error = protocol.ReloadFailed, "unknown variable 'rejected'"
	case want.PodRevision() != has.PodRevision() || differs(static) || differs(failsAtStart):
		r.Outcome = protocol.ReloadNeedsRestart
	case w.Cluster.UpdateStrategy() == api.UpdateManual && w.Cluster.Annotations[api.AnnotationReload] == "":
		r.Outcome = protocol.ReloadPending
	default:
		w.running[i.Name] = want
	}
	i.Report.Server.Reload = r
}

// decide runs one decision and commits it.
func (w *world) decide() Decision {
	w.t.Helper()
	before := w.Cluster.DeepCopy()
	w.last = Decide(w.Input)
	if !reflect.DeepEqual(before, w.Cluster) {
		w.t.Fatal("Decide changed the Cluster")
	}
	w.Cluster.Status.Rollout = w.last.Status
	for _, a := range w.last.Annotate {
		w.Instances[slices.IndexFunc(w.Instances, func(i Instance) bool { return i.Name == a.Instance })].Revision = a.To
	}
	for _, e := range w.last.Events {
		w.events = append(w.events, e.Reason)
	}
	return w.last
}

// tick runs a decision and everything that follows from it, and lets ten seconds pass.
func (w *world) tick() {
	w.t.Helper()
	if d := w.decide(); !d.Trial {
		w.Trial = nil
	} else if w.Trial == nil {
		w.Trial = &Trial{Version: version(w.Cluster)}
	}
	hibernated := w.hibernateForRollout()
	for n := range w.Instances {
		i := &w.Instances[n]
		if i.Pod == nil || hibernated {
			continue
		}
		w.reload(i)
		w.resize(i)
		pod := *i.Pod
		facts.MarkRollout(w.Cluster, i.Name, i.Revision, &pod)
		switch {
		case pod.Due == "":
		case i.Name == w.Cluster.Status.CurrentPrimary && !w.Cluster.RestartsInPlace(i.Name):
			to := w.Instances[slices.IndexFunc(w.Instances, func(r Instance) bool { return r.Revision == w.Cluster.Revision() })].Name
			w.log = append(w.log, "switchover "+to)
			w.promote(to)
		default:
			w.log = append(w.log, "restart "+i.Name)
			w.createPod(i)
		}
	}
	w.Now = w.Now.Add(10 * time.Second)
}

// settle runs for longer than any timeout.
func (w *world) settle() *world {
	w.t.Helper()
	for range 60 {
		w.tick()
	}
	return w
}

// until runs until the log has that many entries.
func (w *world) until(entries int) *world {
	w.t.Helper()
	for range 60 {
		if len(w.log) >= entries {
			return w
		}
		w.tick()
	}
	w.t.Fatalf("stuck after %q: %+v", w.log, w.status())
	return w
}

func (w *world) did(want string) {
	w.t.Helper()
	if got := strings.Join(w.log, ", "); got != want {
		w.t.Errorf("did  %s\nwant %s\n%+v", got, want, w.status())
	}
}

func (w *world) is(state api.RolloutState, reason, text string) {
	w.t.Helper()
	if r := w.status(); r.State != state || r.Reason != reason || !strings.Contains(r.Message, text) {
		w.t.Fatalf("%s, %s: %q; want %s, %s with %q", r.State, r.Reason, r.Message, state, reason, text)
	}
}

// isComplete also checks that every server runs the present spec, and that nothing is left to write.
func (w *world) isComplete() {
	w.t.Helper()
	w.is(api.RolloutComplete, "", "")
	for _, i := range w.Instances {
		if slices.Contains(w.Cluster.Status.InstanceNames, i.Name) && (i.Revision != w.Cluster.Revision() || w.running[i.Name].Revision() != i.Revision) {
			w.t.Errorf("%s is annotated %s and runs %s, want %s", i.Name, i.Revision, w.running[i.Name].Revision(), w.Cluster.Revision())
		}
	}
	want := Decision{Status: &api.RolloutStatus{
		State: api.RolloutComplete, ObservedGeneration: w.Cluster.Generation, Target: w.Cluster.Revision(),
		Stable: w.Cluster.RevisionInputs(), Retry: w.Cluster.Annotations[api.AnnotationRolloutRetry],
	}}
	if d := Decide(w.Input); !reflect.DeepEqual(d, want) || !reflect.DeepEqual(w.status(), want.Status) {
		w.t.Errorf("at rest: %+v with %+v", d, d.Status)
	}
}
