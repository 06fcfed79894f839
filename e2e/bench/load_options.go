package main

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/bench/internal/report"
)

// The disks of the load benchmark.
const (
	realDisk = "real"
	slowDisk = "slow"
)

// Its parts. partExtras has the runs that no target needs.
const (
	partThroughput = "throughput"
	partLag        = "lag"
	partExtras     = "extras"
	partSwitchover = "switchover"
	partBehind     = "behind"
	partKill       = "kill"
)

var (
	loadFlavors   = []string{string(api.FlavorMySQL), string(api.FlavorMariaDB)}
	loadDisks     = []string{realDisk, slowDisk}
	loadWorkloads = []string{string(report.WriteOnly), string(report.ReadWrite)}
	loadParts     = []string{partThroughput, partLag, partExtras, partSwitchover, partBehind, partKill}
)

// loadOptions are the flags of bench load.
type loadOptions struct {
	archive, folder, results string
	flavors, disks, parts    []string
	seconds, repeats, gaps   int
	workloads                []string
	rateSeconds, rpo         int
	share, behindShare       float64
}

// quickFlags cover every target once.
var quickFlags = map[string]string{
	"seconds": "5", "rate-seconds": "5", "repeats": "1", "gaps": "1",
	"parts": strings.Join([]string{partThroughput, partLag, partSwitchover, partBehind, partKill}, ","),
}

func parseLoadOptions(flags *flag.FlagSet, args []string) (loadOptions, error) {
	o := loadOptions{}
	flags.StringVar(&o.archive, "archive", "bin/operator.tar", "the `file` with the operator's image")
	flags.StringVar(&o.folder, "out", "dist/bench-load", "the `folder` in which each run gets a folder for its results and chart")
	flags.StringVar(&o.results, "results", "", "continue the results.jsonl `file` of an earlier run: the tables and the chart include it")
	flavors := flags.String("flavors", strings.Join(loadFlavors, ","), "which `flavors` to measure")
	disks := flags.String("disks", strings.Join(loadDisks, ","), "which `disks` to measure; slow adds 1 ms to every flush")
	parts := flags.String("parts", strings.Join(loadParts, ","), "which `parts` to measure")
	workloads := flags.String("workloads", strings.Join(loadWorkloads, ","), "which `workloads` the part throughput runs")
	flags.IntVar(&o.rateSeconds, "rate-seconds", 30, "length of a run that measures a commit rate")
	flags.IntVar(&o.seconds, "seconds", 6, "length of the load before a change of primary; a lag run takes twice as long")
	flags.IntVar(&o.repeats, "repeats", 3, "how often each commit rate is measured")
	flags.IntVar(&o.gaps, "gaps", 2, "how often each write gap is measured")
	flags.IntVar(&o.rpo, "rpo", 1, "the archive's targetRPOSeconds; keep it well below -rate-seconds, so that the uploads fall into the run")
	flags.Float64Var(&o.share, "share", 0.7, "the load for lag and write gaps, as a `share` of the peak rate")
	flags.Float64Var(&o.behindShare, "behind-share", 0.35, "the load for the switchover to a lagging replica, as a `share` of the peak rate")
	quick := flags.Bool("quick", false, "measure every target once, without the extras; other flags take precedence")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if flags.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q: separate the items of a list with commas", flags.Arg(0))
	}
	if *quick {
		for name, value := range quickFlags {
			if err := flags.Set(name, value); err != nil {
				return o, err
			}
		}
		if err := flags.Parse(args); err != nil {
			return o, err
		}
	}
	o.flavors, o.disks, o.parts = strings.Split(*flavors, ","), strings.Split(*disks, ","), strings.Split(*parts, ",")
	o.workloads = strings.Split(*workloads, ",")
	return o, o.validate()
}

func (o loadOptions) validate() error {
	err := errors.Join(allOf("flavor", o.flavors, loadFlavors), allOf("disk", o.disks, loadDisks), allOf("part", o.parts, loadParts),
		allOf("workload", o.workloads, loadWorkloads))
	if min(o.seconds, o.rateSeconds) < 2 || max(o.seconds, o.rateSeconds) > 300 {
		err = errors.Join(err, errors.New("-seconds and -rate-seconds must be from 2 to 300"))
	}
	if min(o.repeats, o.gaps, o.rpo) < 1 || o.rpo > 86400 {
		err = errors.Join(err, errors.New("-repeats and -gaps must be at least 1, and -rpo from 1 to 86400"))
	}
	if valid := min(o.share, o.behindShare) > 0 && max(o.share, o.behindShare) <= 1; !valid {
		err = errors.Join(err, errors.New("-share and -behind-share must be above 0 and at most 1"))
	}
	return err
}

// wants is true if any of the parts was chosen.
func (o loadOptions) wants(parts ...string) bool {
	return slices.ContainsFunc(parts, func(p string) bool { return slices.Contains(o.parts, p) })
}
