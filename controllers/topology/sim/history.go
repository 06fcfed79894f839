package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// This file models package gtidhistory, which finds a GTID that names two transactions. The model compares whole binary
// logs, where the manager compares the start of each epoch.

// compareInterval is how often a connected replica compares its log with the primary's.
const compareInterval = 5 * time.Second

// history is protocol.MySQL.History.
func (s *server) history() int64 {
	if s.leftHistory {
		return -1
	}
	return 1
}

// reuses reports whether this server has another transaction under a GTID that a replica has executed.
func (s *server) reuses(replica *server) bool {
	if s.w.cfg.MariaDB {
		// The source refuses a replica whose last GTID it lacks, and the timeline finds a fork between two servers.
		n := len(replica.log) - 1
		return n >= 0 && n < len(s.log) && s.log[n].source == replica.log[n].source && s.log[n].id != replica.log[n].id
	}
	return slices.ContainsFunc(replica.log, func(theirs entry) bool {
		return theirs.source == s.id() && !s.contains(theirs.id) && theirs.number <= s.numbers(s.log)[theirs.source]
	})
}

func (s *server) contains(id txn) bool {
	return slices.ContainsFunc(s.log, func(e entry) bool { return e.id == id })
}

// compareHistory takes a replica out of the history of a writable primary that has reused one of its GTIDs.
func (s *server) compareHistory() {
	w := s.w
	primary := w.inst[w.primaryNow()].srv
	if s.leftHistory || primary == s || !primary.accepting() || !s.reaches(primary) || !primary.reuses(s) {
		return
	}
	w.say(name(s.n), "finds that %s has another transaction under one of its GTIDs", name(primary.n))
	s.leftHistory = true
	s.pod.mgr.noticed()
}

// mayAttach is gtidhistory.Tracker.BeforeAttach.
func (s *server) mayAttach() bool {
	if s.w.rules.AttachUncompared || s.w.api.cluster.c.Status.FollowsSource() {
		return true
	}
	s.compareHistory()
	return !s.leftHistory
}

// compareLater is the periodic comparison of a replica that has just connected.
func (s *server) compareLater() {
	if s.upstream.reuses(s) && !s.w.api.cluster.c.Status.FollowsSource() {
		s.w.after(s.p, compareInterval, s.compareHistory)
	}
}

var historyMutants = []Mutant{
	{Name: "a replica looks for reused GTIDs before it is attached", change: func(r *Rules) { r.AttachUncompared = true }, config: Config{Instances: 2, MariaDB: true, Revoking: true}, scene: reusedAfterTruncation},
	{Name: "a replica with rewound commits is not attached", change: forgetRewinds, config: Config{SemiSync: 2, Rewind: true}, scene: rewoundOnAReplica},
}

func forgetRewinds(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		i.RolledBack = nil
		return role.Decide(withPeers(f, func(p *role.Peer) { p.RolledBack = gtid.Set{} }), i)
	}
}

// In reusedAfterTruncation, a former primary truncates a commit, and is promoted again before it has fetched it back.
var reusedAfterTruncation = []Fault{
	{Kind: KillServer, At: 4 * time.Second}, {Kind: IsolatePod, At: 4240 * time.Millisecond, For: 11 * time.Second},
	{Kind: CrashMachine, A: 1, At: 4300 * time.Millisecond, For: 26 * time.Second}, {Kind: SwitchAcksOff, At: 20 * time.Second, For: time.Second},
	runsUntil(45 * time.Second),
}

// In rewoundOnAReplica, a replica with commits that the successor lacks reconnects to their rewound source without its
// manager. That source is then promoted again.
var rewoundOnAReplica = []Fault{
	{Kind: SlowReceiver, A: 1, For: 5 * time.Second}, {Kind: execHanging, A: 2, At: 4100 * time.Millisecond, For: time.Second},
	{Kind: KillContainer, At: 5 * time.Second}, {Kind: AskSwitchover, At: 20300 * time.Millisecond},
}
