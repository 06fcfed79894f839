package snapshot

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

func replica() (*api.Cluster, *protocol.Report) {
	c := &api.Cluster{Spec: api.ClusterSpec{Instances: 3}, Status: api.ClusterStatus{CurrentPrimary: "c-1", TargetPrimary: "c-1"}}
	return c, &protocol.Report{
		Instance: "c-2", Server: protocol.Server{State: protocol.ServerRunning}, Role: protocol.Role{Name: api.RoleReplica},
		Volumes: make([]protocol.Volume, 1),
		MySQL:   &protocol.MySQL{ReadOnly: true, Replication: &protocol.Replication{Connected: true, SQLRunning: true}},
	}
}

func TestClientWritesAreBlockedOnlyWithoutReplicas(t *testing.T) {
	primary := func(r *protocol.Report) { r.Role.Name, r.MySQL = api.RolePrimary, &protocol.MySQL{} }
	unflushed := func(r *protocol.Report) { primary(r); r.MySQL.SemiSync.CommitsUnsynced = true }
	secondary := func(r *protocol.Report) { r.MySQL.Replication = nil }
	for name, tc := range map[string]struct {
		change              func(*protocol.Report)
		instances           int32
		stops, sharedVolume bool
		want                method
	}{
		"a MySQL replica":                       {func(*protocol.Report) {}, 3, true, true, stopApplier},
		"a MariaDB replica":                     {func(*protocol.Report) {}, 3, false, true, blockCommits},
		"a primary":                             {primary, 3, true, true, keepRunning},
		"a primary with two volumes":            {primary, 3, true, false, ""},
		"a primary that does not flush":         {unflushed, 3, true, true, ""},
		"a single instance with two volumes":    {primary, 1, true, false, blockCommits},
		"a single instance that does not flush": {unflushed, 1, true, true, blockCommits},
		"a group's secondary":                   {secondary, 3, true, true, keepRunning},
		"a group's secondary with two volumes":  {secondary, 3, true, false, blockCommits},
	} {
		c, r := replica()
		c.Spec.Instances = tc.instances
		tc.change(r)
		got, limit, err := choose(c, r, &flavor.Snapshot{StopsApplier: tc.stops}, tc.sharedVolume)
		if got != tc.want || (err != nil) != (tc.want == "") {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, tc.want)
		}
		if got == blockCommits && r.MySQL.Writable() && limit > writersLimit {
			t.Errorf("%s: writers may wait for %s", name, limit)
		}
	}
}

func TestAPauseEndsWhenTheInstanceMayBeNeeded(t *testing.T) {
	before, err := situationOf(replica())
	if err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*api.Cluster, *protocol.Report){
		"a switchover is requested": func(c *api.Cluster, _ *protocol.Report) { c.Status.TargetPrimary = "c-3" },
		"the primary is failing":    func(c *api.Cluster, _ *protocol.Report) { c.Status.PrimaryFailingSince = new(metav1.NowMicro()) },
		"the primary has changed":   func(c *api.Cluster, _ *protocol.Report) { c.Status.CurrentPrimaryGeneration++ },
		"the spec has changed":      func(c *api.Cluster, _ *protocol.Report) { c.Generation++ },
		"the instance is fenced":    func(c *api.Cluster, _ *protocol.Report) { c.Status.FencedInstances = []string{"c-2"} },
		"the Pod is stopping":       func(_ *api.Cluster, r *protocol.Report) { r.Stopping = true },
		"the server has exited":     func(_ *api.Cluster, r *protocol.Report) { r.Server.State = protocol.ServerDown },
		"the source is lost":        func(_ *api.Cluster, r *protocol.Report) { r.MySQL.Replication.Connected = false },
		"commits are not flushed":   func(_ *api.Cluster, r *protocol.Report) { r.MySQL.SemiSync.CommitsUnsynced = true },
	} {
		c, r := replica()
		change(c, r)
		if now, err := situationOf(c, r); err == nil && now == before {
			t.Errorf("the pause continues although %s", name)
		}
	}
}
