package replication

import (
	"context"
	"path/filepath"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/monitoring/lag"
	"cnmsql.co/operator/instance/replication"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// lagMeter provides Report.Heartbeat.
type lagMeter interface {
	Run(ctx context.Context) error
	Wake()
	State() *protocol.Heartbeat
}

// newLagMeter uses the heartbeat table if the flavor can keep its writes apart from other transactions.
func (o *Options) newLagMeter() lagMeter {
	log := o.Log.WithName("heartbeat")
	sampling := lag.Options{
		Cluster: o.Cluster, Report: o.Reports.Report, Peers: o.Control.Peers,
		File: filepath.Join(o.Layout.State, "lag.json"), Clock: clock.Boot{}, Log: log,
	}
	if !o.Server.SQL.Dialect().Stamps {
		sampling.Locked = func(ctx context.Context) bool {
			l, err := o.Server.SQL.Locks(ctx)
			return err == nil && l.Global
		}
		return lag.New(sampling)
	}
	sampling.Cluster = func() *api.Cluster {
		if c := o.Cluster(); samplesLag(c, time.Now()) {
			return c
		}
		return nil
	}
	return tableOrSamples{
		cluster: o.Cluster, samples: lag.New(sampling),
		table: replication.NewHeartbeat(replication.HeartbeatOptions{
			Server: o.Server.SQL, Cluster: o.Cluster, Report: o.Reports.Report, Clock: clock.Boot{}, Log: log,
		}),
	}
}

// samplesAfterPromotion is how long sampling continues in a promoted Cluster, until its first heartbeats have replicated.
const samplesAfterPromotion = time.Minute

func samplesLag(c *api.Cluster, now time.Time) bool {
	if c == nil || c.Status.Replica == nil {
		return false
	}
	since := c.Status.Replica.Since
	return c.Status.ReadOnly() || since != nil && now.Sub(since.Time) < samplesAfterPromotion
}

// tableOrSamples uses the heartbeat table, except in a replica cluster, whose primary writes nothing.
type tableOrSamples struct {
	cluster        func() *api.Cluster
	table, samples lagMeter
}

// Run implements lagMeter.
func (t tableOrSamples) Run(ctx context.Context) error {
	return subsystem.RunAll(ctx, t.table.Run, t.samples.Run)
}

// Wake implements lagMeter.
func (t tableOrSamples) Wake() {
	t.table.Wake()
	t.samples.Wake()
}

// State implements lagMeter. Neither measurement is less than the true lag, so the smaller one is the better one.
func (t tableOrSamples) State() *protocol.Heartbeat {
	table, sampled := t.table.State(), t.samples.State()
	if table == nil || sampled == nil {
		return table
	}
	if c := t.cluster(); c != nil && c.Status.ReadOnly() {
		return sampled
	}
	if sampled.LagMillis != nil && (table.LagMillis == nil || *sampled.LagMillis < *table.LagMillis) {
		table.LagMillis = sampled.LagMillis
	}
	return table
}
