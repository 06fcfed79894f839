package managers

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/fakeapi"
	"cnmsql.co/operator/internal/protocol"
)

// outdated returns a healthy Cluster of three whose managers all differ from hash. The first instance is the primary.
func outdated(name, hash string) input {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: name}}
	c.Spec.InPlaceInstanceManagerUpdates = true
	c.Status = api.ClusterStatus{InstanceNames: []string{name + "-1", name + "-2", name + "-3"}, CurrentPrimary: name + "-1", ReadyInstances: 3}
	in := input{cluster: c, hash: hash, architecture: runtime.GOARCH, reports: map[string]*protocol.Report{}}
	for _, instance := range c.Status.InstanceNames {
		channel := &protocol.Replication{SourceHost: api.InstanceHost("db", name+"-1"), Connected: true, IORunning: true, SQLRunning: true}
		in.reports[instance] = &protocol.Report{
			Instance: instance, ReadAt: time.Now(), Server: protocol.Server{State: protocol.ServerRunning},
			MySQL:      &protocol.MySQL{ReadOnly: true, SuperReadOnly: true, Replication: channel},
			Executable: &protocol.Executable{Hash: "old", Wanted: hash, Architecture: runtime.GOARCH},
		}
	}
	in.reports[name+"-1"].MySQL, in.reports[name+"-1"].Lease.Held = &protocol.MySQL{}, true
	return in
}

func TestDecide(t *testing.T) {
	const pending, failed, restart = api.ReasonManagerUpgradePending, api.ReasonManagerUpgradeFailed, api.ReasonManagerRestartRequired
	none, failure := func(*input) {}, &api.FailedExecutable{Hash: "new"}
	step := func(state api.RolloutState) func(*input) {
		return func(in *input) {
			in.cluster.Status.Rollout = &api.RolloutStatus{State: state, Step: &api.RolloutStep{}}
		}
	}
	absent := func(mark func(*api.ClusterStatus)) func(*input) {
		return func(in *input) {
			delete(in.reports, "c-2")
			in.cluster.Status.ReadyInstances--
			mark(&in.cluster.Status)
		}
	}
	hibernated := func(in *input) {
		in.cluster.Status.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionTrue}}
		clear(in.reports)
	}
	for name, tc := range map[string]struct {
		upgraded     int
		change       func(*input)
		next, reason string
	}{
		"a replica is first":     {0, none, "c-2", pending},
		"the primary is last":    {2, none, "c-1", pending},
		"all are upgraded":       {3, none, "", api.ReasonReconciled},
		"minReadySeconds":        {1, func(in *input) { in.reports["c-2"].Executable.UpgradedAt = time.Now() }, "", pending},
		"an upgraded one is ill": {1, func(in *input) { in.reports["c-2"].MySQL = nil }, "", pending},
		"another is unreachable": {0, func(in *input) { delete(in.reports, "c-3") }, "", pending},
		"another is not Ready":   {0, func(in *input) { in.cluster.Status.ReadyInstances = 2 }, "", pending},
		"a fenced replica":       {0, func(in *input) { in.cluster.Status.FencedInstances = []string{"c-2"} }, "c-3", pending},
		"a diverged replica":     {0, absent(func(s *api.ClusterStatus) { s.DivergedInstances = []string{"c-2"} }), "c-3", pending},
		"a replica is down":      {0, absent(func(s *api.ClusterStatus) { s.DownInstances = []string{"c-2"} }), "c-3", pending},
		"down since its upgrade": {0, absent(func(s *api.ClusterStatus) {
			s.DownInstances, s.ExecutableHashByInstance = []string{"c-2"}, map[string]string{"c-2": "new"}
		}), "", pending},
		"a transition":         {0, func(in *input) { in.cluster.Status.PrimaryTransition = &api.PrimaryTransition{} }, "", pending},
		"a clone":              {0, func(in *input) { in.cluster.Status.Provisioning = []api.InstanceProvisioning{{}} }, "", pending},
		"a shutdown":           {0, func(in *input) { in.reports["c-2"].Stopping = true }, "", pending},
		"a rollout step":       {0, step(""), "", pending},
		"a closed window":      {0, step(api.RolloutWaiting), "c-2", pending},
		"a supervised rollout": {0, step(api.RolloutWaitingForUser), "c-2", pending},
		"a paused rollout":     {0, step(api.RolloutPaused), "c-2", pending},
		"hibernation":          {0, hibernated, "", api.ReasonReconciled},
		"an unrenewed lease":   {2, func(in *input) { in.reports["c-1"].Lease.Vouched = true }, "", pending},
		"a stale watch":        {0, func(in *input) { in.reports["c-2"].Executable.Wanted = "old" }, "", pending},
		"a released replica":   {0, func(in *input) { in.reports["c-2"].Executable = nil }, "c-3", pending},
		"a released primary":   {2, func(in *input) { in.reports["c-1"].Executable = nil }, "", restart},
		"another architecture": {2, func(in *input) { in.reports["c-1"].Executable.Architecture = "mips" }, "", restart},
		"a reported failure":   {0, func(in *input) { in.reports["c-3"].Executable.Failed = failure }, "", failed},
		"a stored failure":     {0, func(in *input) { in.cluster.Status.FailedExecutable = failure }, "", failed},
		"an earlier failure":   {0, func(in *input) { in.cluster.Status.FailedExecutable = &api.FailedExecutable{Hash: "bad"} }, "c-2", pending},
	} {
		in := outdated("c", "new")
		for _, instance := range []string{"c-2", "c-3", "c-1"}[:tc.upgraded] {
			in.reports[instance].Executable.Hash = "new"
		}
		tc.change(&in)
		if d := decide(in); d.next != tc.next || d.condition.Reason != tc.reason {
			t.Errorf("%s: got %q and %+v, want %q and %s", name, d.next, d.condition, tc.next, tc.reason)
		}
	}
}

// fleet has the outdated Clusters a, b and c.
type fleet struct {
	*reconciler
	t       *testing.T
	sum     string
	reports map[string]*protocol.Report
	uploads []string
	refusal error
}

func newFleet(t *testing.T, objects ...client.Object) *fleet {
	t.Helper()
	f, binary := &fleet{t: t, reports: map[string]*protocol.Report{}}, filepath.Join(t.TempDir(), "instance")
	f.must(os.WriteFile(binary, []byte("manager"), 0o600))
	f.sum, _ = hashFile(binary)
	for _, name := range []string{"a", "b", "c"} {
		in := outdated(name, f.sum)
		objects = append(objects, in.cluster)
		for _, r := range in.reports {
			f.reports[r.Instance] = r
		}
	}
	server := fakeapi.New(t, objects...)
	server.Index(&api.Cluster{}, indexFailed, failedHash)
	server.Index(&api.Backup{}, indexRunning, runningFor)
	f.reconciler = newReconciler(server, &events.FakeRecorder{}, Options{Instances: f, Binary: binary, Backups: true})
	return f
}

func (f *fleet) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fleet) Report(_ types.NamespacedName, instance string) (protocol.Report, time.Duration, bool) {
	return *f.reports[instance], 0, true
}

func (f *fleet) Upload(_ context.Context, _ types.NamespacedName, instance string, _ io.Reader) error {
	f.uploads = append(f.uploads, instance)
	return f.refusal
}

// expect reconciles every Cluster twice.
func (f *fleet) expect(uploads ...string) {
	f.t.Helper()
	f.uploads = nil
	for _, name := range []string{"a", "b", "c", "a", "b", "c"} {
		_, err := f.Reconcile(f.t.Context(), ctrl.Request{NamespacedName: types.NamespacedName{Namespace: "db", Name: name}})
		f.must(err)
	}
	if !slices.Equal(f.uploads, uploads) {
		f.t.Fatalf("uploaded to %v, want %v", f.uploads, uploads)
	}
}

func TestAFailureStopsTheFleet(t *testing.T) {
	f := newFleet(t)
	f.expect("a-2", "b-2")
	f.reports["a-2"].Executable.Hash = f.sum
	f.expect("a-3")
	f.reports["b-2"].Boot, f.reports["b-2"].Executable.Failed = "restarted", &api.FailedExecutable{Hash: f.sum}
	f.expect()
	f.reports["b-2"].Executable.Failed = nil // its Pod was recreated
	f.expect()
	c := &api.Cluster{}
	f.must(f.client.Get(f.t.Context(), types.NamespacedName{Namespace: "db", Name: "c"}, c))
	if got := meta.FindStatusCondition(c.Status.Conditions, api.ConditionManagersUpToDate); got.Reason != api.ReasonManagerUpgradeFailed {
		t.Errorf("another Cluster has %+v", got)
	}
}

func TestARefusedUploadIsNotRepeatedAtOnceAndFreesItsPlace(t *testing.T) {
	f := newFleet(t)
	f.refusal = errors.New("no space left on device")
	f.expect("a-2", "b-2", "c-2")
}

func TestARunningBackupDelaysOnlyItsCluster(t *testing.T) {
	b := &api.Backup{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "nightly"}}
	b.Spec.Cluster.Name, b.Status.Phase = "a", api.BackupRunning
	newFleet(t, b).expect("b-2", "c-2")
}

func TestAnotherNamespaceCountsOnlyIfUpgradesAreFleetWide(t *testing.T) {
	for wide, uploads := range map[bool][]string{false: {"a-2", "b-2"}, true: nil} {
		busy := newFleet(t)
		other := outdated("x", busy.sum).cluster
		other.Namespace, other.Status.FailedExecutable = "other", &api.FailedExecutable{Hash: busy.sum}
		for _, name := range []string{"x", "y"} {
			busy.attempts.begin("", types.NamespacedName{Namespace: "other", Name: name}, &protocol.Report{}, time.Now())
		}
		for _, f := range []*fleet{busy, newFleet(t, other)} {
			f.FleetWide = wide
			f.expect(uploads...)
		}
	}
}
