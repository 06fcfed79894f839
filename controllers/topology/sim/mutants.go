package sim

import (
	"cmp"
	"slices"
	"time"
)

// Mutant is the rules with one guard removed. If a second guard would prevent the harm, the mutant removes both, or a
// contract detects the loss of the first.
type Mutant struct {
	// Name is the guard that is missing.
	Name string
	// Kinds are the faults that expose the mutant fastest; nil for all.
	Kinds []FaultKind
	// from is a seed shortly before the first that finds the mutant, if that takes many schedules.
	from uint64
	// scene, if set, replaces the random faults of every plan. config is then its Cluster, by default with three
	// instances and one acknowledgement.
	scene  []Fault
	config Config
	// contract is the contract that detects the mutant if another guard prevents the harm; empty if an invariant must.
	contract string
	// change removes the guard.
	change func(*Rules)
}

// Rules returns the shipped rules without the guard.
func (m Mutant) Rules() *Rules {
	r := Shipped()
	m.change(r)
	return r
}

// FindMutant returns the mutant with this name.
func FindMutant(name string) (Mutant, bool) {
	for _, m := range Mutants {
		if m.Name == name {
			return m, true
		}
	}
	return Mutant{}, false
}

// Mutants lists all mutants.
var Mutants = slices.Concat(sharedMutants, readableMutants, historyMutants, slowMutants, hangMutants, mariadbMutants, flushMutants, noDataMutants, rolloutMutants, rewindMutants, revocationMutants, recloneMutants, neverPromoteMutants, faultyReplicaMutants, sourceMutants, execMutants,
	grantMutants, staleMutants, skipMutants, shutdownMutants, cancelMutants, limitMutants, moveMutants, resumeMutants, aloneMutants)

var sharedMutants = []Mutant{
	{Name: "elections compare received transactions too", change: executedOnly, scene: unapplied},
	{Name: "the operator compares received transactions too", change: electByExecuted, scene: unapplied, contract: "C1"},
	{Name: "the elected instance compares with its peers again", change: neverCompare, scene: unapplied, contract: "C3"},
	{Name: "a diverged instance is not routed", change: routeAll, Kinds: []FaultKind{FlushTables}, contract: "C2"},
	{Name: "the lease is renewed in time and fenced before it expires", change: func(r *Rules) {
		r.Vouch = false
		r.Times.Renew, r.Times.Fence, r.Times.Kill = 30*time.Second, 30*time.Second, 33*time.Second
	}},
	{Name: "a holder that cannot renew makes its server read-only", change: func(r *Rules) { r.NoFence, r.Times.Kill = true, time.Hour }},
	{Name: "a server that does not become read-only is killed", from: 3200, change: func(r *Rules) { r.Times.Kill = time.Hour }},
	{Name: "the watchdog kills a server whose manager hangs", from: 600, change: func(r *Rules) { r.NoWatchdog = true }, Kinds: []FaultKind{PauseManager, PauseMachine, CutOperator, CutInstances}},
	{Name: "a lease is waited for", change: func(r *Rules) { r.Impatient = true }},
	{Name: "expiry is judged by the observer's clock", change: func(r *Rules) { r.TrustRenewTime = true }},
	{Name: "a peer that confirmed the lease does not acquire it", from: 14500, change: func(r *Rules) { r.ForgetPromises = true }, Kinds: []FaultKind{CutAPI, CutFromAPI, AskSwitchover}},
	{Name: "a confirmation counts from the time of its request", from: 1850, change: func(r *Rules) { r.CountFromAnswer = true }, scene: renewedLate},
	{Name: "the claim comes before the writes", change: openFirst},
	{Name: "facts are refreshed, and compared again under the lease", change: staleFacts, Kinds: []FaultKind{KillServer, SlowReceiver}},
	{Name: "a claim checks the generation and the version that was read", change: anyGeneration},
	{Name: "the primary label follows the promotion", change: labelFirst},
	{Name: "a late label change is rejected", change: func(r *Rules) { r.LabelLate = true }, scene: labelledLate},
	{Name: "the lease is released after the server is read-only", change: releaseFirst},
	{Name: "a replica is compared with the primary before it is attached", change: attachBlindly, Kinds: []FaultKind{CutInstances, Isolate, CrashMachine, KillContainer, SlowReceiver}},
	{Name: "client sessions are killed before semi-sync is disabled", change: func(r *Rules) { r.AnswerWaiters = true }, Kinds: []FaultKind{CutInstances, Isolate, AskSwitchover, PauseServer, CutAPI}},
	{Name: "a primary waits for acknowledgements", change: noSemiSync, Kinds: []FaultKind{KillServer, SlowReceiver}},
	{Name: "a lower acknowledgement count is published before the primary uses it", change: func(r *Rules) { r.TellFirst = true }, config: Config{SemiSync: 2, Preferred: true}, scene: oneLess},
	{Name: "a higher acknowledgement count is published once that many replicas have caught up", change: publishAtOnce, config: Config{SemiSync: 2, Preferred: true}, scene: oneBack},
	{Name: "a primary waits for no fewer replicas than is published", change: func(r *Rules) { r.LowerBlindly = true }, config: Config{SemiSync: 2, Preferred: true}, scene: loweredLate},
	{Name: "a higher number of acknowledgements is announced before it is published", change: raiseUnannounced, config: Config{SemiSync: 2, Preferred: true}, scene: reopenedInARaise},
	{Name: "the primary has granted a higher number before it is published", from: 1000, change: raiseUngranted, config: Config{SemiSync: 2, Preferred: true}, scene: loweredInARaise},
	{Name: "commits wait for fewer replicas when one is lost", change: neverLower, config: Config{SemiSync: 2, Preferred: true}, scene: oneLess},
	{Name: "acknowledgements of external replicas are recorded", change: forgetLapse, config: Config{Preferred: true}, scene: acknowledgedOutside(14*time.Second, 4*time.Second)},
	{Name: "no instance is promoted that may lack what an external replica acknowledged", change: trustExternalReplicas, scene: acknowledgedOutside(ForGood, 38500*time.Millisecond)},
	{Name: "unacknowledged commits are recorded", change: forgetLapse, config: Config{AckTimeout: 2}, scene: answeredAlone},
	{Name: "no instance is promoted that lacks a recorded commit", change: ignoreLapse, config: Config{AckTimeout: 2}, scene: answeredAlone},
	{Name: "enough potential ackers are reachable", change: ignoreMissingAckers, scene: lostTogether},
	{Name: "an instance that failed with the primary is waited for", change: skipAckerWait, config: Config{Preferred: true}, scene: lostTogether},
	{Name: "the relay log outlives a crash", change: func(r *Rules) { r.LoseRelayLog = true }, scene: receivedAlone},
	{Name: "a claim is conditional on the version that was read", change: func(r *Rules) { r.ClaimBlindly = true }, scene: []Fault{
		{Kind: SlowInstance, A: 1, At: time.Second, For: 40 * time.Second}, {Kind: KillServer, A: 0, At: 3 * time.Second},
		{Kind: KillContainer, A: 1, At: 3200 * time.Millisecond},
	}},
	{Name: "a status write is conditional on the version that was read", change: func(r *Rules) { r.CommitBlindly = true }, Kinds: []FaultKind{SlowOperator, StaleOperator, KillServer, AskSwitchover, KillContainer, PauseOperator}},
	{Name: "the status is committed before the actions", change: func(r *Rules) { r.actFirst = true }, Kinds: []FaultKind{KillServer}, contract: "C4"},
	{Name: "the Cluster is read again before a server is made writable", change: neverConfirm, scene: backUnaware},
	{Name: "a server that lost its tail does not resume", change: forgetOwn, Kinds: []FaultKind{TearDisk}},
	{Name: "a server that lost what it was promoted with does not resume", change: forgetPromotion, config: Config{Instances: 2}, scene: promotedAndTorn},
	{Name: "the new primary has every transaction of the handoff", change: ignoreHandoff, Kinds: []FaultKind{AskSwitchover, SlowReceiver}},
	{Name: "every wait has a recheck", change: neverRecheck},
	{Name: "a fenced instance is not promoted", change: func(r *Rules) { ignoreFences(r); r.ClaimBlindly = true }, scene: []Fault{
		{Kind: FenceInstance, A: 1, At: time.Second, For: 40 * time.Second}, {Kind: LoseMachine, A: 0, At: 3 * time.Second},
	}},
	{Name: "no election runs while peers confirm the primary's lease", change: forgetConfirmations, scene: confirmedAndLost},
	{Name: "an instance that the primary never queried is not elected", change: forgetUnasked, config: Config{Instances: 2, Preferred: true}, scene: madeUnseen},
	{Name: "the primary's peers are recorded in the status", change: forgetKnown, config: Config{Instances: 2, Preferred: true}, scene: madeUnseen},
	{Name: "a primary that no client reaches is made to stop", change: neverRecall, scene: []Fault{{Kind: CutAPI, A: 0, At: 2 * time.Second, For: ForGood}}},
	{Name: "an instance that cannot reach the API server is not promoted", change: justDecided, scene: []Fault{
		{Kind: CutAPI, A: 1, At: 2 * time.Second, For: ForGood}, {Kind: KillServer, A: 0, At: 3 * time.Second}, {Kind: LoseMachine, A: 0, At: 3100 * time.Millisecond},
	}, config: Config{Preferred: true}},
	{Name: "an instance that refused promotion is skipped", change: electAgain, scene: []Fault{
		{Kind: LoseWatchdog, A: 1, At: 2 * time.Second, For: ForGood}, {Kind: LoseMachine, A: 0, At: 8 * time.Second},
	}},
	{Name: "a server without a watchdog is read-only", change: trustAlone, scene: []Fault{
		{Kind: LoseWatchdog, A: 0, At: time.Second, For: ForGood}, {Kind: PauseManager, A: 0, At: 20 * time.Second, For: 25 * time.Second},
	}},
	{Name: "commits wait no longer than the current spec allows", change: waitOn, scene: hurried},
	{Name: "the role leaves a cordoned node", change: uncordon, scene: []Fault{{Kind: CordonNode, A: 0, At: 2 * time.Second, For: ForGood}}},
	{Name: "data is discarded only on request", change: orderReinit, Kinds: []FaultKind{KillServer, DeletePod}},
	{Name: "an instance is removed when others hold what it holds", change: leaveAtOnce, scene: soleAckerLeaves},
	{Name: "a diverged instance's transactions count in elections", change: ignoreDiverged, scene: soleAckerDiverges},
	{Name: "a holder of disowned transactions is not elected", change: ignoreDisowned, config: Config{AckTimeout: 1, Preferred: true, Archiving: true}, scene: deadBranchReturns},
	{Name: "transactions from the primary are not errant", change: forgetSource, scene: replayedBefore},
	{Name: "a volume is locked while its server may run", change: func(r *Rules) { r.NoVolumeLock = true }, Kinds: []FaultKind{ForceDelete}},
	{Name: "a recreated Pod is another lease holder", change: func(r *Rules) { r.HoldByName = true }, Kinds: []FaultKind{ForceDelete}},
	{Name: "the lease is released for an exited manager, not for the next", change: freeNext, Kinds: []FaultKind{KillContainer}},
	{Name: "the Pod of a fenced instance stays", change: ignoreFences, scene: []Fault{
		{Kind: FenceInstance, A: 0, At: time.Second, For: time.Minute}, {Kind: PauseManager, A: 0, At: 2 * time.Second, For: 30 * time.Second},
	}},
}

// Plan returns a seed's plan for finding this mutant.
func (m Mutant) Plan(seed uint64) Plan {
	if m.scene != nil {
		c := m.config
		c.Instances, c.SemiSync, c.Drift, c.Rules = cmp.Or(c.Instances, 3), cmp.Or(c.SemiSync, 1), 50_000, m.Rules()
		return Plan{Config: c, Faults: m.scene, Seed: seed}
	}
	kinds := m.Kinds
	if kinds == nil {
		kinds = Kinds
	}
	p := RandomOf(seed, m.Rules(), kinds).withLease()
	p.Config.Rewind = false // a rewind removes the errant transactions that expose several mutants
	return p
}
