// Package proxies is the subsystem that serves the role stream to proxy sidecars.
//
// Its socket is not passed on in an in-place upgrade.
// Proxies keep their route and reconnect.
package proxies

import (
	"context"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/manager/controlapi"
	"cnmsql.co/operator/instance/manager/dbserver"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

const (
	listenRetry = 5 * time.Second
	// shortGrace is the grace period below which a full drain could use up the time that a stopping server has to become
	// read-only.
	shortGrace = 15 * time.Second
	// stoppingDrain leaves a stopping member of a group the time to hand over, and fits into a node's shutdown.
	stoppingDrain = 8 * time.Second
)

// Reporter announces changes of the report; see report.Reporter.
type Reporter interface {
	Subscribe() (reports <-chan []byte, unsubscribe func())
}

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	Server   *dbserver.Subsystem
	Control  *controlapi.Subsystem
	Reporter Reporter
	// Grace is the Pod's termination grace period, 0 when it is not known.
	Grace time.Duration
}

// Subsystem derives the stream's state from the report and the role loop's decisions.
type Subsystem struct {
	Options
	hub *Hub
	// pod is rolestream.State.Pod.
	pod string

	// mu keeps a state from overtaking a later one.
	mu   sync.Mutex
	hold rolestream.Hold
	last rolestream.State

	peerMoved clock.Signal
	peersMu   sync.Mutex
	addresses map[string]netip.Addr
}

// New builds the subsystem.
func New(o Options) *Subsystem {
	o.Log = o.Log.WithName("proxies")
	return &Subsystem{Options: o, pod: podID(o.PodUID), peerMoved: clock.NewSignal(), addresses: map[string]netip.Addr{}, hub: NewHub(HubOptions{
		TLS: o.Control.Certificates.AnonymousTLS(), Drained: o.Role.Wake, Log: o.Log,
		Marked: func(ctx context.Context) (map[string]bool, error) { return mysql.MarkedSessions(ctx, o.Server.SQL) },
	})}
}

// Hooks connects the subsystem to the manager.
func (s *Subsystem) Hooks() subsystem.Hooks {
	return subsystem.Hooks{Loops: []subsystem.Loop{s.followReports, s.serve}}
}

// Progress is the role loop's input.
func (s *Subsystem) Progress() rolestream.Progress {
	p := s.hub.Progress()
	if s.Server.Stopping.Requested() {
		return whileStopping(p, s.Grace)
	}
	return p
}

// whileStopping fits a drain into the grace period. A server may have only a quarter of its shutdown to become read-only.
func whileStopping(p rolestream.Progress, grace time.Duration) rolestream.Progress {
	if p.Extended = min(p.Extended, stoppingDrain); grace > 0 {
		p.Short = p.Short || grace < shortGrace
		p.Extended = min(p.Extended, pace.ShutdownFor(grace)/4-pace.StepDownDrain)
	}
	return p
}

// Decided announces a decision of the role loop, whose facts the reporter must already have. Without facts the hold
// stays, because the report may predate a demotion.
func (s *Subsystem) Decided(facts *protocol.MySQL, hold rolestream.Hold) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if facts != nil {
		s.hold = hold
	}
	s.publish()
}

// NotePeers records where other instances call the control API from. A new Pod does so before it replicates, so proxies
// learn its address while DNS may still cache the old one.
func (s *Subsystem) NotePeers(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if from, err := netip.ParseAddrPort(r.RemoteAddr); err == nil && r.TLS != nil && len(r.TLS.PeerCertificates) > 0 {
			for _, host := range r.TLS.PeerCertificates[0].DNSNames {
				s.notePeer(host, from.Addr())
			}
		}
		next.ServeHTTP(w, r)
	})
}

// notePeer never waits for a report, because the request may be to confirm the lease.
func (s *Subsystem) notePeer(host string, address netip.Addr) {
	name := protocol.HostInstance(host)
	if _, is := api.InstanceOrdinal(s.ClusterName, name); !is || host != api.InstanceHost(s.Namespace, name) {
		return
	}
	s.peersMu.Lock()
	defer s.peersMu.Unlock()
	if s.addresses[name] != address {
		s.addresses[name] = address
		s.peerMoved.Set()
	}
}

func (s *Subsystem) peerAddresses() map[string]netip.Addr {
	s.peersMu.Lock()
	defer s.peersMu.Unlock()
	return maps.Clone(s.addresses)
}

// followReports announces what happens between decisions, such as an exit of mysqld or self-fencing.
func (s *Subsystem) followReports(ctx context.Context) error {
	reports, unsubscribe := s.Reporter.Subscribe()
	defer unsubscribe()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-reports:
		case <-s.peerMoved:
		}
		s.refresh()
	}
}

func (s *Subsystem) refresh() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.publish()
}

// publish needs mu.
func (s *Subsystem) publish() {
	if c := s.Cluster(); c != nil {
		s.last = observation{cluster: c, report: s.Reports.Report(), group: s.Group, hold: s.hold, last: s.last, addresses: s.peerAddresses()}.state()
		s.last.Pod = s.pod
		s.hub.Publish(s.last)
	}
}

// serve never fails: an instance works without the stream.
func (s *Subsystem) serve(ctx context.Context) error {
	if _, err := kube.Await(ctx, s.Cluster, func(c *api.Cluster) bool { return c != nil && !portDeclared(c) }); err != nil {
		return nil //nolint:nilerr // the manager is stopping
	}
	s.refresh()
	address := net.JoinHostPort(s.Control.Address, strconv.Itoa(rolestream.Port))
	for logged := false; ctx.Err() == nil; clock.Sleep(ctx, listenRetry) {
		socket, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
		if err == nil {
			s.hub.Serve(ctx, socket)
		} else if !logged {
			logged = true
			s.Log.Info("proxy sidecars cannot use this instance until the port is free", "reason", err.Error())
		}
	}
	return nil
}

// portDeclared reports whether one of the user's containers needs the stream's port.
func portDeclared(c *api.Cluster) bool {
	return slices.ContainsFunc(c.Spec.Sidecars, func(sidecar corev1.Container) bool {
		return slices.ContainsFunc(sidecar.Ports, func(p corev1.ContainerPort) bool {
			return p.ContainerPort == rolestream.Port && (p.Protocol == "" || p.Protocol == corev1.ProtocolTCP)
		})
	})
}
