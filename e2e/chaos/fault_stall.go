package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// wedge stops servers and never continues them. Their managers must restart them.
type wedge struct {
	s         *scene
	instances []string
}

func (w wedge) begin(ctx context.Context) (_ string, err error) {
	for _, name := range w.instances {
		_, signalErr := w.s.r.e.Lab.Signal(ctx, w.s.container(name), framework.Server, "STOP")
		err = errors.Join(err, signalErr)
	}
	return "", err
}

// heal only waits until the servers answer, because the status may not show the hang yet.
func (w wedge) heal(ctx context.Context) (string, error) {
	for _, name := range w.instances {
		db, err := w.s.r.db.Open(name)
		if err != nil {
			return "", err
		}
		err = framework.Await(ctx, "the restart of "+name, healWithin, func(ctx context.Context) (bool, string, error) {
			if c, err := w.s.r.e.Cluster(ctx, w.s.r.key); err == nil && slices.Contains(c.Status.DivergedInstances, name) {
				return true, "", nil // it has restarted, and refuses clients
			}
			return true, "", db.PingContext(ctx)
		})
		if err := errors.Join(err, db.Close()); err != nil {
			return "", err
		}
	}
	return "restarted " + seconds(time.Since(w.s.began)) + " into the round", nil
}

// disturbVolume freezes or fills a CSI volume.
type disturbVolume struct {
	lab    framework.Lab
	volume framework.Volume
	fault  framework.VolumeFault
	repair func() error
}

func (d *disturbVolume) begin(ctx context.Context) (_ string, err error) {
	d.repair, err = d.lab.DisturbVolume(ctx, d.volume, d.fault)
	return "", err
}

func (d *disturbVolume) heal(context.Context) (string, error) {
	if d.repair == nil {
		return "", nil
	}
	return "", d.repair()
}

// flushStatus runs a statement on each replica that can get a GTID there, and changes no data.
type flushStatus struct{ s *scene }

func (f flushStatus) begin(ctx context.Context) (_ string, err error) {
	r := f.s.r
	for _, name := range f.s.replicas {
		err = errors.Join(err, r.e.SQL(ctx, client.ObjectKey{Namespace: r.key.Namespace, Name: name}, r.key.Name, "FLUSH STATUS"))
	}
	return "", err
}
func (flushStatus) heal(context.Context) (string, error) { return "", nil }

// slowSwitchover requests a switchover just as the replicas begin to apply a slow statement.
type slowSwitchover struct{ switchover }

func (s slowSwitchover) begin(ctx context.Context) (string, error) {
	took, err := s.r.db.SlowAlter(ctx, 10*time.Second)
	if err != nil {
		return "", err
	}
	return "after an ALTER TABLE of " + seconds(took), s.ask(ctx, s.to)
}
