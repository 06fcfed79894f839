package framework

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestOnlyKnownModesOfAFlavorAreAccepted(t *testing.T) {
	for _, c := range []struct {
		flavor        Flavor
		mode, refusal string
		group         bool
	}{
		{flavor: MySQL()},
		{flavor: MariaDB(NewestMariaDB), mode: "async"},
		{flavor: MySQLSeries("8.4"), mode: "groupReplication", group: true},
		{flavor: MariaDB(NewestMariaDB), mode: "groupReplication", refusal: "needs the flavor mysql"},
		{flavor: MySQL(), mode: "group", refusal: "use async or groupReplication"},
	} {
		group, err := c.flavor.ParseMode(c.mode)
		if group != c.group || (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%q on %s: %v, error %v", c.mode, c.flavor.Image, group, err)
		}
	}
}

func TestGroupProblemChecksWholeStatus(t *testing.T) {
	healthy := func() *api.Cluster {
		c := MySQL().SmallGroup(client.ObjectKey{Name: "c"}, 2)
		c.Status = api.ClusterStatus{
			Phase: api.PhaseReady, ReadyInstances: 2, InstanceNames: []string{"c-1", "c-2"}, CurrentPrimary: "c-2",
			Conditions: []metav1.Condition{{Type: api.ConditionReady, Status: metav1.ConditionTrue}},
			GroupReplication: &api.GroupReplicationStatus{
				Bootstrapped: true, HasQuorum: true, PrimaryMember: "c-2", Admitted: []string{"c-2", "c-1"},
				Members: []api.GroupMember{
					{Instance: "c-2", State: api.MemberOnline, Role: api.MemberPrimary},
					{Instance: "c-1", State: api.MemberOnline, Role: api.MemberSecondary},
				},
			},
		}
		return c
	}
	if problem := groupProblem(healthy()); problem != "" {
		t.Errorf("a healthy group: %s", problem)
	}
	for name, change := range map[string]func(*api.ClusterStatus){
		"not Ready":            func(s *api.ClusterStatus) { s.ReadyInstances = 1 },
		"no group":             func(s *api.ClusterStatus) { s.GroupReplication = nil },
		"no quorum":            func(s *api.ClusterStatus) { s.GroupReplication.HasQuorum = false },
		"another primary":      func(s *api.ClusterStatus) { s.GroupReplication.PrimaryMember = "c-1" },
		"a member is missing":  func(s *api.ClusterStatus) { s.GroupReplication.Members = s.GroupReplication.Members[:1] },
		"a member recovers":    func(s *api.ClusterStatus) { s.GroupReplication.Members[1].State = api.MemberRecovering },
		"an exclusion is left": func(s *api.ClusterStatus) { s.GroupReplication.Excluded = []api.ExcludedMember{{Instance: "c-1"}} },
		"a former instance":    func(s *api.ClusterStatus) { s.GroupReplication.Admitted = []string{"c-1", "c-2", "c-3"} },
	} {
		c := healthy()
		if change(&c.Status); groupProblem(c) == "" {
			t.Errorf("%s: no problem is found", name)
		}
	}
}
