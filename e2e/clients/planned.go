package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/clients/internal/fleet"
	"cnmsql.co/operator/e2e/framework"
)

// maxPauseRatio is the target for the pause behind the sidecar, relative to the gap through -rw.
const maxPauseRatio = 0.6

// event is a planned change of the primary.
type event struct {
	name  string
	count int
	cause func(context.Context, *api.Cluster) error
}

// series is what one client saw of the events of one kind.
type series struct {
	client string
	pauses []time.Duration
	errors int
}

// planned compares the drivers behind the sidecar with one client through -rw. Five more would slow a small host.
func (b *bench) planned(ctx context.Context, r *report) error {
	return b.withSidecar(ctx, func(s sidecar) error {
		o := b.options
		o.Run, o.Enter, o.Only, o.Settings = "planned-rw", s.enter, "go", []fleet.Settings{fleet.Defaults}
		return b.withClients(ctx, o, func(service fleet.Fleet) error {
			return b.withClients(ctx, b.behind(s, "planned"), func(proxied fleet.Fleet) error {
				return b.runEvents(ctx, r, slices.Concat(service, proxied))
			})
		})
	})
}

// runEvents takes the client through -rw first.
func (b *bench) runEvents(ctx context.Context, r *report, clients fleet.Fleet) error {
	r.header("event", "client", "errors", "median pause", "longest pause")
	counted := make([]int, len(clients)) // an error between two events counts towards the next
	for _, e := range []event{{"switchover", b.switchovers, b.switchOver}, {"eviction", 1, b.evict}, {"rollout", 1, b.rollOut}} {
		seen := make([]series, len(clients))
		for n := 1; n <= e.count; n++ {
			begin := time.Now()
			if err := b.runEvent(ctx, e, clients); err != nil {
				return fmt.Errorf("%s %d: %w", e.name, n, err)
			}
			text := ""
			for i, c := range clients {
				pause, failed := c.Downtime(begin).Gap, c.Downtime(time.Time{}).Errors-counted[i]
				counted[i] += failed
				seen[i] = series{c.Driver(), append(seen[i].pauses, pause), seen[i].errors + failed}
				text += fmt.Sprintf(" %s %.2f s (%d)", c.Program, pause.Seconds(), failed)
			}
			b.say("    %s %d, pause (errors): -rw%s", e.name, n, text)
		}
		r.comparePauses(fmt.Sprintf("%d × %s", e.count, e.name), seen[0], seen[1:])
	}
	return nil
}

func (b *bench) runEvent(ctx context.Context, e event, clients fleet.Fleet) error {
	c, err := b.e.Cluster(ctx, cluster)
	if err != nil {
		return err
	}
	if err := e.cause(ctx, c); err != nil {
		return err
	}
	if err := b.e.AwaitUnharmed(ctx, cluster, readyWithin, nil); err != nil {
		return err
	}
	if err := b.e.AwaitAckers(ctx, cluster, readyWithin); err != nil {
		return err
	}
	return awaitWriting(ctx, clients, time.Now())
}

func (r *report) comparePauses(event string, service series, proxied []series) {
	row := func(s series, path string) {
		r.line("| %s | %s: %s | %d | %.2f s | %.2f s |", event, path, s.client, s.errors, median(s.pauses).Seconds(), slices.Max(s.pauses).Seconds())
	}
	row(service, "-rw")
	failed, slowest := 0, time.Duration(0)
	for _, s := range proxied {
		row(s, "sidecar")
		failed, slowest = failed+s.errors, max(slowest, median(s.pauses))
	}
	ratio := slowest.Seconds() / median(service.pauses).Seconds()
	r.target(failed == 0, "%s: %d errors behind the sidecar (target: none)", event, failed)
	r.target(ratio <= maxPauseRatio, "%s: the slowest driver pauses for %.2f× the gap through -rw (target: at most %g×)", event, ratio, maxPauseRatio)
}

func (b *bench) switchOver(ctx context.Context, c *api.Cluster) error {
	names := c.Status.InstanceNames
	next := names[(slices.Index(names, c.Status.CurrentPrimary)+1)%len(names)]
	_, err := b.e.Plugin(ctx, cluster.Namespace, "promote", cluster.Name, next, "--wait")
	return err
}

// evict evicts the primary's Pod, and waits for its replacement.
func (b *bench) evict(ctx context.Context, c *api.Cluster) error {
	key, old := named(c.Status.CurrentPrimary), &corev1.Pod{}
	if err := b.e.Client.Get(ctx, key, old); err != nil {
		return fmt.Errorf("reading the primary's Pod: %w", err)
	}
	err := framework.Await(ctx, "the budget to allow the eviction", writeWithin, func(ctx context.Context) (bool, string, error) {
		err := b.e.Client.SubResource("eviction").Create(ctx, old, &policyv1.Eviction{})
		return err == nil, "", err
	})
	if err != nil {
		return err
	}
	return framework.Await(ctx, "a new Pod "+key.Name, readyWithin, func(ctx context.Context) (bool, string, error) {
		pod := &corev1.Pod{}
		err := b.e.Client.Get(ctx, key, pod)
		return pod.UID != old.UID && framework.PodReady(pod), string(pod.Status.Phase), err
	})
}

func (b *bench) rollOut(ctx context.Context, c *api.Cluster) error {
	_, err := b.e.Plugin(ctx, c.Namespace, "restart", c.Name, "--yes", "--wait")
	return err
}
