package member_test

import (
	"cmp"
	"errors"
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	me, second, third = "db-1", "db-2", "db-3"
	groupName         = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa"
	ownUUID           = "11111111-1111-1111-1111-111111111111"
	view              = protocol.ViewID("17:3")
	tick              = 50 * time.Millisecond
)

var errBroken = errors.New("broken")

func set(text string) gtid.Set {
	s, err := gtid.Parse(text)
	if err != nil {
		panic(err)
	}
	return s
}

// upTo is the group's first transactions.
func upTo(last string) gtid.Set { return set(groupName + ":1-" + last) }

// group is a view of ONLINE members, whose first is the primary.
func group(members ...string) *protocol.Group {
	g := &protocol.Group{Name: groupName, State: api.MemberOnline, View: view, Protocol: "8.0.27"}
	for _, name := range slices.Sorted(slices.Values(members)) {
		g.Members = append(g.Members, protocol.GroupMember{
			Instance: name, ServerUUID: "uuid-" + name, State: api.MemberOnline, Primary: name == members[0], Version: "8.4.2",
		})
	}
	return g
}

func stopped() *protocol.Group { return &protocol.Group{Name: groupName, State: api.MemberOffline} }

// reports are those of all members of a view.
func reports(members ...string) []protocol.Report {
	var out []protocol.Report
	for _, name := range members {
		out = append(out, protocol.Report{Instance: name, MySQL: &protocol.MySQL{Executed: upTo("20"), Group: group(members...)}})
	}
	return out
}

// world is one instance whose steps take one tick, unless they fail or hang.
type world struct {
	t      *testing.T
	memory member.Memory
	facts  member.Facts
	intent member.Intent
	server protocol.MySQL
	// live is what the API server has, if that is not intent.
	live         *member.Intent
	peers        []protocol.Report
	unreadable   bool
	fails, hangs map[member.StepKind]bool

	running []member.Step
	last    member.Decision
	// steps are all that were started, except AskPeers, and startedAt is when.
	steps     []member.Step
	startedAt []time.Duration
}

// newWorld is a secondary of a healthy group.
func newWorld(t *testing.T) *world {
	return &world{
		t:     t,
		facts: member.Facts{Instance: me, Now: time.Hour, Server: protocol.ServerRunning, Process: 1},
		intent: member.Intent{
			Known: true, GroupName: groupName, View: view, CurrentPrimary: second, Peers: []string{second, third}, Admitted: true,
		},
		server: protocol.MySQL{ReadOnly: true, SuperReadOnly: true, Executed: upTo("10"), Group: group(second, me, third)},
		peers:  reports(second, third),
		fails:  map[member.StepKind]bool{}, hangs: map[member.StepKind]bool{},
	}
}

// Changes to a world, for tables.

func primary(w *world) {
	w.intent.CurrentPrimary = me
	w.become(group(me, second, third))
}

func outside(w *world) {
	w.become(stopped())
	w.server.Offline = true
}

func outage(w *world) {
	outside(w)
	w.peers = nil
	w.intent.Bootstrap = &api.PrimaryTransition{Attempt: "a", Kind: api.TransitionBootstrap}
}

func chosen(w *world) {
	outage(w)
	w.intent.Bootstrap.To = me
}

func switchover(w *world) {
	w.intent.Switchover = &api.PrimaryTransition{Attempt: "s", Kind: api.TransitionSwitchover, From: me, To: third}
}

func minority(w *world) {
	w.server.Group.Member(second).State = api.MemberUnreachable
	w.server.Group.Member(third).State = api.MemberUnreachable
}

func stopping(w *world) { w.facts.Stopping = true }
func fenced(w *world)   { w.intent.Fenced = true }

func failing(k member.StepKind) func(*world) { return func(w *world) { w.fails[k] = true } }
func hanging(k member.StepKind) func(*world) { return func(w *world) { w.hangs[k] = true } }

// after lets time pass, and forgets the steps so far.
func after(d time.Duration) func(*world) {
	return func(w *world) {
		w.run(d)
		w.steps, w.startedAt = nil, nil
	}
}

func (w *world) become(g *protocol.Group) {
	w.server.Group = g
	readOnly := g.Primary() != me
	w.server.ReadOnly, w.server.SuperReadOnly = readOnly, readOnly
}

// exit ends mysqld, and with it the steps that use it.
func (w *world) exit() {
	outside(w)
	w.unreadable, w.facts.Silent = false, false
	w.running = slices.DeleteFunc(w.running, func(s member.Step) bool {
		if s.Kind.UsesServer() {
			w.memory.Finish(s, member.Result{Err: errBroken}, w.facts.Now)
		}
		return s.Kind.UsesServer()
	})
	w.facts.Process++
}

func (w *world) restartManager() {
	w.memory, w.running, w.facts.Stopping = member.Memory{}, nil, false
	w.exit()
}

func (w *world) effect(s member.Step) (r member.Result) {
	switch s.Kind {
	case member.MakeReadOnly:
		w.server.ReadOnly, w.server.SuperReadOnly = true, true
	case member.MakeWritable:
		w.server.ReadOnly, w.server.SuperReadOnly = false, false
	case member.Leave:
		g := stopped()
		g.Received = w.server.Group.Received
		w.become(g)
	case member.ApplyBacklog:
		w.server.Executed = w.server.Held()
	case member.Confirm:
		r.Live = *cmp.Or(w.live, &w.intent)
	case member.Record:
		w.facts.Recorded, w.facts.RecordDamaged = s.Attempt, false
	case member.Bootstrap:
		w.become(group(me))
	case member.Join:
		w.become(group(second, me, third))
	case member.Login:
		w.facts.StaleLogin = false
	case member.HandOver:
		if w.server.Group.Joined() {
			w.become(group(third, me, second))
		}
	case member.RefuseClients, member.AdmitClients:
		w.server.Offline = s.Kind == member.RefuseClients
	case member.DisconnectWriters:
		w.facts.RefusedWriters = false
	case member.AskPeers:
		r.Reports = w.peers
	case member.StopServer, member.KillServer:
		w.exit()
		w.facts.Server, w.facts.Held = protocol.ServerFenced, true
	case member.StartServer:
		w.facts.Server, w.facts.Held = protocol.ServerRunning, false
	case member.RestartServer:
		w.exit()
	}
	return r
}

// step finishes the running steps and decides once.
func (w *world) step() member.Decision {
	w.facts.Now += tick
	for {
		n := slices.IndexFunc(w.running, func(s member.Step) bool { return !w.hangs[s.Kind] })
		if n < 0 {
			break
		}
		s, r := w.running[n], member.Result{Err: errBroken}
		w.running = slices.Delete(w.running, n, n+1)
		if !w.fails[s.Kind] {
			r = w.effect(s)
		}
		w.memory.Finish(s, r, w.facts.Now)
	}
	w.facts.MySQL = nil
	if w.facts.Server == protocol.ServerRunning && !w.unreadable {
		w.facts.MySQL = new(w.server)
	}
	w.last = member.Decide(&w.memory, w.facts, w.intent)
	for _, s := range w.last.Steps {
		w.running = append(w.running, s)
		if s.Kind != member.AskPeers {
			w.steps, w.startedAt = append(w.steps, s), append(w.startedAt, w.facts.Now)
		}
	}
	return w.last
}

func (w *world) run(d time.Duration) {
	for end := w.facts.Now + d; w.facts.Now < end && !w.last.Exit; {
		w.step()
	}
}

func (w *world) kinds() []member.StepKind {
	var out []member.StepKind
	for _, s := range w.steps {
		out = append(out, s.Kind)
	}
	return out
}

// times returns when the steps of a kind were started.
func (w *world) times(k member.StepKind) []time.Duration {
	var out []time.Duration
	for n, s := range w.steps {
		if s.Kind == k {
			out = append(out, w.startedAt[n])
		}
	}
	return out
}

func (w *world) outcome() protocol.BootstrapOutcome {
	if a := w.last.Membership.Bootstrap; a != nil {
		return a.Outcome
	}
	return ""
}
