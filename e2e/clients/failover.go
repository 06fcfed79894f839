package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/e2e/clients/internal/fleet"
	"cnmsql.co/operator/e2e/framework"
)

// maxRecovery is the target for the time from a promotion to resumed writes.
const maxRecovery = 500 * time.Millisecond

func (b *bench) killedServer(ctx context.Context, r *report) error {
	return b.failOver(ctx, r, "kill", func(p placement) error {
		server := framework.Container{Node: p.lost, Namespace: cluster.Namespace, Name: "mysql", Pod: p.primary}
		_, err := b.e.Lab.Signal(ctx, server, framework.Server, "KILL")
		return err
	})
}

func (b *bench) lostNode(ctx context.Context, r *report) error {
	return b.failOver(ctx, r, "node", func(p placement) error { return b.e.Lab.Node(ctx, "cut", p.lost) })
}

// failOver injects a fault under new clients in each run. It heals the node only after they have stopped.
func (b *bench) failOver(ctx context.Context, r *report, name string, inject func(placement) error) error {
	r.header("run", "client", "connections", "errors", "pause", "from the promotion to a write")
	for n := 1; n <= b.failovers; n++ {
		run := fmt.Sprintf("%s-%d", name, n)
		err := b.withSidecar(ctx, func(s sidecar) error {
			err := b.withClients(ctx, b.behind(s, run), func(clients fleet.Fleet) error {
				p, err := b.observePromotion(ctx, s.placement, inject)
				if err != nil {
					return err
				}
				err = awaitWriting(ctx, clients, time.Now())
				r.judgeFailover(run, clients, p)
				r.target(p.instance != s.primary, "%s: the primary was %s and is %s (a restart in place is no failover)", run, s.primary, p.instance)
				return err
			})
			return errors.Join(err, b.e.Lab.Node(context.WithoutCancel(ctx), "heal", s.lost))
		})
		if err := errors.Join(err, b.e.AwaitHealed(ctx, cluster, readyWithin, b.progress)); err != nil {
			return fmt.Errorf("run %d: %w", n, err)
		}
	}
	return nil
}

func (r *report) judgeFailover(run string, clients fleet.Fleet, p promotion) {
	var slowest time.Duration
	var perConnection float64
	for _, c := range clients {
		d := c.Downtime(p.fault)
		recovery, ok := c.Recovery(p.at)
		figures := fmt.Sprintf("%.2f s | %.2f s", d.Gap.Seconds(), recovery.Seconds())
		if !ok {
			recovery, figures = time.Since(p.at), "not resumed | not resumed"
		}
		r.line("| %s | %s | %d | %d | %s |", run, c.Driver(), c.Connections(), d.Errors, figures)
		slowest, perConnection = max(slowest, recovery), max(perConnection, float64(d.Errors)/float64(c.Connections()))
	}
	r.target(perConnection <= 1, "%s: the worst driver has %.1f errors per connection (target: at most 1)", run, perConnection)
	r.target(slowest <= maxRecovery, "%s: the slowest driver waits %.2f s after the promotion (target: at most %g s)", run, slowest.Seconds(), maxRecovery.Seconds())
}
