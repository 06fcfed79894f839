package main

import (
	"context"
	"fmt"
	"log"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
)

const (
	// singles is how many single failovers make one median.
	singles = 3
	// aftermath is the pause after the loss of a node, in which the operator records its effects.
	aftermath = 10 * time.Second
)

// faults are the times until lost primaries are replaced.
type faults struct {
	options
	// single is one failover, node the last failover of a lost node, and besideHung one failover while all instances of
	// other Clusters hang. Each has a time for every fencing method.
	single, node, besideHung []time.Duration
	// peak is the operator's largest resident set size, in bytes.
	peak float64
}

// clustersForFaults is how many Clusters measureFaults needs. Each has at most one fault.
func (o options) clustersForFaults() int {
	methods, each := len(o.fencings), singles+o.primaries
	if o.hung > 0 {
		each += singles + (o.hung+methods-1)/methods
	}
	return methods * each
}

func (b *bench) measureFaults(ctx context.Context) (f *faults, err error) {
	if needed := b.clustersForFaults(); b.clusters < needed {
		return nil, fmt.Errorf("the faults need %d Clusters, but the host holds %d: lower -primaries and -hung", needed, b.clusters)
	}
	f = &faults{options: b.options, node: make([]time.Duration, len(b.fencings))}
	if f.single, err = b.singleFailovers(ctx); err != nil {
		return nil, err
	}
	for fencing := range b.fencings {
		if f.node[fencing], err = b.failOver(ctx, fencing, b.primaries); err != nil {
			return nil, err
		}
		clock.Sleep(ctx, aftermath)
	}
	if b.hung > 0 {
		if f.besideHung, err = b.failoversBesideHung(ctx); err != nil {
			return nil, err
		}
	}
	_, f.peak, err = b.process.memory()
	return f, err
}

func (b *bench) failoversBesideHung(ctx context.Context) ([]time.Duration, error) {
	log.Printf("all instances of %d Clusters hang", b.hung)
	for n := range b.hung {
		for _, instance := range b.take(n % len(b.fencings)).Status.InstanceNames {
			if err := b.fleet.Lose(instance); err != nil {
				return nil, err
			}
		}
	}
	clock.Sleep(ctx, api.PrimaryLeaseTTL)
	return b.singleFailovers(ctx)
}

func (b *bench) singleFailovers(ctx context.Context) (medians []time.Duration, err error) {
	for fencing := range b.fencings {
		times := make([]time.Duration, singles)
		for n := range times {
			if times[n], err = b.failOver(ctx, fencing, 1); err != nil {
				return medians, err
			}
		}
		medians = append(medians, median(times))
	}
	return medians, nil
}

// take returns a Cluster that has had no fault.
func (b *bench) take(fencing int) *api.Cluster {
	n := b.used[fencing]*len(b.fencings) + fencing
	b.used[fencing]++
	return b.fleet.Cluster(clusterName(n))
}

// failOver loses primaries at the same moment, and returns the time until the last of their Clusters serves again.
func (b *bench) failOver(ctx context.Context, fencing, count int) (time.Duration, error) {
	before, err := measureWork()
	if err != nil {
		return 0, err
	}
	began := time.Now()
	var down []string
	for range count {
		c := b.take(fencing)
		if err := b.fleet.Lose(c.Status.CurrentPrimary); err != nil {
			return 0, err
		}
		down = append(down, c.Name)
	}
	err = wait.PollUntilContextTimeout(ctx, 20*time.Millisecond, 3*time.Minute, false, func(ctx context.Context) (bool, error) {
		down = slices.DeleteFunc(down, func(name string) bool { return b.fleet.Serves(ctx, name) })
		return len(down) == 0, nil
	})
	if err != nil {
		return 0, fmt.Errorf("waiting for the failover of %v (the logs are in %s): %w", down, b.out, err)
	}
	took := time.Since(began)
	after, err := measureWork()
	log.Printf("fencing %s: %d replaced in %.1f s; CPU time: %s", b.fencings[fencing], count, took.Seconds(), after.since(before))
	return took, err
}
