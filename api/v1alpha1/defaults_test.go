package v1alpha1_test

import (
	"flag"
	"os"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
)

var update = flag.Bool("update", false, "write the golden files")

func minimal() *api.Cluster {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1"}}
	c.Spec.Storage.Size = resource.MustParse("10Gi")
	return c
}

// drawn is a Cluster in which any field that has a default may be set to a random value.
func drawn(t *rapid.T) *api.Cluster {
	c := minimal()
	s := &c.Spec
	text, number, long, yes := rapid.SampledFrom([]string{"", "a", "b"}), rapid.Int32Range(-1, 100), rapid.Int64Range(-1, 10000), rapid.Bool()
	s.Flavor, s.ImageName = api.Flavor(text.Draw(t, "flavor")), text.Draw(t, "image")
	s.ImagePullPolicy, s.LogLevel = corev1.PullPolicy(text.Draw(t, "pull")), api.LogLevel(text.Draw(t, "log"))
	s.Instances, s.MinSyncReplicas, s.MaxSyncReplicas = number.Draw(t, "n"), number.Draw(t, "min"), number.Draw(t, "max")
	s.MySQL.BinlogFormat, s.Replication.Mode = text.Draw(t, "format"), api.ReplicationMode(text.Draw(t, "mode"))
	if yes.Draw(t, "semi-sync") {
		s.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: rapid.Ptr(yes, true).Draw(t, "enabled"), TimeoutMillis: long.Draw(t, "timeout")}
	}
	if yes.Draw(t, "bootstrap") {
		s.Bootstrap = &api.BootstrapConfiguration{}
		if yes.Draw(t, "initdb") {
			s.Bootstrap.InitDB = &api.InitDBConfiguration{Database: text.Draw(t, "database"), Owner: text.Draw(t, "owner")}
		}
	}
	if yes.Draw(t, "anti-affinity") {
		s.Affinity.EnablePodAntiAffinity = new(yes.Draw(t, "enabled"))
	}
	s.Affinity.TopologyKey, s.Affinity.PodAntiAffinityType = text.Draw(t, "key"), text.Draw(t, "kind")
	s.MaxStartDelay, s.MaxStopDelay, s.MaxSwitchoverDelay = number.Draw(t, "start"), number.Draw(t, "stop"), number.Draw(t, "switchover")
	if yes.Draw(t, "smart") {
		s.SmartShutdownTimeout = new(number.Draw(t, "smart shutdown"))
	}
	return c
}

// A stored default must not block a later change to the field that it depends on.
func TestNoDefaultThatDependsOnAnotherFieldIsStored(t *testing.T) {
	c := minimal()
	c.Spec.Instances, c.Spec.MinSyncReplicas, c.Spec.MaxStopDelay = 3, 1, 100
	c.DefaultStored(nil)
	if s := c.Spec; s.MaxSyncReplicas != 0 || s.SmartShutdownTimeout != nil || s.ImageName != "docker.io/library/mysql:9.7" {
		t.Errorf("stored: %+v", s)
	}
}

func TestDefaultsAppliedTwiceChangeNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		once := drawn(t)
		once.Default()
		twice := once.DeepCopy()
		twice.Default()
		if !equality.Semantic.DeepEqual(once, twice) {
			t.Fatalf("the second time changed it:\n%s", cmp.Diff(once, twice))
		}
	})
}

func TestDefaultsKeepSetFields(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		before := drawn(t)
		after := before.DeepCopy()
		after.Default()
		kept(t, "imageName", before.Spec.ImageName, after.Spec.ImageName)
		kept(t, "instances", before.Spec.Instances, after.Spec.Instances)
		kept(t, "maxSyncReplicas", before.Spec.MaxSyncReplicas, after.Spec.MaxSyncReplicas)
		kept(t, "binlogFormat", before.Spec.MySQL.BinlogFormat, after.Spec.MySQL.BinlogFormat)
		kept(t, "maxStopDelay", before.Spec.MaxStopDelay, after.Spec.MaxStopDelay)
		kept(t, "topologyKey", before.Spec.Affinity.TopologyKey, after.Spec.Affinity.TopologyKey)
		if p := before.Spec.SmartShutdownTimeout; p != nil && *after.Spec.SmartShutdownTimeout != *p {
			t.Fatalf("smartShutdownTimeout became %d, not %d", *after.Spec.SmartShutdownTimeout, *p)
		}
		if p := before.Spec.Affinity.EnablePodAntiAffinity; p != nil && *after.Spec.Affinity.EnablePodAntiAffinity != *p {
			t.Fatal("enablePodAntiAffinity was changed")
		}
	})
}

func kept[T comparable](t *rapid.T, field string, before, after T) {
	t.Helper()
	var zero T
	if before != zero && after != before || after == zero && before == zero && field != "maxSyncReplicas" {
		t.Fatalf("%s was %v and became %v", field, before, after)
	}
}

// A stored Cluster must keep its meaning across operator versions. A changed default would change running servers
// without a request.
func TestDefaultsOfAStoredClusterStayAsTheyAre(t *testing.T) {
	c := minimal()
	c.Default()
	got, err := yaml.Marshal(c.Spec)
	if err != nil {
		t.Fatal(err)
	}
	const file = "testdata/defaults.yaml"
	if *update {
		if err := os.WriteFile(file, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), string(got)); diff != "" {
		t.Errorf("%s (-want +got; go test -update writes it):\n%s", file, diff)
	}
}

func TestClockJumpOfWeeksDoesNotEndASemiSyncWait(t *testing.T) {
	c := &api.Cluster{}
	c.Default()
	// MySQL stores a commit's wait as a wall-clock deadline.
	if wait := time.Duration(c.Spec.MySQL.SemiSync.TimeoutMillis) * time.Millisecond; wait < 30*24*time.Hour {
		t.Errorf("commits wait for %v by default, and go on without acknowledgements where the date jumps by that", wait)
	}
}

func TestUsesLeaseDependsOnlyOnTheReplicationMode(t *testing.T) {
	for mode, want := range map[api.ReplicationMode]bool{"": true, api.ReplicationAsync: true, "another": false} {
		c := &api.Cluster{Spec: api.ClusterSpec{Replication: api.ReplicationConfiguration{Mode: mode}, EnablePrimaryLease: new(false)}}
		if got := c.UsesLease(); got != want {
			t.Errorf("mode %q: UsesLease() = %t, want %t", mode, got, want)
		}
	}
}

func TestRelayLogFlushIsStoredInNewClustersOnly(t *testing.T) {
	type semiSync = api.SemiSyncConfiguration
	with := func(s *semiSync) *api.Cluster {
		c := minimal()
		c.Spec.MySQL.SemiSync = s
		return c
	}
	group := minimal()
	group.Spec.Replication.Mode = api.ReplicationGroup
	for name, tc := range map[string]struct {
		before, after *api.Cluster
		want          api.RelayLogFlush
	}{
		"new":                      {nil, with(&semiSync{Enabled: new(true)}), api.FlushBackground},
		"new, without semi-sync":   {nil, with(nil), api.FlushBackground},
		"new, required":            {nil, with(&semiSync{Enabled: new(true), DataDurability: api.DurabilityRequired}), api.FlushEveryEvent},
		"new, chosen":              {nil, with(&semiSync{RelayLogFlush: api.FlushEveryEvent}), api.FlushEveryEvent},
		"new group":                {nil, group, ""},
		"old, replaced":            {with(&semiSync{Enabled: new(true)}), with(&semiSync{Enabled: new(true)}), ""},
		"old, enables semi-sync":   {with(nil), with(&semiSync{Enabled: new(true)}), ""},
		"old, opts in":             {with(&semiSync{}), with(&semiSync{RelayLogFlush: api.FlushBackground}), api.FlushBackground},
		"replaced without a block": {with(&semiSync{RelayLogFlush: api.FlushBackground}), with(nil), api.FlushBackground},
		"replaced without a value": {with(&semiSync{RelayLogFlush: api.FlushEveryEvent}), with(&semiSync{Enabled: new(true)}), api.FlushEveryEvent},
	} {
		tc.after.DefaultStored(tc.before)
		tc.after.Default()
		if got := tc.after.Spec.MySQL.SemiSync.RelayLogFlush; got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestRewindIsStoredInNewClustersOnly(t *testing.T) {
	with := func(flavor api.Flavor, rewind *bool) *api.Cluster {
		c := minimal()
		c.Spec.Flavor = flavor
		if rewind != nil {
			c.Spec.FailoverPolicy = &api.FailoverPolicy{Rewind: rewind}
		}
		return c
	}
	mysql, mariadb, group := api.FlavorMySQL, api.FlavorMariaDB, minimal()
	group.Spec.Replication.Mode = api.ReplicationGroup
	for name, tc := range map[string]struct {
		before, after *api.Cluster
		want          bool
	}{
		"new":                      {nil, with(mysql, nil), true},
		"new, turned off":          {nil, with(mysql, new(false)), false},
		"new group":                {nil, group, false},
		"old, replaced":            {with(mysql, nil), with(mysql, nil), false},
		"old, opts in":             {with(mysql, nil), with(mysql, new(true)), true},
		"old MariaDB":              {with(mariadb, nil), with(mariadb, nil), true},
		"old MariaDB, turned off":  {with(mariadb, nil), with(mariadb, new(false)), false},
		"replaced without a value": {with(mysql, new(true)), with(mysql, nil), true},
		"replaced, stays off":      {with(mariadb, new(false)), with(mariadb, nil), false},
	} {
		tc.after.DefaultStored(tc.before)
		tc.after.Default()
		if got := tc.after.Spec.RewindEnabled(); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}

func TestClusterIPInstanceServicesAreStoredInNewAsyncClustersOnly(t *testing.T) {
	with := func(kind api.InstanceServiceKind) *api.Cluster {
		c := minimal()
		c.Spec.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{InstanceServices: kind}}
		return c
	}
	group := minimal()
	group.Spec.Replication.Mode = api.ReplicationGroup
	const headless, clusterIP = api.InstanceServiceHeadless, api.InstanceServiceClusterIP
	for name, c := range map[string]struct {
		before, manifest *api.Cluster
		want             *api.ManagedConfiguration
	}{
		"new":                         {nil, minimal(), with(clusterIP).Spec.Managed},
		"new and headless":            {nil, with(headless), with(headless).Spec.Managed},
		"a new group":                 {nil, group, nil},
		"stored without the field":    {minimal(), minimal(), nil},
		"replaced, and was ClusterIP": {with(clusterIP), minimal(), with(clusterIP).Spec.Managed},
		"replaced, and was headless":  {with(headless), minimal(), with(headless).Spec.Managed},
		"changed":                     {with(clusterIP), with(headless), with(headless).Spec.Managed},
	} {
		c.manifest.DefaultStored(c.before)
		if diff := cmp.Diff(c.want, c.manifest.Spec.Managed); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestOnlyNewClustersRetainVolumesAndLeaveRejoiningToTheManager(t *testing.T) {
	group := func() *api.Cluster {
		c := minimal()
		c.Spec.Replication.Mode = "groupReplication"
		return c
	}
	created, replaced, old := group(), group(), group()
	created.DefaultStored(nil)
	replaced.DefaultStored(created)
	old.DefaultStored(group())
	for c, isNew := range map[*api.Cluster]bool{created: true, replaced: true, old: false} {
		if tries := *c.GroupSettings().AutoRejoinTries; c.RetainsVolumes() != isNew || (tries == 0) != isNew {
			t.Errorf("new: %t; volumeRetention %q, autoRejoinTries %d", isNew, c.Spec.VolumeRetention, tries)
		}
	}
}

func TestOnlyNewClustersPassTheirPlacementToJobs(t *testing.T) {
	created, declined, replaced, old := minimal(), minimal(), minimal(), minimal()
	declined.Spec.JobsInheritPlacement = new(false)
	created.DefaultStored(nil)
	declined.DefaultStored(nil)
	replaced.DefaultStored(declined)
	old.DefaultStored(minimal())
	old.Default()
	if !*created.Spec.JobsInheritPlacement || *replaced.Spec.JobsInheritPlacement || old.Spec.JobsInheritPlacement != nil {
		t.Errorf("new: %t, declined: %t, older: %v", *created.Spec.JobsInheritPlacement, *replaced.Spec.JobsInheritPlacement, old.Spec.JobsInheritPlacement)
	}
}
