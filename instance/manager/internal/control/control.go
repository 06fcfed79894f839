// Package control is the subsystem that connects the manager to the operator and to other instances: its certificates,
// its listening sockets, and the client and the addresses of its peers.
package control

import (
	"context"
	"net"
	"net/http"
	"path/filepath"
	"strconv"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/control/certs"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/internal/control/peers"
	"cnmsql.co/operator/instance/internal/control/report"
	"cnmsql.co/operator/instance/internal/control/resolver"
	"cnmsql.co/operator/instance/manager/internal/subsystem"
	"cnmsql.co/operator/instance/server"
)

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	// Address is where the manager listens; empty for all addresses.
	Address string
	// HostsFile is where verified peers are listed for mysqld; empty for nowhere.
	HostsFile string
	// ReloadTLS makes mysqld reload its certificate files.
	ReloadTLS func(context.Context) error
}

// Subsystem is the manager's side of the network.
type Subsystem struct {
	Options
	Certificates *certs.Reloader
	Resolver     *resolver.Resolver
	Peers        *peers.Client

	sockets sockets
}

// New builds the subsystem.
func New(o Options) *Subsystem {
	s := &Subsystem{Options: o}
	s.sockets.byPort = map[int]net.Listener{}
	s.Certificates = certs.New(certs.Options{
		Manager: o.Paths.ServerTLS, Server: o.Paths.MySQLTLS, Replication: o.Paths.Replication, Trust: o.Paths.Trust, Trusted: o.Paths.Trusted(""),
		Reload: o.ReloadTLS, Changed: o.Reports.Wake, Log: o.Log.WithName("certificates"),
	})
	s.Resolver = resolver.New(resolver.Options{
		Peers: s.peerHosts, Lookup: resolver.Hedged(), Handshake: s.Certificates.Handshake,
		HostsFile: o.HostsFile, StateFile: filepath.Join(o.Layout.State, resolver.StateFile), Log: o.Log.WithName("resolver"),
	})
	s.Peers = peers.New(s.Resolver.DialTLS, func(instance string) string {
		return net.JoinHostPort(api.InstanceHost(o.Namespace, instance), strconv.Itoa(api.PortControl))
	})
	return s
}

// Hooks connects the subsystem to the manager.
func (s *Subsystem) Hooks() subsystem.Hooks {
	return subsystem.Hooks{
		Loops:  []subsystem.Loop{s.Certificates.Run, s.Resolver.Run},
		Report: func(o *report.Options) { o.Certificates = s.Certificates.InUse },
		Save: func(e *subsystem.Exec) error {
			e.State.Sockets = s.sockets.descriptors()
			return nil
		},
		Resume: func(from *subsystem.State) error { return s.sockets.inherit(from.Sockets) },
	}
}

// Socket returns the inherited socket of a port, or a new one.
func (s *Subsystem) Socket(ctx context.Context, port int) (net.Listener, error) {
	return s.sockets.listen(ctx, s.Address, port)
}

// Listener returns the HTTP server for a port, without TLS.
func (s *Subsystem) Listener(port int, h http.Handler) *server.Listener {
	return &server.Listener{
		Address: net.JoinHostPort(s.Address, strconv.Itoa(port)), Handler: h,
		Errors: server.ErrorLog(s.Log.WithName("http")),
	}
}

func (s *Subsystem) peerHosts() []string {
	cluster := s.Cluster()
	if cluster == nil {
		return nil
	}
	var hosts []string
	for _, instance := range kube.OtherInstances(cluster, s.Instance) {
		hosts = append(hosts, api.InstanceHost(s.Namespace, instance))
	}
	return hosts
}
