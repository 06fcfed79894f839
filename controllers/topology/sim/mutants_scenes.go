package sim

import (
	"time"

	"cnmsql.co/operator/instance/pace"
)

// Schedules that show fastest what comes of the loss of a guard.

// In these, a replica that was away comes back and has still much to receive when the primary is lost. Another alone has
// acknowledged meanwhile; and a person has just asked for one instance less, or flushed that one's tables.
var (
	soleWitnessLeaves   = soleWitness(ScaleDown)
	soleWitnessDiverges = soleWitness(FlushTables)
)

func soleWitness(then FaultKind) []Fault {
	return []Fault{
		{Kind: CutInstances, A: 0, B: 1, At: time.Second, For: 9 * time.Second},
		{Kind: SlowReceiver, A: 1, At: 2 * time.Second, For: 30 * time.Second},
		{Kind: then, A: 2, At: 9 * time.Second, For: ForGood},
		{Kind: LoseMachine, A: 0, At: 12 * time.Second},
	}
}

// In these a replica is lost, and comes back with much to receive.
var (
	oneLess = []Fault{{Kind: LoseMachine, A: 2, At: 3 * time.Second}}
	oneBack = []Fault{{Kind: CrashMachine, A: 2, At: 2 * time.Second, For: 5 * time.Second}, {Kind: SlowReceiver, A: 2, At: 2 * time.Second, For: 25 * time.Second}}
)

// loweredLate is an operator that is about to ask for fewer acknowledgements, since a replica is away, and stands still. Another one
// has asked for more by the time at which it goes on.
var loweredLate = []Fault{
	{Kind: CrashMachine, A: 2, At: 3 * time.Second, For: time.Second}, {Kind: SlowOperator, At: 3100 * time.Millisecond, For: time.Second},
	{Kind: ReplaceOperator, At: 4 * time.Second, For: 25 * time.Second}, {Kind: SlowReceiver, A: 2, At: 25 * time.Second, For: 20 * time.Second},
}

// In these a replica was away, and the number of acknowledgements is being raised again. Meanwhile the primary opens anew, or is
// still at the request to wait for fewer.
var (
	reopenedInARaise = []Fault{
		{Kind: PauseServer, A: 2, At: 1400 * time.Millisecond, For: 2500 * time.Millisecond},
		{Kind: SlowOperator, At: 5400 * time.Millisecond, For: 15 * time.Second}, {Kind: MakeReadOnly, At: 6500 * time.Millisecond},
	}
	loweredInARaise = []Fault{
		{Kind: TardyInstance, At: time.Second, For: 20 * time.Second}, {Kind: KillServer, A: 2, At: 3 * time.Second},
		{Kind: KillOperator, At: 3100 * time.Millisecond},
	}
)

// receivedAlone is a replica whose server ends together with the primary, while the other replica has still much to receive.
var receivedAlone = []Fault{
	{Kind: SlowReceiver, A: 2, At: time.Second, For: 30 * time.Second}, {Kind: SlowApplier, A: 1, At: time.Second, For: 30 * time.Second},
	{Kind: KillServer, A: 1, At: 6 * time.Second}, {Kind: LoseMachine, A: 0, At: 6001 * time.Millisecond},
}

// unapplied is a primary that ends while one replica has received the most, and the other has applied the most.
var unapplied = []Fault{
	{Kind: SlowReceiver, A: 2, At: time.Second, For: 10 * time.Second}, {Kind: SlowApplier, A: 1, At: time.Second, For: 10 * time.Second},
	{Kind: KillServer, A: 0, At: 6 * time.Second},
}

// backUnaware is a former primary that has not heard of its successor, and finds the lease free since that one has just ended.
var backUnaware = []Fault{
	{Kind: StaleInstance, A: 0, At: 2 * time.Second, For: 20 * time.Second}, {Kind: KillServer, A: 0, At: 3 * time.Second},
	{Kind: KillServer, A: 1, At: 4 * time.Second},
}

// answeredAlone is a primary that goes on without acknowledgements, since no replica reaches it, and is lost a while later.
var answeredAlone = []Fault{
	{Kind: CutInstances, A: 0, B: 1, At: 2 * time.Second, For: 25 * time.Second}, {Kind: CutInstances, A: 0, B: 2, At: 2 * time.Second, For: 25 * time.Second},
	{Kind: LoseMachine, A: 0, At: 25 * time.Second},
}

// acknowledgedOutside is a primary from which an outsider replicates for a while, and that no replica reaches from cut on. It is lost later.
func acknowledgedOutside(lasts, cut time.Duration) []Fault {
	return []Fault{
		{Kind: AdmitOutsider, A: 0, At: time.Second, For: lasts},
		{Kind: CutInstances, A: 0, B: 1, At: cut, For: 40 * time.Second}, {Kind: CutInstances, A: 0, B: 2, At: cut, For: 40 * time.Second},
		{Kind: LoseMachine, A: 0, At: 40 * time.Second},
	}
}

// renewedLate is a holder that hears late of its last renewal, is cut off then, and whose server does not become read-only.
var renewedLate = []Fault{
	{Kind: TardyInstance, A: 0, At: time.Second, For: 20 * time.Second}, {Kind: FillVolume, A: 0, At: 5500 * time.Millisecond, For: time.Minute},
	{Kind: Isolate, A: 0, At: 8200 * time.Millisecond, For: 40 * time.Second},
}

// replayedBefore is a primary that is lost while a binary log of another server is replayed through it.
var replayedBefore = []Fault{
	{Kind: ReplayLog, At: time.Second, For: 20 * time.Second}, {Kind: LoseMachine, A: 0, At: 6 * time.Second},
}

// labelledLate are an operator that asks for the label of a new primary, and is ended before the answer; the next one moves
// the role on, and then the request arrives.
var labelledLate = []Fault{
	{Kind: AskSwitchover, A: 2, At: 3855 * time.Millisecond, For: 13 * time.Second},
	{Kind: SlowOperator, At: 3870*time.Millisecond + pace.ServeOn, For: 1500 * time.Millisecond},
	{Kind: KillOperator, At: 4504*time.Millisecond + pace.ServeOn, For: 1207 * time.Millisecond},
	{Kind: AskSwitchover, A: 1, At: 4688*time.Millisecond + pace.ServeOn, For: 30 * time.Second},
}

// promotedAndTorn is a primary that has just taken the role when its disk turns out to lack what it received before. The former
// primary alone is left to ask, and that was sent none of it.
var promotedAndTorn = []Fault{
	{Kind: AskSwitchover, A: 1, At: 2 * time.Second}, {Kind: TearDisk, A: 1, At: 2100*time.Millisecond + pace.ServeOn, For: time.Second},
}

// vouchedAndLost is a primary, c1-2, that is cut off from the API server and goes on by the others' word while a switchover is
// asked for. It is lost together with the replica that acknowledged its last commits.
var vouchedAndLost = []Fault{
	{Kind: AskSwitchover, A: 1, At: time.Second},
	{Kind: CutAPI, A: 1, At: 3 * time.Second, For: time.Minute},
	{Kind: AskSwitchover, A: 0, At: 22 * time.Second},
	{Kind: SlowReceiver, A: 0, At: 22500 * time.Millisecond, For: 30 * time.Second},
	{Kind: LoseMachine, A: 1, At: 27 * time.Second}, {Kind: LoseMachine, A: 2, At: 27001 * time.Millisecond},
}

// madeUnseen is a replica that is made while the others do not hear of that. They are cut off later, and the primary goes on by the
// word of the one that it knows.
var madeUnseen = []Fault{
	{Kind: StaleInstance, A: 0, At: time.Second, For: 2 * time.Minute}, {Kind: StaleInstance, A: 1, At: time.Second, For: 2 * time.Minute},
	{Kind: ScaleUp, At: 2 * time.Second},
	{Kind: CutInstances, A: 0, B: 2, At: 14 * time.Second, For: 2 * time.Minute},
	{Kind: HidePod, A: 0, At: 16 * time.Second, For: 2 * time.Minute}, {Kind: HidePod, A: 1, At: 16 * time.Second, For: 2 * time.Minute},
	// This does nothing, and keeps the others from being repaired.
	{Kind: CancelAsked, At: 90 * time.Second},
}

// hurried is a primary whose commits wait for replicas that do not come back, when a person wants them to wait for a second.
var hurried = []Fault{
	{Kind: LoseMachine, A: 1, At: 2 * time.Second}, {Kind: LoseMachine, A: 2, At: 2 * time.Second}, {Kind: HurryCommits, At: 8 * time.Second, For: ForGood},
}

// lostTogether is a primary that ends together with the replica that acknowledged its last commits.
var lostTogether = []Fault{
	{Kind: SlowReceiver, A: 1, At: time.Second, For: 30 * time.Second},
	{Kind: KillServer, A: 0, At: 6 * time.Second}, {Kind: KillContainer, A: 2, At: 6001 * time.Millisecond},
}
