package replication

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/rotation"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/subsystem"
	groupsql "cnmsql.co/operator/instance/replication/group"
	"cnmsql.co/operator/instance/replication/scheduler"
	membership "cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// donorPause is the time between two searches for a member to clone.
const donorPause = time.Second

// group is the mode of Group Replication, where the group decides which instance may write.
type group struct {
	*groupsql.Loop
	*Options
	sql    memberServer
	events *scheduler.Scheduler
	// eventsAt is when the scheduled events were last checked, and eventsFor in which state. Both belong to the loop.
	eventsAt  time.Duration
	eventsFor primaryState
}

// primaryState is what calls for a check of the scheduled events when it changes.
type primaryState struct{ writable, changing bool }

func newGroup(o *Options, events *scheduler.Scheduler) *group {
	// Without the Secret nothing is provisioned, and provisioning reports that.
	user, _ := o.Credentials.Mounted(api.BuiltinReplication, api.SecretKeyUsername)
	sql := memberServer{keyring: o.Credentials.Keyring, base: o.Server.SQL, SQL: groupsql.NewSQL(groupsql.SQLOptions{
		SQL: o.Server.SQL, User: cmp.Or(user, api.AccountReplication), Password: o.Credentials.Keyring.Member,
	})}
	sql.read = o.findingWithoutData(sql.SQL.Read)
	g := &group{Options: o, sql: sql, events: events}
	g.Loop = groupsql.New(groupsql.Options{
		Name: o.Instance, Instance: o.Server.Process, Server: sql, Watcher: o.Watcher, Peers: o.Control.Peers, Stopping: &o.Server.Stopping,
		Clock: clock.Boot{}, StateDir: o.Layout.State, StaleLogin: o.Credentials.Keyring.MemberStale, NoRoom: o.Server.CannotWrite,
		Seed: func(instance string) string {
			return net.JoinHostPort(api.InstanceHost(o.Namespace, instance), strconv.Itoa(int(o.Port(instance))))
		},
		PrepareStop: o.Server.SQL.PrepareStop, Publish: g.publish, Ordered: o.podStopping, Grace: o.Grace,
		Abandon: o.Abandon, Disconnect: o.disconnect, Proxies: o.Proxies.Progress, Log: o.Log.WithName("member"),
	})
	return g
}

func (g *group) hooks() subsystem.Hooks {
	return subsystem.Hooks{
		Loops:  []subsystem.Loop{g.Run},
		Report: func(o *report.Options) { o.Reader, o.Group, o.Reasserts = g.sql, true, g.Reasserts },
	}
}

// ReadServer includes the state of the group.
func (g *group) ReadServer(ctx context.Context) (*protocol.MySQL, error) { return g.sql.Read(ctx) }

// PauseForReload only pauses: the group's relay logs need no preparation.
func (g *group) PauseForReload(ctx context.Context) (func(), error) { return g.Pause(ctx) }

// Probes has no condition for liveness: restarting the container does not help a member that is outside its group.
func (g *group) Probes() *control.Probes {
	return &control.Probes{Present: g.Reports, Readiness: func(r protocol.Report) string { return control.MemberReady(r, time.Now()) }}
}

// MayOpen always refuses. Only the group chooses the writable member.
func (g *group) MayOpen() error {
	return fmt.Errorf("only the group makes %s writable", g.Instance)
}

// Donor waits for a member that is ONLINE in the group that the status describes.
func (g *group) Donor(ctx context.Context) (string, error) {
	for ; ctx.Err() == nil; clock.Sleep(ctx, donorPause) {
		c := g.Cluster()
		if c == nil {
			continue
		}
		// The primary alone first: waiting for an instance that is down would delay every clone.
		for _, names := range [][]string{{c.Status.CurrentPrimary}, kube.OtherInstances(c, g.Instance)} {
			names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
			reports := g.Control.Peers.Ask(ctx, names)
			donor := membership.Donor(membership.IntentOf(c, g.Instance), reports)
			if n := slices.IndexFunc(reports, func(r protocol.Report) bool { return r.Instance == donor }); n >= 0 {
				return donor, g.InheritHistory(&reports[n])
			}
		}
	}
	return "", fmt.Errorf("waiting for an ONLINE member to clone: %w", ctx.Err())
}

// publish passes a decision of the loop to the parts that depend on the role.
func (g *group) publish(facts *protocol.MySQL, readAt time.Duration, d report.Decision) {
	g.Reports.PublishGroup(facts, readAt, d)
	g.Proxies.Decided(facts, d.Hold)
	now := primaryState{facts.Writable(), subsystem.PrimaryChanging(g.Cluster())}
	if now != g.eventsFor || readAt-g.eventsAt >= pace.RestPause {
		g.eventsAt, g.eventsFor = readAt, now
		g.events.Wake()
	}
}

// memberServer tells the keyring which replication password the member has stored.
type memberServer struct {
	keyring *rotation.Keyring
	base    report.Reader
	read    readFunc
	*groupsql.SQL
}

func (s memberServer) Read(ctx context.Context) (*protocol.MySQL, error) { return s.read(ctx) }

func (s memberServer) Version(ctx context.Context) (string, error) { return s.base.Version(ctx) }

func (s memberServer) Login(ctx context.Context) error {
	return s.keyring.StoreMember(func() error { return s.SQL.Login(ctx) })
}

func (s memberServer) Bootstrap(ctx context.Context) error {
	return s.keyring.StoreMember(func() error { return s.SQL.Bootstrap(ctx) })
}

func (s memberServer) Join(ctx context.Context, seeds []string) error {
	return s.keyring.StoreMember(func() error { return s.SQL.Join(ctx, seeds) })
}
