package election

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/divergence"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// candidate is one instance in an election.
type candidate struct {
	name    string
	ordinal int32
	// held excludes transactions marked as errant: those that no primary had, or whose loss the user accepted.
	held gtid.Set
	// withoutData are its transactions without data, which held may leave out.
	withoutData gtid.Set
	// preference is its rank among the preferred instances; lower wins.
	preference int
	// refused reports whether it was elected in this failover and refused the promotion.
	refused bool
	backlog uint64
	missing uint64
	// lacks is what is reported as missing. It adds what only the best candidate is known to have received.
	lacks uint64
	// lag is its replication lag when the primary failed; nil if unknown.
	lag *time.Duration
	// late reports whether its backlog would make it writable much later than the others.
	late bool
	// lacksAckers reports whether a partition would block its commits.
	lacksAckers bool
	// otherSeries reports whether it runs another server series than the primary.
	otherSeries bool
	// unarchived reports whether its binary log lacks transactions that the archive lacks too.
	unarchived bool
	// purged is how many transactions precede its oldest binary log.
	purged uint64
	// ineligible is why it cannot be promoted; empty when it can.
	ineligible string
	// passed is why another, equally eligible candidate wins.
	passed string
	// unread reports whether it was unreachable, so that its transactions are unknown.
	unread bool
	// limited reports whether only the loss limits make it ineligible, and behind whether maxTransactionsBehind does.
	limited, behind bool
}

// Result is the candidates and the outcome of an election.
type Result struct {
	candidates []candidate
	// acks is where the commits may be, and loss what promoting the best candidate may lose.
	acks *durability.Assessment
	loss durability.PossibleLoss
	// Winner is the instance to promote; empty when there is none. Verdict explains the result.
	Winner, Verdict string
	// Errant are the transactions, by instance, that the failed primary never had. The caller marks them.
	Errant map[string]gtid.Set
	// Risk is what promoting the winner may lose.
	Risk plan.Risk
	// Reason is the condition's reason when there is no winner.
	Reason string
	// Waits is set while an instance that may hold more is expected back. Recheck is when to elect again then.
	Waits   bool
	Recheck time.Duration
	// bound is the total wait.
	bound time.Duration
}

// Elect chooses the instance that holds every transaction of every other instance, eligible or not, since the last
// acknowledged commit may exist only on an ineligible one; see MustHold for the exception. The snapshot must be
// fresh: the GTID sets were read after the old primary could no longer write.
//
// An isolated primary counts as unreachable: no replica can get its last transactions, and none of them was
// acknowledged. If that leaves no winner, it counts after all. Once it has stopped, it then resumes, or shows that a
// replica holds every commit.
func Elect(view *plan.View) Result {
	isolated := health.Isolated(view)
	e := elect(view, !isolated)
	if isolated && e.Winner == "" && !e.Waits {
		if back := elect(view, true); back.Winner != "" {
			return back
		}
	}
	return e
}

func elect(view *plan.View, withPrimary bool) Result {
	e := Result{Reason: api.ReasonNoSafeCandidate}
	known, problem := durability.PrimaryHistory(view)
	if problem != "" {
		e.Verdict = problem
		return e
	}
	e.Errant = divergence.UnknownToPrimary(view, known)
	view = view.WithErrant(e.Errant)
	e.acks = durability.Assess(view, known, isolatedSide(view, withPrimary))
	e.candidates = considerAll(view, e.acks)
	if e.acks.CountBystanders(closest(view, &e).name) {
		e.candidates = considerAll(view, e.acks)
	}
	best := bestCandidate(view, &e)
	if best < 0 {
		e.Verdict = "no instance can be promoted: " + e.allDiverged(view) + e.refusals() + describeHolders(view, &e, closest(view, &e))
		return e
	}
	e.measure(e.acks.Known.Union(e.candidates[best].held))
	for n := range e.candidates {
		c := &e.candidates[n]
		more := c.held.Minus(e.candidates[best].held)
		if n == best || !e.acks.MustHold(c.name) {
			continue
		}
		if c.ineligible != "" {
			if !more.IsEmpty() {
				// What it holds may have been acknowledged, and the winner would refuse.
				e.Verdict = fmt.Sprintf("%s holds transactions that %s does not (%s) and cannot be promoted: it %s; %s", c.name, e.candidates[best].name, more, c.ineligible, remedy(view, c))
				return e
			}
			continue
		}
		if !more.IsEmpty() {
			e.Verdict = fmt.Sprintf("%s and %s each hold transactions that the other does not (%s only on %s)", e.candidates[best].name, c.name, more, c.name)
			return e
		}
		c.passOver(&e.candidates[best])
	}
	pickWinner(view, &e, best)
	e.Verdict += describeHolders(view, &e, &e.candidates[best])
	return e
}

// isolatedSide returns the reachable instances on the primary's side of a partition.
func isolatedSide(view *plan.View, withPrimary bool) []string {
	return view.Names(func(i *snapshot.Instance) bool {
		return i.Running() && (i.Name == view.Status.CurrentPrimary && !withPrimary || health.WithIsolatedPrimary(view, i))
	})
}

// considerAll evaluates the members against the transactions that a winner should hold.
func considerAll(view *plan.View, acks *durability.Assessment) []candidate {
	var all []candidate
	for n := range view.Snapshot.Instances {
		i := &view.Snapshot.Instances[n]
		if !view.IsMember(i.Name) || i.Name == view.Status.CurrentPrimary && !acks.Available(i.Name) {
			continue
		}
		c := consider(view, i, acks)
		if i.Name == view.Status.CurrentPrimary && c.ineligible == "" && !cameBack(view, i) {
			// While it is readable its replicas can catch up, and no replica that holds less is promoted.
			c.ineligible = "has failed"
		}
		all = append(all, c)
	}
	return all
}

// measure counts the transactions of a set that each candidate lacks. A candidate that exceeds the loss limits keeps
// the count that its verdict shows.
func (e Result) measure(all gtid.Set) {
	for n := range e.candidates {
		if c := &e.candidates[n]; !c.behind {
			c.lacks = all.Minus(c.held).Minus(c.withoutData).Count()
		}
	}
}

// remedy returns how to unblock a failover that needs the transactions of an ineligible instance.
func remedy(view *plan.View, c *candidate) string {
	if view.Diverged(c.name) {
		return fmt.Sprintf("promote it as it is (%s), or name another instance in that command and accept the loss", view.AcceptLossCommand(c.name))
	}
	return "fix that, or accept the loss with " + view.AcceptLossCommand("INSTANCE")
}

// bestCandidate returns the index of the highest-ranked eligible candidate, or -1.
func bestCandidate(view *plan.View, e *Result) int {
	best, author := -1, -1
	for n := range e.candidates {
		c := &e.candidates[n]
		if c.ineligible != "" {
			continue
		}
		if best < 0 {
			best = n
		} else if before, _ := c.precedes(&e.candidates[best]); before {
			best = n
		}
		if c.name == view.Status.CurrentPrimary && e.acks.PrimaryIntact() {
			author = n
		}
	}
	if author >= 0 && e.acks.TooManyUnread() && e.candidates[author].held.Contains(e.candidates[best].held) {
		// It needs no other acker.
		return author
	}
	return best
}

// closest returns the best candidate or, if none is eligible, the one that exceeds the loss limits least. Without either,
// it returns one that has no name and holds nothing.
func closest(view *plan.View, e *Result) *candidate {
	if best := bestCandidate(view, e); best >= 0 {
		return &e.candidates[best]
	}
	found := &candidate{}
	for n := range e.candidates {
		if c := &e.candidates[n]; c.limited && (found.name == "" || c.missing < found.missing) {
			found = c
		}
	}
	return found
}

// cameBack reports whether the former primary is running again while its replacement cannot finish. It may hold more
// than any replica, so it is a candidate like the others.
func cameBack(view *plan.View, i *snapshot.Instance) bool {
	t := view.Pending()
	if t == nil || !i.Running() || !i.Joined() || i.Report.Role.ResumeRefused != "" || !knows(i, t) {
		return false
	}
	// A revoked primary may have lost its lease while it is writable. It must not resume without acquiring it again.
	return t.Revocation == nil || i.Report.MySQL.Closed()
}

// passOver records why the winner is promoted instead of this eligible candidate.
func (c *candidate) passOver(winner *candidate) {
	if less := winner.held.Minus(c.held); !less.IsEmpty() {
		c.ineligible = fmt.Sprintf("is missing %d of the transactions of %s", less.Count(), winner.name)
		return
	}
	before, why := winner.precedes(c)
	if !before {
		why = "it committed the last acknowledged transactions"
	}
	c.passed = fmt.Sprintf("holds the same transactions; %s ranks first: %s", winner.name, why)
}

// consider evaluates one instance. A connection error to a dead source, an unknown lag or a failed readiness probe does
// not count against it.
func consider(view *plan.View, i *snapshot.Instance, acks *durability.Assessment) candidate {
	c := candidate{name: i.Name, ordinal: i.Ordinal, preference: Rank(view, i.Name), refused: refusedRole(view, i)}
	if c.ineligible = firstFailure(view, i, nil, unreadChecks); c.ineligible != "" {
		c.unread = true
		return c
	}
	m := i.Report.MySQL
	c.otherSeries, c.lacksAckers, c.withoutData = otherSeries(view, i), health.LacksAckers(view, i.Name), m.WithoutData
	c.held, c.backlog = acks.HeldBy(i.Name), m.Unapplied().Count()
	c.missing, c.unarchived, c.purged = acks.Missing(i.Name), health.PurgedUnarchived(view, i), purgedCount(i)
	if lag, known := health.LagAtFailure(view, i); known {
		c.lag, c.late = new(health.RoundLag(view, lag)), lag > snapshot.ReturnTimeout && applies(m.Replication, snapshot.ReturnTimeout)
	}
	if c.ineligible = firstFailure(view, i, nil, errantChecks, roleChecks, noHandoffChecks); c.ineligible == "" {
		c.ineligible, c.behind = firstFailure(view, i, &c, lossChecks), tooFarBehind(view, c.missing) != ""
		c.limited = c.ineligible != ""
	}
	return c
}

// applies reports whether the server's own lag figure exceeds a duration. Neither measure suffices alone: clock skew
// inflates the heartbeat lag, and a long transaction inflates the server's figure.
func applies(r *protocol.Replication, longer time.Duration) bool {
	return r != nil && r.SecondsBehind != nil && time.Duration(*r.SecondsBehind)*time.Second > longer
}

// refusedRole reports whether an instance was elected in the current failover and refused the promotion.
func refusedRole(view *plan.View, i *snapshot.Instance) bool {
	t, last := view.Pending(), view.Status.LastElection
	return t != nil && (i.RefusesPromotion(t) || last != nil && slices.ContainsFunc(last.Candidates, func(c api.Candidate) bool { return c.Refused && c.Instance == i.Name }))
}

// allDiverged introduces the refusals if every replica has diverged, and is empty otherwise.
func (e Result) allDiverged(view *plan.View) string {
	replicas := slices.DeleteFunc(slices.Clone(e.candidates), func(c candidate) bool { return c.name == view.Status.CurrentPrimary })
	if len(replicas) == 0 || slices.ContainsFunc(replicas, func(c candidate) bool { return !view.Diverged(c.name) }) {
		return ""
	}
	return "every replica candidate has diverged from the failed primary (errant transactions); manual recovery required: "
}

// refusals lists why each candidate is ineligible.
func (e Result) refusals() string {
	if len(e.candidates) == 0 {
		return "there is no replica"
	}
	var all []string
	var closest *candidate
	for n := range e.candidates {
		c := &e.candidates[n]
		all = append(all, c.name+" "+c.ineligible)
		if c.behind && (closest == nil || c.missing < closest.missing) {
			closest = c
		}
	}
	if closest != nil {
		all = append(all, fmt.Sprintf("%s is the least behind; to accept losing %d transactions, set failoverPolicy.maxTransactionsBehind to that number, or bring back an instance that has them", closest.name, closest.missing))
	}
	return strings.Join(all, "; ")
}

// record converts the result to its status representation.
func (e Result) record(now time.Time) *api.Election {
	r := &api.Election{At: metav1.NewTime(now), Verdict: e.Verdict, Winner: e.Winner}
	// Once all candidates have refused, start over.
	again := slices.ContainsFunc(e.candidates, func(c candidate) bool { return c.refused && c.name == e.Winner })
	for _, c := range e.candidates {
		next := api.Candidate{
			Refused:  c.refused && !again,
			Instance: c.name, Eligible: e.Winner != "" && c.ineligible == "", Reason: cmp.Or(c.ineligible, c.passed),
		}
		if !c.unread {
			next.Missing = new(int64(min(max(c.missing, c.lacks), math.MaxInt64))) // #nosec G115 -- bounded
		}
		if c.lag != nil {
			next.Lag = &metav1.Duration{Duration: *c.lag}
		}
		r.Candidates = append(r.Candidates, next)
	}
	return r
}

// keepLags copies the lags from the previous election. Measuring the same moment again gives slightly different values,
// and each difference would cause a status write.
func keepLags(next, last *api.Election) {
	for n := range next.Candidates {
		for _, c := range last.Candidates {
			if c.Instance == next.Candidates[n].Instance && c.Lag != nil && next.Candidates[n].Lag != nil {
				next.Candidates[n].Lag = c.Lag
			}
		}
	}
}

// Record converts an election to its status representation. An election without a winner keeps the previous timestamp
// if the verdict is unchanged, even if the candidates have changed.
func Record(view *plan.View, e Result) *api.Election {
	next := e.record(view.Snapshot.Now)
	if e.Waits {
		next.WaitingSince = new(waitingSince(view, e.bound))
	} else if last := view.Status.LastElection; last != nil && e.Winner == "" {
		// An election that failed because an instance did not respond in time does not reset the wait.
		next.WaitingSince = last.WaitingSince
	}
	if last := view.Status.LastElection; last != nil && e.Winner == "" && last.Winner == "" && last.Verdict == next.Verdict {
		next.At = last.At
		keepLags(next, last)
	}
	return next
}
