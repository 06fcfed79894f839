package watch

import (
	"net/netip"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/protocol/pki/pkitest"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

func TestAFailoverNeedsNoDNSAndIgnoresTheOldPrimary(t *testing.T) {
	inWorld(t, func(w *world) {
		_, second := w.pair()
		w.dnsDown.Store(true)
		pass(time.Minute)
		w.Expect(w.dials.Load()).To(BeEquivalentTo(2))
		second.Publish(state(standby, 2, 2))
		w.Expect(w.current().Phase).To(Equal(rolestream.RouteNoPrimary))
		second.Publish(state(serving, 2, 2))
		w.expectServing(2)
		second.stop()
		pass(time.Minute)
		w.expectServing(2)
	})
}

func TestTheLatestClaimWins(t *testing.T) {
	type epoch = rolestream.Epoch
	for name, c := range map[string]struct {
		first, second epoch
		want          byte
	}{
		"an earlier generation":           {epoch{Generation: 2}, epoch{Generation: 1}, 1},
		"a recreated Cluster":             {epoch{Created: 1, Generation: 9}, epoch{Created: 2, Generation: 1}, 2},
		"an election ahead of the status": {epoch{Generation: 2, Incarnation: "a", View: 3}, epoch{Generation: 1, Incarnation: "a", View: 4}, 2},
		"an expelled primary":             {epoch{Incarnation: "a", View: 4}, epoch{Generation: 1, Incarnation: "a", View: 3}, 1},
		"a handover in one view":          {epoch{Incarnation: "a", View: 3}, epoch{Incarnation: "a", View: 3}, 2},
		"a restarted group":               {epoch{Incarnation: "b", View: 9}, epoch{Generation: 1, Incarnation: "a", View: 1}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				first, second := w.pair()
				a, b := state(serving, 1, 0), state(serving, 2, 0)
				a.Epoch, b.Epoch = c.first, c.second
				first.Publish(a)
				second.Publish(b)
				w.expectServing(c.want)
			})
		})
	}
}

func TestARestartedManagerKeepsTheRouteAndIsFoundWithoutDNS(t *testing.T) {
	inWorld(t, func(w *world) {
		first, _ := w.pair()
		w.dnsDown.Store(true)
		first.stop()
		pass(time.Minute)
		w.expectServing(1)
		w.Expect(w.dials.Load()).To(BeNumerically("<", 3*60))
		first = w.start(1, state(serving, 1, 1))
		pass(lastRetry)
		w.Expect(first.Progress().Waiting).To(Equal(1))
	})
}

func TestAReplacedPodIsFoundWhileDNSHasItsOldAddress(t *testing.T) {
	inWorld(t, func(w *world) {
		first, second := w.pair()
		second.stop()
		pass(time.Minute)
		w.startAt(2, netip.AddrPortFrom(ip(99), rolestream.Port), state(serving, 2, 2))
		s := state(standby, 1, 1)
		s.Instances[1].Address = ip(99)
		first.Publish(s)
		w.Expect(w.current().Server).To(Equal(rolestream.RouteServer{Host: host(2), Address: "192.0.2.99:3306"}))
	})
}

func TestTheRouteShowsANewPodAtTheSameAddress(t *testing.T) {
	inWorld(t, func(w *world) {
		s := state(serving, 1, 1)
		s.Pod = "former"
		first := w.start(1, s)
		w.watch()
		first.stop()
		pass(time.Minute)
		w.Expect(w.current().Pod).To(Equal("former"), "a broken stream changes nothing")
		s.Pod = "new"
		w.start(1, s)
		pass(lastRetry)
		w.Expect(w.current().Pod).To(Equal("new"))
	})
}

func TestDiscoveryNeedsNoFirstInstance(t *testing.T) {
	inWorld(t, func(w *world) {
		w.names.Store(host(1), ip(1))
		w.start(40, state(standby, 200, 1))
		w.start(200, state(serving, 200, 1))
		w.watch()
		pass(2 * time.Second)
		w.expectServing(200)
	})
}

func TestTheCAIsReread(t *testing.T) {
	inWorld(t, func(w *world) {
		w.ca = pkitest.New(w.t, "ca")
		w.start(1, state(serving, 1, 1))
		w.watch()
		w.Expect(w.current().Phase).To(Equal(rolestream.RouteNoPrimary))
		w.mount(w.ca)
		pass(lastRetry)
		w.expectServing(1)
	})
}

func TestTheRouteNamesTheCause(t *testing.T) {
	replica := state(standby, 1, 1)
	replica.ReplicaCluster = true
	for name, c := range map[string]struct {
		given func(*world)
		want  problem
	}{
		"unknown Cluster":  {func(w *world) { w.names.Clear() }, noCluster},
		"hibernated":       {func(*world) {}, noPod},
		"no DNS":           {func(w *world) { w.dnsDown.Store(true) }, noDNS},
		"wrong CA":         {func(w *world) { w.start(1, replica); w.mount(pkitest.New(w.t, "other")) }, untrusted},
		"blocked":          {func(w *world) { w.start(1, replica); w.blocked.Store(true) }, unreachable},
		"replica cluster":  {func(w *world) { w.start(1, replica) }, replicaCluster},
		"no primary":       {func(w *world) { w.start(1, state(standby, 1, 1)) }, noPrimary},
		"an unknown phase": {func(w *world) { w.start(1, state("future", 1, 1)) }, noPrimary},
		"a starting Pod":   {func(w *world) { w.names.Store(host(1), ip(1)) }, refused},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				c.given(w)
				w.watch()
				pass(5 * time.Second)
				w.Expect(w.current().Phase).To(Equal(rolestream.RouteNoPrimary))
				pass(5 * time.Second)
				w.Expect(w.current().Cause).To(Equal((&view{cluster: "c", namespace: "ns"}).describe(c.want, "c-1")))
			})
		})
	}
}
