package cmd

import (
	"bytes"
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func (w *world) ordered(name string) string { return w.get(name).Annotations[api.AnnotationReinit] }

// answer runs the plugin on a terminal with this input.
func (w *world) answer(typed string, args ...string) (string, error) {
	w.t.Helper()
	var out bytes.Buffer
	o := w.options(&out)
	o.In, o.Terminal = strings.NewReader(typed), true
	c := New(o)
	c.SetArgs(args)
	err := c.ExecuteContext(context.Background())
	return out.String(), err
}

// diverged is a Cluster whose third instance holds what the primary does not.
func diverged() *api.Cluster {
	c := cluster("a", "c1")
	c.Status.DivergedInstances = []string{"c1-3"}
	c.Status.Divergence = []api.Divergence{{Instance: "c1-3", GTIDSet: "4d22aa10-0000-11ee-be56-0242ac120002:1-3", Count: 3}}
	return c
}

func TestReinitNamesTheInstancesInTheAnnotation(t *testing.T) {
	for _, tc := range []struct {
		args []string
		want string
	}{
		{[]string{"c1", "c1-2"}, "c1-2"},
		{[]string{"c1", "2"}, "c1-2"},
		{[]string{"2"}, "c1-2"},
		{[]string{"c1", "3", "c1-2", "2"}, "c1-2,c1-3"},
	} {
		w := newWorld(t, cluster("a", "c1"))
		out, err := w.call(append([]string{"reinit", "--yes"}, tc.args...)...)
		if err != nil || w.ordered("c1") != tc.want || !strings.Contains(out, "re-clone requested for "+strings.ReplaceAll(tc.want, ",", ", ")) {
			t.Errorf("%v: %q, %v; annotation %q", tc.args, out, err, w.ordered("c1"))
		}
	}
	c := cluster("a", "c1")
	c.Annotations = map[string]string{api.AnnotationReinit: "c1-3"}
	w := newWorld(t, c)
	if _, err := w.call("reinit", "c1", "2", "--yes"); err != nil || w.ordered("c1") != "c1-2,c1-3" {
		t.Errorf("%v; annotation %q", err, w.ordered("c1"))
	}
}

func TestReinitShowsWhatIsLostAndAsks(t *testing.T) {
	const lost = "It has 3 errant transactions, which will be lost: 4d22aa10-0000-11ee-be56-0242ac120002:1-3"
	for _, tc := range []struct {
		typed string
		asked string
	}{{"y\n", "c1-3"}, {"YES\n", "c1-3"}, {"\n", ""}, {"n\n", ""}, {"", ""}, {"c1-3\n", ""}} {
		w := newWorld(t, diverged())
		out, err := w.answer(tc.typed, "reinit", "c1", "3")
		if (err == nil) != (tc.asked != "") || w.ordered("c1") != tc.asked || !strings.Contains(out, lost) || !strings.Contains(out, "Discard the data of c1-3? [y/N] ") {
			t.Errorf("%q: %q, %v; annotation %q", tc.typed, out, err, w.ordered("c1"))
		}
	}
	w := newWorld(t, diverged())
	if out, err := w.call("reinit", "c1", "3", "--yes"); err != nil || !strings.Contains(out, lost) {
		t.Errorf("with --yes it is shown, too: %q, %v", out, err)
	}
	if out, err := w.answer("y\n", "reinit", "c1", "2"); err != nil || !strings.Contains(out, "It has no known errant transactions") {
		t.Errorf("%q, %v", out, err)
	}
}

// A server that does not start was never compared with the primary that took its place.
func TestReinitReportsTheUnknownLossOfAStoppedServer(t *testing.T) {
	const uuid = "3e11fa47-71ca-11e1-9e33-c80aa9429562"
	for held, says := range map[string]string{
		uuid + ":1-100": "When last seen it had 5 errant transactions, which will be lost: " + uuid + ":96-100",
		uuid + ":1-95":  "When last seen it had no errant transactions. Its mysqld is not running",
		"":              "it is unknown whether it has errant transactions",
	} {
		c := cluster("a", "c1")
		c.Status.FailedInstances = []string{"c1-3"}
		c.Status.GTIDExecutedByInstance = map[string]string{"c1-1": uuid + ":1-95", "c1-3": held}
		if out, err := newWorld(t, c).answer("n\n", "reinit", "c1", "3"); err == nil || !strings.Contains(out, says) {
			t.Errorf("%q: %q, %v", held, out, err)
		}
	}
}

func TestReinitWithoutATerminalNeedsYes(t *testing.T) {
	w := newWorld(t, diverged())
	if _, err := w.call("reinit", "c1", "3"); err == nil || !strings.Contains(err.Error(), "add --yes to confirm") || w.ordered("c1") != "" {
		t.Errorf("%v; annotation %q", err, w.ordered("c1"))
	}
}

func TestReinitRefusesAtOnceWhatTheOperatorWouldRefuse(t *testing.T) {
	fenced, moving, none := cluster("a", "c1"), cluster("a", "c1"), cluster("a", "c1")
	fenced.Status.FencedInstances = []string{"c1-3"}
	moving.Status.PrimaryTransition = &api.PrimaryTransition{From: "c1-1", To: "c1-2", Generation: 2}
	none.Status.CurrentPrimary = ""
	for _, tc := range []struct {
		cluster *api.Cluster
		args    []string
		says    string
	}{
		{cluster("a", "c1"), []string{"c1", "c1-1"}, "c1-1 is the primary of c1 and cannot be re-cloned: promote another instance first (kubectl cnmsql promote c1 INSTANCE)"},
		{cluster("a", "c1"), []string{"c1", "2", "1"}, "c1-1 is the primary of c1"},
		{cluster("a", "c1"), []string{"c1", "c1-9"}, "the Cluster c1 has: c1-1 (primary), c1-2, c1-3"},
		{cluster("a", "c1"), []string{"nope", "c1-2"}, `there is no Cluster "nope"`},
		{moving, []string{"c1", "c1-2"}, "about to become the primary"},
		{fenced, []string{"c1", "c1-3"}, "kubectl cnmsql fence off c1 c1-3"},
		{none, []string{"c1", "c1-3"}, "has no primary to clone c1-3 from"},
	} {
		w := newWorld(t, tc.cluster)
		if _, err := w.call(append([]string{"reinit", "--yes"}, tc.args...)...); err == nil || !strings.Contains(err.Error(), tc.says) || w.ordered("c1") != "" {
			t.Errorf("%v: %v; annotation %q", tc.args, err, w.ordered("c1"))
		}
	}
}

// The prompt may be open for hours.
func TestReinitChecksAgainAfterThePrompt(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	calls := 0
	w.funcs.Patch = func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
		if calls++; calls == 1 {
			now := w.get("c1")
			now.Status.CurrentPrimary, now.Status.TargetPrimary = "c1-2", "c1-2"
			if err := w.client.Status().Update(ctx, now); err != nil {
				t.Fatal(err)
			}
		}
		return c.Patch(ctx, o, p, opts...)
	}
	if _, err := w.answer("y\n", "reinit", "c1", "2"); err == nil || !strings.Contains(err.Error(), "c1-2 is the primary") || w.ordered("c1") != "" {
		t.Errorf("%v; annotation %q", err, w.ordered("c1"))
	}
}

func TestReinitNamesTheMissingPermission(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	w.funcs.Patch = func(context.Context, client.WithWatch, client.Object, client.Patch, ...client.PatchOption) error {
		return apierrors.NewForbidden(schema.GroupResource{Resource: "clusters"}, "c1", nil)
	}
	if _, err := w.call("reinit", "c1", "2", "--yes"); err == nil || !strings.Contains(err.Error(), "you are not allowed to patch the Cluster c1") {
		t.Error(err)
	}
}

func TestReinitWaitsUntilTheInstanceIsReadyAgain(t *testing.T) {
	ready := corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue}
	condition := func(reason, message string) func(*api.Cluster) {
		return func(c *api.Cluster) {
			delete(c.Annotations, api.AnnotationReinit)
			c.Status.Conditions = []metav1.Condition{{Type: api.ConditionReinitFollowed, Status: metav1.ConditionFalse, Reason: reason, Message: message}}
		}
	}
	done := func(c *api.Cluster) { delete(c.Annotations, api.AnnotationReinit) }
	for _, tc := range []struct {
		name     string
		operator func(*api.Cluster)
		pod      *corev1.Pod // the Pod afterwards
		says     string
		fails    bool
	}{
		{"nothing has happened", func(*api.Cluster) {}, newPod("old", ready), "waiting for the operator to start re-cloning c1-2", true},
		{"it waits", func(c *api.Cluster) {
			condition(api.ReasonReinitWaits, "c1-2 waits to be re-cloned: a primary change is in progress")(c)
			c.Annotations = map[string]string{api.AnnotationReinit: "c1-2"}
		}, newPod("old", ready), "waits to be re-cloned: a primary change is in progress", true},
		{"it is refused", condition(api.ReasonReinitRefused, "any wording"), newPod("old", ready), "the operator refused the request: any wording", true},
		{"another was refused", condition(api.ReasonReinitRefused, "c1-9 is not re-cloned: there is no such instance"), newPod("new", ready), "c1-2 is ready again", false},
		{"the request was withdrawn", done, newPod("old", ready), "c1-2 was not re-cloned", true},
		{"its data is being deleted", func(c *api.Cluster) { c.Status.Reinit = []api.ReinitStatus{{Instance: "c1-2"}} }, newPod("old"), "deleting the Pod and PVCs of c1-2", true},
		{"it has no Pod yet", done, nil, "c1-2 is being re-cloned", true},
		{"it is cloned", func(c *api.Cluster) {
			done(c)
			c.Status.Provisioning = []api.InstanceProvisioning{{Instance: "c1-2", Step: "cloning", Percent: 40}}
		}, newPod("new"), "c1-2 is being re-cloned: cloning (40%)", true},
		{"it is removed", func(c *api.Cluster) { done(c); c.Status.InstanceNames = []string{"c1-1"} }, nil, "c1-2 is no longer an instance of c1", true},
		{"it is ready", done, newPod("new", ready), "c1-2 is ready again, cloned from c1-1", false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newWorld(t, cluster("a", "c1"), newPod("old", ready))
			w.funcs.Patch = func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
				if err := c.Patch(ctx, o, p, opts...); err != nil {
					return err
				}
				return w.answered(tc.operator, tc.pod)
			}
			out, err := w.call("reinit", "c1", "2", "--yes", "--wait", "--timeout", "10ms")
			text := out
			if err != nil {
				text += err.Error()
			}
			if !strings.Contains(text, tc.says) || (err != nil) != tc.fails {
				t.Errorf("%q, %v; want %q", out, err, tc.says)
			}
		})
	}
}

func newPod(uid string, conditions ...corev1.PodCondition) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "c1-2", UID: types.UID(uid)}, Status: corev1.PodStatus{Conditions: conditions}}
}

// answered is the Cluster and the Pod as the operator leaves them.
func (w *world) answered(change func(*api.Cluster), pod *corev1.Pod) error {
	ctx := context.Background()
	now := w.get("c1")
	change(now)
	status := now.Status
	if err := w.client.Update(ctx, now); err != nil {
		return err
	}
	now.Status = status
	if err := w.client.Status().Update(ctx, now); err != nil {
		return err
	}
	if err := w.client.Delete(ctx, newPod("")); err != nil || pod == nil {
		return err
	}
	return w.client.Create(ctx, pod.DeepCopy())
}

func TestReinitRecognizesARefusalWithoutReadingItsMessage(t *testing.T) {
	refusal := metav1.Condition{Type: api.ConditionReinitFollowed, Reason: api.ReasonReinitRefused, Message: "any wording"}
	for name, tc := range map[string]struct {
		before, now incarnation
		earlier     *metav1.Condition
		refused     bool
	}{
		"only the Pod was recreated":  {before: incarnation{pvc: "a", pod: "a"}, now: incarnation{pvc: "a", pod: "b", ready: true}, refused: true},
		"it had a PVC and no Pod":     {before: incarnation{pvc: "a"}, now: incarnation{pvc: "a"}, refused: true},
		"it had neither":              {refused: true},
		"the PVC was replaced":        {before: incarnation{pvc: "a", pod: "a"}, now: incarnation{pvc: "b", pod: "b", ready: true}},
		"the refusal is an older one": {now: incarnation{pvc: "b", pod: "b"}, earlier: &refusal},
	} {
		c := cluster("a", "c1")
		c.Status.Conditions = []metav1.Condition{refusal}
		r := reinit{before: map[string]incarnation{"c1-2": tc.before}, earlier: tc.earlier}
		if _, _, err := r.progress(c, "c1-2", tc.now); (err != nil) != tc.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
