package member_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyAnOnlineMemberOfThePresentGroupIsCloned(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*Intent, *protocol.Report)
		want   string
	}{
		"ONLINE":                   {func(*Intent, *protocol.Report) {}, second},
		"in a later view":          {func(_ *Intent, r *protocol.Report) { r.Group().View = "17:4" }, second},
		"in an earlier group":      {func(_ *Intent, r *protocol.Report) { r.Group().View = "16:9" }, ""},
		"catching up":              {func(_ *Intent, r *protocol.Report) { r.Group().State = api.MemberRecovering }, ""},
		"in a minority":            {func(_ *Intent, r *protocol.Report) { r.Group().Members[1].State = api.MemberUnreachable }, ""},
		"stopping":                 {func(_ *Intent, r *protocol.Report) { r.Stopping = true }, ""},
		"down":                     {func(_ *Intent, r *protocol.Report) { r.MySQL = nil }, ""},
		"no view is known":         {func(i *Intent, r *protocol.Report) { i.View, r.Group().View = "", "" }, ""},
		"the instance is excluded": {func(i *Intent, _ *protocol.Report) { i.Excluded = true }, ""},
	} {
		i, answers := Intent{View: view}, reports(second, third)[:1]
		tc.change(&i, &answers[0])
		if got := Donor(i, answers); got != tc.want {
			t.Errorf("%s: the donor is %q, want %q", name, got, tc.want)
		}
	}
}
