// Package plan decides which faults a run injects. A seed always gives the same sequence of rounds.
//
// It is pure, and the seed is its only source of randomness. The same seed and kinds give the same rounds on every
// machine. All kinds are about equally frequent. A round never has two faults that would undo each other.
package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Target selects an instance by its role at the start of a round. Names are resolved once the primary is known.
type Target string

// Targets. First and Second are the replicas in the order of their names. Everybody is for faults without an instance.
const (
	Primary   Target = "primary"
	First     Target = "first replica"
	Second    Target = "second replica"
	Everybody Target = "everybody"
)

// Fault is one thing that goes wrong.
type Fault struct {
	Kind   Kind
	Target Target
	// At is when it begins, counted from the beginning of the round.
	At time.Duration
	// For is the time until it is repaired; 0 for an instantaneous fault.
	For time.Duration
	// UntilWrites delays the repair, after For, until writes have resumed.
	UntilWrites bool
	// Seed seeds the fault's own random choices.
	Seed uint64
}

func (f Fault) String() string {
	s := fmt.Sprintf("+%.1f s %s", f.At.Seconds(), f.Kind)
	if f.Target != Everybody {
		s += " of the " + string(f.Target)
	}
	if f.For > 0 {
		s += fmt.Sprintf(" for %.1f s", f.For.Seconds())
	}
	if f.UntilWrites {
		s += ", until writes resume"
	}
	return s
}

// Round is a group of faults that may overlap. All are repaired at its end.
type Round struct {
	Number int
	Faults []Fault
}

func (r Round) String() string {
	var parts []string
	for _, f := range r.Faults {
		parts = append(parts, f.String())
	}
	return fmt.Sprintf("round %d: %s", r.Number, strings.Join(parts, "; "))
}

// Plan generates the rounds.
type Plan struct {
	chance *rand.Rand
	kinds  []Kind
	deck   []Kind
	round  int
	fixed  []Round
}

// New is the plan of a seed with these kinds, in any order.
func New(seed uint64, kinds []Kind) *Plan {
	sorted := slices.Clone(kinds)
	slices.Sort(sorted)
	return &Plan{chance: rand.New(rand.NewPCG(seed, 0)), kinds: slices.Compact(sorted)}
}

// After puts fixed rounds before those of the seed, and returns the plan.
func (p *Plan) After(fixed []Round) *Plan {
	p.fixed = fixed
	return p
}

// Next returns the next round. It has one to three faults, and one more if those alone would have little effect.
func (p *Plan) Next() Round {
	p.round++
	if p.round <= len(p.fixed) {
		return p.fixed[p.round-1]
	}
	r := Round{Number: p.round}
	wanted := 1 + p.pick(2, 2, 1)
	var aside []Kind
	for tries := 2 * len(p.kinds); tries > 0 && len(r.Faults) < wanted; tries-- {
		kind := p.draw()
		f := p.fault(kind, len(r.Faults) == 0)
		if slices.ContainsFunc(r.Faults, func(g Fault) bool { return clash(f, g) }) {
			aside = append(aside, kind)
			continue
		}
		r.Faults = append(r.Faults, f)
	}
	p.deck = append(aside, p.deck...)
	if company := p.company(r.Faults); company != nil {
		r.Faults = append(r.Faults, *company)
	}
	slices.SortStableFunc(r.Faults, func(a, b Fault) int { return int(a.At - b.At) })
	return r
}

// draw takes a card from the deck. An empty deck is refilled with one card of each kind.
func (p *Plan) draw() Kind {
	if len(p.deck) == 0 {
		p.deck = slices.Clone(p.kinds)
		p.chance.Shuffle(len(p.deck), func(i, j int) { p.deck[i], p.deck[j] = p.deck[j], p.deck[i] })
	}
	kind := p.deck[0]
	p.deck = p.deck[1:]
	return kind
}

// latest is how long after a round's beginning a fault may begin.
const latest = 12 * time.Second

func tenths(d time.Duration) time.Duration { return d.Truncate(100 * time.Millisecond) }

func (p *Plan) fault(kind Kind, first bool) Fault {
	about := Kinds[kind]
	f := Fault{Kind: kind, Target: about.targets[p.pick(about.weights...)], Seed: p.chance.Uint64()}
	if !first {
		x := p.chance.Float64() // squared, to favor starts while the first fault is being handled
		f.At = tenths(time.Duration(x * x * float64(latest)))
	}
	if about.longest > 0 {
		f.For = tenths(about.shortest + time.Duration(p.chance.Float64()*float64(about.longest-about.shortest)))
	}
	return f
}

// company returns a change of primary for a round that has a fault which matters only during one, and no fault that
// causes one.
func (p *Plan) company(faults []Fault) *Fault {
	idle := slices.ContainsFunc(faults, func(f Fault) bool { return Kinds[f.Kind].idle })
	busy := slices.ContainsFunc(faults, func(f Fault) bool { return f.Target == Primary || Kinds[f.Kind].area == "switchover" })
	if !idle || busy {
		return nil
	}
	choices := []Kind{Switchover, KillServer, DeletePod, KillNode}
	kind := choices[p.pick(3, 2, 1, 1)]
	if !slices.Contains(p.kinds, kind) {
		kind = Switchover
	}
	f := p.fault(kind, false)
	if kind != Switchover {
		f.Target = Primary
	}
	return &f
}

// pick is an index, each with a chance in proportion to its weight.
func (p *Plan) pick(weights ...int) int {
	sum := 0
	for _, w := range weights {
		sum += w
	}
	n := p.chance.IntN(sum)
	for i, w := range weights {
		if n < w {
			return i
		}
		n -= w
	}
	return len(weights) - 1
}

// clash reports whether two faults would undo or hide each other.
func clash(f, g Fault) bool {
	if f.Kind == g.Kind {
		return true
	}
	a, b := Kinds[f.Kind].area, Kinds[g.Kind].area
	if a == "" || a != b {
		return false
	}
	return f.Target == g.Target
}
