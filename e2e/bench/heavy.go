package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/sysbench"
)

// heavyBench measures the cases of -heavy on one flavor.
type heavyBench struct {
	*bench
	flavor  framework.Flavor
	results *table
	// subject and side are the present servers: first a Cluster, then plain ones.
	subject *subject
	side    *side
}

// runHeavy measures one flavor after the other. It stops at the first failed run, and leaves its servers for inspection.
func (b *bench) runHeavy(ctx context.Context) (err error) {
	b.begin = time.Now()
	results, err := openTable(b.results)
	if err != nil {
		return err
	}
	defer results.printHeavy(b.out, b.sizes)
	b.say("results go to %s; continue with HEAVY=1 BENCH=\"-results %[1]s\"", b.results)
	if err := errors.Join(requireRealDisk(ctx, b.e.Lab), b.e.ScaleDNS(ctx, 1)); err != nil {
		return err
	}
	keeping, stop := context.WithCancel(ctx)
	kept := make(chan error)
	go func() { kept <- b.e.Lab.KeepPodLogs(keeping, namespace, framework.OperatorNamespace) }()
	defer func() {
		stop()
		err = errors.Join(err, <-kept, b.e.Lab.Panics(b.begin))
	}()
	for _, name := range b.sides {
		h := &heavyBench{bench: b, results: results}
		if h.flavor, err = framework.ParseFlavor(name, "", ""); err != nil {
			return err
		}
		if err := h.measureFlavor(ctx, b.missingCases(results, name)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if b.keep {
		return nil
	}
	return b.e.DeleteNamespace(ctx, namespace)
}

// measureFlavor runs the cases of the Cluster, and then replaces it with plain servers that have its settings.
func (h *heavyBench) measureFlavor(ctx context.Context, cases []heavyCase) error {
	if len(cases) == 0 {
		return nil
	}
	if slices.ContainsFunc(cases, func(c heavyCase) bool { return c.work.name == workLoad }) {
		if err := sysbench.Check(); err != nil {
			return err
		}
	}
	onPlain := slices.DeleteFunc(slices.Clone(cases), func(c heavyCase) bool { return !c.onPlainServers() })
	if err := h.createCluster(ctx); err != nil {
		return fmt.Errorf("setting up the Cluster: %w", err)
	}
	if err := h.measureCases(ctx, slices.DeleteFunc(cases, heavyCase.onPlainServers)); err != nil || len(onPlain) == 0 {
		return err
	}
	if err := h.replaceWithPlain(ctx); err != nil {
		return fmt.Errorf("setting up plain servers: %w", err)
	}
	return h.measureCases(ctx, onPlain)
}

func (h *heavyBench) measureCases(ctx context.Context, cases []heavyCase) error {
	flavor := string(h.flavor.Name)
	for _, c := range cases {
		if err := h.createTables(ctx, c.work); err != nil {
			return fmt.Errorf("creating the tables: %w", err)
		}
		h.say("%s, %s, %s", flavor, c.work.label, c.way)
		r, err := h.measureCase(ctx, c)
		for tries := 1; errors.Is(err, errMisplaced) && tries < 3; tries++ {
			h.say("    %v; preparing again", err)
			r, err = h.measureCase(ctx, c)
		}
		// A run in which the servers failed stays in the results, so that continuing them cannot hide it.
		if err == nil || r.rejoin == failed {
			h.say("    => %s%s %s, steal %.0f%%", seconds(r.service), lostFigure(r), r.rejoin, 100*r.steal)
			err = errors.Join(err, h.results.add(c.key(), flavor, r))
		}
		if err != nil {
			return fmt.Errorf("%s, %s: %w", c.work.label, c.way, err)
		}
	}
	return nil
}

func (h *heavyBench) measureCase(ctx context.Context, c heavyCase) (r result, err error) {
	if c.work.name != workIdle {
		return h.measureAfterWork(ctx, c)
	}
	former, err := h.e.Lab.SetProxySync(ctx, c.work.proxySync)
	if err != nil {
		return r, err
	}
	defer func() {
		_, restoreErr := h.e.Lab.SetProxySync(context.WithoutCancel(ctx), former)
		err = errors.Join(err, restoreErr)
	}()
	idle := *h.bench
	idle.proxySync = c.work.proxySync
	if err := h.keepPrimary(ctx, false); err != nil {
		return r, err
	}
	return idle.measure(ctx, h.side, c.way)
}
