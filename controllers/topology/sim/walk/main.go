// Walk runs many schedules of the profile and the smallest manifests or of another generator, or every pair of faults, against the shipped rules. It can also replay one schedule,
// from a seed or a file, and print its story.
package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/sim"
)

func main() {
	seed := flag.Uint64("seed", 1, "first seed; each further schedule uses the next one")
	schedules := flag.Int("schedules", 1_000_000, "number of schedules to run")
	duration := flag.Duration("duration", 10*time.Minute, "time limit")
	workers := flag.Int("workers", runtime.GOMAXPROCS(0), "number of schedules to run concurrently")
	replay := flag.Bool("replay", false, "print the story of the schedule with this seed")
	stop := flag.Int("stop", 10, "stop after this many violations")
	pairs := flag.Bool("pairs", false, "run every pair of faults instead of random schedules; seed is then its number")
	chosenGenerator := generatorFlags()
	background := flag.Bool("background", false, "run the schedules with relayLogFlush: background")
	file := flag.String("file", "", "print the story of the schedule in this file, using its first seed that causes a violation")
	mutant := flag.String("mutant", "", "run with this guard removed")
	flavor := flag.String("flavor", "mysql", "the server to model: mysql or mariadb")
	mode := flag.String("mode", string(api.ReplicationAsync), "the replication mode: async or groupReplication")
	hash := flag.String("hash", "", "hash the operator's decisions in each series that matches, such as random/mysql, or . for all")
	each := flag.Bool("each", false, "with -hash, also print the hash of each schedule")
	all := flag.String("all", "", "run each series of the full run that matches, such as profile/mysql, or . for all")
	percent := flag.Float64("percent", 100, "with -all, the share of each series to run")
	flag.Parse()
	debug.SetGCPercent(1600) // the live heap is small
	if *hash != "" {
		os.Exit(hashing{first: *seed, schedules: *schedules, workers: *workers, each: *each, replay: *replay}.run(os.Stdout, *hash))
	}
	if *all != "" {
		os.Exit(fullRun{first: *seed, percent: *percent, workers: *workers, stop: *stop}.run(os.Stdout, allStages(), *all))
	}
	w := &walk{next: *seed, until: time.Now().Add(*duration), stop: *stop}
	if *mode != string(api.ReplicationAsync) {
		w.last = *seed + uint64(max(*schedules, 0)) // #nosec G115 -- not negative
		os.Exit(walkGroups(w, *mode, *mutant, *replay, *workers))
	}
	plan, rules, again := withMutant(*mutant)
	if *pairs {
		plan, *schedules = numberedPairs(rules, *schedules)
		again += " PAIRS=1"
	} else if g := chosenGenerator(); g != nil {
		plan, again = drawnBy(g.draw, rules), again+" "+strings.ToUpper(g.flag)+"=1"
	}
	if *background {
		plan, again = inBackground(plan), again+" BACKGROUND=1"
	}
	plan, again = onFlavor(*flavor, plan, again)
	if *file != "" {
		os.Exit(replayFile(os.Stdout, *file, rules))
	}
	if *replay {
		os.Exit(tell(os.Stdout, plan(*seed)))
	}
	w.last, w.again = *seed+uint64(max(*schedules, 0)), again // #nosec G115 -- not negative
	total := &sim.Totals{}
	os.Exit(w.run(os.Stdout, *workers, total, func() schedule { return asynchronous(plan, total) }))
}

// generator draws schedules for one subject. Its flag in upper case is the variable of make sim.
type generator struct {
	flag  string
	draw  func(uint64, *sim.Rules) sim.Plan
	usage string
}

// defaultGenerators is how many of the first generators make up the default run.
const defaultGenerators = 3

var generators = []generator{
	{"profile", sim.Production, "run only the production profile"},
	{"three", sim.SmallestOfThree, "run only the smallest manifest with three instances"},
	{"two", sim.SmallestOfTwo, "run only two instances, with the smallest manifest or the profile"},
	{"random", sim.Random, "draw the settings too, and faults that waive the guarantees of the profile"},
	{"lasting", sim.Lasting, "leave one fault, such as a partition, unrepaired in each schedule"},
	{"raising", sim.Raising, "lower and raise the number of acknowledgements in each schedule"},
	{"revoking", sim.Revoking, "silence the primary in each schedule, with fencing by acknowledgements"},
	{"reading", sim.Reading, "cut the primary off in each schedule, with clients that only read"},
	{"returning", sim.Returning, "let a replica that was down for a minute return during an outage or a partition in each schedule"},
	{"rolling", sim.Rolling, "change the spec in each schedule, so that a rollout meets the faults"},
	{"recloning", sim.Recloning, "make instances diverge or damage them in each schedule, with automatic re-clones"},
	{"flushing", sim.Flushing, "crash nodes in each schedule while replicas have unflushed relay logs"},
	{"rewinding", sim.Rewinding, "kill or partition the primary in each schedule while its commits wait"},
	{"resuming", sim.Resuming, "restart the primary, also repeatedly, in each schedule while its replicas apply heavy work"},
	{"listing", sim.Listing, "list instances in failoverPolicy.neverPromote in each schedule"},
	{"upgrading", sim.Upgrading, "make managers exec a new binary in each schedule"},
	{"stopping", sim.Stopping, "run SHUTDOWN on the primary in each schedule while its commits wait"},
	{"cancelling", sim.Cancelling, "cancel statements in each schedule while commits wait; it matters only on MariaDB"},
	{"limiting", sim.Limiting, "set maxTransactionsBehind or maxReplicationLag in each schedule"},
	{"surging", sim.Surging, "postpone status writes in each schedule, as while many Clusters fail over"},
	{"moving", sim.Moving, "change the storage class in each schedule, so that a move to other volumes meets the faults"},
	{"recreating", sim.Recreating, "change the spec in each schedule, with primaryUpdateMethod: recreate"},
	{"accepting", sim.Accepting, "fail the primary ahead of a replica in each schedule, and accept the loss"},
	{"following", sim.Following, "make the Cluster a replica cluster in each schedule, and promote and demote it"},
}

// generatorFlags defines a flag for each generator. Once they are parsed, chosen returns the first that is set, or nil.
func generatorFlags() (chosen func() *generator) {
	set := make([]bool, len(generators))
	for n, g := range generators {
		flag.BoolVar(&set[n], g.flag, false, g.usage)
	}
	return func() *generator {
		if n := slices.Index(set, true); n >= 0 {
			return &generators[n]
		}
		return nil
	}
}

// drawnBy returns the plans of a generator under these rules.
func drawnBy(draw func(uint64, *sim.Rules) sim.Plan, rules *sim.Rules) func(uint64) sim.Plan {
	return func(seed uint64) sim.Plan { return draw(seed, rules) }
}

func inBackground(plan func(uint64) sim.Plan) func(uint64) sim.Plan {
	return func(seed uint64) sim.Plan { return plan(seed).InBackground() }
}

// replayCommand is the format of the command that replays a seed of the default run.
const replayCommand = "make sim SEED=%d REPLAY=1"

// withMutant returns the plans, the rules and the command that replays a plan, for a mutant or, without a name, for none.
func withMutant(name string) (func(uint64) sim.Plan, *sim.Rules, string) {
	if name == "" {
		return func(seed uint64) sim.Plan { return sim.Defaults(seed, nil) }, nil, replayCommand
	}
	m, ok := sim.FindMutant(name)
	if !ok {
		_, _ = fmt.Fprintln(os.Stderr, "there is no mutant", name)
		os.Exit(2)
	}
	return m.Plan, m.Rules(), replayCommand + fmt.Sprintf(" MUTANT=%q", name)
}

// asynchronous runs the schedules of one worker.
func asynchronous(plan func(uint64) sim.Plan, total *sim.Totals) schedule {
	sets := &sim.Sets{}
	return func(seed uint64) (violation string, count func()) {
		p := plan(seed)
		r := sim.Run(p, sets, nil)
		if r.Violation != nil {
			violation = r.Violation.String()
		}
		return violation, func() { total.Add(p, r) }
	}
}

// numberedPairs returns each pair of faults by its number, and how many of them to run.
func numberedPairs(rules *sim.Rules, most int) (func(uint64) sim.Plan, int) {
	all := slices.Collect(sim.Pairs())
	return func(n uint64) sim.Plan {
		p := all[(n-1)%uint64(len(all))]
		p.Config.Rules = rules
		return p
	}, min(most, len(all))
}

// onFlavor returns the plans, and the command that replays one, for a flavor.
func onFlavor(flavor string, plan func(uint64) sim.Plan, again string) (func(uint64) sim.Plan, string) {
	switch flavor {
	case "mysql":
	case "mariadb":
		return func(seed uint64) sim.Plan { return plan(seed).OnMariaDB() }, again + " FLAVOR=mariadb"
	default:
		_, _ = fmt.Fprintf(os.Stderr, "unknown flavor %q: use mysql or mariadb\n", flavor)
		os.Exit(2)
	}
	return plan, again
}

// tell replays a plan, and then the same plan without the faults that the violation does not need.
func tell(out io.Writer, p sim.Plan) int {
	story, r := sim.Tell(p)
	_, _ = fmt.Fprint(out, story)
	if r.Violation == nil {
		_, _ = fmt.Fprintln(out, "no violation")
		return 0
	}
	small := sim.Shrink(p)
	if len(small.Faults) < len(p.Faults) {
		story, _ = sim.Tell(small)
		_, _ = fmt.Fprintf(out, "\nWith fewer faults:\n%s", story)
	}
	return 1
}

// replayFile replays the schedule in a file. With nil rules, it uses the shipped ones.
func replayFile(out io.Writer, file string, rules *sim.Rules) int {
	text, err := os.ReadFile(file)
	if err == nil {
		var plans []sim.Plan
		if plans, err = sim.Read(string(text)); err == nil {
			for n := range plans {
				plans[n].Config.Rules = rules
			}
			sets := &sim.Sets{}
			n := slices.IndexFunc(plans, func(p sim.Plan) bool { return sim.Run(p, sets, nil).Violation != nil })
			return tell(out, plans[max(n, 0)])
		}
	}
	_, _ = fmt.Fprintf(os.Stderr, "reading the schedule %s: %s\n", file, err)
	return 2
}

// schedule runs the schedule of a seed. count adds it to the totals, and is called under a lock.
type schedule func(seed uint64) (violation string, count func())

// orPanic runs a schedule, and returns a panic as its violation, so that the seed is known.
func (run schedule) orPanic(seed uint64) (violation string, count func()) {
	defer func() {
		if cause := recover(); cause != nil {
			violation, count = fmt.Sprint("panic: ", cause), func() {}
		}
	}()
	return run(seed)
}

// walk is one series of schedules.
type walk struct {
	// until is the time limit; zero for none.
	until time.Time
	stop  int
	// again is the format of the command that replays a seed.
	again string

	mu               sync.Mutex
	next, last       uint64
	done, violations int
}

func (w *walk) run(out io.Writer, workers int, total fmt.Stringer, worker func() schedule) int {
	took := w.runAll(out, workers, worker)
	_, _ = fmt.Fprintf(out, "%s\n%.0f schedules per second, %s\n", total, float64(w.done)/took.Seconds(), took.Round(time.Second))
	if w.violations > 0 {
		return 1
	}
	return 0
}

// runAll runs the schedules, prints each violation, and returns how long that took.
func (w *walk) runAll(out io.Writer, workers int, worker func() schedule) time.Duration {
	began := time.Now()
	var group sync.WaitGroup
	for range max(workers, 1) {
		group.Go(func() { w.work(out, worker()) })
	}
	group.Wait()
	return time.Since(began)
}

func (w *walk) work(out io.Writer, run schedule) {
	for {
		w.mu.Lock()
		seed := w.next
		done := seed >= w.last || w.violations >= w.stop || !w.until.IsZero() && time.Now().After(w.until)
		w.next++
		w.mu.Unlock()
		if done {
			return
		}
		violation, count := run.orPanic(seed)
		w.mu.Lock()
		count()
		w.done++
		if violation != "" {
			w.violations++
			_, _ = fmt.Fprintf(out, "seed %d: %s\n    "+w.again+"\n", seed, violation, seed)
		}
		w.mu.Unlock()
	}
}
