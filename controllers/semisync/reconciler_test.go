package semisync

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/testing/fakeapi"
	"cnmsql.co/operator/internal/protocol"
)

// managers fakes the observer's view of the instance managers. calls records each request, with the number of status
// writes before it.
type managers struct {
	reports map[string]*protocol.Report
	age     time.Duration
	server  *fakeapi.Server
	calls   []protocol.SemiSyncSettings
	written []int
	refuse  error
	unasked string
	asked   int      // number of Refresh calls
	silent  []string // instances that do not respond to a query
	of      *Reconciler
	events  *events.FakeRecorder
}

func (m *managers) Report(_ types.NamespacedName, instance string) (protocol.Report, time.Duration, bool) {
	r, ok := m.reports[instance]
	if !ok {
		return protocol.Report{}, 0, false
	}
	return *r, m.age, true
}

func (m *managers) Unasked(_ types.NamespacedName, instance string) bool {
	return m.unasked == instance
}

func (m *managers) SetSemiSync(_ context.Context, _ types.NamespacedName, _ string, s protocol.SemiSyncSettings) error {
	m.calls = append(m.calls, s)
	m.written = append(m.written, len(m.server.Writes))
	return m.refuse
}

func newBench(t *testing.T, given func(*Facts)) (*fakeapi.Server, *managers, func() (ctrl.Result, error)) {
	t.Helper()
	f := healthy(t)
	given(&f)
	s := fakeapi.New(t, f.Cluster)
	m := &managers{reports: f.Reports, server: s}
	m.events = events.NewFakeRecorder(10)
	r := &Reconciler{Client: s, Live: s.Live, Instances: m, Events: m.events}
	m.of = r
	return s, m, func() (ctrl.Result, error) {
		return r.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(f.Cluster)})
	}
}

func TestSteadyStateWritesNothingUnderLoad(t *testing.T) {
	s, m, reconcile := newBench(t, func(*Facts) {})
	for n := range 10 {
		for _, r := range m.reports {
			r.Sequence++
		}
		m.reports["c1-1"].MySQL.Executed = set(t, "1-10"+string(rune('0'+n)))
		if result, err := reconcile(); err != nil || result.RequeueAfter != 0 {
			t.Fatal(result, err)
		}
		if n == 0 {
			s.Taken()
		}
	}
	if writes := s.Taken(); len(writes) > 0 || len(m.calls) > 0 {
		t.Errorf("writes %v, calls %v", writes, m.calls)
	}
}

// During a primary change, a count that elections rely on is written at once. The ackers are written later.
func TestAckersAreWrittenAfterThePrimaryChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _, reconcile := newBench(t, func(f *Facts) {
			two(f, 2, 2)
			f.Cluster.Status.CurrentPrimaryTimestamp = new(metav1.NowMicro())
			f.Cluster.Status.SemiSync.Configured, f.Cluster.Status.SemiSync.Ackers = 2, []string{"c1-2"}
		})
		result, err := reconcile()
		if writes := s.Taken(); err != nil || result.RequeueAfter == 0 || len(writes) > 0 {
			t.Fatalf("written at once, or never: writes %v, result %+v, %v", writes, result, err)
		}
		time.Sleep(result.RequeueAfter)
		_, err = reconcile()
		if writes := s.Taken(); err != nil || len(writes) != 1 {
			t.Errorf("not written after the primary change: writes %v, %v", writes, err)
		}
		_, m, reconcile := newBench(t, func(f *Facts) {
			two(f, 2, 2)
			f.Cluster.Status.CurrentPrimaryTimestamp = new(metav1.NowMicro())
			f.Reports["c1-3"].MySQL.Replication.Connected = false
		})
		if _, err := reconcile(); err != nil || len(m.calls) != 1 || m.written[0] != 1 {
			t.Errorf("a lower count was delayed: requested %+v after %v writes, %v", m.calls, m.written, err)
		}
	})
}

// A primary that has just died is about to be replaced. The informational status is written only after that.
func TestStatusWriteIsDelayedWhenThePrimaryDies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, m, reconcile := newBench(t, func(*Facts) {})
		if _, err := reconcile(); err != nil {
			t.Fatal(err)
		}
		s.Taken()
		m.reports["c1-1"].MySQL = nil
		for _, r := range []string{"c1-2", "c1-3"} {
			m.reports[r].MySQL.Replication.Connected = false
		}
		result, err := reconcile()
		if writes := s.Taken(); err != nil || result.RequeueAfter == 0 || len(writes) > 0 {
			t.Fatalf("written at once, or never: writes %v, result %+v, %v", writes, result, err)
		}
		time.Sleep(result.RequeueAfter)
		result, err = reconcile()
		if writes := s.Taken(); err != nil || result.RequeueAfter != 0 || len(writes) != 1 {
			t.Errorf("the primary stays down, but the status is not written: writes %v, result %+v, %v", writes, result, err)
		}
	})
}

func TestLowerCountIsStoredBeforeItIsSent(t *testing.T) {
	s, m, reconcile := newBench(t, func(f *Facts) {
		f.Cluster.Status.SemiSync.Effective = 2
		f.Reports["c1-1"].MySQL.SemiSync.WaitFor = 2
	})
	if _, err := reconcile(); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(m.written, []int{1}) || m.calls[0].WaitFor != 1 {
		t.Errorf("asked %v after %v writes", m.calls, m.written)
	}
	if writes := s.Taken(); len(writes) != 1 || !strings.HasPrefix(writes[0], "apply status") {
		t.Errorf("writes %v", writes)
	}
}

// Other reconcilers write the status too, especially when the count must be lowered at once.
func TestStaleClusterIsRereadAtOnce(t *testing.T) {
	s, m, reconcile := newBench(t, func(f *Facts) {
		f.Cluster.Status.SemiSync.Effective = 2
		f.Reports["c1-1"].MySQL.SemiSync.WaitFor = 2
	})
	s.Stale = 2
	if result, err := reconcile(); err != nil || result != (ctrl.Result{}) {
		t.Fatal(result, err)
	}
	if len(m.calls) != 1 || m.calls[0].WaitFor != 1 {
		t.Errorf("asked %v", m.calls)
	}
	s.Stale = 100
	m.reports["c1-1"].MySQL.SemiSync.WaitFor, m.calls = 2, nil
	delete(m.reports, "c1-2")
	if result, err := reconcile(); err != nil || result.RequeueAfter != scope.StaleAgain || len(m.calls) > 0 {
		t.Errorf("%+v, %v; asked %v", result, err, m.calls)
	}
}

func TestRefusedRequestIsRetried(t *testing.T) {
	_, m, reconcile := newBench(t, func(f *Facts) { f.Cluster.Spec.MinSyncReplicas = 2 })
	m.refuse = errors.New("not the primary of generation 3")
	if _, err := reconcile(); err == nil || !strings.Contains(err.Error(), "c1-1") {
		t.Errorf("error %v", err)
	}
}

func TestStaleReportIsIgnored(t *testing.T) { synctest.Test(t, oldReport) }

func oldReport(t *testing.T) {
	s, m, reconcile := newBench(t, func(f *Facts) { f.Cluster.Status.SemiSync = nil })
	ackers := func() []string {
		t.Helper()
		for range 2 { // An informational change may be delayed.
			result, err := reconcile()
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(result.RequeueAfter)
		}
		c := &api.Cluster{}
		if err := s.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "c1"}, c); err != nil {
			t.Fatal(err)
		}
		return c.Status.SemiSync.Ackers
	}
	if got := ackers(); !slices.Equal(got, []string{"c1-2", "c1-3"}) {
		t.Errorf("ackers %v", got)
	}
	m.age, m.calls = 10*protocol.WatchHeartbeat, nil
	m.reports["c1-1"].MySQL.SemiSync.WaitFor = 2
	if got := ackers(); len(got) != 0 || len(m.calls) != 0 {
		t.Errorf("ackers %v, calls %v", got, m.calls)
	}
}

func TestMemoryOfADeletedClusterIsDropped(t *testing.T) {
	r := &Reconciler{Client: fakeapi.New(t), Instances: &managers{}}
	key := types.NamespacedName{Namespace: "shop", Name: "c1"}
	r.remember(key, Memory{raising: &raise{}})
	if _, err := r.Reconcile(t.Context(), ctrl.Request{NamespacedName: key}); err != nil || r.recall(key) != (Memory{}) {
		t.Error("the raise of a Cluster that is gone is kept", err)
	}
}

func TestCountIsNotLoweredBeforeAllWereQueried(t *testing.T) {
	s, m, reconcile := newBench(t, func(f *Facts) { two(f, 2, 2); delete(f.Reports, "c1-3") })
	m.unasked = "c1-3"
	if _, err := reconcile(); err != nil {
		t.Fatal(err)
	}
	c := &api.Cluster{}
	get := func() int32 {
		t.Helper()
		if err := s.Live.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "c1"}, c); err != nil {
			t.Fatal(err)
		}
		return c.Status.SemiSync.Effective
	}
	if n := get(); n != 2 || len(m.calls) > 0 {
		t.Errorf("before: effective %d, asked for %v", n, m.calls)
	}
	m.unasked = ""
	if _, err := reconcile(); err != nil {
		t.Fatal(err)
	}
	if n := get(); n != 1 || len(m.calls) != 1 || m.calls[0].WaitFor != 1 {
		t.Errorf("afterwards: effective %d, asked for %v", n, m.calls)
	}
}

// An instance that is being cloned reports without a server, and no event signals that commits are still blocked. They
// are eventually released, with an event.
func TestCommitsAreReleasedForAStalledClone(t *testing.T) {
	_, m, reconcile := newBench(t, func(f *Facts) {
		delete(f.Reports, "c1-2")
		f.Reports["c1-3"] = &protocol.Report{Instance: "c1-3", Provision: &protocol.Provision{Step: protocol.StepCloning, Stalled: true}}
		f.Reports["c1-1"].MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1, Waiting: 1}
	})
	again := func() {
		t.Helper()
		if result, err := reconcile(); err != nil || result.RequeueAfter == 0 {
			t.Fatalf("%+v, %v", result, err)
		}
	}
	again()
	if len(m.calls) > 0 {
		t.Errorf("at once: %v", m.calls)
	}
	for key, memory := range m.of.memory.All() {
		memory.stuck = memory.stuck.Add(-releaseAfter)
		m.of.memory.Put(key, memory)
	}
	again()
	if len(m.calls) != 1 || !m.calls[0].LetGo {
		t.Errorf("calls %v", m.calls)
	}
	if told := <-m.events.Events; !strings.Contains(told, api.EventCommitsLetGo) || !strings.Contains(told, "block the clone of c1-3") {
		t.Errorf("event %q", told)
	}
	m.reports["c1-3"].Provision.Stalled = false
	if result, err := reconcile(); err != nil || result.RequeueAfter != 0 {
		t.Errorf("when the clone resumes: %+v, %v", result, err)
	}
}

func TestAModeWithoutALeaseIsLeftAlone(t *testing.T) {
	s, m, reconcile := newBench(t, func(f *Facts) { f.Cluster.Spec.Replication.Mode = "another" })
	if _, err := reconcile(); err != nil {
		t.Fatal(err)
	}
	if writes := s.Taken(); len(writes) > 0 || len(m.calls) > 0 {
		t.Errorf("writes %v, calls %v", writes, m.calls)
	}
}
