package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/prometheus/procfs"
	"k8s.io/apimachinery/pkg/util/wait"

	"cnmsql.co/operator/internal/clock"
)

// cost is what the operator needs for a healthy fleet.
type cost struct {
	clusters int
	startUp  time.Duration
	// rss is the median, peak includes the start-up, and live is the reachable heap and the stacks. All are in bytes.
	rss, peak, live float64
	// cores is the operator's CPU use, and requests its API requests a second.
	cores, requests float64
	// busy and steal are shares of the host's CPU time.
	busy, steal float64
}

// measureCost restarts the operator, and then observes it.
func (b *bench) measureCost(ctx context.Context) (c cost, err error) {
	c.clusters = b.clusters
	if c.startUp, err = b.restart(ctx); err != nil {
		return c, err
	}
	before, err := b.counters(ctx)
	if err != nil {
		return c, err
	}
	var samples []float64
	for len(samples) == 0 || time.Since(before.at) < b.window && clock.Sleep(ctx, time.Second) {
		if c.rss, c.peak, err = b.process.memory(); err != nil {
			return c, err
		}
		samples = append(samples, c.rss)
	}
	after, err := b.counters(ctx)
	if err != nil {
		return c, err
	}
	rate := func(name string) float64 {
		return (after.sum(name) - before.sum(name)) / after.at.Sub(before.at).Seconds()
	}
	c.rss, c.live = median(samples), after.sum("go_gc_heap_live_bytes")+after.sum("go_memstats_stack_inuse_bytes")
	c.cores, c.requests = rate("process_cpu_seconds_total"), rate("rest_client_requests_total")
	total := cpuTime(after.host) - cpuTime(before.host)
	c.busy, c.steal = busyShare(before.host, after.host), (after.host.Steal-before.host.Steal)/total
	heap := filepath.Join(b.out, fmt.Sprintf("heap-%d.pprof", b.clusters))
	return c, errors.Join(b.process.saveProfile(ctx, "heap?gc=1", heap), b.awaitReady(ctx, b.clusters), b.checkConditionsStayed())
}

// checkConditionsStayed fails if the restarted operator has reported a problem in a healthy Cluster, however briefly.
// The newest Clusters may have been settling.
func (b *bench) checkConditionsStayed() error {
	for n := range b.clusters - starting {
		for _, c := range b.fleet.Cluster(clusterName(n)).Status.Conditions {
			if c.LastTransitionTime.After(b.process.started) {
				return fmt.Errorf("the condition %s of %s changed without a fault (the logs are in %s)", c.Type, clusterName(n), b.out)
			}
		}
	}
	return nil
}

// restart returns the time until a new operator has found every Cluster Ready, and has no work queued.
func (b *bench) restart(ctx context.Context) (took time.Duration, err error) {
	if err := b.startOperator(ctx); err != nil {
		return 0, err
	}
	err = wait.PollUntilContextTimeout(ctx, time.Second, 5*time.Minute, false, func(ctx context.Context) (bool, error) {
		s, err := b.process.scrape(ctx)
		return err == nil && int(s.sum("cnmsql_cluster_ready")) == b.clusters && s.sum("workqueue_depth") == 0, nil
	})
	if err != nil {
		return 0, fmt.Errorf("waiting for the restarted operator (its log is in %s): %w", b.out, err)
	}
	return time.Since(b.process.started), nil
}

// counters are those of the operator and of the host at one moment.
type counters struct {
	scrape
	host procfs.CPUStat
	at   time.Time
}

func (b *bench) counters(ctx context.Context) (counters, error) {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return counters{}, err
	}
	host, hostErr := fs.Stat()
	s, err := b.process.scrape(ctx)
	return counters{s, host.CPUTotal, time.Now()}, errors.Join(hostErr, err)
}

func cpuTime(s procfs.CPUStat) float64 {
	return s.User + s.Nice + s.System + s.Idle + s.Iowait + s.IRQ + s.SoftIRQ + s.Steal
}

func median[T float64 | time.Duration](values []T) T {
	return slices.Sorted(slices.Values(values))[len(values)/2]
}
