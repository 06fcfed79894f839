package liveness

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/hang"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestABacklogIsWatchedUnlessItMayWaitForOtherMembers(t *testing.T) {
	received, _ := gtid.Parse("aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:1")
	for state, want := range map[api.GroupMemberState]bool{api.MemberOffline: true, api.MemberOnline: false} {
		m := &protocol.MySQL{ReadOnly: true, SuperReadOnly: true, Group: &protocol.Group{State: state, Received: received}}
		if got := shouldCommit(&protocol.Report{Membership: &protocol.Membership{}, MySQL: m}); got != want {
			t.Errorf("%s: %t", state, got)
		}
	}
}

type unkillable struct{ Process }

func (unkillable) Kill() {}

func TestAStalledMemberIsKilledOnlyIfAnotherHasWrittenSince(t *testing.T) {
	group := &api.Cluster{}
	group.Spec.Replication.Mode = api.ReplicationGroup
	group.Status.CurrentPrimary, group.Status.InstanceNames = "c-1", []string{"c-1", "c-2", "c-3"}
	for agoMillis, kills := range map[int64]int{500: 1, 10_000: 0} {
		synctest.Test(t, func(t *testing.T) {
			w := NewHangWatcher(HangOptions{
				Instance: "c-1", Process: unkillable{}, Clock: agenttest.NewClock(), Changed: func() {},
				Cluster: func() *api.Cluster { return group }, Report: func() protocol.Report { return protocol.Report{} },
				Peers: func(context.Context, []string) []protocol.Report {
					return []protocol.Report{{Server: protocol.Server{State: protocol.ServerRunning}, Volumes: []protocol.Volume{{WroteAgoMillis: &agoMillis}}}}
				},
			})
			w.publish(protocol.HangDisk, false)
			go w.probe(t.Context())
			time.Sleep(hang.Grace)
			if w.killIfDue(hang.Verdict{Hang: protocol.HangDisk, For: hang.Grace}, process{}, 0); w.kills != kills {
				t.Errorf("a write %d ms ago: %d kills", agoMillis, w.kills)
			}
		})
	}
}
