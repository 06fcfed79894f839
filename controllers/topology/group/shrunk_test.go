package group_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestAShrunkGroupReportsBlockedWrites(t *testing.T) {
	w := Group(3).Offline(2).Offline(3).View(1, 1)
	w.Inst(1).Report.MySQL.Offline = true
	Want(t, w.Decide(), HasCode("PrimaryHealthy"), HasPhase(api.PhaseDegraded, api.ReasonMemberNotOnline, "writes are blocked", "2 members"))
}

func TestAPrimaryThatGoesByAnEarlierSpecReportsBlockedWrites(t *testing.T) {
	w := Group(2)
	w.Inst(1).Report.MySQL.Offline, w.Inst(1).Report.Membership.MinMembers = true, 3
	Want(t, w.Decide(), HasCode("PrimaryHealthy"), HasPhase(api.PhaseDegraded, api.ReasonMemberNotOnline, "writes are blocked", "3 members"))
}

func TestAScaleDownWaitsUntilThePrimaryCanSpareTheMember(t *testing.T) {
	for needs, want := range map[int]string{0: "c1-3", 2: "c1-3", 3: ""} {
		w := Group(3)
		w.Cluster.Spec.Instances, w.Inst(1).Report.Membership.MinMembers = 2, needs
		if got := w.Decide().Status.LeavingInstance; got != want {
			t.Errorf("the primary needs %d members: %q leaves, want %q", needs, got, want)
		}
	}
}
