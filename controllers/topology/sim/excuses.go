package sim

import (
	"fmt"
	"strings"
)

// excuse is a reason for which a check accepts what it otherwise reports as a violation. Each is a limit of the product
// that the manual states; limits says where.
type excuse uint8

const (
	noExcuse excuse = iota

	// A commit that a client saw succeed may be lost.
	asynchronous
	semiSyncTurnedOff
	semiSyncNotInEffect
	ackTimedOut
	pluginMissing
	shutdownConfirmed
	cancelledByRoot
	cancelledBeforeLimit
	cancelUnnoticed
	externalAcker
	lossReported
	userAcceptedLoss
	promotionForced
	clockHidesLag

	// A second server may be writable or labelled, or an errant transaction may go unnoticed.
	revokedWritable
	justResumed
	lateLabel
	lateLocalWrite
	reconnectedToRewound
	lostBeforeDemotion
	forkedByForce

	// Writes need not resume.
	tooFew
	needsReclone
	noOperator
	countStays
	commitLost
	commitsStranded
	unknownPeer
	ackersHidden
	shutdownAwaited
	aloneAwaited
	bootAwaited
	stopAwaited
	timeoutRepeats
	nodeNotDeleted

	// A rollout or a repair may be disturbed, and need not finish.
	lateDeletion
	downSkipped
	rolloutAwaitsInstance
	rolloutAwaitsTarget
	rolloutTargetRefuses
	moveAwaitsUser
	repairGaveUp
	repairNeverCompared
	repairAfterLoss
	repairAfterEdits
	repairAfterReuse
	repairAwaitsRollout
	repairAwaitsCluster
	rewindAfterLoss

	excuseCount
)

// limit is an excuse as users can read it. quote is a heading or a part of a sentence on a page of the manual.
type limit struct{ what, page, quote string }

const (
	guaranteesPage = "docs/reference/guarantees.md"
	failoverPage   = "docs/topics/failover.md"
	updatesPage    = "docs/topics/updates.md"
	mariadbPage    = "docs/topics/mariadb.md"
	reinitPage     = "docs/topics/fencing-and-reinit.md"
)

// limits has an entry for each excuse. TestTheManualStatesEveryExcuse looks each one up.
var limits = [excuseCount]limit{
	asynchronous:         {"a commit without semi-sync is lost", guaranteesPage, "unreplicated commits"},
	semiSyncTurnedOff:    {"a commit is lost after semi-sync was turned off", guaranteesPage, "Turning semi-sync off ends the protection of earlier commits too"},
	semiSyncNotInEffect:  {"a commit from before semi-sync took effect is lost", guaranteesPage, "only one copy until semi-sync [takes effect]"},
	ackTimedOut:          {"a commit whose acknowledgement timed out is lost", guaranteesPage, "Commits [timed out]"},
	pluginMissing:        {"a commit of a server without the semi-sync plugin is lost", guaranteesPage, "on a server that lacks the semi-sync plugin"},
	shutdownConfirmed:    {"a commit that SHUTDOWN confirmed is lost", guaranteesPage, "The operator misses such a `SHUTDOWN` during a change of primary"},
	cancelledByRoot:      {"a commit that root cancelled is lost", mariadbPage, "has `CONNECTION ADMIN`, as root does"},
	cancelledBeforeLimit: {"a commit is lost that was cancelled while a replica answered or the manager did not run", mariadbPage, "or while a replica answers"},
	cancelUnnoticed:      {"a cancelled commit is discarded before its manager noticed it", guaranteesPage, "unless it crashes before its manager has noticed them"},
	externalAcker:        {"a commit that an external replica acknowledged is lost", guaranteesPage, "An [external replica]"},
	lossReported:         {"the spec accepts a loss, and a failover reported it", guaranteesPage, "proceeds after a wait and reports a possible loss"},
	userAcceptedLoss:     {"the user accepted the loss of a commit", failoverPage, "## Accept a loss"},
	promotionForced:      {"a commit is lost in a forced promotion", guaranteesPage, "unless you force the promotion"},
	clockHidesLag:        {"a fast clock of the operator hides lag from maxReplicationLag", failoverPage, "clock gains time during the failover"},

	revokedWritable:      {"a revoked primary is still writable", guaranteesPage, "replaced primary can stay writable"},
	justResumed:          {"a replaced primary is writable just after its machine resumed", guaranteesPage, "until its watchdog or manager runs"},
	lateLabel:            {"a late request labels a former primary", guaranteesPage, "A delayed request can label a former primary"},
	lateLocalWrite:       {"a replica's own write just before its election or attachment is not noticed", guaranteesPage, "from about 3 s before its election"},
	reconnectedToRewound: {"a receiver with rolled-back commits reconnects by itself", guaranteesPage, "reconnects by itself to a rewound primary"},
	lostBeforeDemotion:   {"a write that a failover lost before the demotion is errant", guaranteesPage, "that a failover lost before the demotion"},
	forkedByForce:        {"a forced promotion on MariaDB leaves a replica diverged", guaranteesPage, "a replica that was ahead at a forced promotion"},

	tooFew:          {"too few working instances reach each other and the API server", guaranteesPage, "too few instances to commit"},
	needsReclone:    {"the instances that are needed have diverged or have no data", guaranteesPage, "have diverged or have no data"},
	noOperator:      {"the operator does not reach the instances that could take over", guaranteesPage, "The operator does not reach the instances"},
	countStays:      {"a replica has failed, and the primary cannot be told to wait for fewer", guaranteesPage, "cannot be told to wait for fewer"},
	commitLost:      {"no instance that could take over holds every commit that may have been acknowledged", failoverPage, "`NoSafeCandidate`"},
	commitsStranded: {"the old primary cannot resume, and shows transactions that no replica received", guaranteesPage, "answers the elected replica"},
	unknownPeer:     {"the instances that could take over are newer than the last contact with the lease holder", guaranteesPage, "unknown to the lost primary"},
	ackersHidden:    {"too many potential ackers cannot be read", failoverPage, "## Unreachable ackers"},
	shutdownAwaited: {"the primary is lost after a SHUTDOWN", guaranteesPage, "and mysqld does not return"},
	aloneAwaited:    {"the primary is lost while it may commit alone", guaranteesPage, "is lost while it is [alone]"},
	bootAwaited:     {"an election waits for nodes that may be booting", failoverPage, "10 minutes after a power failure"},
	stopAwaited:     {"a restart of all instances waits for a node that has failed", updatesPage, "not back within ten minutes"},
	timeoutRepeats:  {"a primary without ackers waits for the semi-sync timeout twice", failoverPage, "The first commit then waits as long again"},
	nodeNotDeleted:  {"a failover on MariaDB waits for a lost replica whose Node exists", failoverPage, "MariaDB cannot wait for two"},

	lateDeletion:          {"a late request deletes a Pod for a step that the rollout has given up", guaranteesPage, "A delayed request can also restart an instance"},
	downSkipped:           {"a rollout continues without a replica that is down", updatesPage, "[already down]"},
	rolloutAwaitsInstance: {"a rollout waits for an instance that is down or partitioned", guaranteesPage, "A rollout may not finish while an instance is down or partitioned"},
	rolloutAwaitsTarget:   {"a rollout waits for a replica that could take over", updatesPage, "`NoSwitchoverTarget`"},
	rolloutTargetRefuses:  {"a rollout waits while every replica refuses its promotion", updatesPage, "while every replica refuses its promotion"},
	moveAwaitsUser:        {"a move waits for an instance, a node or a halted rollout", guaranteesPage, "A move to other volumes waits too"},
	repairGaveUp:          {"an instance has had its automatic re-clones", reinitPage, "gives up after two attempts"},
	repairNeverCompared:   {"a re-clone is refused for a volume that was never compared", reinitPage, "its PVC was created"},
	repairAfterLoss:       {"a re-clone is refused after a failover that may have lost commits", reinitPage, "### When it refuses"},
	repairAfterEdits:      {"a re-clone is refused after edits that the operator missed", reinitPage, "edits of the spec that the operator missed"},
	repairAfterReuse:      {"a re-clone is refused because one GTID names two transactions", reinitPage, "another reuse of a GTID"},
	repairAwaitsRollout:   {"a damaged replica is not re-cloned during a rollout", reinitPage, "not while a rollout is open"},
	repairAwaitsCluster:   {"a re-clone waits for a primary or an instance that has failed", reinitPage, "A re-clone needs a working primary"},
	rewindAfterLoss:       {"a former primary is not rewound after a failover that may have lost commits", reinitPage, "a lossless failover"},
}

func (e excuse) String() string { return limits[e].what }

// excuses is the set of excuses that a run has used.
type excuses [excuseCount]bool

// excuse records that a check relies on an excuse, and reports whether there is one.
func (s *shared) excuse(e excuse) bool {
	s.used[e] = true
	return e != noExcuse
}

// excuseTotals counts the schedules that used each excuse.
type excuseTotals [excuseCount]int

func (t *excuseTotals) add(used excuses) {
	for e := range used {
		t[e] += oneIf(used[e])
	}
}

func (t *excuseTotals) String() string {
	var b strings.Builder
	b.WriteString("schedules that needed an excuse:\n")
	for e := noExcuse + 1; e < excuseCount; e++ {
		fmt.Fprintf(&b, "  %8d  %s\n", t[e], e)
	}
	return b.String()
}
