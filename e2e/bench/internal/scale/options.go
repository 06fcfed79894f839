package scale

import (
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"cnmsql.co/operator/e2e/framework"
)

const (
	mebibyte = 1 << 20
	gibibyte = 1 << 30
)

// dimension is what a case varies.
type dimension string

// The sizes of rows and burst are in bytes. A burst is binary log that is written at once, for the archiver.
const (
	rows     dimension = "rows"
	tables   dimension = "tables"
	logs     dimension = "logs"
	sessions dimension = "sessions"
	burst    dimension = "burst"
)

var dimensions = []dimension{rows, tables, logs, sessions, burst}

// benchCase is one dimension at one size.
type benchCase struct {
	Dimension dimension
	Size      int64
}

func (c benchCase) String() string {
	if c.Dimension == rows || c.Dimension == burst {
		return fmt.Sprintf("%s=%s", c.Dimension, resource.NewQuantity(c.Size, resource.BinarySI))
	}
	return fmt.Sprintf("%s=%d", c.Dimension, c.Size)
}

// of returns the case's size in a dimension, which is 0 unless it varies that one.
func (c benchCase) of(d dimension) int {
	if c.Dimension == d {
		return int(c.Size)
	}
	return 0
}

func parseCase(text string) (benchCase, error) {
	name, size, _ := strings.Cut(text, "=")
	q, err := resource.ParseQuantity(strings.TrimSuffix(size, "B"))
	if err != nil || q.Sign() <= 0 || !slices.Contains(dimensions, dimension(name)) {
		return benchCase{}, fmt.Errorf("there is no case %q: give one of %v and a positive size, as in rows=1GiB", text, dimensions)
	}
	if dimension(name) == logs && q.Value() < 10*fewLogs {
		return benchCase{}, fmt.Errorf("case %q is too close to its baseline: give at least %d logs", text, 10*fewLogs)
	}
	return benchCase{dimension(name), q.Value()}, nil
}

// parseCases returns the cases of a list, or all of them for an empty list.
func parseCases(list, size string) (cases []benchCase, err error) {
	if list == "" {
		small, err := parseCase("rows=" + size)
		for _, c := range []benchCase{small, {tables, 2000}, {logs, 4000}, {sessions, 300}} {
			cases = append(cases, c, benchCase{c.Dimension, 10 * c.Size})
		}
		return append(cases, benchCase{burst, 256 * mebibyte}), err
	}
	for text := range strings.SplitSeq(list, ",") {
		c, err := parseCase(text)
		if err != nil {
			return nil, err
		}
		cases = append(cases, c)
	}
	return cases, nil
}

// options are the command's flags.
type options struct {
	flavor                 framework.Flavor
	cases                  []benchCase
	steps                  []string
	archive, bin, results  string
	disk                   diskLimit
	latency, window, limit time.Duration
	report                 bool
}

func parseOptions(args []string) (o options, err error) {
	f := flag.NewFlagSet("bench scale", flag.ExitOnError)
	flavor := f.String("flavor", "mysql", "mysql or mariadb")
	size := f.String("size", "1GiB", "the smaller `size` of the rows, without -cases")
	cases := f.String("cases", "", "the `cases`, such as rows=1GiB,tables=2000,logs=4000,sessions=300,burst=256MiB (default: those, and the first four tenfold)")
	names := strings.Join(optionalSteps(), ",")
	chosen := f.String("steps", names, "the `steps` to run, in the cases that have them")
	f.StringVar(&o.archive, "archive", "", "the `file` with the operator's image (default: measure the installed operator)")
	f.StringVar(&o.bin, "bin", "bin", "the `folder` with kubectl and the plugin")
	f.StringVar(&o.results, "results", filepath.Join("dist", "bench-scale", time.Now().UTC().Format("20060102-150405")+".jsonl"),
		"the `file` to which each result is appended; the Pods' logs go to FILE.log")
	f.IntVar(&o.disk.mebibytes, "disk-mib", 125, "`MiB` per second of each volume, in each direction")
	f.IntVar(&o.disk.operations, "disk-iops", 3000, "`operations` per second of each volume, in each direction")
	f.DurationVar(&o.latency, "latency", 100*time.Millisecond, "the round-trip `time` to the store")
	f.DurationVar(&o.window, "window", 10*time.Second, "the `time` for a baseline of the commit rate; a percentile gets three times that")
	f.DurationVar(&o.limit, "step-limit", time.Hour, "the `time` after which a step fails")
	f.BoolVar(&o.report, "report", false, "only print the targets of -results")
	if err := f.Parse(args); err != nil {
		return o, err
	}
	if o.disk.mebibytes <= 0 || o.disk.operations <= 0 || o.window <= 0 || o.limit <= 0 {
		return o, errors.New("-disk-mib, -disk-iops, -window and -step-limit must be positive")
	}
	o.steps = strings.Split(*chosen, ",")
	for _, name := range o.steps {
		if !slices.Contains(optionalSteps(), name) {
			return o, fmt.Errorf("there is no step %q: choose from %s", name, names)
		}
	}
	if o.flavor, err = framework.ParseFlavor(*flavor, "", ""); err != nil {
		return o, err
	}
	if o.bin, err = filepath.Abs(o.bin); err != nil {
		return o, err
	}
	o.cases, err = parseCases(*cases, *size)
	return o, err
}
