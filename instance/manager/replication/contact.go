package replication

import (
	"context"
	"net"
	"net/netip"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/liveness"
	"cnmsql.co/operator/internal/clock"
)

// newProbe returns the probe of the primary, whose pings carry the grants.
func (o *Options) newProbe(grantor *liveness.Grantor) *liveness.Probe {
	options := o.ContactOptions()
	options.Manager = liveness.Manager{Port: api.PortControl, Handshake: o.handshake, Grantor: grantor}
	options.Withheld = grantor.Withheld
	return liveness.NewProbe(options)
}

func (o *Options) handshake(ctx context.Context, instance string, conn net.Conn) (net.Conn, error) {
	return o.Control.Certificates.Handshake(ctx, conn, api.InstanceHost(o.Namespace, instance))
}

// ContactOptions configures a probe of another instance.
func (o *Options) ContactOptions() liveness.ProbeOptions {
	return liveness.ProbeOptions{
		Instance: o.Instance, Cluster: o.Cluster,
		Resolve: func(ctx context.Context, instance string) ([]netip.Addr, error) {
			return o.Control.Resolver.Resolve(ctx, api.InstanceHost(o.Namespace, instance))
		},
		Manager: liveness.Manager{Port: api.PortControl, Handshake: o.handshake},
		Server:  liveness.Server{Port: o.Port, Source: o.Credentials.Source},
		Clock:   clock.Boot{}, Changed: o.Reports.Send, Log: o.Log.WithName("contact"),
	}
}
