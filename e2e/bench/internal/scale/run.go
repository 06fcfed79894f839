package scale

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/steal"
)

const (
	namespace = "bench-scale"
	instances = 3
	// settleWithin bounds the waits that a failed step would make endless.
	settleWithin = 3 * time.Minute
)

// bench is what all cases share.
type bench struct {
	options
	out     io.Writer
	e       *framework.Environment
	network framework.Network
	monitor *monitor
}

// Run runs "bench scale" in the root of the checkout. It returns an error if a step failed, but not for a missed target.
func Run(ctx context.Context, args []string, out io.Writer) error {
	o, err := parseOptions(args)
	if err != nil {
		return err
	}
	script, err := filepath.Abs("e2e/lab/lab")
	if err != nil {
		return err
	}
	if !o.report {
		if _, err := os.Stat(blkio); err != nil {
			return fmt.Errorf("throttling the volumes needs a host with cgroup v1: %w", err)
		}
		b, lab := &bench{options: o, out: out}, framework.Lab{Script: script}
		if o.archive == "" {
			err = b.run(ctx, lab)
		} else {
			err = lab.During(ctx, instances, "dist/lab-logs", func() error { return b.run(ctx, lab) })
		}
	}
	all, readErr := readResults(o.results)
	_, _ = fmt.Fprintf(out, "\n%s\nResults: %s\n", formatTargets(targets(all)), o.results)
	return errors.Join(err, readErr)
}

func (b *bench) run(ctx context.Context, lab framework.Lab) error {
	if err := b.prepareLab(ctx, lab); err != nil {
		return err
	}
	log, err := openForAppend(b.results + ".log")
	if err != nil {
		return err
	}
	b.monitor = newMonitor(lab.Dir(), log)
	stop := background(ctx, b.monitor.run)
	for _, c := range b.cases {
		if ctx.Err() == nil {
			err = errors.Join(err, (&life{bench: b, benchCase: c, name: "shop"}).run(ctx))
		}
	}
	return errors.Join(err, stop(), log.Close())
}

// run runs a case's steps. It continues after a failed one, unless the others need it.
func (l *life) run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, l.close(context.WithoutCancel(ctx))) }()
	if err := l.e.FreshNamespace(ctx, namespace, nil); err != nil {
		return err
	}
	if l.store, err = openStore(ctx, l.e, l.network, l.latency); err != nil {
		return err
	}
	for _, s := range plan(l.benchCase.Dimension, l.steps) {
		r := l.measure(ctx, s)
		_, _ = fmt.Fprint(l.out, r)
		err = errors.Join(err, appendResult(l.results, r))
		if r.Error == "" {
			continue
		}
		err = errors.Join(err, fmt.Errorf("step %s of %s failed", s.name, l.benchCase))
		if s.setup || ctx.Err() != nil {
			break
		}
	}
	return err
}

// measure runs a step, and adds what the client and the monitor saw meanwhile.
func (l *life) measure(ctx context.Context, s step) result {
	ctx, cancel := context.WithTimeout(ctx, l.limit)
	defer cancel()
	r := result{Flavor: l.flavor.Name, Case: l.benchCase, Step: s.name, Figures: figures{}}
	var err error
	if s.prepare != nil {
		err = s.prepare(l, ctx)
	}
	before, beforeErr := steal.Read()
	l.monitor.take()
	started, writing := time.Now(), l.client.running()
	if err == nil {
		err = s.run(l, ctx, r.Figures)
	}
	ended := time.Now()
	seen := l.monitor.take()
	after, afterErr := steal.Read()
	r.Seconds, r.Figures[figureSteal] = ended.Sub(started).Seconds(), 100*after.StealSince(before)
	if writing && l.client.running() {
		r.Figures.addCommits(l.client.acknowledged(), started, ended)
	}
	r.Memory, r.Read, r.Written, r.Profile = seen.memory, seen.read, seen.written, profile(seen.lines, started)
	if err = errors.Join(err, seen.err, beforeErr, afterErr); err != nil {
		r.Error, r.LastLines = err.Error(), lastLines(seen.lines)
	}
	return r
}
