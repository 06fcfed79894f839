package monitoring

import (
	"context"
	"io"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/observer"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

func exited(code int32, reason string) corev1.ContainerState {
	return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Reason: reason}}
}

func TestEachCrashLeavesOneEvent(t *testing.T) {
	g, ctx, scheme := NewWithT(t), t.Context(), runtime.NewScheme()
	kinds := runtime.NewSchemeBuilder(api.AddToScheme, corev1.AddToScheme, eventsv1.AddToScheme)
	g.Expect(kinds.AddToScheme(scheme)).To(Succeed())
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "c1", UID: "c"}}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: "a", Name: "c1-2", UID: "p", Labels: map[string]string{api.LabelCluster: "c1", api.LabelInstance: "c1-2"},
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(c, api.GroupVersion.WithKind("Cluster"))},
	}}
	server := fake.NewClientBuilder().WithScheme(scheme).WithObjects(c, pod).Build()
	failing := interceptor.NewClient(server, interceptor.Funcs{
		Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error { return io.EOF },
	})
	report, s := &protocol.Report{PodUID: "p", Boot: "first"}, corev1.ContainerStatus{Name: podlayout.ContainerMySQL}
	pass := func(through client.Client) (ctrl.Result, error) { // by a new operator each time
		r := crashReporter{through, func(types.NamespacedName, string) observer.Sight { return observer.Sight{Report: report} }}
		return r.Reconcile(ctx, ctrl.Request{NamespacedName: client.ObjectKeyFromObject(c)})
	}
	for _, step := range []struct {
		name   string
		change func()
		events int
	}{
		{"healthy", func() {}, 0},
		{"mysqld runs again", func() { report.Server.Restarts = 1 }, 1},
		{"the event has expired", func() {}, 0},
		{"two more crashes", func() { report.Server.Restarts = 3 }, 1},
		{"out of memory", func() { s.State = exited(137, oomKilled) }, 1},
		{"backoff", func() {
			s.LastTerminationState, s.State = s.State, corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
		}, 0},
		{"restarted", func() {
			s.State, s.RestartCount, report.Boot, report.Server.Restarts = corev1.ContainerState{}, 1, "second", 0
		}, 0},
		{"both, unobserved", func() { s.RestartCount, report.Boot, report.Server.Restarts = 2, "third", 1 }, 2},
		{"a clean stop", func() { s.RestartCount, s.LastTerminationState = 3, exited(0, "Completed") }, 0},
		{"a reboot", func() { s.RestartCount, s.LastTerminationState = 4, corev1.ContainerState{} }, 1},
		{"another Pod's report", func() { report.PodUID, report.Server.Restarts = "other", 9 }, 0},
	} {
		step.change()
		g.Expect(server.Get(ctx, client.ObjectKeyFromObject(pod), pod)).To(Succeed())
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{s}
		g.Expect(server.Status().Update(ctx, pod)).To(Succeed())
		if step.events > 0 {
			g.Expect(pass(failing)).Error().To(MatchError(io.EOF), step.name)
			g.Expect(pass(server)).To(HaveField("RequeueAfter", recordAfter), step.name)
		}
		g.Expect(pass(server)).To(BeZero(), step.name)
		events := &eventsv1.EventList{}
		g.Expect(server.List(ctx, events)).To(Succeed())
		g.Expect(events.Items).To(HaveLen(step.events), step.name)
		g.Expect(server.DeleteAllOf(ctx, &eventsv1.Event{}, client.InNamespace("a"))).To(Succeed())
	}
}

func TestTheEndOfADeletedPodIsNoCrash(t *testing.T) {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{DeletionTimestamp: new(metav1.Now())}}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: podlayout.ContainerMySQL, State: exited(137, "Error")}}
	if crashes, _ := unreported(pod, nil); len(crashes) > 0 {
		t.Error(crashes)
	}
}
