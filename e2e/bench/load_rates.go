package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/bench/internal/report"
	"cnmsql.co/operator/e2e/framework"
)

// quietFor follows each run at full speed, so that its last upload and page flushes miss the next one.
const quietFor = time.Second

// measureRates measures the commit rates and the lag on one disk.
func (l *loadBench) measureRates(ctx context.Context, setup report.Setup) error {
	both := slices.DeleteFunc([]*subject{l.ours, l.plain}, func(s *subject) bool { return s == nil })
	if l.wants(partThroughput) {
		l.compareRates(ctx, setup)
	}
	for _, s := range both {
		if s == l.ours && !l.wants(partLag) || s == l.plain && !l.wants(partExtras) {
			continue
		}
		rate, err := l.shareOfPeak(ctx, setup, l.share)
		if err != nil {
			return err
		}
		l.record(ctx, report.Cell{Setup: setup, Measure: report.Lag, Side: s.side}, func() (report.Run, error) {
			return s.lag(ctx, rate, 2*l.seconds)
		})
	}
	return nil
}

// rateSide is one side of a comparison of commit rates. configure, if set, precedes each of its runs.
type rateSide struct {
	servers   *subject
	name      report.Side
	configure func(context.Context) error
}

// compareRates runs the sides in turn, and reverses their order after each round.
func (l *loadBench) compareRates(ctx context.Context, setup report.Setup) {
	order := append(l.durableSides(), rateSide{servers: l.ours, name: report.Ours})
	if l.plain != nil {
		order = append(order, rateSide{servers: l.plain, name: report.Plain})
	}
	for _, workload := range l.workloads {
		for range l.repeats {
			for _, s := range order {
				cell := report.Cell{Setup: setup, Measure: report.Measure(workload), Side: s.name}
				if s.configure != nil {
					if err := s.configure(ctx); err != nil {
						l.record(ctx, cell, func() (report.Run, error) { return report.Run{}, err })
						continue
					}
				}
				l.recordRate(ctx, s.servers, cell)
			}
			slices.Reverse(order)
		}
	}
}

func (l *loadBench) recordRate(ctx context.Context, s *subject, cell report.Cell) {
	l.record(ctx, cell, func() (report.Run, error) {
		r, err := s.commitRate(ctx, cell.Measure, l.rateSeconds)
		return r, cmp.Or(err, wait(ctx, quietFor))
	})
}

// shareOfPeak is a rate for sysbench. It measures the peak if the part throughput has not.
func (l *loadBench) shareOfPeak(ctx context.Context, setup report.Setup, share float64) (int, error) {
	if l.log.runs.Peak(setup) == 0 {
		l.recordRate(ctx, l.ours, report.Cell{Setup: setup, Measure: report.WriteOnly, Side: report.Ours})
	}
	peak := l.log.runs.Peak(setup)
	if peak == 0 {
		return 0, errors.New("the peak rate is unknown, so the runs under load are skipped")
	}
	return max(1, int(share*peak)), nil
}

// measureEveryEvent runs once on each disk with relayLogFlush everyEvent. It returns an error only if the Cluster does
// not return to its own setting.
func (l *loadBench) measureEveryEvent(ctx context.Context) error {
	c, err := l.b.e.Cluster(ctx, loadKey)
	if err != nil {
		return err
	}
	stored := cmp.Or(c.Spec.MySQL.SemiSync.RelayLogFlush, api.FlushEveryEvent)
	changed := l.setRelayLogFlush(ctx, api.FlushEveryEvent)
	l.onEachDisk(ctx, func(ctx context.Context, setup report.Setup) error {
		if changed == nil {
			l.recordRate(ctx, l.ours, report.Cell{Setup: setup, Measure: report.WriteOnly, Side: report.EveryEvent})
		}
		return changed
	})
	return l.setRelayLogFlush(ctx, stored)
}

// setRelayLogFlush returns when the setting is in effect on the replicas.
func (l *loadBench) setRelayLogFlush(ctx context.Context, flush api.RelayLogFlush) error {
	l.b.say("setting relayLogFlush to %s", flush)
	c, err := l.b.e.Cluster(ctx, loadKey)
	if err != nil {
		return err
	}
	patch := fmt.Appendf(nil, `{"spec":{"mysql":{"semiSync":{"relayLogFlush":%q}}}}`, flush)
	if err := l.b.e.Client.Patch(ctx, c, client.RawPatch("application/merge-patch+json", patch)); err != nil {
		return fmt.Errorf("setting relayLogFlush: %w", err)
	}
	servers, err := l.ours.connect(ctx)
	if err != nil {
		return err
	}
	defer servers.close()
	err = framework.Await(ctx, "relayLogFlush "+string(flush)+" on the replicas", calmWithin, func(ctx context.Context) (bool, string, error) {
		for _, db := range servers.replicas {
			n, err := query[int](ctx, db, "SELECT @@GLOBAL.sync_relay_log")
			if err != nil || (n == 1) != (flush == api.FlushEveryEvent) {
				return false, fmt.Sprintf("sync_relay_log is %d", n), err
			}
		}
		return true, "", nil
	})
	if err != nil {
		return err
	}
	return l.b.e.AwaitReady(ctx, loadKey, readyWithin, nil)
}
