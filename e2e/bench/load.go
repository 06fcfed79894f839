package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"cnmsql.co/operator/e2e/bench/internal/report"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/sysbench"
)

// loadBench is one run of bench load. docs/reference/benchmarks.md describes the method.
type loadBench struct {
	loadOptions
	b    *bench
	log  *loadLog
	slow *slowFlush // nil without the slow disk
	s3   *framework.S3

	// The servers of the flavor that is being measured. plain and durable are nil if no part needs them.
	flavor               framework.Flavor
	ours, plain, durable *subject
	durableAdmin         *plain
}

// startLoad finds or creates the lab. It stops a lab that it created.
func startLoad(ctx context.Context, args []string) error {
	o, err := parseLoadOptions(flag.NewFlagSet("bench load", flag.ExitOnError), args)
	if err != nil {
		return err
	}
	if err := sysbench.Check(); err != nil {
		return err
	}
	var library []byte
	if slices.Contains(o.disks, slowDisk) {
		if library, err = compileSlowFlush(ctx); err != nil {
			return err
		}
	}
	root, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("finding the checkout: %w", err)
	}
	log, err := openLoadLog(filepath.Join(o.folder, time.Now().UTC().Format("20060102-150405")), o.results)
	if err != nil {
		return err
	}
	b := &bench{archive: filepath.Join(root, o.archive), out: os.Stdout, progress: os.Stdout, begin: time.Now()}
	l := &loadBench{loadOptions: o, b: b, log: log}
	lab := framework.Lab{Script: filepath.Join(root, "e2e/lab/lab")}
	return lab.During(ctx, instances, filepath.Join(log.folder, "lab"), func() (err error) {
		if b.e, err = framework.Open(ctx, lab, filepath.Join(root, "bin")); err != nil {
			return err
		}
		if err := l.install(ctx, library); err != nil {
			return err
		}
		return l.run(ctx)
	}, "--restart-delay", "10s")
}

// install prepares what both flavors share.
func (l *loadBench) install(ctx context.Context, library []byte) (err error) {
	e := l.b.e
	if err := requireRealDisk(ctx, e.Lab); err != nil {
		return err
	}
	if library != nil {
		// Every node sees the lab's directory, and lab down removes it.
		if l.slow, err = installSlowFlush(e.Lab.Dir(), library); err != nil {
			return err
		}
	}
	l.b.say("installing the operator and the S3 server; results go to %s", l.log.file)
	if err := e.Install(ctx, l.b.archive); err != nil {
		return fmt.Errorf("installing the operator: %w", err)
	}
	l.s3, err = e.S3(ctx)
	return err
}

// run measures one flavor after the other, and reports whatever it has, also after a failure or an interrupt.
func (l *loadBench) run(ctx context.Context) (err error) {
	for _, name := range l.flavors {
		if ctx.Err() != nil {
			break
		}
		if failure := l.measureFlavor(ctx, name); failure != nil {
			l.b.say("%s FAILED: %v", name, failure)
			err = errors.Join(err, fmt.Errorf("%s: %w", name, failure))
		}
	}
	if err = errors.Join(err, ctx.Err(), l.log.finish(l.b.out)); err != nil {
		return err // the servers stay for inspection
	}
	return l.b.e.DeleteNamespace(ctx, namespace)
}

// measureFlavor runs the parts in the order of their risk to the Cluster.
func (l *loadBench) measureFlavor(ctx context.Context, name string) (err error) {
	if l.flavor, err = framework.ParseFlavor(name, "", ""); err != nil {
		return err
	}
	if err := l.setUp(ctx); err != nil {
		return fmt.Errorf("setting up: %w", err)
	}
	l.onEachDisk(ctx, l.measureRates)
	archived := l.b.e.AwaitArchived(ctx, l.ours.db, time.Minute+time.Duration(l.rpo)*time.Second)
	if l.wants(partExtras) {
		if err := l.measureEveryEvent(ctx); err != nil {
			return errors.Join(archived, err)
		}
	}
	for _, part := range []func(context.Context, report.Setup) error{l.measureSwitchovers, l.measureKills} {
		l.onEachDisk(ctx, part)
	}
	return archived
}

// onEachDisk runs a part on every chosen disk. An error ends the part on that disk only.
func (l *loadBench) onEachDisk(ctx context.Context, part func(context.Context, report.Setup) error) {
	for _, disk := range l.disks {
		setup := report.Setup{Image: l.flavor.Image, Disk: "real disk"}
		if disk == slowDisk {
			setup.Disk = "1 ms flushes"
		}
		err := l.slow.set(disk == slowDisk)
		if err == nil {
			err = part(ctx, setup)
		}
		if err != nil && ctx.Err() == nil {
			l.b.say("%s FAILED: %v", setup, err)
			l.log.fail(fmt.Errorf("%s: %w", setup, err))
		}
	}
}

// record takes one measurement, prints it and stores it. A failure is stored too, and the benchmark continues.
func (l *loadBench) record(ctx context.Context, cell report.Cell, measure func() (report.Run, error)) {
	if ctx.Err() != nil {
		return
	}
	r, err := measure()
	if err != nil && ctx.Err() != nil {
		return
	}
	if err != nil {
		r = report.Run{Failure: err.Error()}
	}
	r.Cell = cell
	l.b.say("%s", r)
	l.log.add(r)
}
