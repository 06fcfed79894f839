package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// skippedBy is when the primary skips a replica that crashed at the start of a run, and returnsAt when that one returns.
const (
	skippedBy = 75 * time.Second
	returnsAt = 85 * time.Second
)

// awayForAMinute crashes the machine of an instance until returnsAt.
func awayForAMinute(n int) Fault {
	return Fault{Kind: CrashMachine, A: n, At: time.Second, For: returnsAt - time.Second}
}

// until has no effect, but keeps the other faults from being repaired before this time.
func until(at time.Duration) Fault { return Fault{Kind: CancelAsked, At: at} }

// cutFromControlPlane cuts instances off from the API server and the operator.
func cutFromControlPlane(at, length time.Duration, instances ...int) (all []Fault) {
	for _, n := range instances {
		all = append(all, Fault{Kind: CutAPI, A: n, At: at, For: length}, Fault{Kind: CutOperator, A: n, At: at, For: length})
	}
	return all
}

// Returning is the plan of a seed in which a replica is down for over a minute. It returns during an API server outage,
// a partition or the loss of the primary, and among the other faults.
func Returning(seed uint64, rules *Rules) Plan {
	p := Random(seed, rules)
	r := rand.New(rand.NewPCG(seed, 81)) // #nosec G404 -- runs must be repeatable
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	p.Faults = p.Faults[:r.IntN(len(p.Faults)+1)]
	shift := skippedBy - 5*time.Second + within(20*time.Second)
	for n := range p.Faults {
		p.Faults[n].At += shift
	}
	away := p.Config.Instances - 1
	at, length := skippedBy-15*time.Second+within(40*time.Second), 12*time.Second+within(50*time.Second)
	switch r.IntN(5) {
	case 0:
		p.Faults = append(p.Faults, Fault{Kind: APIOutage, At: at, For: length})
	case 1:
		p.Faults = append(p.Faults, Fault{Kind: []FaultKind{Isolate, CrashMachine}[r.IntN(2)], At: at, For: length})
	case 2:
		p.Faults = append(p.Faults, Fault{Kind: StaleInstance, At: at - within(20*time.Second), For: length})
		fallthrough
	default: // To the others, this partition looks like an API server outage.
		for n := range away {
			p.Faults = append(p.Faults, Fault{Kind: CutAPI, A: n, At: at, For: length})
			if n == 0 || r.IntN(2) == 0 {
				p.Faults = append(p.Faults, Fault{Kind: CutOperator, A: n, At: at, For: length})
			}
			if r.IntN(2) == 0 {
				p.Faults = append(p.Faults, Fault{Kind: CutInstances, A: n, B: away, At: at, For: length})
			}
		}
	}
	p.Faults = append(p.Faults, awayForAMinute(away), until(max(returnsAt, at+length)))
	for n, f := range p.Faults {
		p.Faults[n] = f.written()
	}
	return p.sorted()
}

// returnsUnseen lets c1-3 return while c1-2 confirms the lease of the primary. Neither of those can read the Cluster.
var returnsUnseen = slices.Concat(cutFromControlPlane(skippedBy, 2*time.Minute, 0),
	[]Fault{awayForAMinute(2), {Kind: CutAPI, A: 1, At: skippedBy, For: 2 * time.Minute}, until(3 * time.Minute)})

// skipMutants each remove one guard of a lease that is confirmed without a replica that is down.
var skipMutants = []Mutant{
	{Name: "a replica that the primary skips is not elected", change: electSkipped, config: Config{Readers: true}, scene: returnsUnseen},
	{Name: "a skipped replica is elected only once a peer shows that the primary has stopped", change: assumeStopped, config: Config{Readers: true}, scene: returnsUnseen},
	{Name: "only a report with the current ID makes a replica known again", change: ignorePeersID, contract: "C6", scene: []Fault{
		awayForAMinute(2), {Kind: StaleInstance, At: 50 * time.Second, For: time.Minute}, until(100 * time.Second),
	}},
	{Name: "a replica is known again only after a renewal", change: func(r *Rules) { r.reportWhileSkipping = true }, contract: "C6", scene: []Fault{
		awayForAMinute(2), {Kind: LossyInstance, At: skippedBy - 5*time.Second, For: 30 * time.Second}, {Kind: SlowInstance, At: skippedBy - 5*time.Second, For: 30 * time.Second},
	}},
}

func electSkipped(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		if !s.Lease.Expired() {
			return decide.Run(s)
		}
		c, known := *s.Cluster, s.Cluster.Status.PrimaryKnows
		c.Status.PrimaryKnows, s.Cluster = nil, &c
		d := decide.Run(s)
		d.Status.PrimaryKnows = known
		return d
	}
}

// assumeStopped takes every peer to have seen the transition, and to have no outstanding promise.
func assumeStopped(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		t := s.Cluster.Status.PendingTransition()
		if t == nil {
			return decide.Run(s)
		}
		return decide.Run(withReports(s, func(r *protocol.Report) { r.Lease.Vouching, r.Role.Attempt = false, t.Attempt }))
	}
}

func ignorePeersID(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		return decide.Run(withReports(s, func(r *protocol.Report) { r.Lease.PeersID = s.Cluster.Status.PrimaryKnowsID }))
	}
}
