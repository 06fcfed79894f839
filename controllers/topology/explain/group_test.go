package explain_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/group"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

func TestExplainPredictsTheGroupsElection(t *testing.T) {
	for name, tc := range map[string]struct {
		w                *GroupWorld
		winner, assuming string
	}{
		"the lowest UUID":      {Group(3), "c1-2", "c1-1 fails now, and the group elects"},
		"the lowest version":   {Group(3).Versions("8.4.2", "8.4.10", "8.4.2"), "c1-3", "c1-1 fails now"},
		"a primary that left":  {Group(3).Offline(1), "c1-2", "c1-1 does not come back"},
		"two members":          {Group(2), "", "leaves no majority"},
		"one member":           {Group(1), "", "leaves no majority"},
		"one instance is gone": {Group(3).Offline(3).View(1, 1, 2), "", "leaves no majority"},
	} {
		t.Run(name, func(t *testing.T) {
			before, _ := tc.w.Dump()
			e := explain.Explain(tc.w.Snapshot)
			if step := e.Failover[0]; step.Outcome.Winner != tc.winner || !strings.Contains(step.Assuming, tc.assuming) || tc.winner == "" && step.Outcome.WaysOn == "" {
				t.Errorf("predicts %+v", step)
			}
			if r := group.Rules[e.Decision.Number-1]; r.Code != e.Decision.Code || r.Does != e.Decision.Does {
				t.Errorf("%+v is not described by its rule", e.Decision)
			}
			if raw, _ := json.Marshal(e); strings.Count(strings.ToLower(string(raw)), "lease") != 1 || e.Lease != "" {
				t.Errorf("mentions a lease: %s", raw)
			}
			if after, _ := tc.w.Dump(); string(after) != string(before) {
				t.Error("the snapshot was changed")
			}
			parsed, err := snapshot.Parse(before)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(e, explain.Explain(parsed)); diff != "" {
				t.Errorf("its dump is explained differently: %s", diff)
			}
		})
	}
}

func TestExplainShowsTheGroupAndItsMembers(t *testing.T) {
	w := Group(3).Seen(3, api.MemberRecovering, 1, 2, 3)
	w.Inst(3).Report.MySQL.Executed = GTIDs("4:1-90")
	e := explain.Explain(w.Snapshot)
	if want := "a majority agrees on view 17:1: 2 of 3 members are ONLINE, and c1-1 is the primary"; e.Group != want || e.Evidence != "healthy" {
		t.Errorf("the group: %s; the primary: %s", e.Group, e.Evidence)
	}
	o := explain.Explain(Group(3).Snapshot).Failover[0].Outcome
	if !slices.Contains(o.Events, "Promoted: c1-2 is the primary (failover, generation 4)") || !slices.Contains(o.Writes, explain.Change{Field: "groupReplication.viewId", From: `"17:1"`, To: `"17:2"`}) ||
		!slices.Contains(o.Actions, "label Pod c1-3: role replica, routable true") {
		t.Errorf("predicts %+v", o)
	}
	if i := e.Instances[2]; i.MemberState != api.MemberRecovering || *i.Missing != 10 || !strings.Contains(i.Switchover, "RECOVERING") {
		t.Errorf("c1-3: %+v", i)
	}
}
