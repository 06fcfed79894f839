package semisync

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Refresh returns after the slowest response, or when the query times out.
func (m *managers) Refresh(ctx context.Context, _ types.NamespacedName) map[string]*protocol.Report {
	m.asked++
	answers := map[string]*protocol.Report{}
	for name, r := range m.reports {
		if slices.Contains(m.silent, name) {
			<-ctx.Done()
			continue
		}
		answers[name] = r
	}
	return answers
}

// The test measures when the primary is asked to wait for one replica, in a reconcile that starts when the primary
// reports stalled commits.
func TestUnresponsiveReplicaIsExcludedWithinASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, m, reconcile := newBench(t, func(f *Facts) { two(f, 2, 2) })
		semi := &m.reports["c1-1"].MySQL.SemiSync
		effective := func() int32 {
			c := &api.Cluster{}
			if err := s.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "c1"}, c); err != nil {
				t.Fatal(err)
			}
			return c.Status.SemiSync.Effective
		}
		again := func() time.Duration {
			t.Helper()
			began := time.Now()
			result, err := reconcile()
			if err != nil {
				t.Fatal(err)
			}
			if took := time.Since(began); took > AskTimeout {
				t.Errorf("it took %s", took)
			}
			return result.RequeueAfter
		}
		// Its last report, which shows it as an acker, is still recent. The manager reports a stall within half a
		// second; see TestStalledCommitsAreReportedWithinHalfASecond.
		semi.Stalled, m.silent = true, []string{"c1-3"}
		if next := again(); next == 0 {
			t.Error("no requeue")
		}
		if n := effective(); n != 1 || len(m.calls) != 1 || m.calls[0].WaitFor != 1 {
			t.Fatalf("effective %d, asked for %+v", n, m.calls)
		}
		semi.Stalled, semi.WaitFor = false, 1
		for range 3 {
			again()
		}
		if n := effective(); n != 1 || len(m.calls) != 1 {
			t.Errorf("while it is unreachable: effective %d, requested %+v", n, m.calls)
		}
		m.silent = nil
		again()
		if len(m.calls) != 2 || m.calls[1].WaitFor != 2 {
			t.Errorf("it responds again: requested %+v", m.calls)
		}
	})
}

// stalling is a Cluster whose commits wait for two replicas and have stalled. pass reconciles it.
func stalling(t *testing.T) (m *managers, pass func() time.Duration) {
	t.Helper()
	_, m, reconcile := newBench(t, func(f *Facts) { two(f, 2, 2) })
	m.reports["c1-1"].MySQL.SemiSync.Stalled = true
	return m, func() time.Duration {
		t.Helper()
		result, err := reconcile()
		if err != nil {
			t.Fatal(err)
		}
		return result.RequeueAfter
	}
}

// The operator can reach the replica, but the primary cannot.
func TestPartitionedReplicaIsExcludedUntilItReceives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, pass := stalling(t)
		semi, replica := &m.reports["c1-1"].MySQL.SemiSync, m.reports["c1-3"].MySQL.Replication
		all := replica.Received
		replica.HeartbeatAgeMillis, m.reports["c1-2"].MySQL.Replication.HeartbeatAgeMillis = 5000, 4900
		pass()
		if len(m.calls) > 0 {
			t.Fatalf("it has every transaction: requested %+v", m.calls)
		}
		if next := pass(); next != AskTimeout {
			t.Errorf("commits are blocked, but the requeue is after %s", next)
		}
		replica.Received, m.reports["c1-3"].MySQL.Executed = set(t, "91-95"), set(t, "1-90")
		pass()
		if len(m.calls) != 1 || m.calls[0].WaitFor != 1 {
			t.Fatalf("asked for %+v", m.calls)
		}
		semi.Stalled, semi.WaitFor = false, 1
		for range 3 {
			pass()
		}
		if len(m.calls) != 1 {
			t.Errorf("while it is partitioned: requested %+v", m.calls)
		}
		replica.Received, replica.HeartbeatAgeMillis = all, 10
		pass()
		if len(m.calls) != 2 || m.calls[1].WaitFor != 2 {
			t.Errorf("it receives again: asked for %+v", m.calls)
		}
	})
}

// The partition began between its last received event and the acknowledgement. It lacks no transaction, but another
// replica has received a heartbeat write since.
func TestReplicaWithLostAcksIsExcluded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, pass := stalling(t)
		m.reports["c1-2"].MySQL.Replication.HeartbeatAgeMillis, m.reports["c1-3"].MySQL.Replication.HeartbeatAgeMillis = 400, 1200
		if pass(); len(m.calls) != 1 || m.calls[0].WaitFor != 1 {
			t.Errorf("asked for %+v", m.calls)
		}
	})
}

// An instance that was receiving at its last report may no longer be a replica when it responds.
func TestResponseMayDifferFromLastReport(t *testing.T) {
	f := healthy(t)
	two(&f, 2, 2)
	f.Reports["c1-3"].MySQL.Replication.HeartbeatAgeMillis = 5000
	former := *f.Reports["c1-2"]
	former.MySQL = &protocol.MySQL{Executed: set(t, "1-200")}
	f.Answered([]string{"c1-2", "c1-3"}, map[string]*protocol.Report{"c1-1": f.Reports["c1-1"], "c1-2": &former, "c1-3": f.Reports["c1-3"]})
	if f.absent != nil {
		t.Errorf("excluded: %v", f.absent.instances)
	}
}

func TestSlowReplicaIsNotExcluded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, pass := stalling(t)
		replica := m.reports["c1-3"].MySQL.Replication
		replica.Received, replica.Queueing, replica.HeartbeatAgeMillis = set(t, "91-95"), true, 2000 // lags, but responds and receives
		for range 3 {
			pass()
		}
		if m.asked != 3 || len(m.calls) > 0 {
			t.Errorf("%d queries, requests to the primary %+v", m.asked, m.calls)
		}
	})
}

// No replica is queried if the count cannot be lowered, or if nothing stalls.
func TestReplicasAreQueriedOnlyIfTheCountCanDrop(t *testing.T) {
	for name, given := range map[string]func(*Facts){
		"nothing stalls": func(*Facts) {},
		"durability is required": func(f *Facts) {
			f.Reports["c1-1"].MySQL.SemiSync.Stalled = true
			f.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
		},
	} {
		_, m, reconcile := newBench(t, func(f *Facts) { two(f, 2, 2); given(f) })
		if _, err := reconcile(); err != nil || m.asked > 0 || len(m.calls) > 0 {
			t.Errorf("%s: %d queries, requests to the primary %+v; %v", name, m.asked, m.calls, err)
		}
	}
}
