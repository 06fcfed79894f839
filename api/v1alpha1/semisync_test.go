package v1alpha1_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestWhatASpecMeansForCommitsAndFailovers(t *testing.T) {
	type meaning struct{ waits, mayGoAlone, acceptsLoss bool }
	asynchronous, byDefault, blocking := meaning{acceptsLoss: true}, meaning{waits: true, mayGoAlone: true}, meaning{waits: true}
	lossy := meaning{waits: true, mayGoAlone: true, acceptsLoss: true}
	semiSync := func(s api.SemiSyncConfiguration) func(*api.Cluster) {
		return func(c *api.Cluster) { c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &s }
	}
	limits := func(f api.FailoverPolicy) func(*api.Cluster) {
		return func(c *api.Cluster) { c.Spec.FailoverPolicy = &f }
	}
	for name, tc := range map[string]struct {
		given func(*api.Cluster)
		want  meaning
	}{
		"two instances":      {func(*api.Cluster) {}, byDefault},
		"three instances":    {func(c *api.Cluster) { c.Spec.Instances = 3 }, byDefault},
		"one instance":       {func(c *api.Cluster) { c.Spec.Instances = 1 }, asynchronous},
		"the profile of two": {func(c *api.Cluster) { c.Spec.Profile = api.ProfileProduction }, byDefault},
		"the profile of three": {
			func(c *api.Cluster) { c.Spec.Profile, c.Spec.Instances = api.ProfileProduction, 3 }, blocking,
		},
		"scaled to one, and the replica is still there": {
			func(c *api.Cluster) { c.Spec.Instances, c.Status.InstanceNames = 1, []string{"c-1", "c-2"} }, byDefault,
		},
		"a group":         {func(c *api.Cluster) { c.Spec.Replication.Mode = api.ReplicationGroup }, asynchronous},
		"enabled":         {semiSync(api.SemiSyncConfiguration{Enabled: new(true)}), blocking},
		"disabled":        {semiSync(api.SemiSyncConfiguration{Enabled: new(false)}), asynchronous},
		"preferred":       {semiSync(api.SemiSyncConfiguration{DataDurability: api.DurabilityPreferred}), byDefault},
		"required":        {semiSync(api.SemiSyncConfiguration{DataDurability: api.DurabilityRequired, TimeoutMillis: 1000}), blocking},
		"a timeout":       {semiSync(api.SemiSyncConfiguration{TimeoutMillis: 1000}), lossy},
		"a loss limit":    {limits(api.FailoverPolicy{MaxTransactionsBehind: new(int64(100))}), lossy},
		"a limit of zero": {limits(api.FailoverPolicy{MaxTransactionsBehind: new(int64(0))}), byDefault},
		"a lag limit":     {limits(api.FailoverPolicy{MaxReplicationLag: &metav1.Duration{Duration: 5 * time.Second}}), lossy},
		"a relaxed flush": {func(c *api.Cluster) { c.Spec.MySQL.Parameters = map[string]string{"sync_binlog": "0"} }, asynchronous},
		"old managers":    {func(c *api.Cluster) { c.Status.CurrentPrimary = "c-1" }, asynchronous},
		"restarted managers": {
			func(c *api.Cluster) {
				c.Status.CurrentPrimary, c.Status.ManagerProtocol = "c-1", api.ProtocolSafeDefaults
			}, byDefault,
		},
	} {
		c := minimal()
		c.Spec.Instances = 2
		tc.given(c)
		c.DefaultStored(nil)
		c.Default()
		if got := (meaning{c.SemiSyncEnabled(), c.MayGoAlone(), c.AcceptsLoss()}); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestTheDefaultSemiSyncIsNotStored(t *testing.T) {
	c := minimal()
	c.Spec.Instances = 3
	if c.DefaultStored(nil); c.Spec.MinSyncReplicas != 0 || c.Spec.MySQL.SemiSync.Enabled != nil {
		t.Errorf("minSyncReplicas %d and %+v are stored, and would block scaling to one", c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync)
	}
	old := minimal()
	old.Spec.Instances = 3
	if old.Default(); old.Spec.MySQL.SemiSync.RelayLogFlush != api.FlushBackground {
		t.Errorf("a Cluster that was stored without relayLogFlush gets %q, want background", old.Spec.MySQL.SemiSync.RelayLogFlush)
	}
}
