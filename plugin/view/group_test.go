package view

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func healthyGroup() Input {
	in := healthy()
	c, st := in.Cluster, &in.Cluster.Status
	c.Spec = api.ClusterSpec{Instances: 3, Replication: api.ReplicationConfiguration{Mode: api.ReplicationGroup}}
	st.PrimaryLease, st.SemiSync, st.ReplicationLagByInstance, st.Certificates = nil, nil, nil, nil
	st.GroupReplication = &api.GroupReplicationStatus{
		GroupName: sourceA, Bootstrapped: true, HasQuorum: true, PrimaryMember: "c1-1", ViewID: "17723:3",
		CommunicationProtocol: "8.0.27", Admitted: st.InstanceNames,
		Members: []api.GroupMember{
			{Instance: "c1-1", State: api.MemberOnline, Role: api.MemberPrimary, Reachable: true},
			{Instance: "c1-2", State: api.MemberOnline, Role: api.MemberSecondary, Reachable: true},
			{Instance: "c1-3", State: api.MemberOnline, Role: api.MemberSecondary, Reachable: true},
		},
	}
	return in
}

func quorumLost() Input {
	in := healthyGroup()
	st := &in.Cluster.Status
	st.Phase, st.PhaseReason, st.Conditions = api.PhaseBlocked, "the group has lost its majority", nil
	st.PrimaryTransition = &api.PrimaryTransition{Attempt: "a2", Kind: api.TransitionBootstrap, Generation: 2, StartedAt: microAgo(time.Minute)}
	st.GroupReplication.HasQuorum = false
	st.GroupReplication.Restart = &api.GroupRestart{Attempt: "a2", Awaited: []string{"c1-1", "c1-2"}, Candidate: "c1-3"}
	in.Pods = []corev1.Pod{pod("c1-3", "")}
	in.Pods[0].Status.Conditions = nil
	return in
}

func recovered() Input {
	in := healthyGroup()
	st := &in.Cluster.Status
	st.Phase, st.PhaseReason, st.Conditions, st.CurrentPrimaryGeneration = api.PhaseDegraded, "c1-3 is not a member", nil, 2
	g := st.GroupReplication
	g.Members, g.Excluded = g.Members[:2], []api.ExcludedMember{{Instance: "c1-3"}}
	g.Members[1].State = api.MemberRecovering
	in.Pods = in.Pods[:2]
	in.Pods[1].Status.Conditions = nil
	return in
}

func TestStatusAndGroupStatusShowTheGroup(t *testing.T) {
	for name, in := range map[string]Input{"group-healthy": healthyGroup(), "group-quorum-lost": quorumLost(), "group-recovered": recovered()} {
		t.Run(name, func(t *testing.T) {
			on := Screen{Now: in.Now}
			golden(t, name, New(in).Text(on)+"\n----\n"+NewGroupStatus(in.Cluster).Text(on))
		})
	}
}

func TestAGroupWithoutStatusIsShownAsNotStarted(t *testing.T) {
	in := healthyGroup()
	in.Cluster.Status, in.Pods = api.ClusterStatus{}, nil
	for _, text := range []string{New(in).Text(Screen{}), NewGroupStatus(in.Cluster).Text(Screen{})} {
		if !strings.Contains(text, "no (the group has not started yet)") {
			t.Error(text)
		}
	}
}

func TestARestartWaitsOnlyDuringItsOwnAttempt(t *testing.T) {
	for name, change := range map[string]func(*api.ClusterStatus){
		"another attempt":    func(st *api.ClusterStatus) { st.PrimaryTransition.Attempt = "a3" },
		"a target is chosen": func(st *api.ClusterStatus) { st.PrimaryTransition.To = "c1-3" },
		"it has ended":       func(st *api.ClusterStatus) { st.CurrentPrimaryGeneration++ },
		"all have answered":  func(st *api.ClusterStatus) { st.GroupReplication.Restart.Awaited = nil },
	} {
		c := quorumLost().Cluster
		change(&c.Status)
		if g := NewGroupStatus(c); g.Restart != nil || g.Next != "" {
			t.Errorf("%s: %+v", name, g)
		}
	}
}
