package groupsim

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// MaxInstances is the largest spec.instances of a plan.
const MaxInstances = 5

// Config is the Cluster of a plan.
type Config struct {
	Instances       int32
	AutoRejoinTries int32
	ExitStateAction api.GroupExitStateAction
	// Preferred is the ordinal in preferredPrimary; 0 for none.
	Preferred int32
	// FromStart counts the faults' times from the creation of the Cluster, not from when it is first Ready.
	FromStart bool
	// AutoReinit lets the operator re-clone diverged members.
	AutoReinit bool
}

// Plan is everything that determines a run.
type Plan struct {
	Config Config
	Faults []Fault
	Seed   uint64
	// Rules are nil for the shipped ones.
	Rules *Rules
}

func (p Plan) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%+v, seed %d\n", p.Config, p.Seed)
	for _, f := range p.Faults {
		fmt.Fprintln(&b, f)
	}
	return b.String()
}

// Kinds returns all faults and user actions.
func Kinds() []FaultKind {
	return slices.Concat(slices.Sorted(maps.Keys(faults)), slices.Sorted(maps.Keys(userActions)))
}

// Random returns the plan of a seed. Half of the plans begin with an outage, since restarts of the group are where the
// operator and the managers decide most.
func Random(seed uint64) Plan {
	r := rand.New(rand.NewPCG(seed, 2)) // #nosec G404 -- repeatable
	within := func(seconds int) time.Duration { return time.Duration(r.IntN(1000*seconds)) * time.Millisecond }
	p := Plan{Seed: seed, Config: Config{
		Instances: pick[int32](r, 1, 2, 3, 3, 3, 3, 3, 3, 4, 5), AutoRejoinTries: pick[int32](r, 0, 3, 3), FromStart: r.IntN(8) == 0,
		ExitStateAction: pick(r, api.ExitReadOnly, api.ExitReadOnly, api.ExitOfflineMode, api.ExitAbortServer),
		Preferred:       pick[int32](r, 0, 0, 0, 0, 0, 0, 1, 2), AutoReinit: seed%3 == 1,
	}}
	spread := pick(r, 3, 20, 60)
	switch r.IntN(4) {
	case 0:
		p.Faults = []Fault{{Kind: pick(r, KillTwo, KillAll, DeleteAll, PowerOffAll, IsolateMost, Hibernate), At: within(5), For: within(40)}}
	case 1:
		length := 30*time.Second + within(90)
		p.Faults = []Fault{{Kind: PowerOffMost, At: within(5), For: length, A: r.IntN(3)}, {Kind: Recover, For: length + within(90)}}
		spread = pick(r, 20, 90, 150)
	}
	kinds := Kinds()
	for range 1 + r.IntN(5) {
		f := Fault{Kind: pick(r, kinds...), At: within(spread), For: within(pick(r, 2, 20, 90)), A: r.IntN(2) * r.IntN(MaxInstances), B: r.IntN(MaxInstances)}
		if r.IntN(4) == 0 {
			f.During = pick(r, DuringBootstrap, DuringBootstrap, DuringJoin, DuringLeave, DuringHandover)
		}
		p.Faults = append(p.Faults, f)
	}
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return cmp.Compare(a.At, b.At) })
	return p
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// Shrink removes faults from a plan as long as the same check fails. Removing one changes the timing of all that
// follows, so each smaller plan is tried with several seeds.
func Shrink(p Plan) Plan {
	first := Run(p).Violation
	for n := 0; first != nil && n < len(p.Faults); n++ {
		q := p
		q.Faults = slices.Delete(slices.Clone(p.Faults), n, n+1)
		for q.Seed = p.Seed; q.Seed < p.Seed+20; q.Seed++ {
			if v := Run(q).Violation; v != nil && v.Check == first.Check {
				p, n = q, -1
				break
			}
		}
	}
	return p
}
