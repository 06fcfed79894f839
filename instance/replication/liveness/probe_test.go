package liveness

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// behavior is how a port of the primary responds.
type behavior int

const (
	working   behavior = iota
	dropping           // packets are lost
	refusing           // nothing listens
	hanging            // the kernel accepts connections, and the process does not run
	rejecting          // TLS or the login fails
)

var firstAddress, secondAddress = netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")

// world is a replica's view of its primary, in synthetic time.
type world struct {
	probe *Probe
	began time.Time

	mu              sync.Mutex
	cluster         *api.Cluster
	manager, server port
	address, dns    netip.Addr // dns is invalid during an outage
	lookups         int
	paused          time.Duration
	sent            []sent
}

type sent struct {
	at      time.Time
	contact *protocol.PrimaryContact
}

type port struct {
	w                     *world
	behavior              behavior
	dials, logins, closes int
}

func fencingCluster() *api.Cluster {
	c := &api.Cluster{}
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
	c.Spec.FailoverPolicy = &api.FailoverPolicy{Fencing: api.FencingAcknowledgements}
	c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "demo-1", 3
	return c
}

// inWorld runs a test with a probe that has run for a while, after setup has changed the healthy default.
func inWorld(t *testing.T, setup func(*world), test func(*testing.T, *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{began: time.Now(), cluster: fencingCluster(), address: firstAddress, dns: firstAddress}
		w.manager.w, w.server.w = w, w
		w.probe = NewProbe(ProbeOptions{
			Instance: "demo-2", Resolve: w.resolve, Manager: &w.manager, Server: &w.server, Clock: w, Log: logr.Discard(),
			Cluster: func() (c *api.Cluster) {
				w.with(func() { c = w.cluster })
				return c
			},
			Changed: func() { w.with(func() { w.sent = append(w.sent, sent{time.Now(), w.probe.Report()}) }) },
		})
		if setup != nil {
			setup(w)
		}
		go func() { _ = w.probe.Run(t.Context()) }()
		w.pass(10*time.Second + time.Millisecond)
		test(t, w)
	})
}

func (w *world) with(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

// pass advances the synthetic time, and returns the reports that were sent meanwhile.
func (w *world) pass(d time.Duration) (reports []sent) {
	time.Sleep(d)
	synctest.Wait()
	w.with(func() { reports, w.sent = w.sent, nil })
	return reports
}

func (w *world) set(manager, server behavior) {
	w.with(func() { w.manager.behavior, w.server.behavior = manager, server })
}

func (w *world) edit(change func(*api.Cluster)) {
	w.with(func() {
		w.cluster = w.cluster.DeepCopy()
		change(w.cluster)
	})
}

func (w *world) Now() (now time.Duration) {
	w.with(func() { now = time.Since(w.began) + w.paused })
	return now
}

func (w *world) resolve(ctx context.Context, _ string) ([]netip.Addr, error) {
	var address netip.Addr
	w.with(func() { address, w.lookups = w.dns, w.lookups+1 })
	if !address.IsValid() {
		return nil, block(ctx)
	}
	return []netip.Addr{address}, nil
}

func block(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

// at returns how the port responds at an address, and increments a counter.
func (p *port) at(address netip.Addr, counter *int) (b behavior) {
	p.w.with(func() {
		*counter++
		if b = p.behavior; address != p.w.address {
			b = dropping
		}
	})
	return b
}

func (p *port) Dial(ctx context.Context, _ string, address netip.Addr) (net.Conn, error) {
	switch p.at(address, &p.dials) {
	case dropping:
		return nil, block(ctx)
	case refusing:
		return nil, syscall.ECONNREFUSED
	default:
		return fakeConn{address: address}, nil
	}
}

func (p *port) Open(ctx context.Context, _ string, conn net.Conn) (Session, error) {
	address := conn.(fakeConn).address
	switch p.at(address, &p.logins) {
	case working:
		return fakeSession{p, address}, nil
	case rejecting:
		return nil, errRejected
	default:
		return nil, block(ctx)
	}
}

type fakeConn struct {
	net.Conn
	address netip.Addr
}

func (fakeConn) Close() error { return nil }

type fakeSession struct {
	port    *port
	address netip.Addr
}

func (s fakeSession) Ping(ctx context.Context) error {
	switch s.port.at(s.address, new(int)) {
	case working:
		return nil
	case refusing, rejecting:
		return errors.New("the connection was reset")
	default:
		return block(ctx)
	}
}

func (s fakeSession) Close() error {
	s.port.at(s.address, &s.port.closes)
	return nil
}

func (w *world) wantContact(t *testing.T) {
	t.Helper()
	if got, want := w.probe.Report(), (protocol.PrimaryContact{Instance: "demo-1", Generation: 3}); got == nil || *got != want {
		t.Fatalf("the report is %+v, want %+v", got, want)
	}
}

// wantTimeout checks that a loss that begins now is reported at half the timeout and at the timeout, and never again.
func (w *world) wantTimeout(t *testing.T, timeout time.Duration) {
	t.Helper()
	lost := time.Now()
	reports := w.pass(time.Minute)
	if len(reports) != 2 {
		t.Fatalf("%d reports, want 2", len(reports))
	}
	for i, due := range []time.Duration{timeout / 2, timeout} {
		after, c := reports[i].at.Sub(lost), reports[i].contact
		if (after-due).Abs() > maxInterval || c.SilentMillis < due.Milliseconds() || c.TimedOut != (due == timeout) {
			t.Errorf("%+v was sent after %s, want a silence of %s", c, after, due)
		}
	}
	if got := time.Duration(w.probe.Report().SilentMillis) * time.Millisecond; (got - time.Minute).Abs() > maxInterval {
		t.Errorf("the silence is %s after a minute", got)
	}
}

func TestHealthyPrimaryCostsOneConnection(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		if reports := w.pass(10 * time.Minute); len(reports) != 0 {
			t.Errorf("%d reports", len(reports))
		}
		w.wantContact(t)
		if w.lookups != 1 || w.manager.dials != 1 || w.server.dials != 0 {
			t.Errorf("%d lookups, %d connections to the manager and %d to mysqld", w.lookups, w.manager.dials, w.server.dials)
		}
	})
}

func TestLossIsReportedAtHalfAndFullTimeoutAndWhenItEnds(t *testing.T) {
	for _, timeout := range []time.Duration{time.Second, 2 * time.Second, 15 * time.Second} {
		for _, loss := range []behavior{dropping, refusing} {
			setup := func(w *world) { w.cluster.Spec.FailoverPolicy.FailureTimeout = &metav1.Duration{Duration: timeout} }
			inWorld(t, setup, func(t *testing.T, w *world) {
				w.set(loss, loss)
				w.wantTimeout(t, timeout)
				w.set(working, working)
				if reports := w.pass(maxInterval); len(reports) != 1 {
					t.Errorf("%d reports when contact resumes", len(reports))
				}
				w.wantContact(t)
			})
		}
	}
}

func TestEitherPortIsContact(t *testing.T) {
	for name, c := range map[string]struct {
		manager, server behavior
		serverLogins    int
	}{
		"mysqld hangs":                           {working, hanging, 0},
		"mysqld is down":                         {working, refusing, 0},
		"the manager hangs":                      {hanging, working, 1},
		"a certificate is not trusted":           {rejecting, rejecting, 0},
		"the control port is blocked":            {dropping, working, 1},
		"the control port is closed":             {refusing, working, 1},
		"only mysqld responds, with a rejection": {dropping, rejecting, 4},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, nil, func(t *testing.T, w *world) {
				w.set(c.manager, c.server)
				if reports := w.pass(time.Minute); len(reports) != 0 {
					t.Errorf("reported %+v", reports[0].contact)
				}
				if w.server.dials != c.serverLogins || w.server.logins != c.serverLogins {
					t.Errorf("%d connections and %d logins to mysqld, want %d", w.server.dials, w.server.logins, c.serverLogins)
				}
			})
		})
	}
}

func TestFrozenPodIsSilentLaterThanALostOne(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		w.set(hanging, hanging)
		if reports := w.pass(frozenAfter); len(reports) != 0 {
			t.Fatalf("reported %+v", reports[0].contact)
		}
		w.wantTimeout(t, api.DefaultFailureTimeout)
		w.set(working, working)
		w.pass(exchangeTimeout + retryPause)
		w.wantContact(t)
	})
}

func TestServerSessionEndsWhenTheManagerReturns(t *testing.T) {
	inWorld(t, func(w *world) { w.set(dropping, working) }, func(t *testing.T, w *world) {
		w.set(working, working)
		w.pass(5 * time.Second)
		if w.server.logins != 1 || w.server.closes != 1 {
			t.Errorf("%d logins and %d logouts", w.server.logins, w.server.closes)
		}
	})
}

func TestLossIsReportedWhileOnlyTheServerWasReachable(t *testing.T) {
	inWorld(t, func(w *world) { w.set(dropping, working) }, func(t *testing.T, w *world) {
		w.set(dropping, dropping)
		w.wantTimeout(t, api.DefaultFailureTimeout)
	})
}

func TestEarlierRejectionDoesNotHideALoss(t *testing.T) {
	inWorld(t, func(w *world) { w.set(dropping, rejecting) }, func(t *testing.T, w *world) {
		w.set(working, working)
		w.pass(time.Second)
		w.set(dropping, dropping)
		w.wantTimeout(t, api.DefaultFailureTimeout)
	})
}

func TestDNSOutageNeitherCausesNorHidesSilence(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		w.with(func() { w.dns = netip.Addr{} })
		w.set(rejecting, refusing) // ends the kept connection
		if reports := w.pass(time.Minute); len(reports) != 0 {
			t.Errorf("reported %+v", reports[0].contact)
		}
		w.set(dropping, dropping)
		w.wantTimeout(t, api.DefaultFailureTimeout)
	})
}

func TestNothingIsReportedWithoutAnAddress(t *testing.T) {
	inWorld(t, func(w *world) { w.dns = netip.Addr{} }, func(t *testing.T, w *world) {
		if c := w.probe.Report(); c != nil {
			t.Fatalf("reported %+v", c)
		}
		w.with(func() { w.dns = firstAddress })
		if reports := w.pass(time.Minute); len(reports) != 1 {
			t.Errorf("%d reports", len(reports))
		}
		w.wantContact(t)
	})
}

func TestRecreatedPodIsFoundDespiteAStaleDNSCache(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		w.with(func() { w.address, w.dns = secondAddress, secondAddress })
		w.pass(time.Minute)
		w.wantContact(t)
		w.with(func() { w.dns = firstAddress })
		w.set(hanging, working)
		if reports := w.pass(time.Minute); len(reports) != 0 {
			t.Errorf("reported %+v", reports[0].contact)
		}
	})
}

func TestOwnPauseIsNotSilence(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		w.set(dropping, dropping)
		for range 2 * roundsPerTimeout {
			w.with(func() { w.paused += time.Second })
			w.pass(maxInterval)
			w.wantContact(t)
		}
		w.wantTimeout(t, api.DefaultFailureTimeout)
	})
}

func TestSilenceIsNotCarriedOverToTheNextPrimary(t *testing.T) {
	inWorld(t, func(w *world) { w.set(dropping, dropping) }, func(t *testing.T, w *world) {
		if !w.probe.Report().TimedOut {
			t.Fatal("a primary that was never reached is not reported")
		}
		w.edit(func(c *api.Cluster) { c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "demo-3", 4 })
		reports := w.pass(3 * maxInterval)
		next := protocol.PrimaryContact{Instance: "demo-3", Generation: 4}
		if *w.probe.Report() != next || slices.ContainsFunc(reports, func(s sent) bool { return s.contact != nil && *s.contact != next }) {
			t.Errorf("reported %+v", w.probe.Report())
		}
	})
}

func TestOnlyReplicasThatFenceByAcknowledgementsProbe(t *testing.T) {
	for name, change := range map[string]func(*api.Cluster){
		"lease":      func(c *api.Cluster) { c.Spec.FailoverPolicy.Fencing = api.FencingLease },
		"promoted":   func(c *api.Cluster) { c.Status.CurrentPrimary = "demo-2" },
		"no primary": func(c *api.Cluster) { c.Status.CurrentPrimary = "" },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, nil, func(t *testing.T, w *world) {
				w.edit(change)
				w.pass(time.Minute)
				if w.probe.Report() != nil || w.manager.dials != 1 || w.manager.closes != 1 {
					t.Errorf("reported %+v; %d connections, %d closed", w.probe.Report(), w.manager.dials, w.manager.closes)
				}
			})
		})
	}
}
