package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"cnmsql.co/operator/e2e/bench/internal/scale"
	"cnmsql.co/operator/e2e/framework"
)

// options are the command's flags.
type options struct {
	archive   string
	nodes     int
	runs      int
	idle      int
	trace     bool
	keep      bool
	targets   bool
	stalls    bool
	defaults  bool
	heavy     bool
	works     []string
	sizes     heavySizes
	memory    bool
	ways      []string
	sides     []string
	results   string
	release   string
	busy      bool
	proxySync time.Duration
}

// The values of -ways and -sides.
var (
	ways  = []string{"switchover", "kill", "delete", "force", "oom", "container", "node", "cut", "leader"}
	sides = []string{product, mariadb, productAcks, mariadbAcks, productGroup, "scripted", bareGroup, "gr-default"}
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	var err error
	switch {
	case len(os.Args) > 1 && os.Args[1] == "load":
		err = startLoad(ctx, os.Args[2:])
	case len(os.Args) > 1 && os.Args[1] == "startup":
		err = startStartup(ctx, os.Args[2:])
	case len(os.Args) > 1 && os.Args[1] == "scale":
		err = scale.Run(ctx, os.Args[2:], os.Stdout)
	default:
		err = startFailover(ctx)
	}
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "\nThe benchmark failed: %v\n", err)
		os.Exit(1)
	}
}

func startFailover(ctx context.Context) error {
	o := options{}
	flag.StringVar(&o.archive, "archive", "bin/operator.tar", "the `file` with the operator's image")
	flag.IntVar(&o.nodes, "nodes", 3, "how many nodes a lab gets that is made for this")
	flag.IntVar(&o.runs, "runs", 10, "how many runs of each way the results must have")
	flag.IntVar(&o.idle, "idle", 0, "how many idle `sessions` the primary of a semi-sync Cluster has in each run")
	flag.BoolVar(&o.trace, "trace", false, "print the stages of each run, and the timeline of the run of each way with the longest write downtime")
	flag.BoolVar(&o.keep, "keep", false, "use what an earlier run with -keep left (with the operator of that time), and leave it")
	waysOfStalls, sidesOfStalls := stallNames()
	chosenWays := flag.String("ways", "", "which `ways` to measure (default all): "+strings.Join(ways, ",")+"; with -stalls: "+strings.Join(waysOfStalls, ",")+
		"; with -heavy: "+strings.Join(heavyWays, ",")+"; with -defaults: "+strings.Join(defaultsWays, ","))
	chosenSides := flag.String("sides", "", "which `sides` to measure (default all): "+strings.Join(sides, ",")+"; with -heavy or -defaults: "+strings.Join(loadFlavors, ","))
	chosenWorks := flag.String("works", "", "with -heavy: which `workloads` to measure (default all): "+strings.Join(heavyWorks, ","))
	flag.BoolVar(&o.heavy, "heavy", false, "measure faults after heavy work against their baselines, on both flavors; needs a real disk")
	o.sizes.addFlags(flag.CommandLine)
	flag.StringVar(&o.results, "results", "", "the `file` to which every result is added at once; only the runs that it lacks are measured (default: a new one in dist/bench-failover)")
	flag.BoolVar(&o.targets, "targets", false, "measure only what the targets of fencing by acknowledgements need")
	flag.BoolVar(&o.stalls, "stalls", false, "measure hangs, partial partitions and switchovers after slow statements, on both flavors")
	flag.BoolVar(&o.defaults, "defaults", false, "measure the smallest manifest against the profile, and its stalls with two instances, on both flavors")
	flag.BoolVar(&o.memory, "memory", false, "measure only the PSS and the idle CPU time of our processes in a Pod, with archiving and without faults")
	flag.StringVar(&o.release, "release", "", "measure this released `commit`, in full, instead of the checkout")
	flag.DurationVar(&o.proxySync, "proxy-sync", time.Second, "kube-proxy's sync `period`; a running lab must have been started with it")
	flag.BoolVar(&o.busy, "busy", false, "change an unrelated Service every second")
	flag.Parse()
	if o.proxySync <= 0 {
		return errors.New("-proxy-sync must be positive")
	}
	knownWays, knownSides := ways, sides
	switch {
	case o.defaults && (o.stalls || o.heavy || o.targets || o.nodes != instances):
		return errors.New("-defaults needs three nodes, and works with neither -stalls, -heavy nor -targets")
	case o.defaults:
		knownWays, knownSides = defaultsWays, loadFlavors
	case !o.stalls && !o.heavy:
	case o.stalls == o.heavy || o.trace || o.targets || o.nodes != instances:
		return errors.New("-stalls and -heavy need three nodes, and work with neither -trace, -targets nor each other")
	case o.stalls:
		knownWays, knownSides = waysOfStalls, sidesOfStalls
	default:
		knownWays, knownSides = heavyWays, loadFlavors
	}
	o.ways, o.sides, o.works = listOr(*chosenWays, knownWays), listOr(*chosenSides, knownSides), listOr(*chosenWorks, heavyWorks)
	err := errors.Join(allOf("way", o.ways, knownWays), allOf("side", o.sides, knownSides), allOf("workload", o.works, heavyWorks), o.sizes.validate())
	if err != nil {
		return err
	}
	if o.results == "" {
		o.results = filepath.Join("dist", "bench-failover", time.Now().UTC().Format("20060102-150405")+".jsonl")
	}
	if err := os.MkdirAll(filepath.Dir(o.results), 0o755); err != nil {
		return fmt.Errorf("creating the folder for results: %w", err)
	}
	return start(ctx, o)
}

// missingWays are the chosen ways of which the table has too few runs on a side.
func (o *options) missingWays(t *table, side string) []string {
	return slices.DeleteFunc(slices.Clone(o.ways), func(way string) bool {
		return o.targets && !slices.Contains(targetWays[side], way) || len(t.of(way, side)) >= o.runs
	})
}

func listOr(list string, all []string) []string {
	if list == "" {
		return all
	}
	return strings.Split(list, ",")
}

// allOf rejects unknown names, because a misspelt name would measure nothing.
func allOf(what string, chosen, all []string) error {
	for _, name := range chosen {
		if !slices.Contains(all, name) {
			return fmt.Errorf("there is no %s %q: choose from %s", what, name, strings.Join(all, ", "))
		}
	}
	return nil
}

// start finds or creates the lab. It stops a lab that it created.
func start(ctx context.Context, o options) error {
	root, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("finding the checkout: %w", err)
	}
	lab := framework.Lab{Script: filepath.Join(root, "e2e/lab/lab")}
	return lab.During(ctx, o.nodes, filepath.Join(root, "dist/lab-logs"), func() error {
		e, err := framework.Open(ctx, lab, filepath.Join(root, "bin"))
		if err != nil {
			return err
		}
		b := &bench{options: o, e: e, archive: filepath.Join(root, o.archive), out: os.Stdout, progress: os.Stderr}
		if o.memory {
			return b.runMemory(ctx)
		}
		if o.stalls {
			return b.runStalls(ctx)
		}
		if o.defaults {
			return b.runDefaults(ctx)
		}
		if o.heavy {
			return b.runHeavy(ctx)
		}
		return b.run(ctx)
	}, "--proxy-sync", o.proxySync.String(), "--restart-delay", "10s") // otherwise repeated kills back off for minutes
}
