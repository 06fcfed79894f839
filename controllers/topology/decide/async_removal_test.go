package decide

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestLeavingReplicaWithALostRelayLogMayHaveAcknowledgedEverything(t *testing.T) {
	upTo := func(last string) gtid.Set {
		set, err := gtid.Parse("aaaaaaaa-0000-4000-8000-000000000001:1-" + last)
		if err != nil {
			t.Fatal(err)
		}
		return set
	}
	running := func(name, role string, m protocol.MySQL) snapshot.Instance {
		return snapshot.Instance{Name: name, Report: &protocol.Report{
			Server: protocol.Server{State: protocol.ServerRunning}, Role: protocol.Role{Name: role}, MySQL: &m,
		}}
	}
	for lost, want := range map[bool]gtid.Set{false: upTo("10"), true: upTo("20")} {
		p := plan.New(&snapshot.Snapshot{
			Cluster: &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "c-1"}},
			Instances: []snapshot.Instance{
				running("c-1", api.RolePrimary, protocol.MySQL{Executed: upTo("18"), Committing: upTo("20").Minus(upTo("18"))}),
				running("c-3", protocol.RoleLeaving, protocol.MySQL{Executed: upTo("10"), RelayLogLost: lost}),
			},
		})
		if held, final := durability.MayHaveAcknowledged(p, p.Instance("c-3"), nil); !held.Equal(want) || !final {
			t.Errorf("lost %t: %s (final: %t), want %s", lost, held, final, want)
		}
	}
}
