package cmd

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

var errForbidden = apierrors.NewForbidden(corev1.Resource("anything"), "", errors.New("not you"))

func TestExplainWorksWithoutTheRightToReadLeasesOrPVCs(t *testing.T) {
	for kind, note := range map[string]string{"PersistentVolumeClaim": "you are not allowed to list PVCs", "Lease": "you are not allowed to read Leases"} {
		l := newLive(t)
		l.cluster.Status.PrimaryLease = &api.PrimaryLeaseStatus{Holder: "c1-1/pod-c1-1"}
		if err := l.client.Update(t.Context(), l.cluster); err != nil {
			t.Fatal(err)
		}
		l.forbidden = []string{kind}
		e := l.explained("c1")
		if e.Decision.Code != "PrimaryHealthy" || e.WithoutPrimary[0].Outcome.Winner != "c1-2" {
			t.Errorf("%s: %+v", kind, e)
		}
		if len(e.Notes) != 1 || !strings.HasPrefix(e.Notes[0], note) {
			t.Errorf("%s: notes %q", kind, e.Notes)
		}
	}
}

func TestExplainShowsTheRecordedStatusWithoutTheRightToReadPods(t *testing.T) {
	l := newLive(t)
	l.forbidden = []string{"Pod"}
	out, _, err := l.call("explain", "c1")
	if !strings.Contains(out, "Primary    c1-1") || !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), "you are not allowed to list Pods") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestStatusGetsThePodsThatItMayNotList(t *testing.T) {
	pod := aPod("c1-1", "x")
	pod.Labels = map[string]string{api.LabelCluster: "c1", api.LabelInstance: "c1-1"}
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	w := newWorld(t, cluster("a", "c1"), pod)
	w.funcs.List = func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
		return errForbidden
	}
	if out, err := w.call("status", "c1"); err != nil || !strings.Contains(out, "1 of 3 ready") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestStatusPollsWithoutTheRightToWatch(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	w.funcs.Watch = func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
		return nil, errForbidden
	}
	ctx, stop := context.WithCancel(t.Context())
	var out syncWriter
	ended := make(chan error)
	go func() { ended <- w.run(ctx, &out, "status", "--watch") }()
	out.until(t, "Instances:")
	w.update("c1", func(c *api.Cluster) { c.Status.Phase, c.Status.PhaseReason = api.PhaseDegraded, "c1-3 is fenced" })
	out.until(t, "Degraded: c1-3 is fenced")
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestPromoteHintsOnlyWhenTheSwitchoverIsLate(t *testing.T) {
	p := promotion{request: request{o: Options{Now: time.Now}, cluster: client.ObjectKey{Namespace: "a", Name: "c1"}}, instance: "c1-2"}
	c := cluster("a", "c1")
	c.Status.TargetPrimary = "c1-2"
	p.c = newWorld(t, c).client
	for waited, want := range map[time.Duration]string{0: "waiting for the switchover to start", usualStart: "kubectl cnmsql explain c1"} {
		p.started = time.Now().Add(-waited)
		if _, how, err := p.look(t.Context()); err != nil || !strings.Contains(how, want) {
			t.Errorf("after %s: %q, %v", waited, how, err)
		}
	}
}

func TestBackupListWorksWithoutTheRightToReadClusters(t *testing.T) {
	for _, tc := range []struct {
		clusters   []string
		line, want string
		fails      bool
	}{
		{[]string{"c1"}, "backup list", "of-c1", false},
		{[]string{"c1", "c2"}, "backup list c2", "of-c2", false},
		{[]string{"c1"}, "backup list c2", "c2 has no Backup objects", false},
		{[]string{"c1", "c2"}, "backup list", "has Backups of: c1, c2", true},
		{nil, "backup list", "has no Backups", true},
	} {
		var backups []client.Object
		for _, name := range tc.clusters {
			b := &api.Backup{}
			b.Namespace, b.Name, b.Spec.Cluster.Name = "a", "of-"+name, name
			backups = append(backups, b)
		}
		w := newWorld(t, backups...)
		w.funcs.Get = func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
			return errForbidden
		}
		w.funcs.List = func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			if _, is := list.(*api.BackupList); !is {
				return errForbidden
			}
			return c.List(ctx, list, opts...)
		}
		out, err := w.call(strings.Fields(tc.line)...)
		if err != nil {
			out += err.Error()
		}
		if (err != nil) != tc.fails || !strings.Contains(out, tc.want) {
			t.Errorf("%s with Backups of %v: %q, want %q", tc.line, tc.clusters, out, tc.want)
		}
	}
}
