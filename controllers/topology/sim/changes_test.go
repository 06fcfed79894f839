package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/testing/tier"
)

// change is a change of primary from c1-1 to c1-2, without any other fault.
type change struct {
	name  string
	cause Fault
	// steps are substrings of the lines of its story, in order.
	steps []string
}

var changesOfPrimary = []change{
	{"switchover", Fault{Kind: AskSwitchover, A: 1, At: pairBegins}, []string{"transition=switchover", `held by ""`, `held by "c1-2/`, "is the primary in generation 2", "c1-2: is made writable", `c1-2: now has the role label "primary"`}},
	{"failover", Fault{Kind: KillServer, A: 0, At: pairBegins}, []string{`held by ""`, "transition=failover", `held by "c1-2/`, "is the primary in generation 2", "c1-2: is made writable", `c1-2: now has the role label "primary"`}},
}

func (c change) plan(more ...Fault) Plan {
	return Plan{Config: Config{Instances: 3, SemiSync: 1}, Seed: 1, Faults: append([]Fault{c.cause}, more...)}
}

// moments returns the time just after each step.
func (c change) moments(t *testing.T) []time.Duration {
	t.Helper()
	var all []time.Duration
	Run(c.plan(), &Sets{}, func(at time.Duration, who, what string) {
		if len(all) < len(c.steps) && at >= c.cause.At && strings.Contains(who+": "+what, c.steps[len(all)]) {
			all = append(all, at.Truncate(time.Millisecond)+time.Millisecond)
		}
	})
	if len(all) < len(c.steps) {
		t.Fatalf("%s: the story never reaches %q", c.name, c.steps[len(all)])
	}
	return all
}

func TestNewPrimaryIsRoutedWithinASecond(t *testing.T) {
	for _, c := range changesOfPrimary {
		moments := c.moments(t)
		opened, labelled := moments[len(moments)-2], moments[len(moments)-1]
		if labelled-opened >= time.Second {
			t.Errorf("%s: writable at %s, labelled at %s", c.name, opened, labelled)
		}
	}
}

// The partitions start at times across the whole interval between two lease renewals.
func TestIsolatedPrimaryIsReplacedWithinTTLPlusFiveSeconds(t *testing.T) {
	const limit = api.PrimaryLeaseTTL + 5*time.Second
	sets := &Sets{}
	for n := range 11 {
		cut := time.Duration(n+1) * 500 * time.Millisecond
		p := Plan{Config: Config{Instances: 3, SemiSync: 1}, Seed: uint64(n), Faults: []Fault{
			// The second fault has no effect, and only delays the repair of the first.
			{Kind: Isolate, A: 0, At: cut, For: time.Minute}, {Kind: CancelAsked, At: cut + 2*limit},
		}}
		replaced := false
		r := Run(p, sets, func(at time.Duration, who, what string) {
			replaced = replaced || at <= cut+limit && who != "c1-1" && what == `now has the role label "primary"`
		})
		if r.Violation != nil || !replaced {
			story, _ := Tell(p)
			t.Fatalf("isolated at %s: replaced in time %v, %v\n%s", cut, replaced, r.Violation, story)
		}
	}
}

// faultsOf returns every fault of these kinds, on every instance or pair of instances that it applies to.
func faultsOf(kinds []FaultKind, lengths ...time.Duration) []Fault {
	var all []Fault
	for _, kind := range kinds {
		for a := range 3 {
			for b := range 3 {
				if a == b || !kind.ofTwo() && b != (a+1)%3 || kind == CutInstances && a > b || kind.ofNone() && a > 0 {
					continue
				}
				for _, length := range lengths {
					all = append(all, Fault{Kind: kind, A: a, B: b, For: length})
				}
			}
		}
	}
	return all
}

// ofNone reports whether a kind applies to no instance.
func (k FaultKind) ofNone() bool {
	return slices.Contains([]FaultKind{
		APIOutage, CutOperatorAPI, KillOperator, PauseOperator, StaleOperator, SlowOperator, LossyOperator, TardyOperator, TwiceOperator, CancelAsked, ScaleDown, ScaleUp, ReplayLog, SwitchAcksOff, HurryCommits, ReplaceOperator,
	}, k)
}

// Exhaustive: a change of primary with any one more fault after any of its steps.
func TestEveryFaultAfterEveryStepOfAChangeOfPrimaryViolatesNothing(t *testing.T) {
	tier.Slow(t)
	for _, c := range changesOfPrimary {
		var plans []Plan
		for _, at := range c.moments(t) {
			for _, f := range faultsOf(Kinds, lengths...) {
				f.At = at
				plans = append(plans, c.plan(f))
			}
		}
		t.Logf("%s: %d schedules", c.name, len(plans))
		harmless(t, plans)
	}
}

// Exhaustive: a change of primary with any two more faults that stop a participant or cut off its information, each
// after any second step.
func TestEveryTwoFaultsAfterTheStepsOfAChangeOfPrimaryViolateNothing(t *testing.T) {
	tier.Slow(t)
	kinds := []FaultKind{KillServer, KillContainer, PauseManager, Isolate, CutAPI, KillOperator, StaleInstance}
	for _, c := range changesOfPrimary {
		var faults []Fault
		moments := c.moments(t)
		for n := 0; n < len(moments); n += 2 {
			for _, f := range faultsOf(kinds, 12*time.Second) {
				f.At = moments[n]
				faults = append(faults, f)
			}
		}
		var plans []Plan
		for n, f := range faults {
			for _, g := range faults[n+1:] {
				plans = append(plans, c.plan(f, g))
			}
		}
		t.Logf("%s: %d schedules", c.name, len(plans))
		harmless(t, plans)
	}
}
