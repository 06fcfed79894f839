package sim

import "time"

// These schedules expose a missing guard fastest.

// In these, a replica returns after a partition and is still far behind when the primary is lost. Only the other
// replica has acknowledged commits meanwhile. The user has just scaled down, or flushed tables on that other replica.
var (
	soleAckerLeaves   = soleAcker(ScaleDown)
	soleAckerDiverges = soleAcker(FlushTables)
)

func soleAcker(then FaultKind) []Fault {
	return []Fault{
		{Kind: CutInstances, A: 0, B: 1, At: time.Second, For: 9 * time.Second},
		{Kind: SlowReceiver, A: 1, At: 2 * time.Second, For: 30 * time.Second},
		{Kind: then, A: 2, At: 9 * time.Second, For: ForGood},
		{Kind: LoseMachine, A: 0, At: 12 * time.Second},
	}
}

// In oneLess, a replica is lost. In oneBack, it returns far behind.
var (
	oneLess = []Fault{{Kind: LoseMachine, A: 2, At: 3 * time.Second}}
	oneBack = []Fault{{Kind: CrashMachine, A: 2, At: 2 * time.Second, For: 5 * time.Second}, {Kind: SlowReceiver, A: 2, At: 2 * time.Second, For: 25 * time.Second}}
)

// In loweredLate, the operator is about to request fewer acknowledgements because a replica is down, and stalls. By the
// time it resumes, another operator has requested more.
var loweredLate = []Fault{
	{Kind: CrashMachine, A: 2, At: 3 * time.Second, For: time.Second}, {Kind: SlowOperator, At: 3100 * time.Millisecond, For: time.Second},
	{Kind: ReplaceOperator, At: 4 * time.Second, For: 25 * time.Second}, {Kind: SlowReceiver, A: 2, At: 25 * time.Second, For: 20 * time.Second},
}

// In these, a replica was down and the acknowledgement count is being raised again. Meanwhile the primary is made
// writable again, or is still handling the request to lower the count.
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

// In receivedAlone, a replica's server dies together with the primary, while the other replica is far behind.
var receivedAlone = []Fault{
	{Kind: SlowReceiver, A: 2, At: time.Second, For: 30 * time.Second}, {Kind: SlowApplier, A: 1, At: time.Second, For: 30 * time.Second},
	{Kind: KillServer, A: 1, At: 6 * time.Second}, {Kind: LoseMachine, A: 0, At: 6001 * time.Millisecond},
}

// In unapplied, the primary dies while one replica has received the most and the other has applied the most.
var unapplied = []Fault{
	{Kind: SlowReceiver, A: 2, At: time.Second, For: 10 * time.Second}, {Kind: SlowApplier, A: 1, At: time.Second, For: 10 * time.Second},
	{Kind: KillServer, A: 0, At: 6 * time.Second},
}

// In backUnaware, a former primary does not know of its successor, and finds the lease free because that successor has
// just died.
var backUnaware = []Fault{
	{Kind: StaleInstance, A: 0, At: 2 * time.Second, For: 20 * time.Second}, {Kind: KillServer, A: 0, At: 3 * time.Second},
	{Kind: KillServer, A: 1, At: 4 * time.Second},
}

// In answeredAlone, no replica reaches the primary, which continues without acknowledgements and is lost a while later.
var answeredAlone = []Fault{
	{Kind: CutInstances, A: 0, B: 1, At: 2 * time.Second, For: 25 * time.Second}, {Kind: CutInstances, A: 0, B: 2, At: 2 * time.Second, For: 25 * time.Second},
	{Kind: LoseMachine, A: 0, At: 25 * time.Second},
}

// In acknowledgedOutside, an external replica is attached to the primary for a while. From the time cut, none of the
// Cluster's replicas reaches the primary. It is lost later.
func acknowledgedOutside(lasts, cut time.Duration) []Fault {
	return []Fault{
		{Kind: AdmitOutsider, A: 0, At: time.Second, For: lasts},
		{Kind: CutInstances, A: 0, B: 1, At: cut, For: 40 * time.Second}, {Kind: CutInstances, A: 0, B: 2, At: cut, For: 40 * time.Second},
		{Kind: CutInstances, A: 1, B: 2, At: cut, For: 40*time.Second - cut}, // or the primary would step down
		{Kind: LoseMachine, A: 0, At: 40 * time.Second},
	}
}

// In renewedLate, the response to the lease holder's last renewal is late. The holder is then isolated, and its server
// does not become read-only.
var renewedLate = []Fault{
	{Kind: TardyInstance, A: 0, At: time.Second, For: 20 * time.Second}, {Kind: FillVolume, A: 0, At: 5500 * time.Millisecond, For: time.Minute},
	{Kind: Isolate, A: 0, At: 8200 * time.Millisecond, For: 40 * time.Second},
}

// In replayedBefore, the primary is lost while another server's binary log is replayed through it.
var replayedBefore = []Fault{
	{Kind: ReplayLog, At: time.Second, For: 20 * time.Second}, {Kind: LoseMachine, A: 0, At: 6 * time.Second},
}

// In labelledLate, the operator requests a new primary's label and is killed before the response. The next operator
// changes the primary again, and then the request arrives.
var labelledLate = []Fault{
	{Kind: AskSwitchover, A: 2, At: 3855 * time.Millisecond, For: 13 * time.Second},
	{Kind: SlowOperator, At: 3870 * time.Millisecond, For: 1500 * time.Millisecond},
	{Kind: KillOperator, At: 4504 * time.Millisecond, For: 1207 * time.Millisecond},
	{Kind: AskSwitchover, A: 1, At: 4688 * time.Millisecond, For: 30 * time.Second},
}

// In promotedAndTorn, a newly promoted primary's disk loses what it had received before the promotion. Only the former
// primary is left to query, and it received none of that from the new one.
var promotedAndTorn = []Fault{
	{Kind: AskSwitchover, A: 1, At: 2 * time.Second}, {Kind: TearDisk, A: 1, At: 2100 * time.Millisecond, For: time.Second},
}

// In confirmedAndLost, the primary c1-2 is partitioned from the API server, and keeps writing on its peers'
// confirmation while a switchover is requested. It is lost together with the replica that acknowledged its last
// commits.
var confirmedAndLost = []Fault{
	{Kind: AskSwitchover, A: 1, At: time.Second},
	{Kind: CutAPI, A: 1, At: 3 * time.Second, For: time.Minute},
	{Kind: AskSwitchover, A: 0, At: 22 * time.Second},
	{Kind: SlowReceiver, A: 0, At: 22500 * time.Millisecond, For: 30 * time.Second},
	{Kind: LoseMachine, A: 1, At: 27 * time.Second}, {Kind: LoseMachine, A: 2, At: 27001 * time.Millisecond},
}

// In madeUnseen, a replica is created while the other instances' watches are stalled. They are partitioned later, and
// the primary keeps writing on the confirmation of the one peer that it knows.
var madeUnseen = []Fault{
	{Kind: StaleInstance, A: 0, At: time.Second, For: 2 * time.Minute}, {Kind: StaleInstance, A: 1, At: time.Second, For: 2 * time.Minute},
	{Kind: ScaleUp, At: 2 * time.Second},
	{Kind: CutInstances, A: 0, B: 2, At: 14 * time.Second, For: 2 * time.Minute},
	{Kind: HidePod, A: 0, At: 16 * time.Second, For: 2 * time.Minute}, {Kind: HidePod, A: 1, At: 16 * time.Second, For: 2 * time.Minute},
	// This fault has no effect, and only delays the repair of the others.
	{Kind: CancelAsked, At: 90 * time.Second},
}

// In hurried, commits wait for replicas that never return, and the user lowers the timeout to one second.
var hurried = []Fault{
	{Kind: LoseMachine, A: 1, At: 2 * time.Second}, {Kind: LoseMachine, A: 2, At: 2 * time.Second}, {Kind: HurryCommits, At: 8 * time.Second, For: ForGood},
}

// In lostTogether, the primary dies together with the replica that acknowledged its last commits.
var lostTogether = []Fault{
	{Kind: SlowReceiver, A: 1, At: time.Second, For: 30 * time.Second},
	{Kind: KillServer, A: 0, At: 6 * time.Second}, {Kind: KillContainer, A: 2, At: 6001 * time.Millisecond},
}
