package manager

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/accounts/rotation"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/internal/control/peers"
	"cnmsql.co/operator/instance/internal/control/report"
	grouploop "cnmsql.co/operator/instance/internal/group/loop"
	groupsql "cnmsql.co/operator/instance/internal/group/sql"
	membership "cnmsql.co/operator/instance/member"
	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/server"
)

// donorPause is the time between two searches for a member to clone.
const donorPause = time.Second

// group is the mode of Group Replication, where the group decides which instance may write.
type group struct {
	*grouploop.Loop
	m      *manager
	others peers.Asker
	// eventsAt is when the scheduled events were last checked, and eventsFor in which state. Both belong to the loop.
	eventsAt  time.Duration
	eventsFor primaryState
}

// primaryState is what calls for a check of the scheduled events when it changes.
type primaryState struct{ writable, changing bool }

func newGroup(m *manager, client kube.API, others peers.Asker) *group {
	g := &group{m: m, others: others}
	// Without the Secret nothing is provisioned, and provisioning reports that.
	user, _ := m.data.secrets.value(api.BuiltinReplication, api.SecretKeyUsername)
	sql := memberServer{keyring: m.data.keyring, base: m.server, Server: groupsql.New(groupsql.Options{
		SQL: m.server, User: cmp.Or(user, api.AccountReplication), Password: m.data.keyring.Member,
	})}
	sql.read = findingWithoutData(m, sql.Server.Read)
	m.watcher, m.read = m.newWatcher(client, nil), sql.Read
	o := m.reportOptions(sql)
	o.Group, o.Reasserts = true, func() int64 { return g.Reasserts() }
	m.reporter = report.New(o)
	g.Loop = grouploop.New(grouploop.Options{
		Name: m.Instance, Instance: m.instance, Server: sql, Watcher: m.watcher, Peers: others, Stopping: &m.stopping,
		Clock: clock.Boot{}, StateDir: m.configurer.Layout().State, StaleLogin: m.data.keyring.MemberStale, NoRoom: m.reporter.NoRoom,
		Seed: func(instance string) string {
			return net.JoinHostPort(api.InstanceHost(m.Namespace, instance), strconv.Itoa(int(m.port(instance))))
		},
		PrepareStop: m.server.PrepareStop, Publish: g.publish, Ordered: m.podStopping(client), Grace: m.Grace,
		Abandon: m.abandon, Disconnect: m.disconnect, Log: m.log.WithName("member"),
	})
	return g
}

// probes has no condition for liveness: restarting the container does not help a member that is outside its group.
func (g *group) probes() *server.Probes {
	return &server.Probes{Present: g.m.reporter, Readiness: func(r protocol.Report) string { return server.MemberReady(r, time.Now()) }}
}

func (*group) addRoutes(*server.Control) {}

// mayOpen always refuses. Only the group chooses the writable member.
func (g *group) mayOpen() error {
	return fmt.Errorf("only the group makes %s writable", g.m.Instance)
}

// donor waits for a member that is ONLINE in the group that the status describes.
func (g *group) donor(ctx context.Context) (string, error) {
	for ; ctx.Err() == nil; clock.Sleep(ctx, donorPause) {
		c := g.m.watcher.Cluster()
		if c == nil {
			continue
		}
		// The primary alone first: waiting for an instance that is down would delay every clone.
		for _, names := range [][]string{{c.Status.CurrentPrimary}, kube.OtherInstances(c, g.m.Instance)} {
			names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
			reports := g.others.Ask(ctx, names)
			donor := membership.Donor(membership.IntentOf(c, g.m.Instance), reports)
			if n := slices.IndexFunc(reports, func(r protocol.Report) bool { return r.Instance == donor }); n >= 0 {
				return donor, g.InheritHistory(&reports[n])
			}
		}
	}
	return "", fmt.Errorf("waiting for an ONLINE member to clone: %w", ctx.Err())
}

// publish passes a decision of the loop to the parts that depend on the role.
func (g *group) publish(facts *protocol.MySQL, readAt time.Duration, d report.Decision) {
	g.m.reporter.PublishGroup(facts, readAt, d)
	now := primaryState{facts.Writable(), primaryChanging(g.m.watcher.Cluster())}
	if now != g.eventsFor || readAt-g.eventsAt >= pace.RestPause {
		g.eventsAt, g.eventsFor = readAt, now
		g.m.events.Wake()
	}
}

// outsideGroup returns builtin.Options.Outside. Only the operator knows which password the members use.
func (m *manager) outsideGroup() func() (string, bool) {
	if !m.usesGroup() {
		return nil
	}
	return func() (string, bool) {
		r := m.reporter.Report()
		password, err := m.data.keyring.Member()
		return password, err == nil && m.data.keyring.Received() && r.Group() != nil && !r.Group().Joined()
	}
}

// memberServer tells the keyring which replication password the member has stored.
type memberServer struct {
	keyring *rotation.Keyring
	base    report.Reader
	read    readFunc
	*groupsql.Server
}

func (s memberServer) Read(ctx context.Context) (*protocol.MySQL, error) { return s.read(ctx) }

func (s memberServer) Version(ctx context.Context) (string, error) { return s.base.Version(ctx) }

func (s memberServer) Login(ctx context.Context) error {
	return s.keyring.StoreMember(func() error { return s.Server.Login(ctx) })
}

func (s memberServer) Bootstrap(ctx context.Context) error {
	return s.keyring.StoreMember(func() error { return s.Server.Bootstrap(ctx) })
}

func (s memberServer) Join(ctx context.Context, seeds []string) error {
	return s.keyring.StoreMember(func() error { return s.Server.Join(ctx, seeds) })
}
