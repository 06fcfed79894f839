package group_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/replication"
	"cnmsql.co/operator/instance/replication/group"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	me, peer  = "db-1", "db-2"
	groupName = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa"
)

// groupOf is a view of ONLINE members, whose first is the primary.
func groupOf(members ...string) *protocol.Group {
	g := &protocol.Group{Name: groupName, State: api.MemberOnline, View: "17:1"}
	for n, name := range members {
		g.Members = append(g.Members, protocol.GroupMember{Instance: name, ServerUUID: "uuid-" + name, State: api.MemberOnline, Primary: n == 0})
	}
	return g
}

// pod is everything around a Loop: mysqld with its supervisor, the API server, a peer and the reporter.
type pod struct {
	t       *testing.T
	dir     string
	loop    *group.Loop
	signals chan os.Signal
	exited  atomic.Bool

	mu      sync.Mutex
	state   mysqld.State
	changed chan struct{}
	server  protocol.MySQL
	cluster *api.Cluster
	// peerGroup is nil while the peer does not answer.
	peerGroup    *protocol.Group
	peerExecuted gtid.Set
	peerHistory  *protocol.GroupHistory
	// askTakes is how long each query of the peer takes.
	askTakes time.Duration
	// hangs names the call that returns only when its context ends.
	hangs      string
	apiDown    bool
	staleLogin bool
	writers    []uint64
	calls      []string
	published  report.Decision
	publishes  int
	// recordAtBootstrap is the content of the record when the server was told to bootstrap.
	recordAtBootstrap string
}

// newPod is a server that has just started next to a group of one.
func newPod(t *testing.T) *pod {
	p := &pod{t: t, dir: t.TempDir(), signals: make(chan os.Signal, 2), changed: make(chan struct{}), peerGroup: groupOf(peer)}
	p.cluster = &api.Cluster{
		ObjectMeta: metav1.ObjectMeta{Name: "db", UID: groupName},
		Spec:       api.ClusterSpec{MaxStopDelay: 60},
		Status: api.ClusterStatus{
			InstanceNames: []string{me, peer}, CurrentPrimary: peer,
			GroupReplication: &api.GroupReplicationStatus{ViewID: "17:1", Admitted: []string{me, peer}},
		},
	}
	p.setProcess(protocol.ServerRunning, 1, false)
	return p
}

func (p *pod) start() {
	instance := replication.NewInstance(p, func() {})
	instance.Provisioned()
	p.loop = group.New(group.Options{
		Name: me, Instance: instance, Server: p, Watcher: p, Peers: p, Stopping: &replication.Stopping{}, Clock: agenttest.NewClock(), StateDir: p.dir,
		Seed:        func(instance string) string { return instance + ":3306" },
		StaleLogin:  func() bool { return get(p, func() bool { return p.staleLogin }) },
		NoRoom:      func() bool { return false },
		PrepareStop: func(ctx context.Context) error { return p.call(ctx, "prepare", func() {}) },
		Publish: func(_ *protocol.MySQL, _ time.Duration, d report.Decision) {
			p.locked(func() { p.published, p.publishes = d, p.publishes+1 })
		},
		Ordered: func(context.Context) (bool, error) { return false, nil },
		Abandon: func() {}, Disconnect: func() {}, Log: logr.Discard(),
	})
	agenttest.Background(p.t, p.loop.Run, func(ctx context.Context) error {
		defer p.exited.Store(true)
		return p.loop.Shutdown(ctx, p.signals)
	})
}

func (p *pod) locked(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}

func get[T any](p *pod, f func() T) (v T) {
	p.locked(func() { v = f() })
	return v
}

func (p *pod) setStatus(change func(*api.ClusterStatus)) {
	p.locked(func() {
		p.cluster = p.cluster.DeepCopy()
		change(&p.cluster.Status)
	})
	if p.loop != nil {
		p.loop.Wake()
	}
}

// await fails unless the condition, which runs under the lock, becomes true in time.
func (p *pod) await(within time.Duration, what string, so func() bool) {
	p.t.Helper()
	poll := time.NewTicker(10 * time.Millisecond)
	defer poll.Stop()
	for deadline := time.Now().Add(within); !get(p, so); <-poll.C {
		if time.Now().After(deadline) {
			p.locked(func() { p.t.Fatalf("not %s within %s: calls %q, doing %q", what, within, p.calls, p.published.Doing) })
		}
	}
}

// awaitCalls waits for exactly these calls, in any order, and forgets them.
func (p *pod) awaitCalls(within time.Duration, calls ...string) {
	p.t.Helper()
	slices.Sort(calls)
	p.await(within, "called "+strings.Join(calls, ", "), func() bool { return slices.Equal(slices.Sorted(slices.Values(p.calls)), calls) })
	p.locked(func() { p.calls = nil })
}

func (p *pod) call(ctx context.Context, name string, effect func()) error {
	// A test that has seen the call must also see its effect.
	hangs := get(p, func() bool {
		if p.calls = append(p.calls, name); p.hangs == name {
			return true
		}
		effect()
		return false
	})
	if hangs {
		<-ctx.Done()
		return ctx.Err()
	}
	return nil
}

func (p *pod) become(g *protocol.Group) {
	p.server.Group = g
	p.server.ReadOnly = g.Primary() != me
	p.server.SuperReadOnly = p.server.ReadOnly
}

func (p *pod) setProcess(state protocol.ServerState, pid int, held bool) {
	p.state = mysqld.State{Server: state, Pid: pid, Held: held}
	p.become(&protocol.Group{Name: groupName, State: api.MemberOffline})
	p.server.Offline = true
	close(p.changed)
	p.changed = make(chan struct{})
}

// The supervisor.

func (p *pod) State() mysqld.State { return get(p, func() mysqld.State { return p.state }) }

func (p *pod) Watch() (mysqld.State, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state, p.changed
}

func (p *pod) Start() { p.locked(func() { p.setProcess(protocol.ServerRunning, 2, false) }) }

func (p *pod) Release() { p.Start() }

func (p *pod) Stop(ctx context.Context) error {
	return p.call(ctx, "stop", func() { p.setProcess(protocol.ServerDown, 0, false) })
}

func (p *pod) Kill() {
	p.call(context.Background(), "kill", func() { p.setProcess(protocol.ServerDown, 0, false) })
	time.AfterFunc(time.Second, p.Start)
}

func (p *pod) Hold(within time.Duration) {
	p.call(context.Background(), "hold "+within.String(), func() { p.setProcess(protocol.ServerFenced, 0, true) })
}

// The server.

func (p *pod) Read(ctx context.Context) (*protocol.MySQL, error) {
	if get(p, func() bool { return p.hangs == "read" && p.state.Pid == 1 }) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return new(get(p, func() protocol.MySQL { return p.server })), nil
}

// ApplierLocked is true for as long as clients are admitted.
func (p *pod) ApplierLocked(context.Context) (bool, error) {
	return get(p, func() bool { return !p.server.Offline }), nil
}

func (p *pod) RefusedWriters(context.Context) ([]uint64, error) {
	return get(p, func() []uint64 { return p.writers }), nil
}

func (p *pod) DisconnectWriters(ctx context.Context) error {
	return p.call(ctx, "writers", func() { p.writers = nil })
}

func (p *pod) Bootstrap(ctx context.Context) error {
	return p.call(ctx, "bootstrap", func() {
		text, _ := os.ReadFile(p.dir + "/group-bootstrap.json")
		p.recordAtBootstrap = string(text)
		p.become(groupOf(me))
	})
}

func (p *pod) Join(ctx context.Context, seeds []string) error {
	return p.call(ctx, "join "+strings.Join(seeds, ","), func() { p.become(groupOf(peer, me)) })
}

func (p *pod) Leave(ctx context.Context) error {
	return p.call(ctx, "leave", func() { p.become(&protocol.Group{Name: groupName, State: api.MemberOffline}) })
}

func (p *pod) ApplyBacklog(ctx context.Context) error { return p.call(ctx, "apply", func() {}) }

func (p *pod) Login(ctx context.Context) error {
	return p.call(ctx, "login", func() { p.staleLogin = false })
}

func (p *pod) SetPrimary(ctx context.Context, serverUUID string, _ time.Duration) error {
	return p.call(ctx, "primary "+serverUUID, func() { p.become(groupOf(peer, me)) })
}

func (p *pod) RaiseProtocol(ctx context.Context, version string) error {
	return p.call(ctx, "protocol "+version, func() {})
}

func (p *pod) MakeReadOnly(ctx context.Context) error {
	return p.call(ctx, "read-only", func() { p.server.ReadOnly, p.server.SuperReadOnly = true, true })
}

func (p *pod) MakeWritable(ctx context.Context) error {
	return p.call(ctx, "writable", func() { p.server.ReadOnly, p.server.SuperReadOnly = false, false })
}

func (p *pod) RefuseClients(ctx context.Context) error {
	return p.call(ctx, "refuse", func() { p.server.Offline = true })
}

func (p *pod) AdmitClients(ctx context.Context) error {
	return p.call(ctx, "admit", func() { p.server.Offline = false })
}

// The API server and the peer.

func (p *pod) Cluster() *api.Cluster { return get(p, func() *api.Cluster { return p.cluster }) }

func (p *pod) Deleted() bool { return false }

func (p *pod) Live(context.Context) (*api.Cluster, error) {
	if get(p, func() bool { return p.apiDown }) {
		return nil, errors.New("the API server is down")
	}
	return p.Cluster(), nil
}

func (p *pod) Ask(context.Context, []string) []protocol.Report {
	time.Sleep(p.askTakes)
	if g := get(p, func() *protocol.Group { return p.peerGroup }); g != nil {
		return []protocol.Report{{Instance: peer, MySQL: &protocol.MySQL{Group: g, Executed: p.peerExecuted}, Membership: &protocol.Membership{History: p.peerHistory}}}
	}
	return nil
}
