package sim

import (
	"math/rand/v2"
	"reflect"
	"slices"
)

// overlays are the generators of which the default run combines two. To add a subject to the default run, add its generator
// here. Its faults and its settings are kept, except for waivers and those that the profile chooses.
var overlays = []func(uint64, *Rules) Plan{
	Random,
	Lasting,
	Raising,
	Revoking,
	Rolling,
	Recloning,
	Flushing,
	Rewinding,
	Listing,
	Upgrading,
	Limiting,
	Surging,
	Reading,
	Moving,
	Recreating,
	Cancelling,
	Resuming,
}

// waivers are the faults with which the user gives up the guarantee of the profile, or that break one of its
// assumptions. docs/reference/guarantees.md names each.
var waivers = []FaultKind{
	SwitchAcksOff,
	HurryCommits,
	LosePlugins,
	AdmitOutsider,
	runShutdown,
	TearDisk,
	acceptLoss,
}

// Defaults returns a seed's plan of the default run. It takes turns between the profile and the smallest manifest with three
// and with two instances.
func Defaults(seed uint64, rules *Rules) Plan {
	return []func(uint64, *Rules) Plan{Production, SmallestOfThree, SmallestOfTwo}[seed%3](seed, rules)
}

// Production returns a seed's plan for a Cluster with spec.profile. Four in five have three instances.
func Production(seed uint64, rules *Rules) Plan {
	r := rand.New(rand.NewPCG(seed, 70)) // #nosec G404 -- runs must be repeatable
	instances := profileInstances
	if r.IntN(5) == 0 {
		instances += 1 + r.IntN(MaxInstances-profileInstances)
	}
	return overlaid(Plan{Config: Config{Instances: instances, SemiSync: 1, Profile: true, Rules: rules}, Seed: seed}, r)
}

// SmallestOfThree returns a seed's plan for three instances whose spec says nothing about replication.
func SmallestOfThree(seed uint64, rules *Rules) Plan {
	r := rand.New(rand.NewPCG(seed, 71)) // #nosec G404 -- runs must be repeatable
	return overlaid(Plan{Config: Config{Instances: 3, SemiSync: 1, Implied: true, Rules: rules}, Seed: seed}, r)
}

// SmallestOfTwo is SmallestOfThree for two instances. One in four has the profile, which leaves them the same default.
func SmallestOfTwo(seed uint64, rules *Rules) Plan {
	r := rand.New(rand.NewPCG(seed, 72)) // #nosec G404 -- runs must be repeatable
	return overlaid(Plan{Config: Config{Instances: 2, SemiSync: 1, Implied: true, Profile: r.IntN(4) == 0, Rules: rules}, Seed: seed}, r)
}

// overlaid adds the overlapping faults of two generators to a plan.
func overlaid(p Plan, r *rand.Rand) Plan {
	for _, n := range r.Perm(len(overlays))[:2] {
		layer := drawLayer(overlays[n], p.Config.Instances, r)
		p.Config.fillFrom(layer.Config.leftToProfile())
		p.Faults = append(p.Faults, layer.Faults...)
	}
	p.Faults = slices.DeleteFunc(p.Faults, func(f Fault) bool { return slices.Contains(waivers, f.Kind) })
	for n, f := range p.Faults {
		if f.Kind == loseAfterReplica { // L4 holds only without other faults
			p.Faults[n].Kind, p.Faults[n].For = LoseMachine, 0
		}
	}
	if p.Config.Implied { // a loss limit is a waiver unless durability is required
		p.Config.LosesUnder, p.Config.MaxLag = 0, 0
	}
	if p.Config.NeverPromote == p.Config.Choice { // admission refuses that
		p.Config.Choice = 0
	}
	return p.sorted()
}

// drawLayer returns a plan of a generator for a Cluster with this many instances and no source.
func drawLayer(draw func(uint64, *Rules) Plan, instances int, r *rand.Rand) Plan {
	const tries = 200
	for range tries {
		if p := draw(r.Uint64(), nil); p.Config.Instances == instances && p.Config.Source == NoSource {
			return p
		}
	}
	return Plan{}
}

// fillFrom copies each exported setting of another configuration that this one leaves empty.
func (c *Config) fillFrom(other Config) {
	to, from := reflect.ValueOf(c).Elem(), reflect.ValueOf(other)
	for n := range to.NumField() {
		if field := to.Field(n); field.CanSet() && field.IsZero() {
			field.Set(from.Field(n))
		}
	}
}
