package semisync

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestAcknowledgementsOutnumberTheReplicasThatAreDown(t *testing.T) {
	// raised has the higher count in effect, and then loses c1-3.
	raised := func(f *Facts) {
		f.Cluster.Status.SemiSync.Effective, f.Reports["c1-1"].MySQL.SemiSync.WaitFor = 2, 2
		delete(f.Reports, "c1-3")
	}
	for name, tc := range map[string]struct {
		given func(*Facts)
		want  int
	}{
		"one is down": {func(*Facts) {}, 2},
		"preferred":   {func(f *Facts) { f.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityPreferred }, 2},
		"a loss is accepted": {func(f *Facts) {
			f.Cluster.Spec.MySQL.SemiSync.DataDurability, f.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = api.DurabilityPreferred, 1000
		}, 1},
		"MariaDB":        {func(f *Facts) { f.Cluster.Spec.Flavor = api.FlavorMariaDB }, 1},
		"a single acker": {func(f *Facts) { delete(f.Reports, "c1-3") }, 1},
		"an acker lags":  {func(f *Facts) { f.Reports["c1-3"].MySQL.Replication.Received = set(t, "91") }, 1},
		"it is excluded": {func(f *Facts) {
			f.Cluster.Status.NeverPromote = []api.NonAcker{{Instance: "c1-4", State: api.NonAckerExcluded}}
		}, 1},
		"an acker disconnects":        {func(f *Facts) { raised(f); f.Reports["c1-1"].MySQL.SemiSync.Clients = 1 }, 1},
		"an acker hangs":              {func(f *Facts) { raised(f); f.Reports["c1-1"].MySQL.SemiSync.Stalled = true }, 1},
		"the primary may have failed": {raised, 2},
		"the primary has failed":      {func(f *Facts) { raised(f); delete(f.Reports, "c1-1") }, 2},
	} {
		f := healthy(t)
		f.Cluster.Spec.MySQL.SemiSync.DataDurability, f.Cluster.Status.DownInstances = api.DurabilityRequired, []string{"c1-4"}
		tc.given(&f)
		if f.Cluster.Status.SemiSync = Decide(f).Status; f.Cluster.AckCount() != tc.want {
			t.Errorf("%s: %+v, want %d", name, f.Cluster.Status.SemiSync, tc.want)
		}
	}
}
