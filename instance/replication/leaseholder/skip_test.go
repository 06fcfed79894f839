package leaseholder

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/lease"
)

// withoutC returns a Cluster whose primary b need not ask c, which is down.
func withoutC() *api.Cluster {
	return &api.Cluster{Status: api.ClusterStatus{
		CurrentPrimary: "b", CurrentPrimaryGeneration: 1, InstanceNames: []string{"a", "b", "c"},
		DownInstances: []string{"c"}, PrimaryKnows: []string{"a", "b"}, PrimaryKnowsID: 7,
	}}
}

func TestOnlyAReplicaThatIsDownAndUnknownIsSkipped(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*api.ClusterStatus)
		skips  bool
	}{
		"down and unknown":              {func(*api.ClusterStatus) {}, true},
		"back":                          {func(s *api.ClusterStatus) { s.DownInstances = nil }, false},
		"still known":                   {func(s *api.ClusterStatus) { s.PrimaryKnows = s.InstanceNames }, false},
		"all are known":                 {func(s *api.ClusterStatus) { s.PrimaryKnows = nil }, false},
		"an earlier release's operator": {func(s *api.ClusterStatus) { s.PrimaryKnowsID = 0 }, false},
		"another primary":               {func(s *api.ClusterStatus) { s.CurrentPrimary = "a" }, false},
		"an unfinished promotion":       {func(s *api.ClusterStatus) { s.PrimaryTransition = &api.PrimaryTransition{To: "b", Generation: 1} }, false},
	} {
		cluster := withoutC()
		c.change(&cluster.Status)
		if got := ViewOf(cluster, "b").Skipped; slices.Equal(got, []string{"c"}) != c.skips {
			t.Errorf("%s: skips %v", name, got)
		}
	}
}

func TestSkippedReplicaIsReportedOnlyAfterARenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		var cluster atomic.Pointer[api.Cluster]
		cluster.Store(withoutC())
		k.holder.o.View = func() lease.View { return ViewOf(cluster.Load(), "b") }
		k.voters.Confirm("a")
		k.outage(true)
		time.Sleep(time.Minute)
		synctest.Wait()
		if r := k.holder.Report(); !r.Vouched || k.holder.Fences() != 0 {
			t.Fatalf("a minute into the outage: %+v, want a lease that a alone confirms", r)
		}

		back := withoutC()
		back.Status.DownInstances = nil
		cluster.Store(back)
		k.voters.Confirm("a", "c")
		if r := k.holder.Report(); r.Peers != nil {
			t.Errorf("reports the peers %v while it relies on a round without c", r.Peers)
		}
		k.api.Outage(false, false)
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if r := k.holder.Report(); !slices.Equal(r.Peers, []string{"a", "c"}) || r.PeersID != 7 {
			t.Errorf("after a renewal: %+v, want the peers a and c under the ID 7", r)
		}
	})
}
