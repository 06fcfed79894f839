package durability_test

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"cnmsql.co/operator/controllers/topology/durability"
)

// lastCommit is one more than any instance shows. The primary's commits are numbered from 1, and an instance holds a prefix.
const lastCommit = 5

// losses are the ways in which a confirmed commit can be absent from the winner.
type losses struct {
	acknowledged, unacknowledged, inShutdown, external, inLapse bool
	// ackers has a bit for each replica that acknowledged such a commit in some history.
	ackers uint
}

// bruteForce tries every commit that the winner lacks with every set of ackers, and keeps the histories that the
// observations do not contradict.
func (w *world) bruteForce(winner int) (l losses) {
	for commit := w.servers[winner].holds + 1; commit <= lastCommit; commit++ {
		if !w.primaryMayHaveCommitted(commit, winner) {
			continue
		}
		for ackers := uint(0); ackers < 1<<len(w.servers); ackers += 2 {
			switch {
			case !w.mayHaveAcknowledged(ackers, commit):
			case w.needed > 0 && bits.OnesCount(ackers) >= w.needed:
				l.acknowledged, l.ackers = true, l.ackers|ackers
			case w.mode != alwaysWaited:
				l.unacknowledged, l.external = true, w.mode == externalAckers
				l.inShutdown = l.inShutdown || w.mode == shutDownUnrecorded || w.mode == shutDown && commit <= w.recorded
				l.inLapse = l.inLapse || (w.mode == lapsed || w.mode == cancelled || w.mode == externalAckers) && w.isOnRecord(commit)
			}
		}
	}
	return l
}

// primaryMayHaveCommitted takes the primary's word if it commits no more, and nothing shows that it lost transactions.
func (w *world) primaryMayHaveCommitted(commit, winner int) bool {
	primary := w.servers[0]
	contradicted := primary.holds < w.recorded || slices.ContainsFunc(w.servers, func(s server) bool { return s.answers() && s.holds > primary.holds })
	return commit <= primary.holds || primary.state != read || !w.leaseFree && winner != 0 || contradicted
}

func (w *world) mayHaveAcknowledged(ackers uint, commit int) bool {
	for n, s := range w.servers {
		if ackers&(1<<n) != 0 && (s.excluded || s.state == neverJoined || s.state == read && s.holds < commit) {
			return false
		}
	}
	return true
}

func (w *world) isOnRecord(commit int) bool {
	return commit <= w.recorded || slices.ContainsFunc(w.servers, func(s server) bool { return s.excluded && s.answers() && commit <= s.holds })
}

// winners hold all that the other candidates hold.
func (w *world) winners() (all []int) {
	candidate := func(s server) bool { return !s.excluded && s.passesOn() }
	for n, s := range w.servers {
		if candidate(s) && !slices.ContainsFunc(w.servers, func(o server) bool { return candidate(o) && o.holds > s.holds }) {
			all = append(all, n)
		}
	}
	return all
}

func assessed(a *durability.Assessment, winner int) losses {
	p := a.LossWith(names[winner])
	l := losses{acknowledged: p.Acknowledged, unacknowledged: p.Doubt.Exists(), inShutdown: p.InShutdown, external: p.External, inLapse: p.InLapse}
	if p.Acknowledged {
		for _, name := range a.Unread {
			l.ackers |= 1 << slices.Index(names, name)
		}
	}
	return l
}

func TestAssessmentAgreesWithBruteForce(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	outcomes := map[losses]int{}
	for views := 0; views < 100_000; {
		w := randomWorld(random)
		winners := w.winners()
		if len(winners) == 0 {
			continue
		}
		views++
		_, a := w.assess(t)
		for _, winner := range winners {
			got, want := assessed(a, winner), w.bruteForce(winner)
			if got != want {
				t.Fatalf("%+v, winner %d:\nassessed    %+v\nbrute force %+v", *w, winner, got, want)
			}
			want.ackers = 0
			outcomes[want]++
		}
	}
	// No unacknowledged loss, or one of five kinds; each with and without an acknowledged one.
	if len(outcomes) != 12 {
		t.Errorf("the views cover %d of 12 outcomes: %v", len(outcomes), outcomes)
	}
}
