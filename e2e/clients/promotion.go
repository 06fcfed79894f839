package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"cnmsql.co/operator/e2e/framework"
)

const probeEvery = 20 * time.Millisecond

// promotion is the first write that an instance acknowledged after a fault.
type promotion struct {
	instance  string
	fault, at time.Time
}

// observePromotion injects a fault, and writes to every instance until one accepts. It uses Pod IPs, so it depends on
// neither the sidecar, a Service nor the Cluster's status.
func (b *bench) observePromotion(ctx context.Context, p placement, inject func(placement) error) (promotion, error) {
	if err := b.e.AwaitAckers(ctx, cluster, readyWithin); err != nil {
		return promotion{}, err
	}
	pods, err := b.e.Pods(ctx, cluster)
	if err != nil {
		return promotion{}, err
	}
	addresses := map[string]string{}
	for _, pod := range pods {
		addresses[pod.Name] = pod.Status.PodIP
	}
	direct := *b.db
	direct.Resolve = func(host string) string { return addresses[host] }

	var probes sync.WaitGroup
	defer probes.Wait()
	ctx, cancel := context.WithTimeout(ctx, writeWithin)
	defer cancel()
	type outcome struct {
		promotion
		err error
	}
	fault, outcomes := time.Now(), make(chan outcome, len(pods))
	probe := func(instance string) {
		probes.Go(func() {
			at, err := firstWrite(ctx, &direct, instance)
			outcomes <- outcome{promotion{instance, fault, at}, err}
		})
	}
	for instance := range addresses {
		if instance != p.primary {
			probe(instance)
		}
	}
	if err := inject(p); err != nil {
		return promotion{}, err
	}
	probe(p.primary) // a server that restarts before the election stays the primary
	first := <-outcomes
	return first.promotion, first.err
}

func firstWrite(ctx context.Context, d *framework.Database, instance string) (time.Time, error) {
	db, err := d.Open(instance)
	if err != nil {
		return time.Time{}, err
	}
	defer db.Close()
	for {
		_, err := db.ExecContext(ctx, "INSERT INTO writes (client, id) VALUES ('probe', 0)")
		if err == nil {
			return time.Now(), nil
		}
		select {
		case <-ctx.Done():
			return time.Time{}, fmt.Errorf("no instance became writable; %s: %w", instance, err)
		case <-time.After(probeEvery):
		}
	}
}
