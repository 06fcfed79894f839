package kube

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/instance/testing/apitest"
	"cnmsql.co/operator/internal/clock"
)

func newKube(t *testing.T) (*Client, *apitest.Server) {
	t.Helper()
	s := apitest.New(t, api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns"}})
	k, err := NewClient(s.Config(), "ns", "c")
	if err != nil {
		t.Fatal(err)
	}
	return k, s
}

func TestUpdatesAreConditional(t *testing.T) {
	k, s := newKube(t)
	c, err := k.Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	c.Status.CurrentPrimary = "c-1"
	stored, err := k.WritePromotion(t.Context(), c)
	if err != nil || stored.Status.CurrentPrimary != "c-1" || stored.ResourceVersion == c.ResourceVersion {
		t.Fatalf("%+v %v", stored, err)
	}
	if _, err := k.WritePromotion(t.Context(), c); !apierrors.IsConflict(err) {
		t.Errorf("an update of an old version: %v", err)
	}
	l, err := k.Lease(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	l.Spec.HolderIdentity = new("c-1/1")
	if _, err := k.UpdateLease(t.Context(), l); err != nil {
		t.Fatal(err)
	}
	if _, err := k.UpdateLease(t.Context(), l); !apierrors.IsConflict(err) {
		t.Errorf("an update of an old version: %v", err)
	}
	if got := s.Lease(); ptr.Deref(got.Spec.HolderIdentity, "") != "c-1/1" {
		t.Errorf("held by %q", ptr.Deref(got.Spec.HolderIdentity, ""))
	}
}

// A newer operator may keep status fields that the managers of older Pods do not know.
func TestWritePromotionChangesOnlyPromotionFields(t *testing.T) {
	k, s := newKube(t)
	s.Change(func(c *api.Cluster) {
		c.Status.Phase, c.Status.CurrentPrimary, c.Status.PromotionGTIDExecuted = api.PhaseSwitchover, "c-1", "u:1-5"
	})
	c, err := k.Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	c.Status = api.ClusterStatus{
		CurrentPrimary: "c-2", CurrentPrimaryTimestamp: new(metav1.NewMicroTime(time.Unix(1, 0))), CurrentPrimaryGeneration: 1,
		CurrentPrimaryServerUUID: "v", TargetPrimary: "c-3",
	}
	want := c.Status
	want.Phase, want.TargetPrimary = api.PhaseSwitchover, ""
	if _, err := k.WritePromotion(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, s.Status()); diff != "" {
		t.Errorf("status (-want +got):\n%s", diff)
	}
}

func TestPodIsStoppingWhenDeletedOrGone(t *testing.T) {
	for _, c := range []struct {
		name string
		pod  *metav1.ObjectMeta
		want bool
	}{
		{"it runs", &metav1.ObjectMeta{Name: "c-1", UID: "u1"}, false},
		{"it was deleted with a grace period", &metav1.ObjectMeta{Name: "c-1", UID: "u1", DeletionTimestamp: new(metav1.Now())}, true},
		{"another has its name", &metav1.ObjectMeta{Name: "c-1", UID: "u2"}, true},
		{"it is gone", nil, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			k, s := newKube(t)
			if c.pod != nil {
				s.SetPod(*c.pod)
			}
			if got, err := k.PodStopping(t.Context(), "c-1", "u1"); err != nil || got != c.want {
				t.Errorf("%t %v", got, err)
			}
		})
	}
	k, s := newKube(t)
	s.Hang(true)
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if got, err := k.PodStopping(ctx, "c-1", "u1"); err == nil || got {
		t.Errorf("without a response: %t %v", got, err)
	}
}

func event(t *testing.T, w watch.Interface) watch.Event {
	t.Helper()
	select {
	case e, ok := <-w.ResultChan():
		if !ok {
			t.Fatal("the watch has ended")
		}
		return e
	case <-time.After(10 * time.Second):
		t.Fatal("no event")
	}
	return watch.Event{}
}

func TestWatchStartsWithCurrentObject(t *testing.T) {
	k, s := newKube(t)
	w, err := k.WatchCluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer w.Stop()
	if e := event(t, w); e.Type != watch.Added || e.Object.(*api.Cluster).Name != "c" {
		t.Errorf("event %+v", e)
	}
	s.Change(func(c *api.Cluster) { c.Status.TargetPrimary = "c-2" })
	if e := event(t, w); e.Type != watch.Modified || e.Object.(*api.Cluster).Status.TargetPrimary != "c-2" {
		t.Errorf("event %+v", e)
	}
	l, err := k.WatchLease(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer l.Stop()
	if e := event(t, l); e.Type != watch.Added || e.Object.(*coordinationv1.Lease).Name != "c-primary" {
		t.Errorf("event %+v", e)
	}
}

func TestUnansweredRequestTimesOut(t *testing.T) {
	k, s := newKube(t)
	s.Hang(true)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if _, err := k.Lease(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a request to a hung API server returned %v", err)
	}
	// The next request does not reuse the connection of the one that timed out.
	s.Hang(false)
	if _, err := k.Lease(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestWatcherSurvivesDisconnects(t *testing.T) {
	k, s := newKube(t)
	seen := &lastLease{}
	w := NewWatcher(k, clock.Boot{}, seen, func() {}, logr.Discard())
	agenttest.Background(t, w.Run)
	await := func(what string, so func() bool) {
		t.Helper()
		deadline := time.After(15 * time.Second)
		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()
		for !so() {
			select {
			case <-deadline:
				t.Fatal(what)
			case <-tick.C:
			}
		}
	}
	await("the Cluster is not seen", func() bool { return w.Cluster() != nil && seen.Load() != nil })
	if got := w.Cluster().Spec.MaxStopDelay; got != api.DefaultMaxStopDelay {
		t.Errorf("seen without defaults: %d", got)
	}
	s.Disconnect()
	s.Change(func(c *api.Cluster) { c.Status.CurrentPrimary = "c-3" })
	s.ChangeLease(func(l *coordinationv1.Lease) { l.Spec.HolderIdentity = new("c-3/1") })
	await("a change after a disconnection is not seen", func() bool {
		return w.Cluster().Status.CurrentPrimary == "c-3" && ptr.Deref(seen.Load().Spec.HolderIdentity, "") == "c-3/1"
	})
	if n := s.Calls("GET cluster"); n != 1 {
		t.Errorf("%d reads beside the watch, want only the first", n)
	}
}
