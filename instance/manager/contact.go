package manager

import (
	"context"
	"net"
	"net/netip"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/async/contact"
	"cnmsql.co/operator/instance/internal/clock"
)

// contactOptions configures the probe of the primary. It needs the watcher.
func (m *manager) contactOptions() contact.Options {
	handshake := func(ctx context.Context, instance string, conn net.Conn) (net.Conn, error) {
		return m.certificates.Handshake(ctx, conn, api.InstanceHost(m.Namespace, instance))
	}
	return contact.Options{
		Instance: m.Instance, Cluster: m.watcher.Cluster,
		Resolve: func(ctx context.Context, instance string) ([]netip.Addr, error) {
			return m.resolver.Resolve(ctx, api.InstanceHost(m.Namespace, instance))
		},
		Manager: contact.Manager{Port: api.PortControl, Handshake: handshake},
		Server:  contact.Server{Port: m.port, Source: m.data.source},
		Clock:   clock.Boot{}, Changed: func() { m.reporter.Send() }, Log: m.log.WithName("contact"),
	}
}
