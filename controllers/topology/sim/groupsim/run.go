package groupsim

import (
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/switchover"
)

// Bounds of a run.
const (
	// convergeTimeout is how long a Cluster may take to converge after the last repair or the user's last help. It covers a
	// restart of five instances, or a switchover's timeout followed by a failed join and its backoff.
	convergeTimeout = 8 * time.Minute
	// attendEvery is how often the user checks a Cluster that has not converged, and maxHelp how often they act.
	attendEvery = 30 * time.Second
	maxHelp     = 12
	// quietFor spans two of the operator's periodic passes.
	quietFor = 65 * time.Second
)

// Result is the outcome of a run.
type Result struct {
	// Violation is the first check that failed; nil for none.
	Violation *Violation
	// Excuse is why the run ended early without a violation; empty if it converged.
	Excuse string
	// Passes and Turns count the decisions of the operator and of the managers.
	Passes, Turns int
	// Promotions counts the generations, Bootstraps the groups, and Recoveries the accepted recover requests.
	Promotions, Bootstraps, Recoveries int
	// GivenUp counts the acknowledged writes that were lost where that is allowed.
	GivenUp int
	// Reclones counts the automatic re-clones.
	Reclones int
	// Execs counts the managers' execs.
	Execs int
	// Helped is how often the user had to act after the repair.
	Helped int
	// Took is the time from the last repair until the Cluster had converged.
	Took time.Duration
	// Resumed is 1 if writes resumed under lasting faults, and Stall how long that took. Blocked is 1 if enough instances
	// were left, but the group had lost its majority and waited for the user.
	Resumed, Blocked int
	Stall            time.Duration
}

// Run runs a plan.
func Run(p Plan) Result { return run(p, nil) }

func run(p Plan, tell func(time.Duration, string, string)) (r Result) {
	w := newWorld(p, tell)
	defer func() {
		if cause := recover(); cause != nil {
			w.violate("panic", "%v", cause)
			w.say("stack", "%s", debug.Stack())
			r = w.result
		}
	}()
	if !p.Config.FromStart && !w.converge() {
		return w.result
	}
	if p.onlyExecs() {
		w.undisturbed = w.instance(w.api.cluster.Status.CurrentPrimary)
	}
	w.inject(p.Faults)
	repaired := w.now
	if w.converge() {
		w.result.Took = w.now - repaired
		w.awaitQuiet()
	}
	return w.result
}

// inject runs the world until every fault has struck and is repaired.
func (w *world) inject(list []Fault) {
	repairs := make([]func(), len(list))
	repair := func(n int) {
		if do := repairs[n]; do != nil {
			w.say("repair", "over: %s", list[n].Kind)
			repairs[n] = nil
			do()
		}
	}
	pass := func(n int) {
		if !list[n].Lasts {
			repair(n)
		}
	}
	began, end, closed := w.now, w.now, false
	for n, f := range list {
		strike := func(first *instance) {
			if !closed {
				repairs[n] = w.strike(f, first)
				end = max(end, w.now+f.For)
				w.after(nil, f.For, func() { pass(n) })
			}
		}
		if f.During == "" {
			w.after(nil, f.At, func() { strike(nil) })
		} else {
			w.after(nil, f.At, func() { w.traps = append(w.traps, trap{f.During, strike}) })
		}
		end = max(end, began+f.At)
	}
	// A trap may still spring while the Cluster recovers from the other faults.
	for w.runFor(3*time.Second) && (w.now <= end || len(w.traps) > 0 && w.now < end+time.Minute && w.lacks() != "") {
		continue
	}
	closed = true
	for n := range list {
		pass(n)
	}
	if slices.ContainsFunc(list, func(f Fault) bool { return f.Lasts }) {
		w.awaitWrites(len(list) == 1)
	}
	for n := range list {
		repair(n)
	}
	w.say("REPAIR", "everything is repaired")
}

// converge runs until the Cluster has converged, and reports whether it did.
func (w *world) converge() bool {
	deadline, attendAt, pause := w.now+convergeTimeout, w.now+attendEvery, time.Duration(0)
	for w.runFor(time.Second) {
		lacks, s := w.lacks(), &w.api.cluster.Status
		if s.Failback != nil {
			// An aborted switchover delays the next, and with it the primary's restart.
			pause = 4 * switchover.FirstFailbackPause
		}
		switch {
		case lacks == "":
			return true
		case w.now >= deadline+pause || w.result.Helped > maxHelp:
			w.violate(checkProgress, "%s; status: %s: %s", lacks, s.Phase, s.PhaseReason)
		case w.now >= attendAt:
			if attendAt = w.now + attendEvery; w.attend() {
				w.result.Helped++
				deadline = w.now + convergeTimeout
			}
		}
	}
	return false
}

// lacks returns what keeps the Cluster from converging; empty for nothing.
func (w *world) lacks() string {
	c, g := w.api.cluster, w.liveGroup()
	s := &c.Status
	switch {
	case g == nil || g.view.primary == nil || !g.view.primary.srv.canCommit():
		return "no instance commits"
	case s.Phase != api.PhaseReady || s.PrimaryTransition != nil:
		return "the Cluster is not Ready"
	case len(s.InstanceNames) != int(c.Spec.Instances) || len(g.view.seats) != len(s.InstanceNames):
		return "the group does not have the size of the spec"
	case s.CurrentPrimary != g.view.primary.name() || s.TargetPrimary != s.CurrentPrimary:
		return "the status names another primary"
	case c.Annotations[api.AnnotationGroupRecover]+c.Annotations[api.AnnotationReinit]+c.Annotations[api.AnnotationAcceptLoss] != "":
		return "a request is not answered"
	}
	for _, i := range w.instances {
		if problem := i.lacks(c); problem != "" {
			return i.name + " " + problem
		}
	}
	return ""
}

func (i *instance) lacks(c *api.Cluster) string {
	role := api.RoleReplica
	if i.name == c.Status.CurrentPrimary {
		role = api.RolePrimary
	}
	switch pod, s := i.pod, i.server; {
	case !slices.Contains(c.Status.InstanceNames, i.name):
		if pod != nil {
			return "was removed and still has a Pod"
		}
	case pod == nil || pod.Terminating || !pod.Ready || !s.running() || s.busy || s.seat == nil || !s.seat.online() || s.offline:
		return "does not serve"
	case !i.manager.responds():
		return "has a manager that is starting"
	case pod.Role != role || !pod.Routable:
		return "has the wrong labels"
	case i.w.api.rw.pinned == i:
		return "is still selected by name"
	case pod.RestartOrder != c.Annotations[api.AnnotationRestart]:
		return "was not restarted"
	case !c.Status.GroupReplication.Admits(i.name):
		return "is not admitted"
	}
	return ""
}

// awaitQuiet stops the clients, and waits for a period in which neither the operator nor a manager writes.
func (w *world) awaitQuiet() {
	w.idle = true
	began := w.now
	w.ledger.wroteAt = began
	for w.runFor(5*time.Second) && w.now-w.ledger.wroteAt < quietFor {
		if w.now-began > convergeTimeout {
			w.violate(checkQuiet, "the writes do not end; the last was %s", w.ledger.lastWrite)
		}
	}
	if lacks := w.lacks(); lacks != "" {
		w.violate(checkProgress, "the Cluster was Ready, and without a fault %s", lacks)
	}
}

// Totals sums up many runs.
type Totals struct {
	Schedules, Faults, Violations, Excused, Helped int
	Sum                                            Result
	// Slowest is the longest time that a Cluster took to converge without help, and Seed that schedule's.
	Slowest time.Duration
	Seed    uint64
}

// Add adds the result of one run.
func (t *Totals) Add(p Plan, r Result) {
	t.Schedules++
	t.Faults += len(p.Faults)
	t.Sum.Passes += r.Passes
	t.Sum.Turns += r.Turns
	t.Sum.Promotions += r.Promotions
	t.Sum.Bootstraps += r.Bootstraps
	t.Sum.Recoveries += r.Recoveries
	t.Sum.GivenUp += r.GivenUp
	t.Sum.Resumed += r.Resumed
	t.Sum.Blocked += r.Blocked
	t.Sum.Stall = max(t.Sum.Stall, r.Stall)
	t.Sum.Execs += r.Execs
	t.Sum.Reclones += r.Reclones
	switch {
	case r.Violation != nil:
		t.Violations++
	case r.Excuse != "":
		t.Excused++
	case r.Helped > 0:
		t.Helped++
	case r.Took > t.Slowest:
		t.Slowest, t.Seed = r.Took, p.Seed
	}
}

func (t *Totals) String() string {
	lasting := ""
	if s := t.Sum; s.Resumed+s.Blocked > 0 {
		lasting = fmt.Sprintf("\nunder lasting faults: writes resumed %d (within %s), blocked after a lost majority %d", s.Resumed, s.Stall, s.Blocked)
	}
	return fmt.Sprintf("schedules %d, faults %d, violations %d\n"+
		"bootstraps %d, accepted recoveries %d, promotions %d, decisions of the operator %d, of managers %d\n"+
		"execs %d, automatic re-clones %d, writes given up %d; schedules that needed the user %d, that ended early (no data left, or a false confirmation) %d\n"+
		"longest from the last repair to Ready without the user: %s (seed %d)",
		t.Schedules, t.Faults, t.Violations, t.Sum.Bootstraps, t.Sum.Recoveries, t.Sum.Promotions, t.Sum.Passes, t.Sum.Turns,
		t.Sum.Execs, t.Sum.Reclones, t.Sum.GivenUp, t.Helped, t.Excused, t.Slowest.Round(time.Second), t.Seed) + lasting
}
