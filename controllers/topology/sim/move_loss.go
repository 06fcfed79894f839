package sim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/requests"
)

// acceptLoss is a user who runs kubectl cnmsql accept-loss for instance A, until it is not refused or the fault ends.
const acceptLoss FaultKind = "the user accepts a loss"

// acceptances is what the user has accepted.
type acceptances struct {
	// requests are by the text of their annotation.
	requests map[string]acceptance
	// unaccepted has the transactions that a promotion must keep, by the attempt of its transition.
	unaccepted map[string]content
}

// acceptance is one request: the instance to promote, and the GTID set that may be lost.
type acceptance struct{ to, set string }

// acceptLoss tries the request every few seconds. The returned function gives up.
func (w *World) acceptLoss(n int) (repair func()) {
	done := false
	var try func()
	try = func() {
		if !done && !w.requestLoss(n) {
			w.after(nil, w.between(time.Second, 3*time.Second), try)
		}
	}
	try()
	return func() { done = true }
}

// requestLoss asks the shipped rules what promoting an instance would lose, as the plugin does, and accepts that. One
// user in four writes the annotation by hand instead, with an empty set. It reports whether the user is done.
func (w *World) requestLoss(n int) bool {
	o := w.op
	if !o.p.alive || o.cluster == nil || o.lease == nil || w.net.apiDown {
		return false
	}
	l, problem := decide.LossOf(o.snapshot(nil), name(n))
	if problem != "" {
		return false
	}
	a, byHand := acceptance{to: name(n)}, w.chance(25)
	if !byHand {
		a.set = l.Lost.String()
	}
	text := requests.Loss(a.to + "=" + a.set).Renewed(&w.api.cluster.c.Status)
	if w.accepted.requests == nil {
		w.accepted.requests, w.accepted.unaccepted = map[string]acceptance{}, map[string]content{}
	}
	w.accepted.requests[text] = a
	w.say("user", "accepts a loss: %s", text)
	w.api.annotate(map[string]*string{api.AnnotationAcceptLoss: &text})
	w.wakeOperator()
	return !byHand
}

// chosenByUser reports whether a transition that has just been decided promotes the instance that the user named. It
// then notes the transactions that the user has not given up: those outside the accepted set that a report or the
// status showed. Transactions that only unreachable instances hold may be lost without appearing in any set.
func (w *World) chosenByUser(s *snapshot.Snapshot, t *api.PrimaryTransition) bool {
	a, requested := w.accepted.requests[s.Cluster.Annotations[api.AnnotationAcceptLoss]]
	if !requested || a.to != t.To || t.Cause != api.CauseAcceptedLoss {
		return false
	}
	st := &s.Cluster.Status
	shown := w.inst[ordinal(st.CurrentPrimary)].srv.within(s.Timeline, s.Timeline.Resolve(unresolved(st.GTIDExecutedByInstance[st.CurrentPrimary])))
	var accepted content
	for n, i := range s.Instances {
		srv := w.inst[n].srv
		accepted = accepted.plus(srv.within(s.Timeline, s.Timeline.Resolve(unresolved(a.set))))
		if i.Running() && slices.Contains(st.InstanceNames, i.Name) {
			shown = shown.plus(srv.within(s.Timeline, i.Report.MySQL.Held()))
		}
	}
	w.accepted.unaccepted[t.Attempt] = shown.minus(&accepted)
	return true
}

// within returns the server's transactions whose GTIDs are in a resolved set.
func (s *server) within(t gtid.Timeline, set gtid.Set) (found content) {
	for k, e := range slices.Concat(s.log, s.relay) {
		var own gtid.Set
		if s.w.cfg.MariaDB {
			own = t.Resolve(s.w.sets.at(position{e.source, k + 1})).Tips()
		} else {
			var last, before numbers
			last[e.source], before[e.source] = e.number, e.number-1
			own = s.w.sets.of(last).Minus(s.w.sets.of(before))
		}
		if set.Contains(own) {
			found.add(e.id)
		}
	}
	return found
}

// promotedByUser reports whether a transition follows the user's accept-loss request.
func (w *World) promotedByUser(t *api.PrimaryTransition) bool {
	_, is := w.accepted.unaccepted[t.Attempt]
	return is
}

// lossAccepted checks a transition that has just been stored, and removes from the ledger what the user gave up. I2 then
// protects everything else.
//
// M2: an accepted loss loses no successful commit beyond what the user accepted.
func (w *World) lossAccepted(t *api.PrimaryTransition) {
	if !w.promotedByUser(t) {
		return
	}
	held, unaccepted := w.inst[ordinal(t.To)].srv.contents(), w.accepted.unaccepted[t.Attempt]
	held = held.plus(w.inst[ordinal(t.To)].srv.forgot) // it then refuses the promotion
	earlier := w.led.succeeded.minus(&w.led.lineage)
	kept := held.plus(earlier)
	lost := w.led.succeeded.minus(&kept)
	givenUp := lost.minus(&unaccepted)
	if beyond := lost.minus(&givenUp); !beyond.empty() {
		w.violate("M2", "%s is promoted without transactions whose loss the user did not accept: %v", t.To, beyond.list())
	}
	w.led.waive(userAcceptedLoss, givenUp.list()...)
	w.volumeCases.accepted++
	w.volumeCases.lossy += oneIf(!lost.empty())
	lacks := w.led.acked.plus(w.led.alone)
	lacks = lacks.minus(new(held.plus(unaccepted)))
	w.led.acked, w.led.alone = w.led.acked.minus(&lacks), w.led.alone.minus(&lacks)
}
