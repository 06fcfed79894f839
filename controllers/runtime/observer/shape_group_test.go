package observer

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestGroupChangeCausesAReconcile(t *testing.T) {
	report := func() *protocol.Report {
		return &protocol.Report{Membership: &protocol.Membership{}, MySQL: &protocol.MySQL{Group: &protocol.Group{
			State: api.MemberOnline, View: "1:3", Members: []protocol.GroupMember{{Instance: "c1-1", State: api.MemberOnline}},
		}}}
	}
	for title, c := range map[string]struct {
		change func(*protocol.Report)
		wakes  bool
	}{
		"its own state":    {func(r *protocol.Report) { r.Group().State = api.MemberError }, true},
		"the view":         {func(r *protocol.Report) { r.Group().View = "1:4" }, true},
		"the primary":      {func(r *protocol.Report) { r.Group().Members[0].Primary = true }, true},
		"a member's state": {func(r *protocol.Report) { r.Group().Members[0].State = api.MemberUnreachable }, true},
		"an answer":        {func(r *protocol.Report) { r.Membership.Bootstrap = &protocol.BootstrapAnswer{Attempt: "a"} }, true},
		"a peer":           {func(r *protocol.Report) { r.Membership.MajorityAt = "c1-2" }, true},
		"the backlog":      {func(r *protocol.Report) { r.Group().Backlog = 7 }, false},
	} {
		next := report()
		c.change(next)
		if wakes := shapeOf(next) != shapeOf(report()); wakes != c.wakes {
			t.Errorf("%s: wakes %t", title, wakes)
		}
	}
}
