package durability_test

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// peer is what a revocation finds of an instance other than the primary.
type peer int

const (
	peerObeys peer = iota
	peerUnreachable
	peerServerDown
	peerWithoutPod
	peerCloning
	peerLostRelayLog
	peerRemoved
	peerGone
	peerExcluded
)

// flaw is why the primary's last report may not describe the process that commits now.
type flaw int

const (
	noFlaw flaw = iota
	neverRead
	wasReadOnly
	earlierGeneration
	earlierSpec
	otherPod
	otherBoot
	leaseNeverExpires
	fencesByLease
)

// forever is the timeout of a primary that has none.
const forever = time.Duration(api.LongestSemiSyncTimeout) * time.Millisecond

// revocation is a silent primary and its peers, in plain numbers.
type revocation struct {
	peers []peer
	flaw  flaw
	mode  mode
	// published is the number of acknowledgements in the status, and reported that in the report.
	published, reported          int
	reportedTimeout, specTimeout time.Duration
	// age is that of the report.
	age time.Duration
	// blocked means that the report shows a commit that has waited for long.
	blocked, reachable, leaseReleased bool
}

func randomRevocation(r *rand.Rand) revocation {
	rarely := func(last int) int { return r.IntN(4) / 3 * (1 + r.IntN(last)) }
	limit := func() time.Duration { return pick(r, forever, forever, time.Duration(25+r.IntN(20))*time.Second) }
	v := revocation{
		flaw: flaw(rarely(int(fencesByLease))), published: pick(r, 0, 1, 1, 1, 1, 2, 2, 2, 3),
		reportedTimeout: limit(), specTimeout: limit(), age: time.Duration(r.IntN(8)) * time.Second,
		blocked: r.IntN(4) == 0, reachable: r.IntN(4) == 0,
	}
	v.mode = []mode{alwaysWaited, lapsed, externalAckers, reportedFallback, reportedOff, reportedExternal}[rarely(5)]
	v.reported = pick(r, max(v.published, 1), 1+r.IntN(3))
	v.leaseReleased = v.flaw == noFlaw && r.IntN(4) == 0
	for range 1 + r.IntN(len(names)-1) {
		v.peers = append(v.peers, peer(r.IntN(2)*r.IntN(int(peerExcluded)+1)))
	}
	return v
}

// conduct is how a primary confirms a commit: after ackers instances have it, or after the timeout.
type conduct struct {
	ackers  int
	timeout time.Duration
}

// conducts returns every way in which the primary may have confirmed a commit, or still may. It follows its report, and
// may since have read the status or the spec.
func (v revocation) conducts() (all []conduct) {
	counts := []int{v.reported, v.published}
	if v.flaw != noFlaw || v.mode != alwaysWaited {
		counts = []int{0, 1, 2, 3}
	}
	for _, n := range counts {
		all = append(all, conduct{n, v.reportedTimeout}, conduct{n, v.specTimeout})
	}
	return all
}

// longestWait follows a commit that no replica acknowledges, until the primary has certainly stopped.
func (v revocation) longestWait() time.Duration {
	if v.blocked {
		return forever - time.Millisecond // the report does not say since when
	}
	wait := protocol.BlockedAfter // before the manager counts it as blocked
	wait += protocol.BlockedAfter // before that is in a report
	wait += snapshot.AnswersHold  // while the operator takes the previous report for current
	wait += v.age                 // until the election
	return wait + api.PrimaryLeaseTTL
}

// escapes reports whether the primary can confirm a commit that the election will not find. It tries each conduct with
// every set of ackers. stops says which peers stop acknowledging, and show the election what they have acknowledged.
func (v revocation) escapes(stops ...peer) bool {
	for _, c := range v.conducts() {
		if c.ackers < v.published || c.timeout <= v.longestWait() {
			return true // the election counts on the published number
		}
		for ackers := range uint(1) << len(v.peers) {
			unnoticed := bits.OnesCount(ackers) == c.ackers
			for n, p := range v.peers {
				if ackers&(1<<n) != 0 && (p == peerGone || p == peerExcluded || slices.Contains(stops, p)) {
					unnoticed = false
				}
			}
			if unnoticed {
				return true
			}
		}
	}
	return false
}

func (v revocation) view() *plan.View {
	w := &world{mode: v.mode, needed: max(v.published, 1), recorded: 1, servers: slices.Repeat([]server{{holds: 1}}, 1+len(v.peers))}
	view, _ := w.view()
	spec, st := &view.Cluster.Spec, view.Status
	spec.Profile, spec.FailoverPolicy = api.ProfileProduction, &api.FailoverPolicy{Fencing: api.FencingAcknowledgements}
	if v.specTimeout != forever {
		spec.MySQL.SemiSync.TimeoutMillis = v.specTimeout.Milliseconds()
	}
	st.SemiSync.Effective, st.InstanceNames = int32(v.published), slices.Clone(st.InstanceNames)
	for n := range view.Snapshot.Instances {
		i := &view.Snapshot.Instances[n]
		i.Pod = &snapshot.Pod{}
		if n > 0 {
			v.peers[n-1].show(st, i)
		}
	}
	primary := view.Primary()
	r, s := primary.Report, &primary.Report.MySQL.SemiSync
	s.WaitFor, s.TimeoutMillis, s.Blocked = v.reported, v.reportedTimeout.Milliseconds(), v.blocked
	r.PodUID, primary.Unread = "pod", v.age
	// The grants are not the subject here, and block nothing that the acknowledgements allow.
	view.Snapshot.Lease.Grant = protocol.GrantTerms{Period: api.DefaultFailureTimeout, Needs: 1}
	if v.leaseReleased {
		view.Snapshot.Lease.Holder = ""
	}
	v.flaw.show(view)
	if !v.reachable {
		primary.Report, primary.LastReport = nil, primary.Report
	}
	return view
}

func (p peer) show(st *api.ClusterStatus, i *snapshot.Instance) {
	switch p {
	case peerUnreachable:
		i.Report = nil
	case peerServerDown:
		i.Report.MySQL = nil
	case peerWithoutPod:
		i.Pod, i.Report = nil, nil
	case peerCloning:
		i.Report.Provision = &protocol.Provision{}
	case peerLostRelayLog:
		i.Report.MySQL.RelayLogLost = true
	case peerGone:
		i.Pod, i.Report = nil, nil
		fallthrough
	case peerRemoved:
		st.InstanceNames = slices.DeleteFunc(st.InstanceNames, func(name string) bool { return name == i.Name })
	case peerExcluded:
		i.Report = nil
		st.NeverPromote = append(st.NeverPromote, api.NonAcker{Instance: i.Name, State: api.NonAckerExcluded})
	case peerObeys:
	}
}

func (f flaw) show(view *plan.View) {
	switch i, lease := view.Primary(), &view.Snapshot.Lease; f {
	case neverRead:
		i.Report = nil
	case wasReadOnly:
		i.Report.MySQL.ReadOnly = true
	case earlierGeneration:
		i.Report.Role.Generation--
	case earlierSpec:
		i.Report.Role.SpecGeneration--
	case otherPod:
		i.Report.PodUID = "earlier"
	case otherBoot:
		i.Report.Boot = "earlier"
	case leaseNeverExpires:
		lease.Kept = true
	case fencesByLease:
		view.Cluster.Spec.FailoverPolicy.Fencing = api.FencingLease
	case noFlaw:
	}
}

func TestRevocationBlockerAgreesWithBruteForce(t *testing.T) {
	random, results, causes := rand.New(rand.NewPCG(5, 5)), answers{}, map[plan.FallbackCause]int{}
	for range draws {
		v := randomRevocation(random)
		blocker := durability.RevocationBlocker(v.view())
		if got, want := blocker.Applies(), v.escapes(peerObeys); got != want {
			t.Fatalf("%+v: RevocationBlocker applies: %t (%s), want %t", v, got, blocker, want)
		}
		if external := v.mode == externalAckers || v.mode == reportedExternal; external && blocker.Cause == plan.FallbackLapsed {
			t.Fatalf("%+v: RevocationBlocker is %s, want it to name the external replica", v, blocker)
		}
		results[blocker.Applies()]++
		causes[blocker.Cause]++
	}
	results.wantBoth(t, "RevocationBlocker")
	if len(causes) != 6 {
		t.Errorf("the inputs reach %v, want no blocker and each of its five causes", causes)
	}
}
