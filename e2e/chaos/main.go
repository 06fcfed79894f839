package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/chaos/plan"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/sysbench"
)

// options are the command's flags.
type options struct {
	archive   string
	nodes     int
	seed      uint64
	duration  time.Duration
	kinds     []plan.Kind
	logs      string
	dry       int
	async     bool
	group     bool
	archiving bool
	flavor    framework.Flavor
	sysbench  bool
	heavy     bool
	xa        bool
	rate      int
	flush     api.RelayLogFlush
	fencing   api.FencingMethod
	// failoverDelay lets a killed primary keep its role.
	failoverDelay time.Duration
	// autoReinit leaves every repair to the operator.
	autoReinit bool
	// profile replaces all settings of replication and repair with spec.profile.
	profile bool
	// smallest leaves replication, failover and repair to the defaults.
	smallest  bool
	instances int
	stalls    bool
	proxy     bool
	// apps runs the five applications, of which one cancels a statement after cancelAfter.
	apps        bool
	cancelAfter time.Duration
	// selected are the scenarios of -only.
	selected []plan.Fault
}

func main() {
	o := options{}
	flag.StringVar(&o.archive, "archive", "bin/operator.tar", "the `file` with the operator's image")
	flag.IntVar(&o.nodes, "nodes", 3, "number of nodes, if a lab is created")
	flag.Uint64Var(&o.seed, "seed", 1, "seed of the fault sequence")
	flag.DurationVar(&o.duration, "duration", 10*time.Minute, "no round begins after this `time`")
	kinds := flag.String("kinds", "", "only these `faults`, comma-separated; empty for the default of the flavor and mode: "+names(plan.All()))
	flag.StringVar(&o.logs, "logs", "dist/chaos", "the `folder` for the timeline and logs")
	flag.IntVar(&o.dry, "dry-run", 0, "print this many rounds and do nothing")
	flag.BoolVar(&o.async, "async", false, "disable semi-sync: count the writes that failovers lose; a partitioned primary acknowledges writes until it self-fences")
	flag.BoolVar(&o.archiving, "archiving", false, "archive the binary log to an S3 server, and end in a recovery that must match the ledger")
	flag.BoolVar(&o.sysbench, "sysbench", false, "run sysbench's oltp_write_only through the -rw Service, beside the ledger")
	flag.BoolVar(&o.heavy, "heavy", false, "run a long ALTER TABLE, large updates or a DELETE without a key before and during each round, and crash the primary repeatedly")
	flag.BoolVar(&o.xa, "xa", false, "run XA transactions in eight sessions, and end them after errors as a transaction manager does")
	flag.DurationVar(&o.failoverDelay, "failover-delay", 0, "spec.failoverDelay; with 30s, a killed primary keeps its role")
	flag.IntVar(&o.rate, "sysbench-rate", 100, "sysbench's `transactions` a second")
	flag.StringVar((*string)(&o.flush), "relay-log-flush", string(api.FlushBackground), "semiSync.relayLogFlush: background or everyEvent")
	flag.StringVar((*string)(&o.fencing), "fencing", string(api.FencingLease), "failoverPolicy.fencing: lease or acknowledgements")
	flag.BoolVar(&o.autoReinit, "auto-reinit", false, "set failoverPolicy.autoReinit, repair nothing by hand, and fail if that would be needed")
	flag.BoolVar(&o.profile, "profile", false, "use only the production profile, and repair nothing by hand; the default unless another flag sets up the Cluster")
	flag.BoolVar(&o.smallest, "smallest", false, "use the smallest manifest: no profile and no setting of replication or failover")
	flag.IntVar(&o.instances, "instances", defaultInstances, "`number` of instances: 3, or 2 with -smallest")
	flag.BoolVar(&o.stalls, "stalls", true, "begin with single faults that last until writes resume; not with -kinds, -async or a group")
	flag.BoolVar(&o.proxy, "proxy", false, "also write a ledger through a proxy sidecar on every instance's node; the five clients imply it")
	flag.BoolVar(&o.apps, "clients", true, "run the five clients that read, cancel, retry and reconnect, and begin with their scenarios; not with -async or a group")
	flag.DurationVar(&o.cancelAfter, "cancel-after", time.Second, "the query `timeout` of the cancelling clients")
	only := flag.String("only", "", "run these `scenarios` and no other round, comma-separated: "+scenarioNames(plan.Scenarios()))
	flavor := flag.String("flavor", "mysql", "the kind of server: mysql or mariadb")
	series := flag.String("mariadb-version", framework.NewestMariaDB, "the `series` of MariaDB")
	mysqlSeries := flag.String("mysql-version", "", "an older `series` of MySQL: 8.0 or 8.4")
	mode := flag.String("mode", "", "the replication `mode`: async or groupReplication")
	flag.Parse()
	var err error
	if o.flavor, err = framework.ParseFlavor(*flavor, *series, *mysqlSeries); err == nil {
		err = o.setMode(*mode)
	}
	if err == nil {
		var given []string
		flag.Visit(func(f *flag.Flag) { given = append(given, f.Name) })
		o.defaultToProfile(given)
		o.proxy = o.proxy || o.hasApps()
		err = errors.Join(o.choose(*kinds), o.selectScenarios(*only), o.validate(), o.validateSmallest())
		o.expectDefaults()
	}
	if err == nil {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		err = start(ctx, o)
		stop()
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "\nchaos: %v\n", err)
		os.Exit(1)
	}
}

// defaultToProfile selects the profile, unless one of the given flags sets up the Cluster in another way.
func (o *options) defaultToProfile(given []string) {
	setsUp := func(name string) bool {
		return slices.Contains([]string{"profile", "smallest", "async", "archiving", "relay-log-flush", "fencing", "auto-reinit"}, name)
	}
	if !o.group && !slices.ContainsFunc(given, setsUp) {
		o.profile = true
	}
}

// expectDefaults sets the options by which the checks know what the profile and the defaults promise.
func (o *options) expectDefaults() {
	o.autoReinit = o.autoReinit || o.profile
	if o.smallest || o.profile && !o.group {
		o.fencing = api.FencingAcknowledgements
	}
}

func (o *options) validate() error {
	switch {
	case o.heavy && o.group:
		return errors.New("-heavy exceeds a group's transaction size limit: remove -heavy or -mode")
	case o.xa && o.async:
		return errors.New("-xa expects that no commit is lost: remove -async")
	case o.profile && o.async:
		return errors.New("-profile enables semi-sync: remove -async")
	case o.flush != api.FlushBackground && o.flush != api.FlushEveryEvent:
		return fmt.Errorf("unknown -relay-log-flush %q: use %s or %s", o.flush, api.FlushBackground, api.FlushEveryEvent)
	case o.fencing != api.FencingLease && o.fencing != api.FencingAcknowledgements:
		return fmt.Errorf("unknown -fencing %q: use %s or %s", o.fencing, api.FencingLease, api.FencingAcknowledgements)
	case o.fencing == api.FencingAcknowledgements && (o.async || o.group):
		return fmt.Errorf("-fencing %s needs semi-sync: remove -async and -mode", o.fencing)
	case o.hasApps() && (o.cancelAfter <= 0 || o.cancelAfter > beginWithin/2):
		return fmt.Errorf("-cancel-after is %s: use more than 0 and at most %s", o.cancelAfter, beginWithin/2)
	case o.rate < 1:
		return fmt.Errorf("-sysbench-rate is %d: use 1 or more", o.rate)
	case o.sysbench:
		return sysbench.Check()
	}
	return nil
}

func (o *options) validateSmallest() error {
	setsReplication := o.profile || o.async || o.group || o.fencing != api.FencingLease || o.flush != api.FlushBackground
	switch {
	case o.smallest && setsReplication:
		return errors.New("-smallest leaves replication to the defaults: remove -profile, -async, -mode, -fencing and -relay-log-flush")
	case o.instances != defaultInstances && (o.instances != 2 || !o.smallest):
		return fmt.Errorf("-instances is %d: use 3, or 2 with -smallest", o.instances)
	}
	return nil
}

func (o *options) setMode(mode string) (err error) {
	if o.group, err = o.flavor.ParseMode(mode); o.group && o.async {
		return errors.New("-async disables semi-sync, which a group does not use: remove -async or -mode")
	}
	return err
}

// defaultKinds are the faults without -kinds. MySQL's stay as they are, so that its seeds keep their meaning.
func (o *options) defaultKinds() []plan.Kind {
	switch {
	case o.heavy:
		return plan.ForHeavyWork()
	case o.group:
		return plan.ForGroups()
	case o.flavor.Name == api.FlavorMariaDB:
		return plan.ForMariaDB()
	default:
		return plan.Original()
	}
}

// choose reads the list of kinds.
func (o *options) choose(list string) error {
	o.kinds = o.defaultKinds()
	if list == "" {
		return nil
	}
	o.kinds = nil
	for name := range strings.SplitSeq(list, ",") {
		if _, known := plan.Kinds[plan.Kind(name)]; !known {
			return fmt.Errorf("unknown fault %q; use one of %s", name, names(plan.All()))
		}
		if o.group && plan.Kind(name) == plan.HangWatchdog {
			return fmt.Errorf("a group's instances have no watchdog: remove %s from -kinds", name)
		}
		o.kinds = append(o.kinds, plan.Kind(name))
	}
	return nil
}

func names(kinds []plan.Kind) string {
	var list []string
	for _, k := range kinds {
		list = append(list, string(k))
	}
	return strings.Join(list, ",")
}

// start finds or creates the lab. It stops a lab that it created.
func start(ctx context.Context, o options) error {
	if o.dry > 0 {
		return o.print(os.Stdout)
	}
	root, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("finding the checkout: %w", err)
	}
	folder := filepath.Join(root, o.logs, fmt.Sprintf("seed-%d-%s", o.seed, time.Now().UTC().Format("20060102-150405")))
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return fmt.Errorf("creating the folder for logs: %w", err)
	}
	lab := framework.Lab{Script: filepath.Join(root, "e2e/lab/lab")}
	volumes := "2048"
	if o.heavy {
		volumes = "16384" // for the binary logs
	}
	return lab.During(ctx, o.nodes, filepath.Join(folder, "lab"), func() error {
		e, err := framework.Open(ctx, lab, filepath.Join(root, "bin"))
		if err != nil {
			return err
		}
		text, err := os.Create(filepath.Join(folder, "report.txt"))
		if err != nil {
			return fmt.Errorf("creating the report: %w", err)
		}
		r := &runner{options: o, e: e, archive: filepath.Join(root, o.archive), folder: folder, out: io.MultiWriter(os.Stdout, text)}
		return errors.Join(r.run(ctx), text.Close())
	}, "--volumes", volumes, "--restart-delay", "10s")
}

// print shows the rounds of a seed.
func (o options) print(out io.Writer) error {
	p := plan.New(o.seed, slices.Clone(o.kinds)).After(o.fixedRounds())
	for range o.dry {
		if _, err := fmt.Fprintln(out, o.fit(p.Next())); err != nil {
			return err
		}
	}
	return nil
}
