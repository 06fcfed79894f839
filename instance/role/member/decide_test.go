package member_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

type (
	given = []func(*world)
	steps = []StepKind
)

// situation is a world, the steps that it leads to, and the last decision.
type situation struct {
	given given
	// within defaults to five seconds.
	within  time.Duration
	steps   steps
	why     string
	role    string
	answer  protocol.BootstrapOutcome
	problem protocol.JoinProblem
	exit    bool
}

func check(t *testing.T, situations map[string]situation) {
	for name, s := range situations {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			for _, change := range s.given {
				change(w)
			}
			w.run(cmp.Or(s.within, 5*time.Second))
			d := w.last
			if !slices.Equal(w.kinds(), s.steps) {
				t.Errorf("steps: got %q, want %q", w.kinds(), s.steps)
			}
			if d.Why == "" || !strings.Contains(d.Why, s.why) || d.Role != cmp.Or(s.role, Replica) || d.Exit != s.exit {
				t.Errorf("got %q as %s, exit %t; want %q as %s, exit %t", d.Why, d.Role, d.Exit, s.why, cmp.Or(s.role, Replica), s.exit)
			}
			if w.outcome() != s.answer || d.Membership.JoinProblem != s.problem {
				t.Errorf("got answer %q and problem %q, want %q and %q", w.outcome(), d.Membership.JoinProblem, s.answer, s.problem)
			}
		})
	}
}

func TestServing(t *testing.T) {
	writable := func(w *world) { w.server.ReadOnly, w.server.SuperReadOnly = false, false }
	target := func(v string) func(*world) { return func(w *world) { w.intent.ProtocolTarget = v } }
	locked := func(w *world) { w.facts.ApplierLocked = true }
	elected := func(w *world) { primary(w); readOnly(w); w.server.Group.Received = upTo("11") }
	next := func(w *world) { w.intent.Switchover = &api.PrimaryTransition{Attempt: "s", From: second, To: me} }
	check(t, map[string]situation{
		"a lock on a secondary is the client's business": {given: given{locked}, within: time.Minute},
		"a new primary may work through its backlog":     {given: given{elected}, within: time.Minute, role: Primary, why: "read-only"},
		"a lock may delay it briefly":                    {given: given{elected, locked}, within: 2 * time.Second, role: Primary},
		"then its clients are disconnected":              {given: given{elected, locked}, within: 3 * time.Second, steps: steps{RefuseClients, AdmitClients}, role: Primary},
		"as are those of a switchover's target":          {given: given{next, locked}, within: 3 * time.Second, steps: steps{RefuseClients, AdmitClients}},
		"a secondary disconnects clients that write to it": {
			given: given{after(time.Minute), func(w *world) { w.facts.RefusedWriters = true }}, steps: steps{DisconnectWriters},
		},
		"a primary keeps them":     {given: given{primary, func(w *world) { w.facts.RefusedWriters = true }}, role: Primary},
		"a secondary does nothing": {within: 10 * time.Minute, why: "secondary"},
		"a primary does nothing":   {given: given{primary, target("8.4.2")}, within: 10 * time.Minute, role: Primary},
		"a member stays when the status is lost": {
			given: given{func(w *world) { w.intent = Intent{Known: true} }},
		},
		"a primary in a minority disconnects its clients": {given: given{primary, minority}, steps: steps{RefuseClients}, why: "majority"},
		"clients are disconnected although the server has set offline_mode itself": {
			given: given{after(time.Second), minority, func(w *world) { w.server.Offline = true }}, steps: steps{RefuseClients},
		},
		"a former primary refuses clients while the route is stale": {
			given:  given{primary, after(time.Second), func(w *world) { w.become(group(second, me, third)) }},
			within: pace.RoutesLag - tick, steps: steps{RefuseClients},
		},
		"and again if the operator moves the route late": {
			given: given{
				primary, after(time.Second), func(w *world) { w.become(group(second, me, third)) }, after(time.Minute),
				func(w *world) { w.intent.CurrentPrimary = second },
			},
			steps: steps{RefuseClients, AdmitClients},
		},
		"a writable server outside the group is made read-only before the Cluster is read": {
			given: given{outside, writable, func(w *world) { w.intent = Intent{} }}, steps: steps{MakeReadOnly},
		},
		"a secondary may be writable for a moment": {given: given{writable}, within: time.Second},
		"but not for long":                         {given: given{writable}, steps: steps{MakeReadOnly}},
		"a new password is stored":                 {given: given{primary, func(w *world) { w.facts.StaleLogin = true }}, steps: steps{Login}, role: Primary},
		"the protocol is raised once for a new target": {
			given: given{primary, target("8.0.40"), after(time.Second), target("8.4.2")}, within: time.Minute, steps: steps{RaiseProtocol}, role: Primary,
		},
		"an old protocol is raised": {
			given: given{primary, target("8.4.2"), func(w *world) { w.server.Group.Protocol = "8.0.16" }}, steps: steps{RaiseProtocol}, role: Primary,
		},
		"not beyond a member's version": {given: given{primary, target("8.4.2"), after(time.Second), target("9.7.0")}, role: Primary},
		"and not by a secondary":        {given: given{target("8.0.40"), after(time.Second), target("8.4.2")}},
	})
}

func TestJoining(t *testing.T) {
	peers := func(change func(*protocol.MySQL)) func(*world) {
		return func(w *world) {
			for _, r := range w.peers {
				change(r.MySQL)
			}
		}
	}
	errant := func(w *world) { w.server.Executed = w.server.Executed.Union(set(ownUUID + ":1")) }
	purged := peers(func(m *protocol.MySQL) { m.Purged = upTo("15") })
	primarySilent := func(w *world) { w.peers = w.peers[1:] }
	recovering := func(w *world) { w.server.Group.State, w.server.Offline = api.MemberRecovering, true }
	donorFails := func(w *world) { w.server.Group.RecoveryErrno, w.server.Group.RecoveryError = 2003, "no donor" }
	joins, waits := steps{Leave, Join, AdmitClients}, steps{Leave}
	check(t, map[string]situation{
		"a restarted server joins": {given: given{outside}, within: time.Second, steps: joins},
		"an expelled server does not wait for auto-rejoin": {
			given: given{outside, func(w *world) { w.server.Group.State = api.MemberError }}, within: time.Second, steps: joins,
		},
		"without the primary's report": {given: given{outside, primarySilent}, steps: joins},
		"not admitted":                 {given: given{outside, func(w *world) { w.intent.Admitted = false }}, steps: waits, why: "admit"},
		"excluded":                     {given: given{outside, func(w *world) { w.intent.Excluded = true }}, steps: waits, why: "recovered without"},
		"an excluded member leaves":    {given: given{func(w *world) { w.intent.Excluded = true }}, steps: steps{Leave, RefuseClients}},
		"a diverged member leaves":     {given: given{func(w *world) { w.intent.Diverged = true }}, steps: steps{Leave, RefuseClients}, why: "reinit"},
		"diverged and being removed": {
			given: given{outside, func(w *world) { w.intent.Diverged, w.intent.Leaving = true, true }}, steps: waits, role: protocol.RoleLeaving,
		},
		"the volume is full":  {given: given{outside, func(w *world) { w.facts.NoRoom = true }}, steps: waits, why: "volume"},
		"there is no group":   {given: given{outside, func(w *world) { w.peers = nil }}, within: time.Hour, steps: waits, why: "waiting for a group"},
		"no view is recorded": {given: given{outside, func(w *world) { w.intent.View = "" }}, steps: waits},
		"another incarnation": {given: given{outside, peers(func(m *protocol.MySQL) { m.Group.View = "18:1" })}, steps: waits},
		"another group":       {given: given{outside, peers(func(m *protocol.MySQL) { m.Group.Name = ownUUID })}, steps: waits},
		"the group still lists the former process": {
			given: given{outside, peers(func(m *protocol.MySQL) { m.Group = group(second, me, third) })}, steps: waits, why: "expel",
		},
		"errant transactions":            {given: given{outside, errant}, steps: waits, problem: protocol.JoinErrant, why: "reinit"},
		"only the primary proves errant": {given: given{outside, errant, primarySilent}, steps: waits, why: "all transactions"},
		"ahead of the group": {
			given: given{outside, func(w *world) { w.server.Group.Received = upTo("21") }}, steps: waits, why: "all transactions",
		},
		"purged everywhere":              {given: given{outside, purged}, steps: waits, problem: protocol.JoinPurged, why: "reinit"},
		"purged on those that answer":    {given: given{outside, purged, primarySilent}, steps: waits, why: "waiting for db-2"},
		"purged on one member":           {given: given{outside, func(w *world) { w.peers[0].MySQL.Purged = upTo("15") }}, steps: joins},
		"a slow recovery is left alone":  {given: given{recovering}, within: 4 * time.Minute, why: "catching up"},
		"a stalled recovery starts over": {given: given{recovering}, within: 6 * time.Minute, steps: joins},
		"a failing recovery is reported": {given: given{recovering, donorFails}, problem: protocol.JoinFailed},
		"a failing recovery starts over": {given: given{recovering, donorFails}, within: 25 * time.Second, steps: joins},
		"unless it applies transactions": {
			given:  given{recovering, donorFails, after(15 * time.Second), func(w *world) { w.server.Executed = upTo("11") }},
			within: 15 * time.Second, problem: protocol.JoinFailed,
		},
	})
}

func TestBootstrapping(t *testing.T) {
	answers := steps{Leave, ApplyBacklog}
	backlog := func(w *world) { w.server.Group.Received = upTo("12") }
	groupExists := func(w *world) { w.peers = reports(second, third) }
	damaged := func(w *world) { w.facts.RecordDamaged = true }
	choose := func(name string) func(*world) { return func(w *world) { w.intent.Bootstrap.To = name } }
	pending := func(w *world) { w.intent.Bootstrap = &api.PrimaryTransition{Attempt: "a"} }
	const isStopped, refused, spent = protocol.BootstrapStopped, protocol.BootstrapRefused, protocol.BootstrapSpent
	check(t, map[string]situation{
		"an instance answers": {given: given{outage}, within: time.Hour, steps: answers, answer: isStopped},
		"also if it may not join": {
			given: given{outage, func(w *world) { w.intent.Admitted, w.intent.Excluded, w.intent.Diverged = false, true, true }}, steps: answers, answer: isStopped,
		},
		"a minority leaves first": {
			given: given{minority, pending, func(w *world) { w.peers = nil }}, steps: steps{Leave, RefuseClients, ApplyBacklog}, answer: isStopped,
		},
		"a member with a majority refuses": {given: given{pending}, answer: refused},
		"a peer with a majority":           {given: given{outage, groupExists}, steps: answers, answer: refused, why: "db-2"},
		"a peer that appears later":        {given: given{outage, after(time.Minute), groupExists}, answer: refused},
		"the target's group is no reason to refuse": {
			given: given{outage, choose(second), func(w *world) { w.peers = reports(second) }}, steps: answers, answer: isStopped,
		},
		"even before the target's name arrives": {
			given: given{outage, func(w *world) { w.peers = reports(second); w.peers[0].Role.Attempt = "a" }}, steps: answers, answer: isStopped,
		},
		"the others join when it is over": {
			given: given{outage, after(time.Second), groupExists, func(w *world) { w.intent.Bootstrap = nil }}, steps: steps{Join, AdmitClients},
		},
		"no answer while the stop runs": {given: given{outage, hanging(Leave)}, within: 4 * time.Second, steps: steps{Leave}},
		"no answer while a join runs":   {given: given{outside, hanging(Join), after(time.Second), outage}, why: "joining"},
		"a join that does not return is killed": {
			given: given{outside, hanging(Join), after(time.Second), outage}, within: 11 * time.Second,
			steps: steps{RestartServer, Leave, ApplyBacklog}, answer: isStopped,
		},
		"a restarted server is stopped again": {given: given{outage, after(time.Second), (*world).exit}, steps: answers, answer: isStopped},
		"a fence withdraws the answer":        {given: given{outage, after(time.Second), fenced}, steps: steps{StopServer}, role: protocol.RoleNone},
		"so does a shutdown":                  {given: given{outage, after(time.Second), stopping}, exit: true},
		"a broken applier still answers": {
			given: given{outage, backlog, failing(ApplyBacklog)}, steps: steps{Leave, ApplyBacklog, ApplyBacklog, ApplyBacklog}, answer: isStopped,
		},
		"the target bootstraps": {
			given: given{chosen}, within: time.Hour, steps: steps{Leave, ApplyBacklog, Confirm, Record, Bootstrap, AdmitClients}, role: Primary,
		},
		"not next to a group": {given: given{chosen, groupExists}, steps: answers, answer: refused},
		"not on a stale Cluster": {
			given: given{chosen, func(w *world) { w.live = &Intent{Known: true} }}, within: time.Second, steps: steps{Leave, ApplyBacklog, Confirm}, answer: isStopped,
		},
		"not a recorded attempt": {given: given{chosen, func(w *world) { w.facts.Recorded = "a" }}, steps: answers, answer: spent},
		"not after a failure": {
			given: given{chosen, failing(Bootstrap)}, within: time.Hour,
			steps: steps{Leave, ApplyBacklog, Confirm, Record, Bootstrap, Leave, ApplyBacklog}, answer: spent, why: "broken",
		},
		"not after its group has died":   {given: given{chosen, after(time.Second), (*world).restartManager}, steps: answers, answer: spent},
		"not when the record is damaged": {given: given{chosen, damaged}, steps: answers, answer: spent},
		"unless it saw the attempt begin": {
			given: given{outage, damaged, after(time.Second), choose(me)}, steps: steps{Confirm, Record, Bootstrap, AdmitClients}, role: Primary,
		},
		"not when the record fails": {
			given: given{chosen, failing(Record)}, steps: steps{Leave, ApplyBacklog, Confirm, Record, Record, Record}, answer: spent,
		},
		"not with a backlog": {
			given: given{chosen, backlog, failing(ApplyBacklog)}, steps: steps{Leave, ApplyBacklog, ApplyBacklog, ApplyBacklog}, answer: spent,
		},
	})
}

func TestLeaving(t *testing.T) {
	leaving := func(w *world) { w.intent.Leaving = true }
	alone := func(w *world) { w.become(group(me)) }
	full := func(w *world) { w.facts.NoRoom = true }
	leaves, handsOver := steps{Leave, RefuseClients}, steps{HandOver, Leave, RefuseClients}
	check(t, map[string]situation{
		"a switchover hands over": {given: given{primary, switchover}, steps: steps{HandOver, RefuseClients}},
		"only once":               {given: given{primary, switchover, failing(HandOver)}, within: time.Minute, steps: steps{HandOver}, role: Primary},
		"not after an election":   {given: given{switchover}},
		"the target calls for an unrouted primary": {
			given: given{func(w *world) {
				w.intent.Switchover = &api.PrimaryTransition{Attempt: "s", From: second, To: me, Cause: api.CauseUnreachable}
			}},
			within: tick, steps: steps{HandOver},
		},
		"which does not call itself": {
			given: given{primary, switchover, func(w *world) { w.intent.Switchover.Cause = api.CauseUnreachable }}, role: Primary,
		},
		"a stopping secondary leaves at once":  {given: given{stopping}, within: 2 * tick, steps: leaves, exit: true},
		"a stopping primary waits":             {given: given{primary, stopping}, within: time.Second, role: Primary, why: "switchover"},
		"but not for long":                     {given: given{primary, stopping}, within: time.Second + 2*tick, steps: leaves, exit: true},
		"it hands over at once":                {given: given{primary, stopping, switchover}, within: 3 * tick, steps: handsOver, exit: true},
		"it leaves at once after a refusal":    {given: given{primary, stopping, switchover, failing(HandOver)}, within: 3 * tick, steps: handsOver, exit: true},
		"it leaves during an endless handover": {given: given{primary, stopping, switchover, hanging(HandOver)}, within: 11 * time.Second, steps: handsOver, exit: true},
		"the only member does not wait":        {given: given{primary, alone, stopping}, within: 2 * tick, steps: leaves, exit: true},
		"nor does that of a hibernating Cluster": {
			given: given{primary, stopping, func(w *world) { w.intent.NoSwitchover = true }}, within: 2 * tick, steps: leaves, exit: true,
		},
		"a starting server stops at once": {
			given: given{stopping, func(w *world) { w.facts.Server = protocol.ServerStarting }}, within: tick, role: protocol.RoleNone, exit: true,
		},
		"a volume may be full for a moment": {given: given{full}, within: 9 * time.Second},
		"then a secondary leaves":           {given: given{full}, within: time.Minute, steps: leaves, why: "volume"},
		"by force if need be":               {given: given{full, hanging(Leave)}, within: 41 * time.Second, steps: steps{Leave, RefuseClients, RestartServer, Leave}},
		"and returns once there is space": {
			given: given{full, after(time.Minute), func(w *world) { w.facts.NoRoom = false }}, steps: steps{Join, AdmitClients},
		},
		"a full primary is the operator's to replace": {given: given{primary, full}, within: time.Minute, role: Primary},
		"a fence leaves, then stops":                  {given: given{fenced}, steps: steps{Leave, RefuseClients, StopServer}, role: protocol.RoleNone, why: "fenced"},
		"its end rejoins":                             {given: given{fenced, after(time.Second), func(w *world) { w.intent.Fenced = false }}, steps: steps{StartServer, Leave, Join, AdmitClients}},
		"unless the annotation stays": {
			given: given{fenced, after(time.Second), func(w *world) { w.intent.Fenced, w.intent.FenceAsked = false, true }}, role: protocol.RoleNone,
		},
		"provisioning fences itself":         {given: given{fenced, func(w *world) { w.facts.Server = protocol.ServerProvisioning }}, role: protocol.RoleNone},
		"a scale-down leaves for good":       {given: given{leaving}, within: time.Minute, steps: leaves, role: protocol.RoleLeaving},
		"it is not reported before the stop": {given: given{leaving, hanging(Leave)}, steps: leaves},
		"it does not end the group":          {given: given{primary, alone, leaving}, within: time.Minute, role: Primary},
	})
}

func TestStuckServers(t *testing.T) {
	unreadable := func(w *world) { w.unreadable = true }
	silent := func(w *world) { w.unreadable, w.facts.Silent = true, true }
	check(t, map[string]situation{
		"a server that refuses the manager keeps serving": {given: given{unreadable}, within: time.Hour, role: protocol.RoleNone},
		"a slow one gets a minute":                        {given: given{silent}, within: 59 * time.Second, role: protocol.RoleNone},
		"a hung one is restarted":                         {given: given{silent}, within: 62 * time.Second, steps: steps{RestartServer, Leave, Join, AdmitClients}},
		"a fence does not wait for it":                    {given: given{unreadable, fenced}, within: 11 * time.Second, steps: steps{KillServer}, role: protocol.RoleNone},
		"a shutdown does not wait for a join": {
			given: given{outside, hanging(Join), after(time.Second), stopping}, within: 10 * time.Second, steps: steps{KillServer}, role: protocol.RoleNone, exit: true,
		},
		"a member may take a while to leave": {given: given{stopping, hanging(Leave)}, within: 29 * time.Second, steps: steps{Leave, RefuseClients}},
		"but not forever": {
			given: given{stopping, hanging(Leave)}, within: 31 * time.Second, steps: steps{Leave, RefuseClients, KillServer}, role: protocol.RoleNone, exit: true,
		},
		"an isolated server may be slow to stop": {
			given: given{outside, hanging(Leave), func(w *world) { w.peers = nil }}, within: 100 * time.Second, steps: steps{Leave},
		},
		"unless a group is there to join": {given: given{outside, hanging(Leave)}, within: 11 * time.Second, steps: steps{Leave, RestartServer, Leave}},
		"or a bootstrap waits":            {given: given{outage, hanging(Leave)}, within: 6 * time.Second, steps: steps{Leave, RestartServer, Leave}},
		"an endless join is killed": {
			given: given{outside, hanging(Join)}, within: 125 * time.Second, steps: steps{Leave, Join, RestartServer, Leave, Join}, problem: protocol.JoinFailed,
		},
		"a slow handover is not": {given: given{primary, switchover, hanging(HandOver)}, within: time.Hour, steps: steps{HandOver}, role: Primary},
		"unless the volume is full": {
			given:  given{primary, switchover, hanging(HandOver), func(w *world) { w.facts.NoRoom = true }},
			within: 15 * time.Second, steps: steps{HandOver, RestartServer, Leave},
		},
	})
}

func TestAStopThatKeepsFailingEndsInAKill(t *testing.T) {
	w := newWorld(t)
	outside(w)
	fenced(w)
	w.fails[Leave] = true
	w.run(20 * time.Second)
	if len(w.times(KillServer)) != 1 {
		t.Errorf("steps: %q", w.kinds())
	}
}

func TestJoinsBackOffToThirtySeconds(t *testing.T) {
	w := newWorld(t)
	outside(w)
	w.fails[Join] = true
	w.run(125 * time.Second)
	var pauses []int
	for n, times := 1, w.times(Join); n < len(times); n++ {
		pauses = append(pauses, int((times[n]-times[n-1])/time.Second))
	}
	if want := []int{1, 2, 4, 8, 16, 30, 30, 30}; !slices.Equal(pauses, want) {
		t.Errorf("pauses: got %v, want %v", pauses, want)
	}
	if m := w.last.Membership; m.JoinProblem != protocol.JoinFailed || m.JoinError != "broken" || m.MajorityAt != second {
		t.Errorf("got %+v", m)
	}

	w.fails[Join] = false
	after(time.Minute + 5*time.Second)(w)
	w.exit()
	w.run(500 * time.Millisecond)
	if len(w.times(Join)) != 1 || w.last.Membership != (protocol.Membership{MinMembers: 1}) {
		t.Errorf("after a settled membership: steps %q, %+v", w.kinds(), w.last.Membership)
	}
}

func TestReportedDetails(t *testing.T) {
	t.Run("the answer includes the backlog", func(t *testing.T) {
		w := newWorld(t)
		outage(w)
		w.server.Group.Received = upTo("12")
		w.run(time.Second)
		if a := w.last.Membership.Bootstrap; a == nil || a.Attempt != "a" || !a.Held.Equal(upTo("12")) {
			t.Errorf("got %+v", a)
		}
	})
	t.Run("errant transactions exclude the group's own", func(t *testing.T) {
		w := newWorld(t)
		outside(w)
		w.server.Executed = upTo("25").Union(set(ownUUID + ":1"))
		w.run(time.Second)
		if !w.last.Errant.Equal(set(ownUUID + ":1")) {
			t.Errorf("got %s", w.last.Errant)
		}
	})
	t.Run("a failed handover is reported until its attempt ends", func(t *testing.T) {
		w := newWorld(t)
		primary(w)
		switchover(w)
		w.server.Group.Member(third).State = api.MemberRecovering
		if m := w.step().Membership; m.FailedHandover != "s" || !strings.Contains(m.HandoverError, third) {
			t.Errorf("got %+v", m)
		}
		w.intent.Switchover = &api.PrimaryTransition{Attempt: "next", From: me, To: second}
		w.run(time.Second)
		if w.last.Membership.FailedHandover != "" || len(w.steps) == 0 || w.steps[0].Target.ServerUUID != "uuid-db-2" {
			t.Errorf("got %+v after %+v", w.last.Membership, w.steps)
		}
	})
}

func TestReady(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		want   string
	}{
		"online":   {func(*world) {}, ""},
		"minority": {minority, "majority"},
		"outside":  {outside, "OFFLINE"},
		"silent":   {func(w *world) { w.unreadable = true }, "respond"},
		"starting": {func(w *world) { w.facts.Server = protocol.ServerStarting }, "starting"},
	} {
		w := newWorld(t)
		c.change(w)
		w.step()
		got := Ready(protocol.Report{Server: protocol.Server{State: w.facts.Server}, MySQL: w.facts.MySQL})
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestIntentOf(t *testing.T) {
	if IntentOf(nil, me).Known {
		t.Error("no Cluster is known")
	}
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "db", UID: groupName}, Status: api.ClusterStatus{
		InstanceNames: []string{me, second}, CurrentPrimary: second, CurrentPrimaryGeneration: 4,
		PrimaryTransition: &api.PrimaryTransition{Kind: api.TransitionBootstrap, Generation: 5},
		GroupReplication: &api.GroupReplicationStatus{
			ViewID: string(view), Admitted: []string{me, second, third}, Excluded: []api.ExcludedMember{{Instance: second}},
		},
	}}
	i := IntentOf(c, me)
	if !i.Admitted || i.Leaving || i.NoSwitchover || i.Bootstrap == nil || i.Switchover != nil || i.View != view || i.GroupName != groupName ||
		!slices.Equal(i.Peers, []string{second, third}) {
		t.Errorf("got %+v", i)
	}
	if i := IntentOf(c, second); i.Admitted || !i.Excluded || !IntentOf(c, third).Leaving {
		t.Errorf("got %+v", i)
	}
	c.Status.CurrentPrimaryGeneration++
	if IntentOf(c, me).Bootstrap != nil {
		t.Error("a finished bootstrap is pending")
	}
}
