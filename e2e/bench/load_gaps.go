package main

import (
	"context"
	"fmt"
	"time"

	"cnmsql.co/operator/e2e/bench/internal/report"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/sysbench"
)

const (
	// behindBy is the lag of the target in report.SwitchoverBehind.
	behindBy = 15 * time.Second
	// probeEvery is the writer's pause beside sysbench. At writeEvery it would add much to the load.
	probeEvery       = 20 * time.Millisecond
	switchoverWithin = 90 * time.Second
)

// change disturbs the primary. For a switchover, it returns when the other instance has the role.
type change func(ctx context.Context, primary, other string) error

// gapCase is a change of primary at a share of the peak rate; 0 is without sysbench.
type gapCase struct {
	measure report.Measure
	wanted  bool
	share   float64
	change  change
}

func (l *loadBench) measureSwitchovers(ctx context.Context, setup report.Setup) error {
	return l.measureGaps(ctx, setup, []gapCase{
		{report.Switchover, l.wants(partSwitchover, partBehind), 0, l.switchOver},
		{report.SwitchoverLoaded, l.wants(partSwitchover), l.share, l.switchOver},
		{report.SwitchoverBehind, l.wants(partBehind), l.behindShare, l.switchOverBehind},
	})
}

func (l *loadBench) measureKills(ctx context.Context, setup report.Setup) error {
	kill := func(ctx context.Context, primary, _ string) error { return l.b.killServer(ctx, primary) }
	return l.measureGaps(ctx, setup, []gapCase{
		{report.Kill, l.wants(partKill), 0, kill},
		{report.KillLoaded, l.wants(partKill), l.share, kill},
	})
}

func (l *loadBench) measureGaps(ctx context.Context, setup report.Setup, cases []gapCase) (err error) {
	for range l.gaps {
		for _, c := range cases {
			if !c.wanted {
				continue
			}
			if err := l.settle(ctx); err != nil {
				return fmt.Errorf("before the %s: %w", c.measure, err)
			}
			rate := 0
			if c.share > 0 {
				if rate, err = l.shareOfPeak(ctx, setup, c.share); err != nil {
					return err
				}
			}
			l.record(ctx, report.Cell{Setup: setup, Measure: c.measure, Side: report.Ours}, func() (report.Run, error) {
				return withSteal(func() (report.Run, error) { return l.gap(ctx, rate, c.change) })
			})
		}
	}
	return nil
}

// settle waits until the Cluster has recovered from the last change. It re-clones a diverged former primary.
func (l *loadBench) settle(ctx context.Context) error {
	// A switchover that timed out completes once the load has stopped.
	err := framework.Await(ctx, "the last switchover to end", calmWithin, func(ctx context.Context) (bool, string, error) {
		c, err := l.b.e.Cluster(ctx, loadKey)
		if err != nil {
			return false, "", err
		}
		return c.Status.TargetPrimary == "" || c.Status.TargetPrimary == c.Status.CurrentPrimary, framework.Describe(c), nil
	})
	if err != nil {
		return err
	}
	if err := l.b.settleCluster(ctx, loadKey); err != nil {
		return err
	}
	return l.ours.drain(ctx)
}

// gap measures the longest pause of a writer through the Service during a change, with sysbench at a rate unless that
// is 0. It fails if the primary lacks an acknowledged write afterwards.
func (l *loadBench) gap(ctx context.Context, rate int, change change) (r report.Run, err error) {
	s := l.ours
	primary, err := s.primary(ctx)
	if err != nil {
		return r, err
	}
	replicas, err := s.replicas(ctx)
	if err != nil {
		return r, err
	}
	routed := &side{db: s.db, service: s.service}
	w, err := startProbe(ctx, routed, rate > 0)
	if err != nil {
		return r, err
	}
	defer w.stop()
	if rate > 0 {
		load := s.client.Start(ctx, sysbench.Load{Workload: sysbench.WriteOnly, Threads: loadThreads, Rate: rate}, w.service.ledger.Acked)
		defer load.Stop()
		r.Offered = float64(rate)
		if r.Rate, err = load.AwaitRate(ctx, l.seconds, time.Duration(l.seconds)*time.Second+time.Minute); err != nil {
			return r, err
		}
	} else if err := w.awaitCalm(ctx); err != nil {
		return r, err
	}
	begin := time.Now()
	if err := change(ctx, primary, replicas[0]); err != nil {
		return r, err
	}
	if err := w.awaitCalm(ctx); err != nil {
		return r, err
	}
	r.Gap = w.service.ledger.Gap(begin, time.Now())
	w.stop()
	if now, err := s.primary(ctx); err == nil && now == primary {
		r.Note = "the server restarted and stayed the primary"
	}
	lost, err := w.service.missing(ctx, routed, s.service, 10*time.Second)
	if err == nil && lost > 0 {
		err = fmt.Errorf("%d acknowledged writes are LOST", lost)
	}
	return r, err
}

// startProbe starts the writer through the Service alone. The direct writers would double the load.
func startProbe(ctx context.Context, s *side, loaded bool) (*writers, error) {
	probe := &application{table: "service", ledger: framework.NewLedger()}
	if loaded {
		probe.every = probeEvery
	}
	if err := makeTables(ctx, s, []*application{probe}); err != nil {
		return nil, err
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	if err := probe.open(running, s.db.Open, s.service, nil); err != nil {
		cancel()
		return nil, err
	}
	return &writers{service: probe, cancel: cancel}, nil
}

func (l *loadBench) switchOver(ctx context.Context, _, other string) error {
	if err := l.promote(ctx, other); err != nil {
		return err
	}
	return l.awaitPromoted(ctx, other)
}

func (l *loadBench) switchOverBehind(ctx context.Context, _, other string) error {
	if err := l.ours.holdBack(ctx, other, behindBy, func() error { return l.promote(ctx, other) }); err != nil {
		return err
	}
	return l.awaitPromoted(ctx, other)
}

func (l *loadBench) promote(ctx context.Context, instance string) error {
	_, err := l.b.e.Plugin(ctx, namespace, "promote", clusterName, instance)
	return err
}

func (l *loadBench) awaitPromoted(ctx context.Context, instance string) error {
	return framework.Await(ctx, "the switchover to "+instance, switchoverWithin, func(ctx context.Context) (bool, string, error) {
		c, err := l.b.e.Cluster(ctx, loadKey)
		if err != nil {
			return false, "", err
		}
		return c.Status.CurrentPrimary == instance, framework.Describe(c), nil
	})
}
