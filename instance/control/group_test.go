package control_test

import (
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func groupMember() protocol.Report {
	r := replica()
	r.MySQL.Replication, r.MySQL.Group = nil, &protocol.Group{
		State: api.MemberOnline, Backlog: 70000, Members: []protocol.GroupMember{{State: api.MemberOnline}, {State: api.MemberOnline}},
	}
	return r
}

func TestAMemberIsReadyWhileItServesAndAlwaysAlive(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*protocol.Report)
		want   string
	}{
		"far behind":       {func(*protocol.Report) {}, ""},
		"catching up":      {func(r *protocol.Report) { r.Group().State = api.MemberRecovering }, "RECOVERING"},
		"in a minority":    {func(r *protocol.Report) { r.Group().Members[1].State = api.MemberUnreachable }, "majority"},
		"refusing clients": {func(r *protocol.Report) { r.MySQL.Offline = true }, "offline_mode"},
		"hanging":          {func(r *protocol.Report) { r.ReadAt = r.ReadAt.Add(-time.Minute) }, "has not responded"},
		"down":             {func(r *protocol.Report) { r.MySQL, r.Server.State = nil, protocol.ServerDown }, "down"},
	} {
		r := groupMember()
		tc.change(&r)
		if got := control.MemberReady(r, time.Now()); (got == "") != (tc.want == "") || !strings.Contains(got, tc.want) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
		if why := (&control.Probes{Present: &present{report: r}}).Alive(); why != "" {
			t.Errorf("%s: not alive: %s", name, why)
		}
	}
}

func TestOnlyAMemberHasTheMetricsOfAGroup(t *testing.T) {
	text := scrape(t, groupMember())
	for _, line := range []string{
		`cnmsql_instance_gr_member_state{state="ONLINE"} 1`, `cnmsql_instance_gr_member_state{state="ERROR"} 0`,
		"cnmsql_instance_gr_has_majority 1", "cnmsql_instance_gr_backlog_transactions 70000",
	} {
		if !strings.Contains(text, "\n"+line+"\n") {
			t.Errorf("no line %q", line)
		}
	}
	if strings.Contains(scrape(t, replica()), "cnmsql_instance_gr_") {
		t.Error("a replica has them")
	}
}

func TestTheBacklogIncludesWhatTheQueuesOmit(t *testing.T) {
	received, err := gtid.Parse("99999999-0000-0000-0000-000000000009:1-48")
	if err != nil {
		t.Fatal(err)
	}
	r := groupMember()
	r.MySQL.Group.Backlog, r.MySQL.Group.Received = 0, received
	if text := scrape(t, r); !strings.Contains(text, "\ncnmsql_instance_gr_backlog_transactions 48\n") {
		t.Error(text)
	}
}
