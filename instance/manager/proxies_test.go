package manager

import (
	"context"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/proxy/rolestream"
	"cnmsql.co/operator/internal/proxy/watch"
)

// watchRoute runs a proxy's watcher. The function waits for a route; instance is empty for NoPrimary.
func (c *cluster) watchRoute() func(phase rolestream.RoutePhase, instance string) rolestream.Route {
	trust := filepath.Join(c.dir, "proxy")
	c.write(trust, api.TrustControl, string(c.authority.Certificate))
	lookup := func(_ context.Context, host string) ([]netip.Addr, error) {
		if n, is := api.InstanceOrdinal("c", protocol.HostInstance(host)); is && n <= 3 {
			return []netip.Addr{netip.MustParseAddr(address(c.number, int(n)))}, nil
		}
		return nil, &net.DNSError{IsNotFound: true}
	}
	var current atomic.Pointer[rolestream.Route]
	current.Store(&rolestream.Route{})
	go func() {
		o := watch.Options{Cluster: "c", Namespace: c.namespace(), TrustDir: trust, Lookup: lookup}
		if err := watch.Run(c.t.Context(), o, func(r rolestream.Route) { current.Store(&r) }); err != nil {
			c.t.Error(err)
		}
	}()
	return func(phase rolestream.RoutePhase, instance string) (r rolestream.Route) {
		c.t.Helper()
		NewWithT(c.t).Eventually(func() rolestream.Route { r = *current.Load(); return r }, time.Minute, time.Millisecond).
			Should(And(HaveField("Phase", phase), HaveField("Server.Host", HavePrefix(instance))))
		return r
	}
}

func TestAProxyFollowsThePrimary(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	g, c := NewWithT(t), newCluster(t, false)
	taken, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", address(c.number, 1)+":13366")
	c.must(err)
	first, await := c.bootstrap(), c.watchRoute()
	c.must(taken.Close())
	await(rolestream.RouteServing, "c-1")

	first.supervisor.Kill()
	await(rolestream.RouteNoPrimary, "")
	await(rolestream.RouteServing, "c-1")

	db := sqlconn.Open(sqlconn.Config{Network: "unix", Address: first.paths().Socket(), User: "root", Password: "root-secret"})
	defer db.Close()
	marker := rolestream.MarkerPrefix + strings.Repeat("a", 32)
	g.Expect(db.ExecContext(t.Context(), "SET @"+marker+" = 1")).Error().NotTo(HaveOccurred())
	c.transition(api.TransitionSwitchover, "c-1", "c-2")
	if drain := await(rolestream.RouteDraining, "c-1").Drain; mysqltest.IsMySQL(t) {
		g.Expect(drain.HasUserVariables(t.Context(), marker)).To(BeFalse())
		g.Expect(db.ExecContext(t.Context(), "SELECT 1 INTO @x")).Error().NotTo(HaveOccurred())
		g.Expect(drain.HasUserVariables(t.Context(), marker)).To(BeTrue())
	}
	await(rolestream.RouteNoPrimary, "") // although the proxy is never done
	c.api.Change(func(o *api.Cluster) { o.Status.PrimaryTransition = nil })
	await(rolestream.RouteServing, "c-1")

	first.signals <- os.Interrupt
	await(rolestream.RouteDraining, "c-1").Drain.Done()
	await(rolestream.RouteNoPrimary, "")
	first.stop()
}

func TestAProxyFollowsAGroupsHandover(t *testing.T) {
	mysqltest.OnlyMySQL(t, "Group Replication")
	mysqltest.Extended(t)
	t.Parallel()
	g := newTestGroup(t)
	await := g.watchRoute()
	g.first()
	await(rolestream.RouteServing, "c-1")
	g.add(2)
	g.awaitWhole()
	g.transition(api.TransitionSwitchover, "c-1", "c-2")
	await(rolestream.RouteDraining, "c-1").Drain.Done()
	await(rolestream.RouteServing, "c-2") // the status still names c-1
}
