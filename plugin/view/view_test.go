package view

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
)

var update = flag.Bool("update", false, "rewrite the golden files")

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

const (
	sourceA = "3e11fa47-71ca-11e1-9e33-c80aa9429562"
	sourceB = "4d22aa10-0000-11ee-be56-0242ac120002"
)

func ago(d time.Duration) metav1.Time           { return metav1.NewTime(now.Add(-d)) }
func microAgo(d time.Duration) metav1.MicroTime { return metav1.NewMicroTime(now.Add(-d)) }

func healthy() Input {
	since, promoted, recorded := ago(5*time.Minute), microAgo(5*time.Minute), ago(20*time.Second)
	c := &api.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "c1", Generation: 2},
		Spec: api.ClusterSpec{
			Instances: 3, MinSyncReplicas: 1,
			MySQL: api.MySQLConfiguration{SemiSync: &api.SemiSyncConfiguration{Enabled: new(true)}},
		},
		Status: api.ClusterStatus{
			ObservedGeneration: 2, Phase: api.PhaseReady,
			InstanceNames:  []string{"c1-1", "c1-2", "c1-3"},
			CurrentPrimary: "c1-1", TargetPrimary: "c1-1", CurrentPrimaryGeneration: 1, CurrentPrimaryTimestamp: &promoted,
			PrimaryLease: &api.PrimaryLeaseStatus{Holder: "c1-1/uid-c1-1", Since: &since},
			SemiSync:     &api.SemiSyncStatus{Configured: 1, Effective: 1, Active: true, Ackers: []string{"c1-2", "c1-3"}},
			GTIDExecutedByInstance: map[string]string{
				"c1-1": sourceA + ":1-100", "c1-2": sourceA + ":1-100", "c1-3": sourceA + ":1-97",
			},
			GTIDExecutedUpdatedAt: &recorded,
			Certificates: &api.CertificatesStatus{Expirations: map[string]string{
				"c1-ca": "2036-03-01T12:00:00Z", "c1-1-server-tls": "2026-05-25T12:00:00Z", "c1-2-server-tls": "2026-05-25T12:00:00Z",
				"c1-client-tls": "2026-05-25T11:00:00Z", "c1-replication-tls": "2026-05-26T12:00:00Z", "c1-9-server-tls": "2026-06-25T12:00:00Z",
			}},
			ReplicationLagByInstance: map[string]int64{"c1-2": 0, "c1-3": 90_000},
			Conditions: []metav1.Condition{
				{Type: api.ConditionReady, Status: metav1.ConditionTrue, Reason: api.ReasonHealthy, Message: "a writable primary and every replica are ready", LastTransitionTime: since},
				{Type: api.ConditionDegraded, Status: metav1.ConditionFalse, Reason: api.ReasonHealthy, Message: "nothing is missing", LastTransitionTime: since},
			},
		},
	}
	return Input{Cluster: c, Now: now, Pods: []corev1.Pod{
		pod("c1-1", api.RolePrimary), pod("c1-2", api.RoleReplica), pod("c1-3", api.RoleReplica),
	}}
}

func pod(name, role string) corev1.Pod {
	return corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Name: name, Namespace: "demo", UID: types.UID("uid-" + name), CreationTimestamp: ago(6 * time.Minute),
			Labels: map[string]string{api.LabelCluster: "c1", api.LabelInstance: name, api.LabelRole: role, api.LabelRoutable: "true"},
		},
		Spec: corev1.PodSpec{NodeName: "n1"},
		Status: corev1.PodStatus{
			Phase:      corev1.PodRunning,
			Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		},
	}
}

// failingOver is a dead primary, a chosen successor and a replica that diverged.
func failingOver() Input {
	in := healthy()
	st := &in.Cluster.Status
	failed, started, since := microAgo(8*time.Second), microAgo(2*time.Second), ago(8*time.Second)
	st.Phase, st.PhaseReason = api.PhaseFailingOver, "c1-2 is being promoted in place of c1-1"
	st.PrimaryFailingSince, st.TargetPrimary = &failed, "c1-2"
	st.PrimaryTransition = &api.PrimaryTransition{
		Attempt: "x", Kind: api.TransitionFailover, From: "c1-1", To: "c1-2", Generation: 2, StartedAt: started,
		Reason: "its server is down: signal: killed",
	}
	st.PrimaryLease = &api.PrimaryLeaseStatus{Holder: "", Since: &since}
	st.DivergedInstances = []string{"c1-3"}
	st.Divergence = []api.Divergence{{Instance: "c1-3", GTIDSet: sourceB + ":1-3", Count: 3}}
	st.Conditions[0].Status, st.Conditions[0].Reason, st.Conditions[0].Message = metav1.ConditionFalse, api.ReasonFailingOver, st.PhaseReason
	st.Conditions[0].LastTransitionTime = since
	delete(in.Pods[0].Labels, api.LabelRole)
	in.Pods[0].Status.Conditions[0].Status = corev1.ConditionFalse
	in.Pods[0].Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "mysql", RestartCount: 2}, {Name: "sidecar", RestartCount: 5}}
	in.Pods[2].Labels[api.LabelRoutable] = ""
	return in
}

// afterFailover is healthy again, in generation 2, with a Pod that is missing and one that cannot start.
func afterFailover() Input {
	in := healthy()
	st := &in.Cluster.Status
	promoted, stamped := microAgo(90*time.Second), ago(88*time.Second)
	st.Phase, st.PhaseReason = api.PhaseDegraded, "c1-1: the image cannot be pulled"
	st.CurrentPrimary, st.TargetPrimary, st.CurrentPrimaryGeneration, st.CurrentPrimaryTimestamp = "c1-2", "c1-2", 2, &promoted
	st.LastFailoverTimestamp, st.LastFailoverTarget = &stamped, "c1-2"
	st.LastElection = &api.Election{Winner: "c1-2", Verdict: "it holds everything that c1-3 holds"}
	st.PrimaryLease.Holder = "c1-2/uid-of-an-earlier-pod"
	st.SemiSync.Ackers = nil
	in.Pods = in.Pods[:2]
	in.Pods[0].Status.Phase = corev1.PodPending
	in.Pods[0].Labels[api.LabelRole] = ""
	in.Pods[0].Status.Conditions = nil
	in.Pods[0].Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{
		Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: "not found"},
	}}}
	in.Pods[1].Labels[api.LabelRole] = api.RolePrimary
	return in
}

func afterFence() Input {
	in := afterFailover()
	st := &in.Cluster.Status
	st.Phase, st.PhaseReason = api.PhaseDegraded, "c1-1 is fenced"
	st.LastFailoverTimestamp, st.LastFailoverTarget = nil, ""
	st.LastElection.At = ago(91 * time.Second)
	st.FencedInstances, st.StoppedInstances = []string{"c1-1"}, []string{"c1-1"}
	in.Pods[0].Status.Phase = corev1.PodRunning
	in.Pods[0].Status.ContainerStatuses = nil
	return in
}

// reinitialising has one replica whose data is being discarded, one that waits for that, and one that is too far
// behind.
func reinitialising() Input {
	in := healthy()
	st := &in.Cluster.Status
	in.Cluster.Spec.Instances = 4
	in.Cluster.Annotations = map[string]string{api.AnnotationReinit: "c1-2,c1-3"}
	st.InstanceNames = append(st.InstanceNames, "c1-4")
	st.Phase = api.PhaseDegraded
	st.PhaseReason = "c1-2 is being re-cloned: waiting for its Pod to end; c1-4 is too far behind: the binary logs of c1-1 no longer have 5 transactions that it needs; re-clone it with kubectl cnmsql reinit c1 c1-4; c1-3 waits to be re-cloned: c1-2 does not follow the primary yet"
	st.Reinit = []api.ReinitStatus{{Instance: "c1-2", PodUID: "uid-c1-2", Claims: []api.DiscardedClaim{{Name: "c1-2", UID: "claim"}}}}
	st.ReplicationBrokenInstances = []string{"c1-4"}
	st.SemiSync.Ackers = []string{"c1-3"}
	at := ago(time.Second)
	in.Pods = append(in.Pods, pod("c1-4", api.RoleReplica))
	in.Pods[1].DeletionTimestamp, in.Pods[1].Labels[api.LabelRoutable] = &at, ""
	in.Pods[3].Status.Conditions[0].Status = corev1.ConditionFalse
	st.Conditions = append(st.Conditions, metav1.Condition{
		Type: api.ConditionReinitFollowed, Status: metav1.ConditionTrue, Reason: api.ReasonReinitialising,
		Message: "c1-2 is being re-cloned; c1-3 waits to be re-cloned: c1-2 does not follow the primary yet", LastTransitionTime: at,
	})
	st.Conditions[0].Status, st.Conditions[0].Reason, st.Conditions[0].Message = metav1.ConditionFalse, api.ReasonReinitialising, st.PhaseReason
	st.Conditions[1].Status, st.Conditions[1].Reason, st.Conditions[1].Message = metav1.ConditionTrue, api.ReasonReinitialising, st.PhaseReason
	return in
}

// notReplicating has a replica whose rows differed from the primary's.
func notReplicating() Input {
	in := healthy()
	st := &in.Cluster.Status
	st.Phase, st.PhaseReason = api.PhaseDegraded, "c1-3 does not replicate: error 1032 on table shop.orders; if this persists, re-clone it with kubectl cnmsql reinit c1 c1-3"
	st.ReplicationBrokenInstances = []string{"c1-3"}
	st.ReplicationErrorByInstance = map[string]string{"c1-3": "Could not execute Update_rows event on table shop.orders; Can't find record in 'orders', Error_code: 1032; handler error HA_ERR_KEY_NOT_FOUND"}
	st.Conditions[0].Status, st.Conditions[0].Reason, st.Conditions[0].Message = metav1.ConditionFalse, api.ReasonReplicationBroken, st.PhaseReason
	st.Conditions[1].Status, st.Conditions[1].Reason, st.Conditions[1].Message = metav1.ConditionTrue, api.ReasonReplicationBroken, st.PhaseReason
	in.Pods[2].Labels[api.LabelRoutable] = "false"
	in.Pods[2].Status.Conditions[0].Status = corev1.ConditionFalse
	return in
}

func nothingYet() Input {
	return Input{Now: now, Cluster: &api.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "c1", Generation: 1},
		Spec:       api.ClusterSpec{Instances: 1},
	}}
}

func podsForbidden() Input {
	in := healthy()
	in.Pods, in.PodsProblem = nil, "pods is forbidden"
	return in
}

// decided is the Cluster after the operator's decision on one of the snapshots that test its rules.
func decided(t *testing.T, name string) Input {
	t.Helper()
	s := loadSnapshot(t, name)
	c := s.Cluster.DeepCopy()
	c.Status = decide.Run(s).Status
	in := Input{Cluster: c, Now: s.Now}
	for _, i := range s.Instances {
		p := pod(i.Name, api.RoleReplica)
		if i.Name == c.Status.CurrentPrimary {
			p.Labels[api.LabelRole], p.Labels[api.LabelRoutable] = "", ""
			p.Status.Conditions[0].Status = corev1.ConditionFalse
		}
		if i.Report != nil && i.Report.MySQL != nil {
			c.Status.GTIDExecutedByInstance[i.Name] = i.Report.MySQL.Executed.String()
		}
		p.CreationTimestamp = metav1.NewTime(s.Now.Add(-time.Hour))
		in.Pods = append(in.Pods, p)
	}
	return in
}

// many has nine instances with names of the maximum length, on nodes with even longer names.
func many() Input {
	in := healthy()
	c := in.Cluster
	c.Name, c.Spec.Instances = "customers-and-orders-eu", 9
	st := &c.Status
	st.InstanceNames, st.SemiSync.Ackers, in.Pods = nil, nil, nil
	for n := range int32(9) {
		name := c.InstanceName(n + 1)
		st.InstanceNames = append(st.InstanceNames, name)
		p := pod(name, api.RoleReplica)
		p.Spec.NodeName = fmt.Sprintf("ip-10-0-%d-17.eu-central-1.compute.internal", n)
		in.Pods = append(in.Pods, p)
		st.GTIDExecutedByInstance[name], st.ReplicationLagByInstance[name] = sourceA+":1-100", 0
		if n > 0 {
			st.SemiSync.Ackers = append(st.SemiSync.Ackers, name)
		}
	}
	in.Pods[0].Labels[api.LabelRole] = api.RolePrimary
	st.CurrentPrimary, st.TargetPrimary = st.InstanceNames[0], st.InstanceNames[0]
	st.PrimaryLease.Holder = st.CurrentPrimary + "/uid-" + st.CurrentPrimary
	return in
}

func TestStatusText(t *testing.T) {
	for name, in := range map[string]Input{
		"healthy": healthy(), "failing-over": failingOver(), "after-failover": afterFailover(), "after-fence": afterFence(),
		"reinitialising": reinitialising(), "not-replicating": notReplicating(),
		"nothing-yet": nothingYet(), "pods-forbidden": podsForbidden(),
		"blocked": decided(t, "all-too-far-behind"), "witness-missing": decided(t, "witness-missing"), "held-back": decided(t, "second-failure-within-the-brake"),
		"many": many(),
	} {
		t.Run(name, func(t *testing.T) { golden(t, name, New(in).Text(Screen{Now: in.Now})) })
	}
}

func TestTextsAreReadableOnEveryScreen(t *testing.T) {
	certificates := healthy().Cluster
	for name, a := range map[string]interface{ Text(Screen) string }{
		"blocked": New(decided(t, "all-too-far-behind")), "many": New(many()), "certificates": NewCertificates(certificates), "explain-healthy": explained(t, "healthy"),
	} {
		for _, on := range []Screen{{Width: 60}, {Width: 80}, {Width: 80, ASCII: true}} {
			on.Now = now
			if name == "blocked" {
				on.Now = decided(t, "all-too-far-behind").Now
			}
			file := fmt.Sprintf("%s-%d", name, on.Width)
			if on.ASCII {
				file += "-ascii"
			}
			t.Run(file, func(t *testing.T) {
				text := a.Text(on)
				golden(t, file, text)
				for line := range strings.Lines(text) {
					if long := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); long > on.Width && strings.Contains(strings.TrimSpace(line), " ") {
						t.Errorf("%d columns: %q", long, line)
					}
					if on.ASCII && strings.ContainsFunc(line, func(r rune) bool { return r > unicode.MaxASCII }) {
						t.Errorf("not ASCII: %q", line)
					}
				}
			})
		}
	}
}

func golden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name+".txt")
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestMissingFactsAreNeverShownAsGood(t *testing.T) {
	s := New(podsForbidden())
	if s.Ready != nil {
		t.Errorf("%d instances are shown as ready although no Pod could be read", *s.Ready)
	}
	for _, i := range s.Instances {
		if i.Ready != nil || i.Role != unknown || i.Pod != unknown {
			t.Errorf("%s is shown as %s, %s", i.Name, i.Role, i.Pod)
		}
	}
	if s := New(nothingYet()); s.Phase != unknown || s.Lease.Known {
		t.Errorf("without a status the phase is %q, the lease %+v", s.Phase, s.Lease)
	}
}

func TestAnInstanceThatWasNotRecordedHasNoGap(t *testing.T) {
	in := healthy()
	delete(in.Cluster.Status.GTIDExecutedByInstance, "c1-3")
	if b := New(in).Instances[2].Behind; b != nil {
		t.Errorf("behind by %d, want unknown", *b)
	}
	in.Cluster.Status.GTIDExecutedByInstance["c1-3"] = "garbage"
	if b := New(in).Instances[2].Behind; b != nil {
		t.Errorf("behind by %d, want unknown", *b)
	}
}

func TestAPodThatIsBeingRemovedIsShown(t *testing.T) {
	in := healthy()
	in.Cluster.Status.InstanceNames = []string{"c1-1", "c1-2"}
	s := New(in)
	if len(s.Instances) != 3 || !strings.Contains(strings.Join(s.Instances[2].Trouble, ""), "being removed") {
		t.Errorf("instances: %+v", s.Instances)
	}
}

func TestJSONIncludesFalseAndZero(t *testing.T) {
	in := healthy()
	in.Cluster.Status.SemiSync.Active = false
	in.Cluster.Status.SemiSync.Ackers = nil
	raw, err := json.Marshal(New(in))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"active":false`, `"ackers":[]`, `"transition":null`, `"restarts":0`, `"behind":3`} {
		if !strings.Contains(string(raw), want) {
			t.Errorf("no %s in %s", want, raw)
		}
	}
}

func TestWritesAreShownAsWorkingOnlyIfTheyDo(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*Input)
		goOn   bool
	}{
		"one replica does not replicate": {func(*Input) {}, true},
		"the primary has failed":         {func(in *Input) { in.Cluster.Status.PrimaryFailingSince = new(microAgo(time.Second)) }, false},
		"the primary is not routed":      {func(in *Input) { in.Pods[0].Labels[api.LabelRole] = "" }, false},
		"the routing is unknown":         {func(in *Input) { in.Pods, in.PodsProblem = nil, "forbidden" }, false},
		"no ackers":                      {func(in *Input) { in.Cluster.Status.SemiSync.Ackers = nil }, false},
		"commits wait": {func(in *Input) {
			st := &in.Cluster.Status
			st.Conditions = append(st.Conditions, metav1.Condition{Type: api.ConditionSemiSyncReady, Status: metav1.ConditionFalse, Reason: api.ReasonSemiSyncStalled})
		}, false},
	} {
		in := notReplicating()
		tc.change(&in)
		if text := New(in).Text(Screen{Now: now}); strings.Contains(text, "the primary accepts writes") != tc.goOn {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}

func TestTheInputIsNotChanged(t *testing.T) {
	in := healthy()
	before := in.Cluster.DeepCopy()
	New(in)
	if diff := cmp.Diff(before, in.Cluster); diff != "" {
		t.Error(diff)
	}
}

func TestASwitchoverBackToTheFailoverTargetIsNotAFailover(t *testing.T) {
	st := &afterFailover().Cluster.Status
	st.LastFailoverGeneration, st.LastElection.At = 2, ago(91*time.Second)
	if !byFailover(st) {
		t.Error("the failover is not recognized")
	}
	st.CurrentPrimaryGeneration, st.CurrentPrimaryTimestamp = 4, new(microAgo(10*time.Second))
	if byFailover(st) || byFence(st) {
		t.Errorf("after two switchovers: by a failover %t, by a fence %t", byFailover(st), byFence(st))
	}
	st.LastElection.At = ago(11 * time.Second)
	if byFailover(st) || !byFence(st) {
		t.Errorf("after a later election: by a failover %t, by a fence %t", byFailover(st), byFence(st))
	}
}

func TestCooldownIsShownWhileActive(t *testing.T) {
	in := afterFailover()
	in.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{MinTimeBetweenFailovers: &metav1.Duration{Duration: time.Hour}}
	in.Now = now
	const row = "Failover   blocked until 2026-03-01T12:58:"
	if got := New(in).Text(Screen{Now: now}); !strings.Contains(got, row) {
		t.Errorf("no %q in\n%s", row, got)
	}
	in.Now = now.Add(2 * time.Hour)
	if got := New(in).Text(Screen{Now: now}); strings.Contains(got, "Failover ") {
		t.Errorf("it is over:\n%s", got)
	}
}
