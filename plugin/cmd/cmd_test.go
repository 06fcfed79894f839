package cmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/plugin/view"
)

// world is an API server with Clusters, as seen by a user in namespace a.
type world struct {
	t      *testing.T
	client client.WithWatch
	funcs  interceptor.Funcs
	// Fakes for Pod logs and kubectl, and whether the terminal has colours.
	logs    func(context.Context, client.ObjectKey, *corev1.PodLogOptions) (io.ReadCloser, error)
	kubectl func(context.Context, io.Reader, ...string) error
	in      io.Reader
	color   bool
	// columns and rows are the size of the terminal, 0 for none.
	columns, rows int
	// terminal is true if the input is interactive.
	terminal bool
}

func newWorld(t *testing.T, objects ...client.Object) *world {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := errors.Join(api.AddToScheme(scheme), corev1.AddToScheme(scheme), coordinationv1.AddToScheme(scheme), storagev1.AddToScheme(scheme), discoveryv1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	return &world{t: t, client: fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).WithStatusSubresource(&api.Cluster{}).Build()}
}

func cluster(namespace, name string) *api.Cluster {
	return &api.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, UID: "uid-" + "c1"},
		Spec:       api.ClusterSpec{Instances: 3},
		Status: api.ClusterStatus{
			Phase: api.PhaseReady, InstanceNames: []string{name + "-1", name + "-2", name + "-3"},
			CurrentPrimary: name + "-1", TargetPrimary: name + "-1", CurrentPrimaryGeneration: 1,
		},
	}
}

// call runs the plugin and returns what it printed.
func (w *world) call(args ...string) (string, error) {
	w.t.Helper()
	var out bytes.Buffer
	err := w.run(context.Background(), &out, args...)
	return out.String(), err
}

// run runs the plugin until it exits or ctx ends.
func (w *world) run(ctx context.Context, out io.Writer, args ...string) error {
	c := New(w.options(out))
	c.SetArgs(args)
	return c.ExecuteContext(ctx)
}

func (w *world) options(out io.Writer) Options {
	return Options{Version: "v9", Out: out, Err: out, In: w.in, Now: time.Now, Logs: w.logs, Kubectl: w.kubectl, stream: noClient, Color: w.color, Terminal: w.terminal, Size: func() (int, int) { return w.columns, w.rows }, Connect: func() (client.WithWatch, string, error) {
		return interceptor.NewClient(w.client, w.funcs), "a", nil
	}}
}

// update changes the status of a Cluster.
func (w *world) update(name string, change func(*api.Cluster)) {
	w.t.Helper()
	c := w.get(name)
	change(c)
	if err := w.client.Status().Update(context.Background(), c); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) get(name string) *api.Cluster {
	w.t.Helper()
	c := &api.Cluster{}
	if err := w.client.Get(context.Background(), client.ObjectKey{Namespace: "a", Name: name}, c); err != nil {
		w.t.Fatal(err)
	}
	return c
}

// operator handles the first switchover request with decide.
func (w *world) operator(name string, decide func(*api.Cluster)) {
	w.funcs.SubResourcePatch = func(ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
		if err := c.SubResource(sub).Patch(ctx, o, p, opts...); err != nil {
			return err
		}
		go func() {
			now := w.get(name)
			decide(now)
			if err := w.client.Status().Update(context.Background(), now); err != nil {
				w.t.Error(err)
			}
		}()
		return nil
	}
}

func TestPromoteAcceptsANameOrNumber(t *testing.T) {
	for _, args := range [][]string{{"promote", "c1", "c1-2"}, {"promote", "c1", "2"}, {"promote", "2"}, {"promote", "c1-2"}} {
		w := newWorld(t, cluster("a", "c1"), cluster("b", "c1"))
		out, err := w.call(args...)
		if err != nil || !strings.Contains(out, "switchover of c1 to c1-2 requested") {
			t.Errorf("%v: %q, %v", args, out, err)
		}
		if got := w.get("c1").Status.TargetPrimary; got != "c1-2" {
			t.Errorf("%v: target %q", args, got)
		}
	}
}

func TestPromoteOfThePrimaryDoesNothing(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	before := w.get("c1").ResourceVersion
	out, err := w.call("promote", "c1", "c1-1", "--wait")
	if err != nil || !strings.Contains(out, "nothing to do") {
		t.Errorf("%q, %v", out, err)
	}
	if w.get("c1").ResourceVersion != before {
		t.Error("something was written")
	}
}

func TestPromoteChecksTheStatusAfterALostResponse(t *testing.T) {
	for _, stores := range []bool{true, false} {
		w := newWorld(t, cluster("a", "c1"))
		w.funcs.SubResourcePatch = func(ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
			if stores {
				if err := c.SubResource(sub).Patch(ctx, o, p, opts...); err != nil {
					return err
				}
			}
			return apierrors.NewTimeoutError("the server took too long", 1)
		}
		out, err := w.call("promote", "c1", "c1-2")
		if stores && (err != nil || !strings.Contains(out, "switchover of c1 to c1-2 requested")) || !stores && (!apierrors.IsTimeout(err) || out != "") {
			t.Errorf("stored %t: %q, %v", stores, out, err)
		}
	}
}

func TestPromotingTheCurrentPrimaryCancelsTheRequest(t *testing.T) {
	c := cluster("a", "c1")
	c.Status.TargetPrimary = "c1-3"
	w := newWorld(t, c)
	if out, err := w.call("promote", "c1", "c1-1"); err != nil || strings.Contains(out, "nothing to do") {
		t.Errorf("%q, %v", out, err)
	}
	if got := w.get("c1").Status.TargetPrimary; got != "c1-1" {
		t.Errorf("target %q", got)
	}
}

func TestWrongNamesFailAndListWhatExists(t *testing.T) {
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"promote", "c1", "c1-9"}, "c1-1 (primary), c1-2, c1-3"},
		{[]string{"promote", "c1", "9"}, "c1-1 (primary), c1-2, c1-3"},
		{[]string{"promote", "c1", "c2-1"}, "c1-1 (primary), c1-2, c1-3"},
		{[]string{"promote", "nope", "c1-2"}, `namespace "a" has: c1, other`},
		{[]string{"promote", "2"}, "specify a Cluster"},
		{[]string{"status", "nope"}, `namespace "a" has: c1, other`},
		{[]string{"status"}, "c1, other"},
		{[]string{"status", "c1", "-o", "wide"}, "--output wide: expected json or yaml"},
	} {
		w := newWorld(t, cluster("a", "c1"), cluster("a", "other"))
		out, err := w.call(c.args...)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: %q, %v; want an error with %q", c.args, out, err, c.want)
		}
		if got := w.get("c1").Status.TargetPrimary; got != "c1-1" {
			t.Errorf("%v: target %q", c.args, got)
		}
	}
}

func TestPromoteRetriesOnConflict(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	calls := 0
	w.funcs.SubResourcePatch = func(ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
		if calls++; calls <= 6 {
			return apierrors.NewConflict(schema.GroupResource{Resource: "clusters"}, o.GetName(), errors.New("stale"))
		}
		return c.SubResource(sub).Patch(ctx, o, p, opts...)
	}
	if out, err := w.call("promote", "c1", "2"); err != nil || calls != 7 {
		t.Errorf("%q, %v, %d calls", out, err, calls)
	}
}

// primaryPod is the Pod of the instance that -rw routes to.
func primaryPod(name string) *corev1.Pod {
	pod := aPod(name, "x")
	pod.Labels[api.LabelRole] = api.RolePrimary
	return pod
}

func TestPromoteWaitsUntilItIsDone(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"), primaryPod("c1-2"))
	w.operator("c1", func(c *api.Cluster) { c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "c1-2", 2 })
	out, err := w.call("promote", "c1", "2", "--wait")
	if err != nil || !strings.Contains(out, "c1-2 is the primary of c1 after") {
		t.Errorf("%q, %v", out, err)
	}
}

// A user who promotes another instance is often about to stop the former primary or its node.
func TestPromoteWarnsOfMaintenanceRisks(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(c *api.Cluster, pods []*corev1.Pod)
		want   string
	}{
		"nothing": {func(*api.Cluster, []*corev1.Pod) {}, ""},
		"no other replica would acknowledge": {
			func(c *api.Cluster, _ []*corev1.Pod) { c.Status.ReplicationBrokenInstances = []string{"c1-3"} },
			"commits will block if c1-1 goes down: no other replica can acknowledge them; check c1-3 with kubectl cnmsql status c1\n",
		},
		"commits do not wait": {
			func(c *api.Cluster, _ []*corev1.Pod) {
				c.Status.ReplicationBrokenInstances, c.Spec.MySQL.SemiSync.Enabled = []string{"c1-3"}, new(false)
			}, "",
		},
		"all have to acknowledge": {
			func(c *api.Cluster, _ []*corev1.Pod) {
				c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync.DataDurability = 2, api.DurabilityRequired
			},
			"commits will block if c1-1 or c1-3 goes down: no other replica can acknowledge them\n",
		},
		"it is on the same node": {
			func(_ *api.Cluster, pods []*corev1.Pod) { pods[1].Spec.NodeName = "n1" },
			"c1-2 is also on node n1: to maintain that node, promote an instance on another node\n",
		},
		"there is only one node": {
			func(_ *api.Cluster, pods []*corev1.Pod) { pods[1].Spec.NodeName, pods[2].Spec.NodeName = "n1", "n1" }, "",
		},
	} {
		for _, wait := range []string{"--wait", "--wait=false"} {
			c, pods := cluster("a", "c1"), []*corev1.Pod{aPod("c1-1", "x"), primaryPod("c1-2"), aPod("c1-3", "x")}
			c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
			pods[0].Spec.NodeName, pods[1].Spec.NodeName, pods[2].Spec.NodeName = "n1", "n2", "n3"
			tc.change(c, pods)
			w := newWorld(t, c, pods[0], pods[1], pods[2])
			if wait == "--wait" {
				w.operator("c1", func(c *api.Cluster) { c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "c1-2", 2 })
			}
			out, err := w.call("promote", "c1", "2", wait)
			if told := strings.Contains(out, "will block") || strings.Contains(out, "node"); err != nil || !strings.HasSuffix(out, tc.want) || told != (tc.want != "") {
				t.Errorf("%s, %s: %q, %v", name, wait, out, err)
			}
		}
	}
}

// The promotion is recorded before the server becomes writable, which may still fail.
func TestPromoteWaitsUntilClientsCanWrite(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"), aPod("c1-2", "x"))
	w.operator("c1", func(c *api.Cluster) { c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "c1-2", 2 })
	out, err := w.call("promote", "c1", "2", "--wait", "--timeout", "300ms")
	if err == nil || !strings.Contains(err.Error(), "c1-2 is promoted; waiting for it to accept writes") {
		t.Errorf("%q, %v", out, err)
	}
}

func TestPromoteReportsWhyItWasRefused(t *testing.T) {
	event := &corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: "a", Name: "e"},
		InvolvedObject: corev1.ObjectReference{UID: "uid-c1"},
		Reason:         api.EventSwitchoverRefused, Message: "c1-2 cannot become the primary: it does not have its data yet",
		EventTime: metav1.NewMicroTime(time.Now().Add(time.Minute)),
	}
	w := newWorld(t, cluster("a", "c1"), event)
	w.operator("c1", func(c *api.Cluster) { c.Status.TargetPrimary = "c1-1" })
	out, err := w.call("promote", "c1", "2", "--wait")
	if err == nil || !strings.Contains(err.Error(), "does not have its data yet") {
		t.Errorf("%q, %v", out, err)
	}
}

func TestPromoteReportsAFailoverThatReplacedTheSwitchover(t *testing.T) {
	event := &corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: "a", Name: "e"},
		InvolvedObject: corev1.ObjectReference{UID: "uid-c1"},
		Reason:         api.EventFailoverStarted, Message: "the primary c1-1 has failed; promoting c1-3",
		EventTime: metav1.NewMicroTime(time.Now().Add(time.Minute)),
	}
	w := newWorld(t, cluster("a", "c1"), event)
	w.operator("c1", func(c *api.Cluster) { c.Status.TargetPrimary = "c1-3" })
	out, err := w.call("promote", "c1", "2", "--wait")
	if err == nil || !strings.Contains(err.Error(), event.Message) {
		t.Errorf("%q, %v", out, err)
	}
}

func TestPromoteTimeoutReportsTheProgress(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	out, err := w.call("promote", "c1", "2", "--wait", "--timeout", "50ms")
	if err == nil || !strings.Contains(err.Error(), "continues: waiting for the switchover to start") {
		t.Errorf("%q, %v", out, err)
	}
}

// A final poll at the timeout sees what happened since the last one.
func TestWaitPollsOnceMoreAtTheTimeout(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"), primaryPod("c1-2"))
	reads := 0
	w.funcs.Get = func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
		reads++
		if err := c.Get(ctx, key, o, opts...); err != nil {
			return err
		}
		if seen, ok := o.(*api.Cluster); ok && reads > 2 {
			seen.Status.CurrentPrimary, seen.Status.CurrentPrimaryGeneration = "c1-2", 2
		}
		return nil
	}
	out, err := w.call("promote", "c1", "2", "--wait", "--timeout", "50ms")
	if err != nil || !strings.Contains(out, "c1-2 is the primary") {
		t.Errorf("%q, %v", out, err)
	}
}

func TestStatusWorksWithoutTheRightToReadPods(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	w.funcs.List = func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
		if _, ok := list.(*corev1.PodList); ok {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, "", errors.New("no"))
		}
		return c.List(ctx, list, opts...)
	}
	w.funcs.Get = func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
		return errForbidden
	}
	out, err := w.call("status")
	if err != nil || !strings.Contains(out, "cannot read the Pods") || !strings.Contains(out, "unknown of 3 ready") {
		t.Errorf("%q, %v", out, err)
	}
}

func TestStatusShowsOnlyItsOwnNamespace(t *testing.T) {
	foreign := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "b", Name: "c1-1", Labels: map[string]string{api.LabelCluster: "c1", api.LabelInstance: "c1-1"}}}
	w := newWorld(t, cluster("a", "c1"), cluster("b", "c1"), foreign)
	out, err := w.call("status", "c1", "-o", "json")
	if err != nil {
		t.Fatal(err)
	}
	var s view.Status
	if err := json.Unmarshal([]byte(out), &s); err != nil {
		t.Fatal(err)
	}
	if s.Namespace != "a" || s.Instances[0].Pod != "missing" {
		t.Errorf("namespace %s, instance %+v", s.Namespace, s.Instances[0])
	}
}

func TestStatusAsYAML(t *testing.T) {
	out, err := newWorld(t, cluster("a", "c1")).call("status", "-o", "yaml")
	if err != nil || !strings.Contains(out, "cluster: c1\n") {
		t.Errorf("%q, %v", out, err)
	}
}

func TestVersion(t *testing.T) {
	out, err := newWorld(t).call("version")
	if err != nil || out != "kubectl-cnmsql v9, API mysql.cnmsql.co/v1alpha1\n" {
		t.Errorf("%q, %v", out, err)
	}
}
