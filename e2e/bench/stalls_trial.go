package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/steal"
)

// stallWriteEvery leaves CPU for the servers of four Clusters.
const stallWriteEvery = 50 * time.Millisecond

// trial is one run of a way of -stalls on one Cluster.
type trial struct {
	way stallWay
	of  stallSide
	key client.ObjectKey
	run int

	b      *bench
	outage *nodeOutage
	side   *side
	w      *writers
	// primary, its volume and replicas are those before the fault.
	primary  string
	volume   types.UID
	replicas []string
	// repairs undo the preparation and the fault.
	repairs []func(context.Context) error

	// begin is zero until the fault is injected.
	begin     time.Time
	result    result
	recovered bool
	err       error
}

// prepare places the primary and starts the writer.
func (t *trial) prepare(ctx context.Context) (err error) {
	if t.outage != nil {
		if err := t.moveTo(ctx, t.outage.node); err != nil {
			return err
		}
	}
	if t.side, err = t.b.sideOf(ctx, t.of.name, t.key); err != nil {
		return err
	}
	if t.primary, err = t.side.primary(ctx); err != nil {
		return err
	}
	t.replicas = slices.DeleteFunc(slices.Clone(t.side.instances), func(name string) bool { return name == t.primary })
	if t.volume, err = t.b.e.ClaimUID(ctx, podKey(t.primary)); err != nil {
		return err
	}
	if err := t.startWriter(ctx); err != nil || t.way.prepare == nil {
		return err
	}
	if err := t.way.prepare(t, ctx); err != nil {
		return err
	}
	// The pause that a huge commit itself causes is not the switchover's.
	return t.w.awaitWrites(ctx, time.Now())
}

func (t *trial) moveTo(ctx context.Context, node string) error {
	pods, err := t.b.e.Pods(ctx, t.key)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.Spec.NodeName == node })
	if i < 0 {
		return fmt.Errorf("%s has no instance on %s: use a lab of three nodes", t.key.Name, node)
	}
	_, err = t.b.e.Plugin(ctx, namespace, "promote", t.key.Name, pods[i].Name, "--wait")
	return err
}

// bypassDNS saves the lookups of the writers' connection attempts, which would compete with the failovers for CPU.
func (t *trial) bypassDNS(ctx context.Context) error {
	service := &corev1.Service{}
	if err := t.b.e.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: t.side.service}, service); err != nil {
		return err
	}
	addresses := map[string]string{service.Name: service.Spec.ClusterIP}
	t.side.db.Resolve = func(host string) string { return addresses[host] }
	return nil
}

func (t *trial) startWriter(ctx context.Context) error {
	if err := t.bypassDNS(ctx); err != nil {
		return err
	}
	running, cancel := context.WithCancel(ctx)
	a := &application{table: "service", ledger: framework.NewLedger(), every: stallWriteEvery}
	t.w = &writers{service: a, cancel: cancel}
	err := makeTables(ctx, t.side, t.w.applications())
	if err == nil {
		err = a.open(running, t.side.db.Open, t.side.service, nil)
	}
	// A primary that stays answers or resets the writer's connection, so the writer's timeouts add nothing.
	if err == nil && !t.way.keepsPrimary {
		err = a.openHedge(running, t.side.db.Open, t.side.service, nil)
	}
	if err != nil {
		return err
	}
	return t.w.awaitCalm(ctx)
}

// disturb injects the fault, and waits until writes resume while it lasts.
func (t *trial) disturb(ctx context.Context) error {
	if prepared := t.err == nil; !prepared {
		return nil
	}
	before, err := steal.Read()
	if err != nil {
		return err
	}
	begin := time.Now()
	if err := t.way.inject(t, ctx); err != nil {
		return err
	}
	t.begin = begin
	// Polling the API server while writes are stopped would slow the failover down.
	if err = t.w.awaitWrites(ctx, time.Now().Add(time.Second)); err == nil && !t.way.keepsPrimary {
		_, err = t.b.e.AwaitPrimary(ctx, t.key, t.primary, calmWithin)
	}
	if err == nil {
		err = t.w.awaitWrites(ctx, time.Now().Add(time.Second)) // an earlier answer may be from before the fault
	}
	after, statErr := steal.Read()
	t.result.steal = after.StealSince(before)
	return errors.Join(err, statErr)
}

// finish repairs the fault, even after an interrupt. It then waits for the Cluster, and checks its data.
func (t *trial) finish(ctx context.Context) (err error) {
	for _, repair := range t.repairs {
		err = errors.Join(err, repair(context.WithoutCancel(ctx)))
	}
	if t.w == nil {
		return err
	}
	repaired := time.Now()
	unhealthy := t.side.settle(ctx)
	if unhealthy == nil {
		unhealthy = t.w.awaitCalmSince(ctx, repaired)
	}
	t.result.since, t.result.service = t.w.service.ledger.Pause(t.begin, time.Now())
	t.w.stop()
	if unhealthy == nil {
		t.result.lost, t.result.rejoin, unhealthy = t.b.checkRejoin(ctx, t.side, t.w, t.primary, t.volume)
	}
	t.recovered = unhealthy == nil
	return errors.Join(err, unhealthy)
}

// record stores the result if the fault was injected, so that continuing the results cannot hide a failure.
func (t *trial) record(results *table) (err error) {
	r := t.result
	if t.err != nil {
		r.rejoin, err = failed, fmt.Errorf("%s, %s, run %d: %w", t.of.name, t.way.name, t.run, t.err)
		t.b.say("%v", err)
	}
	if t.begin.IsZero() {
		return err
	}
	t.b.say("%-10s %-12s run %d: %s from %s%s, %s %s, steal %.0f%%", t.way.name, t.of.name, t.run,
		seconds(r.service), r.since.UTC().Format("15:04:05.0"), lostFigure(r), t.primary, r.rejoin, 100*r.steal)
	return errors.Join(err, results.add(stallKey(t.way.name), t.of.name, r))
}
