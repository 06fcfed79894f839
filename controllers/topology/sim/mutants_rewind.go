package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
)

var rewinding = Config{Rewind: true}

// rewindMutants each remove one guard of the rewind of a former MySQL primary.
var rewindMutants = []Mutant{
	{Name: "no cut follows a lapse", change: func(r *Rules) { recoverWith(assumeAcks)(r); forgetTimeout(r) }, config: rewinding, scene: lapsedUnseen},
	{Name: "no cut follows an external replica's acknowledgement", change: recoverWith(assumeAcks), config: rewinding, scene: externalUnseen(20 * time.Second)},
	{Name: "no cut removes what precedes the record of acknowledgements", change: recoverWith(func(c *role.Crash) { c.Acks.Exempt = gtid.Set{} }), config: rewinding, scene: externalUnseen(3 * time.Second)},
	{Name: "no cut follows a lossy promotion", change: recoverWith(assumeLossless), config: Config{Rewind: true, Preferred: true}, scene: soleAckerLost},
	{Name: "a crashed primary waits for the API server", change: recoverWith(func(c *role.Crash) { c.Live, c.Waited = true, time.Hour }), config: rewinding, scene: isolatedWhileCommitting},
	{Name: "a crashed primary starts when an election needs it", change: recoverWith(func(c *role.Crash) { c.Failover, c.Waited = role.NotBegun, 0 }), config: rewinding, scene: neededAlone},
	{Name: "blocked commits are not released before a rewind", change: func(r *Rules) { r.ReleaseBlocked = true }, config: rewinding, scene: isolatedWhileCommitting},
	{Name: "a rewound server gets a new UUID", change: keepUUID, config: Config{Instances: 4, SemiSync: 2, Rewind: true}, scene: cutOutlivesOnAReplica},
}

// keepUUID also removes the second guard: the search for reused GTIDs before a replica is attached.
func keepUUID(r *Rules) { r.KeepUUID, r.AttachUncompared = true, true }

// recoverWith falsifies the input of every recovery decision.
func recoverWith(change func(*role.Crash)) func(*Rules) {
	return func(r *Rules) {
		r.Recovery = func(c role.Crash) role.Recovery {
			change(&c)
			return role.DecideRecovery(c)
		}
	}
}

// assumeAcks trusts the status alone, as if the volume recorded that every commit had waited.
func assumeAcks(c *role.Crash) {
	c.Acks = role.AckRecord{Generation: 1}
	if own := c.LastTenure(); own >= 0 {
		c.Acks.Generation = c.Tenures[own].Generation
	}
}

func assumeLossless(c *role.Crash) {
	c.Tenures = slices.Clone(c.Tenures)
	for n := range c.Tenures {
		c.Tenures[n].Lossless = true
	}
}

// runsUntil postpones the repair of all faults with a request that changes nothing.
func runsUntil(at time.Duration) Fault { return Fault{Kind: CancelAsked, At: at} }

// In lapsedUnseen, commits time out while the operator is down, and the timeout is restored before it returns.
var lapsedUnseen = []Fault{
	{Kind: KillOperator, At: time.Second, For: 10 * time.Second},
	{Kind: CutInstances, A: 0, B: 1, At: 2 * time.Second, For: 10 * time.Second}, {Kind: CutInstances, A: 0, B: 2, At: 2 * time.Second, For: 10 * time.Second},
	{Kind: HurryCommits, At: 2 * time.Second, For: 7 * time.Second}, {Kind: CrashMachine, At: 8 * time.Second, For: 40 * time.Second},
}

// externalUnseen lets only an external replica acknowledge, for a while, the commits of a partitioned primary. Its node
// then crashes.
func externalUnseen(length time.Duration) []Fault {
	return []Fault{
		{Kind: Isolate, At: 2 * time.Second, For: 30 * time.Second}, {Kind: AdmitOutsider, At: 2100 * time.Millisecond, For: length},
		{Kind: CrashMachine, At: 9 * time.Second, For: 30 * time.Second},
	}
}

// In soleAckerLost, the primary returns after the election has given up the only replica with its last commits.
var soleAckerLost = []Fault{
	{Kind: CutInstances, A: 0, B: 2, At: time.Second, For: 10 * time.Second},
	{Kind: LoseMachine, A: 1, At: 6 * time.Second}, {Kind: CrashMachine, At: 6 * time.Second, For: 90 * time.Second}, runsUntil(90 * time.Second),
}

// In neededAlone, the failover is blocked until the primary returns, because a replica is lost with it.
var neededAlone = []Fault{{Kind: LoseMachine, A: 1, At: 6 * time.Second}, {Kind: CrashMachine, At: 6 * time.Second, For: 30 * time.Second}}

// In cutOutlivesOnAReplica, c1-4 alone has the commits that c1-1 rolls back. It returns when c1-1 is the primary again.
var cutOutlivesOnAReplica = []Fault{
	{Kind: CutInstances, A: 0, B: 1, At: 2 * time.Second, For: 4 * time.Second}, {Kind: CutInstances, A: 0, B: 2, At: 2 * time.Second, For: 4 * time.Second},
	{Kind: CrashMachine, A: 3, At: 5 * time.Second, For: 55 * time.Second}, {Kind: KillServer, At: 5 * time.Second},
	{Kind: AskSwitchover, At: 35 * time.Second}, runsUntil(70 * time.Second),
}
