package core

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// candidate is one instance in an election.
type candidate struct {
	name    string
	ordinal int32
	// held is what it holds, but for what is marked: that no primary had, or a person has given up.
	held gtid.Set
	// preference is its place among the preferred, the lower the more.
	preference int
	// refused reports whether it was elected for this failover, and did not take the role.
	refused bool
	backlog uint64
	missing uint64
	// lacks is what is reported as missing. It adds what only the best candidate is known to have received.
	lacks uint64
	// lag is how far behind it was when the primary failed; nil where nobody can say.
	lag *time.Duration
	// late reports whether it has so much to apply that it could open only long after all others.
	late bool
	// unarchived reports whether its binary log lacks transactions that the archive lacks too.
	unarchived bool
	// unfit is why it cannot be promoted; empty when it can.
	unfit string
	// passed is why another is promoted that is as fit.
	passed string
	// unread reports whether it did not answer, so that what it holds is not known.
	unread bool
	// behind reports whether nothing but its loss speaks against it.
	behind bool
}

// election is who was considered and what came of it.
type election struct {
	candidates []candidate
	winner     string
	verdict    string
	// risk is what promoting the winner may lose.
	risk Risk
	// reason is why nobody won, for the condition.
	reason string
	// waits reports whether nobody has won yet: an instance is expected back that may hold more.
	waits bool
	// bound is for how long it waits in all.
	bound time.Duration
}

// elect chooses the instance that holds everything that every other holds, whether that could be promoted or not: what was
// acknowledged last may be there alone. The snapshot is fresh: the old primary could not write any more when the sets were read.
func (p *pass) elect() election {
	e := election{reason: api.ReasonNoSafeCandidate}
	known, problem := p.primaryHistory()
	if problem != "" {
		e.verdict = problem
		return e
	}
	p.markErrant(known)
	for n := range p.s.Instances {
		i := &p.s.Instances[n]
		if !p.isMember(i.Name) || i.Name == p.st.CurrentPrimary && !(i.running() && i.joined()) {
			continue
		}
		c := p.consider(i, known)
		if i.Name == p.st.CurrentPrimary && c.unfit == "" && !p.cameBack(i) {
			// While it can be read its replicas can catch up, and nobody who holds less takes the role.
			c.unfit = "has failed"
		}
		e.candidates = append(e.candidates, c)
	}
	best := p.best(&e)
	if best < 0 {
		e.verdict = "no instance can be promoted: " + e.refusals()
		return e
	}
	e.measure(known.Union(e.candidates[best].held))
	for n := range e.candidates {
		c := &e.candidates[n]
		more := c.held.Minus(e.candidates[best].held)
		if n == best || c.unread {
			continue
		}
		if c.unfit != "" {
			if !more.IsEmpty() {
				// What it holds may have been acknowledged, and the winner would refuse.
				e.verdict = fmt.Sprintf("%s holds transactions that %s does not (%s) and cannot be promoted: it %s; %s", c.name, e.candidates[best].name, more, c.unfit, p.wayOn(c))
				return e
			}
			continue
		}
		if !more.IsEmpty() {
			e.verdict = fmt.Sprintf("%s and %s each hold transactions that the other does not (%s only on %s)", e.candidates[best].name, c.name, more, c.name)
			return e
		}
		c.pass(&e.candidates[best])
	}
	p.award(&e, best)
	return e
}

// measure counts what each candidate lacks of a set. One that is refused for its loss keeps the number in that verdict.
func (e election) measure(all gtid.Set) {
	for n := range e.candidates {
		if c := &e.candidates[n]; !c.behind {
			c.lacks = all.Minus(c.held).Count()
		}
	}
}

// wayOn says what lets a failover go on that needs what an instance holds which cannot be promoted.
func (p *pass) wayOn(c *candidate) string {
	if p.diverged(c.name) {
		return fmt.Sprintf("promote it as it is (%s), or name another there and accept the loss", p.acceptLoss(c.name))
	}
	return "put that right, or accept the loss with " + p.acceptLoss("INSTANCE")
}

// best is the candidate that comes first; -1 when there is none.
func (p *pass) best(e *election) int {
	best, author := -1, -1
	for n := range e.candidates {
		c := &e.candidates[n]
		if c.unfit != "" {
			continue
		}
		if best < 0 {
			best = n
		} else if before, _ := c.precedes(&e.candidates[best]); before {
			best = n
		}
		if p.isAuthor(c) {
			author = n
		}
	}
	if author >= 0 && p.witnessesMissing(e) && e.candidates[author].held.Contains(e.candidates[best].held) {
		// It needs no witnesses.
		return author
	}
	return best
}

// cameBack reports whether the former primary runs again while its replacement cannot finish: it may then hold
// more than anybody else, and is a candidate like the others.
func (p *pass) cameBack(i *Instance) bool {
	t := p.pending()
	return t != nil && i.running() && i.joined() && i.Report.Role.ResumeRefused == "" && knows(i, t)
}

// pass notes why the winner is promoted rather than this one, which could be.
func (c *candidate) pass(winner *candidate) {
	if less := winner.held.Minus(c.held); !less.IsEmpty() {
		c.unfit = fmt.Sprintf("lacks %d of the transactions of %s", less.Count(), winner.name)
		return
	}
	before, why := winner.precedes(c)
	if !before {
		why = "it committed what was acknowledged last"
	}
	c.passed = fmt.Sprintf("holds as much; %s comes first: %s", winner.name, why)
}

// primaryHistory is everything that the failed primary is known to have executed: what it had at its promotion, what was recorded of
// it last, and what it handed over with its lease.
func (p *pass) primaryHistory() (known gtid.Set, problem string) {
	promoted, err := gtid.Parse(p.st.PromotionGTIDExecuted)
	if err != nil {
		return known, "status.promotionGTIDExecuted cannot be read: " + err.Error()
	}
	if p.st.CurrentPrimaryServerUUID == "" {
		return known, "status.currentPrimaryServerUUID is not recorded, so that the primary's own transactions cannot be told from others"
	}
	last, err := gtid.Parse(p.st.GTIDExecutedByInstance[p.st.CurrentPrimary])
	if err != nil {
		return known, fmt.Sprintf("status.gtidExecutedByInstance[%s] cannot be read: %s", p.st.CurrentPrimary, err)
	}
	if p.lapsed() {
		// It is younger, and of commits that maybe nobody else has.
		seen, err := gtid.Parse(p.st.SemiSync.Lapse.Executed)
		if err != nil {
			return known, "status.semiSync.lapse.executed cannot be read: " + err.Error()
		}
		last = last.Union(seen)
	}
	if handoff := p.s.Lease.Handoff; handoff != nil {
		// Of its own commits alone: what another handed over before stays on the Lease.
		last = last.Union(handoff.BySource(p.st.CurrentPrimaryServerUUID))
	}
	return promoted.Union(last), ""
}

// sent is what all who answer have received of the primary: it had that, whatever is recorded of it.
func (p *pass) sent() gtid.Set {
	all := gtid.Set{}
	for n := range p.s.Instances {
		if i := &p.s.Instances[n]; i.running() && i.joined() {
			all = all.Union(i.Report.MySQL.ReceivedFrom(p.st.CurrentPrimaryServerUUID))
		}
	}
	return all
}

// markErrant marks, for this election and for those who take the role by it, what instances hold that the dead primary never
// had. What is marked already stays so: a person may have given it up.
func (p *pass) markErrant(known gtid.Set) {
	p.eachBeyond(known, func(name string, errant gtid.Set) { p.remark(name, p.st.CurrentPrimary, errant.Union(p.errant(name))) })
	p.keepMarks(p.st.Divergence)
}

// eachBeyond finds the instances that hold what a primary, of which that much is recorded, is not known to have had.
func (p *pass) eachBeyond(known gtid.Set, found func(name string, errant gtid.Set)) {
	known = known.Union(p.sent())
	for n := range p.s.Instances {
		i := &p.s.Instances[n]
		if !i.running() || !i.joined() || i.Name == p.st.CurrentPrimary {
			continue
		}
		if errant := i.Report.MySQL.Errant(known, p.st.CurrentPrimaryServerUUID); !errant.IsEmpty() {
			found(i.Name, errant)
		}
	}
}

// consider looks at one instance. A dead source's connection error, an unknown lag or a failed readiness
// probe do not count against it.
func (p *pass) consider(i *Instance, known gtid.Set) candidate {
	c := candidate{name: i.Name, ordinal: i.Ordinal, preference: p.preference(i.Name), refused: p.refused(i)}
	if c.unfit = p.first(i, nil, unreadBars); c.unfit != "" {
		c.unread = true
		return c
	}
	m := i.Report.MySQL
	c.held, c.backlog = m.Held().Minus(p.errant(i.Name)), m.Unapplied().Count()
	c.missing, c.unarchived = known.Minus(c.held).Count(), p.purgedUnarchived(i)
	if lag, known := p.lagAtFailure(i); known {
		c.lag, c.late = new(p.measured(lag)), lag > witnessBound && applies(m.Replication, witnessBound)
	}
	if c.unfit = p.first(i, nil, holdsMoreBars, roleBars, aloneBars); c.unfit == "" {
		c.unfit, c.behind = p.first(i, &c, lossBars), p.tooFarBehind(c.missing) != ""
	}
	return c
}

// applies reports whether a replica is further behind in applying, as its server says. By the heartbeat a difference of clocks looks like
// that; by the server's own figure a long transaction does.
func applies(r *protocol.Replication, longer time.Duration) bool {
	return r != nil && r.SecondsBehind != nil && time.Duration(*r.SecondsBehind)*time.Second > longer
}

// refused reports whether an instance was elected for the failover under way and did not take the role.
func (p *pass) refused(i *Instance) bool {
	t, last := p.pending(), p.st.LastElection
	return t != nil && (i.refuses(t) || last != nil && slices.ContainsFunc(last.Candidates, func(c api.Candidate) bool { return c.Refused && c.Instance == i.Name }))
}

// refusals says why each candidate was refused.
func (e election) refusals() string {
	if len(e.candidates) == 0 {
		return "there is no replica"
	}
	var all []string
	var closest *candidate
	for n := range e.candidates {
		c := &e.candidates[n]
		all = append(all, c.name+" "+c.unfit)
		if c.behind && (closest == nil || c.missing < closest.missing) {
			closest = c
		}
	}
	if closest != nil {
		all = append(all, fmt.Sprintf("%s is the closest: to lose its %d transactions set failoverPolicy.maxTransactionsBehind to that, or bring an instance back that has them", closest.name, closest.missing))
	}
	return strings.Join(all, "; ")
}

// record is the election as the status keeps it.
func (e election) record(now time.Time) *api.Election {
	r := &api.Election{At: metav1.NewTime(now), Verdict: e.verdict, Winner: e.winner}
	// When all have refused, it begins anew.
	again := slices.ContainsFunc(e.candidates, func(c candidate) bool { return c.refused && c.name == e.winner })
	for _, c := range e.candidates {
		next := api.Candidate{
			Refused:  c.refused && !again,
			Instance: c.name, Eligible: e.winner != "" && c.unfit == "", Reason: cmp.Or(c.unfit, c.passed),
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
