package durability_test

import (
	"math/bits"
	"math/rand/v2"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
)

// draws is how many random inputs a comparison with brute force takes.
const draws = 20_000

// answers counts the results of a function, so that a comparison cannot pass on inputs that all give the same one.
type answers map[bool]int

func (a answers) wantBoth(t *testing.T, function string) {
	t.Helper()
	if least := max((a[true]+a[false])/50, 1); a[true] < least || a[false] < least {
		t.Errorf("%s was true for %d inputs and false for %d, want at least %d of each", function, a[true], a[false], least)
	}
}

func (w *world) assess(t *testing.T) (*plan.View, *durability.Assessment) {
	t.Helper()
	view, isolated := w.view()
	history, problem := durability.PrimaryHistory(view)
	if problem != "" {
		t.Fatal(problem)
	}
	return view, durability.Assess(view, history, isolated)
}

// passesOn reports whether a winner could get the transactions of a server.
func (s server) passesOn() bool { return s.state == read || s.state == relayLogLost }

// mayBeOnlyCopy reports whether some history has a commit that an election can find only on this server, and must keep.
// It must keep a commit that the server made or acknowledged. With required, semi-sync promises every confirmed commit.
func (w *world) mayBeOnlyCopy(n int) bool {
	commit, self := w.servers[n].holds, uint(1)<<n
	for ackers := uint(0); ackers < 1<<len(w.servers); ackers += 2 {
		if !w.mayHaveAcknowledged(ackers, commit) {
			continue
		}
		confirmedEarly := bits.OnesCount(ackers) < w.needed && w.mode != alwaysWaited
		if n == 0 || ackers&self != 0 || confirmedEarly && w.required {
			return true
		}
	}
	return false
}

func TestMustHoldAgreesWithBruteForce(t *testing.T) {
	random, ofExcluded, ofOthers := rand.New(rand.NewPCG(2, 2)), answers{}, answers{}
	for range draws {
		w := randomWorld(random)
		_, a := w.assess(t)
		for n, s := range w.servers {
			got, want := a.MustHold(names[n]), s.passesOn() && w.mayBeOnlyCopy(n)
			if got != want {
				t.Fatalf("%+v: MustHold of server %d is %t, want %t", *w, n, got, want)
			}
			if s.excluded {
				ofExcluded[got]++
			} else {
				ofOthers[got]++
			}
		}
	}
	ofExcluded.wantBoth(t, "MustHold of an excluded replica")
	ofOthers.wantBoth(t, "MustHold of another instance")
}

// change is a way to replace the primary.
type change struct {
	transition api.PrimaryTransition
	// handoff means that the target waits for all of the primary's commits, and elected that it has won an election.
	// Any other target may hold nothing.
	handoff, elected bool
}

func changesTo(to string) []change {
	from := names[0]
	return []change{
		{transition: api.PrimaryTransition{Kind: api.TransitionSwitchover, Cause: api.CauseAsked, From: from, To: to}, handoff: true},
		{transition: api.PrimaryTransition{Kind: api.TransitionFailover, Cause: api.CauseFailed, From: from, To: to}, elected: true},
		{transition: api.PrimaryTransition{Kind: api.TransitionFailover, Cause: api.CauseFailed, From: from}},
		{transition: api.PrimaryTransition{Kind: api.TransitionFailover, Cause: api.CauseAcceptedLoss, From: from, To: to}},
		{transition: api.PrimaryTransition{Kind: api.TransitionFailover, Cause: api.CauseStatusLost, To: to}},
	}
}

// keepsEveryCommit reports whether no history has a confirmed commit that the target of a change lacks. Data is discarded
// on this answer, so the primary's word is not enough for a commit that may have no second copy.
func (w *world) keepsEveryCommit(c change, winner int) bool {
	if !c.elected {
		return c.handoff
	}
	withoutPrimary := *w
	withoutPrimary.servers = append([]server{{state: unreachable}}, w.servers[1:]...)
	return w.bruteForce(winner) == losses{} && !withoutPrimary.bruteForce(winner).unacknowledged
}

func TestLosslessAgreesWithBruteForce(t *testing.T) {
	random, ofElections := rand.New(rand.NewPCG(3, 3)), answers{}
	for range draws {
		w := randomWorld(random)
		view, a := w.assess(t)
		for _, winner := range w.winners() {
			for _, c := range changesTo(names[winner]) {
				var risk plan.Risk
				if c.elected {
					risk = a.LossWith(names[winner]).Risk
				}
				got, want := durability.Lossless(view, &c.transition, risk), w.keepsEveryCommit(c, winner)
				if got != want {
					t.Fatalf("%+v, winner %d: Lossless is %t, want %t, for %+v", *w, winner, got, want, c.transition)
				}
				if c.elected {
					ofElections[got]++
				}
			}
		}
	}
	ofElections.wantBoth(t, "Lossless of an election")
}
