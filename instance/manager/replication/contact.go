package replication

import (
	"context"
	"net"
	"net/netip"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/liveness"
	"cnmsql.co/operator/internal/clock"
)

// ContactOptions configures the probe of the primary.
func (o *Options) ContactOptions() liveness.ProbeOptions {
	handshake := func(ctx context.Context, instance string, conn net.Conn) (net.Conn, error) {
		return o.Control.Certificates.Handshake(ctx, conn, api.InstanceHost(o.Namespace, instance))
	}
	return liveness.ProbeOptions{
		Instance: o.Instance, Cluster: o.Cluster,
		Resolve: func(ctx context.Context, instance string) ([]netip.Addr, error) {
			return o.Control.Resolver.Resolve(ctx, api.InstanceHost(o.Namespace, instance))
		},
		Manager: liveness.Manager{Port: api.PortControl, Handshake: handshake},
		Server:  liveness.Server{Port: o.Port, Source: o.Credentials.Source},
		Clock:   clock.Boot{}, Changed: o.Reports.Send, Log: o.Log.WithName("contact"),
	}
}
