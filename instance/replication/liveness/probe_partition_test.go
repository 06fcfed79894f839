package liveness

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// servers are the primary's port, and one for all replicas.
type servers struct {
	*port
	replicas *port
}

func (s servers) Dial(ctx context.Context, instance string, address netip.Addr) (net.Conn, error) {
	if instance == "demo-1" {
		return s.port.Dial(ctx, instance, address)
	}
	return s.replicas.Dial(ctx, instance, address)
}

func TestOnlyLostPacketsAreAPartition(t *testing.T) {
	for name, tc := range map[string]struct {
		heardAgo          time.Duration
		primary, replicas behavior
		partitioned       bool
		reaches           []string
	}{
		"replication works":          {time.Second, dropping, working, false, nil},
		"the primary is busy":        {time.Minute, hanging, working, false, nil},
		"the primary restarts":       {time.Minute, refusing, working, false, nil},
		"the primary is partitioned": {time.Minute, dropping, working, true, []string{"demo-3"}},
		"this one is partitioned":    {time.Minute, dropping, dropping, true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			setup := func(w *world) {
				w.cluster.Spec.FailoverPolicy, w.cluster.Status.InstanceNames = nil, []string{"demo-1", "demo-2", "demo-3"}
				w.set(working, tc.primary)
			}
			inWorld(t, setup, func(t *testing.T, w *world) {
				o := w.probe.o
				o.Server = servers{&w.server, &port{w: w, behavior: tc.replicas}}
				channel := &protocol.Replication{SourceHost: api.InstanceHost("ns", "demo-1"), Connected: true, HeartbeatAgeMillis: tc.heardAgo.Milliseconds()}
				p := NewPartitionProbe(o, func() protocol.Report { return protocol.Report{MySQL: &protocol.MySQL{Replication: channel}} })
				go func() { _ = p.Run(t.Context()) }()
				if w.pass(4 * time.Second); p.Report() != nil {
					t.Fatal("a brief loss is reported")
				}
				w.pass(4 * time.Second)
				if got := p.Report(); (got != nil) != tc.partitioned || got != nil && !slices.Equal(got.Reaches, tc.reaches) {
					t.Fatalf("%+v", got)
				}
				w.set(working, working)
				if w.pass(3 * time.Second); p.Report() != nil {
					t.Error("the report outlasts the partition")
				}
			})
		})
	}
}
