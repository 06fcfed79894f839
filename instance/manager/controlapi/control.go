// Package controlapi is the subsystem that connects the manager to the operator and to other instances: its certificates,
// its listening sockets, and the client and the addresses of its peers.
package controlapi

import (
	"context"
	"net"
	"net/http"
	"path/filepath"
	"strconv"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/certs"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/control/peers"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/subsystem"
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
	Resolver     *peers.Resolver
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
	s.Resolver = peers.NewResolver(peers.ResolverOptions{
		Peers: s.peerHosts, Lookup: peers.Hedged(), Handshake: s.Certificates.Handshake,
		HostsFile: o.HostsFile, StateFile: filepath.Join(o.Layout.State, peers.AddressFile), Log: o.Log.WithName("resolver"),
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
func (s *Subsystem) Listener(port int, h http.Handler) *control.Listener {
	return &control.Listener{
		Address: net.JoinHostPort(s.Address, strconv.Itoa(port)), Handler: h,
		Errors: control.ErrorLog(s.Log.WithName("http")),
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
