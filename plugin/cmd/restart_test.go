package cmd

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func (w *world) restartOrder(name string) api.RestartOrder {
	return api.ParseRestart(w.get(name).Annotations[api.AnnotationRestart])
}

func TestRestartIsRequestedByAnAnnotation(t *testing.T) {
	for _, tc := range []struct {
		args, means []string
	}{
		{nil, []string{"c1-1", "c1-2", "c1-3"}},
		{[]string{"c1"}, []string{"c1-1", "c1-2", "c1-3"}},
		{[]string{"c1", "3", "c1-2"}, []string{"c1-2", "c1-3"}},
	} {
		w := newWorld(t, cluster("a", "c1"))
		out, err := w.call(append([]string{"restart", "--yes"}, tc.args...)...)
		if err != nil {
			t.Fatal(err)
		}
		o := w.restartOrder("c1")
		for _, name := range []string{"c1-1", "c1-2", "c1-3"} {
			if want := strings.Contains(strings.Join(tc.means, " "), name); o.Means(name) != want {
				t.Errorf("%v: %+v means %s: %t", tc.args, o, name, o.Means(name))
			}
		}
		if told := strings.Contains(out, "c1-1 is the primary: a switchover comes first"); told != o.Means("c1-1") {
			t.Errorf("%v: %s", tc.args, out)
		}
		if _, err := w.call(append([]string{"restart", "--yes"}, tc.args...)...); err != nil || w.restartOrder("c1").Value == o.Value {
			t.Errorf("%v: a repeated request has the same value: %+v, %v", tc.args, o, err)
		}
	}
}

func TestRestartAsksAndRefuses(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	if _, err := w.answer("n\n", "restart", "c1"); !errors.Is(err, errNotConfirmed) || w.restartOrder("c1").Value != "" {
		t.Errorf("%v", err)
	}
	if _, err := w.call("restart", "c1"); err == nil || !strings.Contains(err.Error(), "--yes") {
		t.Errorf("without a terminal: %v", err)
	}
	if _, err := w.call("restart", "c1", "7", "--yes"); err == nil || !strings.Contains(err.Error(), `no instance "7"`) {
		t.Errorf("of no instance: %v", err)
	}
	c := cluster("a", "c1")
	c.Status.InstanceNames = c.Status.InstanceNames[:1]
	w = newWorld(t, c)
	if out, err := w.answer("y\n", "restart", "c1"); err != nil || !strings.Contains(out, "it is the only instance, so reads and writes stop") {
		t.Errorf("%s, %v", out, err)
	}
}

func TestRestartWaitsForEverySelectedPod(t *testing.T) {
	c := cluster("a", "c1")
	pods := map[string]*corev1.Pod{}
	objects := []client.Object{c}
	for _, name := range c.Status.InstanceNames {
		pods[name] = &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: name, Labels: map[string]string{api.LabelCluster: "c1"}},
			Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}}}
		objects = append(objects, pods[name])
	}
	w := newWorld(t, objects...)
	out, err := w.call("restart", "c1", "2", "3", "--yes", "--wait", "--timeout", "1ms")
	if err == nil || !strings.Contains(err.Error(), "timed out after 1ms, but the operation continues: 0 of 2 restarted and ready; remaining: c1-2, c1-3") {
		t.Errorf("%s, %v", out, err)
	}
	r := restart{request: request{c: w.client, cluster: client.ObjectKey{Namespace: "a", Name: "c1"}}, order: w.restartOrder("c1")}
	made := func(name string) {
		pods[name].Annotations = map[string]string{api.AnnotationRestart: r.order.Value}
		if err := w.client.Update(t.Context(), pods[name]); err != nil {
			t.Fatal(err)
		}
	}
	made("c1-3")
	now := w.get("c1")
	now.Status.Conditions = []metav1.Condition{{Type: api.ConditionRestartFollowed, Status: metav1.ConditionFalse, Reason: api.ReasonRestartWaits,
		Message: "c1-2 waits for c1-3", LastTransitionTime: metav1.Now()}}
	if err := w.client.Status().Update(t.Context(), now); err != nil {
		t.Fatal(err)
	}
	if done, how, err := r.look(t.Context()); done || err != nil || how != "1 of 2 restarted and ready; "+now.Status.Conditions[0].Message {
		t.Errorf("%t, %q, %v", done, how, err)
	}
	made("c1-2")
	if done, how, err := r.look(t.Context()); !done || err != nil || how != "2 of 2 restarted and ready; the primary is c1-1" {
		t.Errorf("%t, %q, %v", done, how, err)
	}
	if _, err := w.call("restart", "c1", "--yes"); err != nil {
		t.Fatal(err)
	}
	if _, _, err := r.look(t.Context()); err == nil || !strings.Contains(err.Error(), "the request was replaced") {
		t.Errorf("%v", err)
	}
}

// A request replaces the previous one, but keeps its instances that have not restarted yet.
func TestASecondRestartIncludesWhatIsLeftOfTheFirst(t *testing.T) {
	c := cluster("a", "c1")
	c.Annotations = map[string]string{api.AnnotationRestart: "c1-2,c1-3@before"}
	done := aPod("c1-3", "x")
	done.Annotations = map[string]string{api.AnnotationRestart: "c1-2,c1-3@before"}
	w := newWorld(t, c, aPod("c1-1", "x"), aPod("c1-2", "x"), done)
	out, err := w.call("restart", "c1", "1", "--yes")
	if o := w.restartOrder("c1"); err != nil || !o.Means("c1-1") || !o.Means("c1-2") || o.Means("c1-3") || !strings.Contains(out, "An earlier restart is in progress and continues for: c1-2.") {
		t.Errorf("%+v, %q, %v", o, out, err)
	}
}

// meanwhile is an input that runs a function and then types y.
type meanwhile func()

func (m meanwhile) Read(p []byte) (int, error) {
	m()
	return copy(p, "y\n"), nil
}

func TestARestartDoesNotReplaceOneThatItDidNotSee(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	w.terminal, w.in = true, meanwhile(func() {
		c := w.get("c1")
		c.Annotations = map[string]string{api.AnnotationRestart: "c1-2@meanwhile"}
		if err := w.client.Update(t.Context(), c); err != nil {
			t.Error(err)
		}
	})
	if _, err := w.call("restart", "c1", "3"); err == nil || !strings.Contains(err.Error(), "retry") || w.restartOrder("c1").Means("c1-3") {
		t.Errorf("%v, %+v", err, w.restartOrder("c1"))
	}
}
