package rollout

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func inGroup(s *api.ClusterSpec) { s.Replication.Mode = api.ReplicationGroup }

func TestAChangeReachesEveryMemberOfAGroup(t *testing.T) {
	consistency := func(s *api.ClusterSpec) {
		s.Replication.GroupReplication = &api.GroupReplicationConfiguration{Consistency: api.ConsistencyAfter}
	}
	type changes = []func(*api.ClusterSpec)
	for name, tc := range map[string]struct {
		instances int32
		changes   changes
		want      string
	}{
		"a Pod field":        {3, changes{env("b")}, wholeRollout},
		"the method restart": {3, changes{env("b"), byRestart}, wholeRollout},
		"a group setting":    {3, changes{consistency}, ""},
		"a single member":    {1, changes{env("b")}, "restart c1-1"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, tc.instances, inGroup)
			before := w.Cluster.Revision()
			w.change(tc.changes...).settle().did(tc.want)
			if w.isComplete(); w.Cluster.Revision() == before {
				t.Error("the revision is unchanged")
			}
		})
	}
}

func TestARolloutWaitsForItsMemberAndHaltsIfItsApplierFails(t *testing.T) {
	w := newWorld(t, 3, inGroup).change(env("b")).until(1)
	r := w.i(2).Report
	r.MySQL.Group, r.Membership = &protocol.Group{State: api.MemberOffline}, &protocol.Membership{JoinError: "no seed answers"}
	w.settle().is(api.RolloutProgressing, api.ReasonRollingOut, "c1-2 cannot join the group: no seed answers")
	w.did("restart c1-2")
	r.MySQL.Group = &protocol.Group{State: api.MemberError, ApplierErrno: 1062}
	w.settle().is(api.RolloutHalted, api.ReasonReplicationBroken, "c1-2: its applier stopped with error 1062")
}

func TestAnInstanceOutsideItsGroupIsUpdatedFirst(t *testing.T) {
	w := newWorld(t, 3, inGroup)
	w.i(3).Report.MySQL.Group = &protocol.Group{State: api.MemberOffline}
	w.change(env("b")).settle().did("restart c1-3, restart c1-2, switchover c1-2, restart c1-1")
}
