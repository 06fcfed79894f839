package report

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/protocol"
)

// memberOf is the server of c-1 in a group of three.
func memberOf(primary string, change ...func(*protocol.MySQL)) *protocol.MySQL {
	m := &protocol.MySQL{ReadOnly: primary != "c-1", Group: &protocol.Group{State: api.MemberOnline}}
	for _, name := range []string{"c-1", "c-2", "c-3"} {
		m.Group.Members = append(m.Group.Members, protocol.GroupMember{Instance: name, State: api.MemberOnline, Primary: name == primary})
	}
	for _, f := range change {
		f(m)
	}
	return m
}

func offline(m *protocol.MySQL) { m.Group = &protocol.Group{State: api.MemberOffline} }

func unreachable(n int) func(*protocol.MySQL) {
	return func(m *protocol.MySQL) { m.Group.Members[n].State = api.MemberUnreachable }
}

func TestMemberRoleAndAnswerFollowLatestState(t *testing.T) {
	for name, tc := range map[string]struct {
		decided  string
		server   *protocol.MySQL
		stopping bool
		role     string
		answers  bool
	}{
		"elected since the decision": {role.Replica, memberOf("c-1"), false, role.Primary, false},
		"replaced since then":        {role.Primary, memberOf("c-2"), false, role.Replica, false},
		"the primary of a minority":  {role.Primary, memberOf("c-1", unreachable(1), unreachable(2)), false, role.Replica, false},
		"outside the group":          {role.Replica, memberOf("", offline), false, role.Replica, true},
		"outside and stopping":       {role.Replica, memberOf("", offline), true, role.Replica, false},
		"down":                       {role.Primary, nil, false, protocol.RoleNone, false},
		"fenced":                     {protocol.RoleNone, memberOf("", offline), false, protocol.RoleNone, true},
		"has left":                   {protocol.RoleLeaving, memberOf("", offline), false, protocol.RoleLeaving, true},
		"has yet to leave":           {protocol.RoleLeaving, memberOf("c-2"), false, role.Replica, false},
	} {
		d := Decision{Role: tc.decided, Membership: &protocol.Membership{Bootstrap: &protocol.BootstrapAnswer{Outcome: protocol.BootstrapStopped}}}
		r := protocol.Report{Instance: "c-1", MySQL: tc.server, Stopping: tc.stopping}
		d.addTo(&r)
		if r.Role.Name != tc.role || (r.Membership.Bootstrap != nil) != tc.answers || d.answer() == nil {
			t.Errorf("%s: role %s, membership %+v", name, r.Role.Name, r.Membership)
		}
	}
}

// runningMember is a server that always runs.
type runningMember struct {
	state atomic.Pointer[protocol.MySQL]
	reads atomic.Int64
}

func (*runningMember) Watch() (mysqld.State, <-chan struct{}) {
	return mysqld.State{Server: protocol.ServerRunning}, nil
}

func (*runningMember) Stage() (mysqld.State, *protocol.Provision) {
	return mysqld.State{Server: protocol.ServerRunning}, nil
}

func (*runningMember) Running() bool                           { return true }
func (*runningMember) Version(context.Context) (string, error) { return "9.7.0", nil }

func (s *runningMember) Read(context.Context) (*protocol.MySQL, error) {
	s.reads.Add(1)
	return s.state.Load(), nil
}

func TestGroupIsPolledFasterWhilePrimaryMayChange(t *testing.T) {
	for name, tc := range map[string]struct {
		before     *protocol.MySQL
		switchover bool
		every      time.Duration
	}{
		"at rest":                     {memberOf("c-2"), false, groupReadEvery},
		"outside the group":           {memberOf("", offline), false, groupReadEvery},
		"a member is unreachable":     {memberOf("c-2", unreachable(1)), false, electionReadEvery},
		"there is no primary":         {memberOf(""), false, electionReadEvery},
		"elected, and still applying": {memberOf("c-1", func(m *protocol.MySQL) { m.ReadOnly = true }), false, electionReadEvery},
		"a switchover is pending":     {memberOf("c-2"), true, electionReadEvery},
	} {
		synctest.Test(t, func(t *testing.T) {
			now, server := agenttest.NewClock(), &runningMember{}
			server.state.Store(tc.before)
			w, c := kube.NewWatcher(nil, now, nil, func() {}, logr.Discard()), &api.Cluster{}
			if tc.switchover {
				c.Status.PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionSwitchover, Generation: 1}
			}
			w.Accept(c, 0)
			r := New(Options{
				Instance: "c-1", Group: true, Server: server, Reader: server, Watcher: w, Clock: now, Log: logr.Discard(),
				Stopping: func() bool { return false }, Configuration: func() Configuration { return Configuration{} }, Changed: func() {},
			})
			agenttest.Background(t, r.Run)
			time.Sleep(10*time.Second + time.Millisecond)
			if n, want := server.reads.Load(), int64(10*time.Second/tc.every); n < want || n > want+3 {
				t.Errorf("%s: %d reads in 10 s, want %d", name, n, want)
			}
			lines, end := r.Subscribe()
			defer end()
			<-lines
			server.state.Store(memberOf("c-1"))
			changed := time.Now()
			got, err := protocol.ParseReport(<-lines)
			if err != nil || !WritablePrimary(*got) || time.Since(changed) > tc.every {
				t.Errorf("%s: after %s: %+v, %v", name, time.Since(changed), got, err)
			}
		})
	}
}
