package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// namespace holds one side at a time. It is recreated for each.
const namespace = "bench"

// readyWithin is how long a side may take to become healthy again.
const readyWithin = 4 * time.Minute

// bench is one run of the program. It writes results to out and progress messages to progress.
type bench struct {
	options
	e             *framework.Environment
	archive       string
	out, progress io.Writer
	begin         time.Time
	// installed is true once this run has installed the operator.
	installed bool
}

// side is one of the systems that are compared.
type side struct {
	name string
	db   *framework.Database
	// service is the Service that routes to the primary, or empty. sticky is true if a client of that Service can stay
	// connected to a former primary, which admits it for reads.
	service   string
	sticky    bool
	instances []string
	primary   func(ctx context.Context) (string, error)
	// settle waits until there is a primary and all other instances replicate from it.
	settle func(ctx context.Context) error
	// prepare, if set, sets the side up for a run.
	prepare func(ctx context.Context) error
	// ways are the faults that this side supports.
	ways map[string]way
	// operated is true on a side with a Cluster. It must lose no write, and its former primary must rejoin.
	operated bool
	// pss, if set, is the largest PSS of our processes in a Pod, in bytes.
	pss func(ctx context.Context) (int64, error)
	// observe adds the side's state changes to a timeline until ctx ends.
	observe func(ctx context.Context, t *timeline) error
}

// run measures one side after the other, so that their servers do not compete for CPU.
func (b *bench) run(ctx context.Context) error {
	b.begin = time.Now()
	table, err := openTable(b.results)
	if err != nil {
		return err
	}
	defer table.print(b.out)
	b.say("results go to %s; continue with BENCH=\"-results %[1]s\"", b.results)
	// An interrupted chaos run leaves a DNS server on every node, and nodeWay needs a node without one.
	if err := b.e.ScaleDNS(ctx, 1); err != nil {
		return err
	}
	setUp := map[string]func(context.Context) (*side, error){
		product:      b.async(product, framework.MySQL(), api.FencingLease),
		productAcks:  b.async(productAcks, framework.MySQL(), api.FencingAcknowledgements),
		mariadb:      b.async(mariadb, framework.MariaDB(framework.NewestMariaDB), api.FencingLease),
		mariadbAcks:  b.async(mariadbAcks, framework.MariaDB(framework.NewestMariaDB), api.FencingAcknowledgements),
		productGroup: b.oursAsGroup,
		"scripted":   b.scripted, bareGroup: b.groupFast, "gr-default": b.groupByDefault,
	}
	for _, name := range b.sides {
		missing := b.missingWays(table, name)
		if len(missing) == 0 {
			continue
		}
		b.say("setting up: %s", name)
		if err := b.freshNamespace(ctx); err != nil {
			return err
		}
		s, err := setUp[name](ctx)
		if err != nil {
			return fmt.Errorf("setting up %s: %w", name, err)
		}
		for _, way := range missing {
			if err := b.repeat(ctx, s, way, table); err != nil {
				return err
			}
		}
	}
	if b.keep {
		return nil
	}
	return b.e.DeleteNamespace(ctx, namespace)
}

// repeat measures one way until the table has the requested number of runs, if the side supports it.
func (b *bench) repeat(ctx context.Context, s *side, way string, table *table) error {
	if s.ways[way].do == nil {
		return nil
	}
	var slowest result
	for n := len(table.of(way, s.name)) + 1; n <= b.runs; n++ {
		r, err := b.measure(ctx, s, way)
		for tries := 1; errors.Is(err, errMisplaced) && tries < 3; tries++ {
			b.say("    %v; preparing again", err)
			r, err = b.measure(ctx, s, way)
		}
		// A run in which the Cluster failed stays in the results, so that continuing them cannot hide it.
		if err == nil || r.rejoin == failed {
			b.report(way, s.name, n, r)
			err = errors.Join(err, table.add(way, s.name, r))
		}
		if err != nil {
			b.printTrace(way, s.name, r)
			return fmt.Errorf("%s, %s, run %d: %w", s.name, way, n, err)
		}
		if max(r.direct, r.service) > max(slowest.direct, slowest.service) {
			slowest = r
		}
	}
	b.printTrace(way, s.name, slowest)
	return nil
}

func (b *bench) report(way, side string, n int, r result) {
	came := ""
	if r.rejoin != "" {
		came = ", " + string(r.rejoin)
	}
	b.say("%-10s %-12s run %d: service %s, direct %s%s%s, steal %.0f%%", way, side, n, serviceFigure(r), seconds(r.direct), lostFigure(r), came, 100*r.steal)
	if r.trace != nil {
		b.say("    ms: %s", r.trace.stages(r.since))
	}
}

func (b *bench) printTrace(way, side string, r result) {
	if r.trace != nil {
		r.trace.print(b.out, fmt.Sprintf("%s, %s: write downtime %s through the Service, %s directly", way, side, serviceFigure(r), seconds(r.direct)), r.since)
	}
}

func (b *bench) freshNamespace(ctx context.Context) error {
	if !b.keep {
		return b.e.FreshNamespace(ctx, namespace, nil)
	}
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}
	if err := b.e.Client.Create(ctx, ns); !apierrors.IsAlreadyExists(err) {
		return err
	}
	return nil
}

func (b *bench) say(format string, args ...any) {
	_, _ = fmt.Fprintf(b.progress, "%6.1f s  %s\n", time.Since(b.begin).Seconds(), fmt.Sprintf(format, args...))
}

// serviceFigure is a dash where there is no Service.
func serviceFigure(r result) string {
	if r.service == 0 {
		return "-"
	}
	return seconds(r.service)
}

func lostFigure(r result) string {
	if r.lost == 0 {
		return ""
	}
	return fmt.Sprintf(", %d acknowledged writes LOST", r.lost)
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }
