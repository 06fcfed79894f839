package recoverymodel

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/recoverable"
)

// A code names an invariant.
type code string

const (
	brokenPromise   code = "P1: a target that the status calls recoverable fails"
	wrongData       code = "P2: a recovery gives other data"
	notHealed       code = "P3: Recoverable does not become true again"
	prunedTooMuch   code = "P4: retention removes a point of the recovery window"
	baseRemoved     code = "P5: a full backup is removed although a differential one needs it"
	baseLeft        code = "P6: a full backup stays after the last differential one"
	snapshotMisused code = "P7: a plan needs a VolumeSnapshot that is not available"
	snapshotLeft    code = "P8: a VolumeSnapshot stays after retention has removed its backup"
	snapshotRemoved code = "P9: retention deletes the VolumeSnapshot of a backup that it keeps"
)

const (
	// checkInterval is how long the status may take to notice a lost object.
	checkInterval = 5*time.Minute + time.Second
	// mariadbSlack is how far before a time target a recovery of MariaDB may stop.
	mariadbSlack = time.Minute
	// healingBackups is how many automatic backups may be needed.
	healingBackups = 2
)

// status is what the Cluster's status promises. The zero value promises nothing.
type status struct {
	recoverable bool
	// complete is set if the latest point is the primary's present data.
	complete bool
	windows  []protocol.Window
	// restarted is set if the archive has several histories, so that a GTID may be refused as ambiguous.
	restarted bool
}

func (s status) covers(t time.Time) bool {
	return slices.ContainsFunc(s.windows, func(w protocol.Window) bool { return !t.Before(w.From) && !t.After(w.To) })
}

// observe lets the archiver settle, and returns the status unless that may be stale.
func (w *world) observe() status {
	c := w.production
	stale := time.Now().Before(w.staleUntil) || w.link.outage || w.link.lostResponses > 0
	c.settle()
	stale = stale || time.Now().Before(w.staleUntil)
	report := &c.manager.report
	verdict := recoverable.Judge(report)
	s := status{recoverable: verdict.Recoverable, complete: verdict.Recoverable && c.archiving && report.Failure == nil}
	if report.State != nil {
		s.windows, s.restarted = report.State.Windows, !report.State.HistoryStartedAt.IsZero()
	}
	if w.trace != nil {
		var windows []string
		for _, window := range s.windows {
			windows = append(windows, w.clock(window.From)+" to "+w.clock(window.To))
		}
		w.logf("status: recoverable %t (%s), windows %v, failure %v, may be stale %t", verdict.Recoverable, verdict.Reason, windows, report.Failure, stale)
	}
	if stale || !verdict.Known {
		return status{}
	}
	if s.complete {
		w.archivedAt = time.Now()
	}
	if c.archiving && !c.restored.IsZero() {
		w.epochs[len(w.epochs)-1].keeps, c.restored = c.restored, time.Time{}
	}
	return s
}

// A query is a recovery with its right results. It may fail instead, unless it is promised.
type query struct {
	request  protocol.Recovery
	right    []*state
	promised bool
}

func (w *world) newQuery(target protocol.Target, right []*state, promised bool) query {
	q := query{protocol.Recovery{Cluster: clusterName, Target: target}, right, promised}
	if w.chance(50) {
		q.request.ArchiveID = w.production.info.ID
	} else if w.rehearsed || w.damaged && w.production.info.Parent != "" {
		q.promised = false
	}
	if len(w.snapshots) > 0 && w.chance(20) {
		q.request.Snapshots, q.promised = elsewhere, false
	}
	return q
}

func (w *world) latestQuery(s status) query {
	right := w.latest()
	if s.complete {
		right = []*state{w.tip()}
	}
	return w.newQuery(protocol.Target{Kind: protocol.TargetLatest}, right, s.recoverable)
}

func (w *world) timeQuery(s status) query {
	t := pick(w, w.states...).at.Add(pick(w, 0, -time.Microsecond, time.Millisecond/2, -5*time.Second, 2*time.Second, 70*time.Second))
	if len(s.windows) > 0 && !s.covers(t) && w.chance(70) {
		window := pick(w, s.windows...)
		t = pick(w, window.From, window.To, window.From.Add(time.Duration(w.random.Float64()*float64(window.To.Sub(window.From)))))
	}
	return w.queryAt(t, s.covers(t))
}

func (w *world) queryAt(t time.Time, promised bool) query {
	var slack time.Duration
	if w.mariadb {
		slack = mariadbSlack + w.sessionLead
	}
	return w.newQuery(protocol.Target{Kind: protocol.TargetTime, Time: t}, w.atTime(t, slack), promised)
}

func (w *world) gtidQuery(s status) query {
	id := pick(w, w.states...).id
	if id == (transactionID{}) {
		return w.timeQuery(s)
	}
	right, current := w.named(id), w.current(id)
	promised := len(right) == 1 && current != nil && s.complete && !s.restarted && s.covers(current.at) && s.covers(current.parent.at) && !w.mariadb
	if current != nil && s.complete && w.production.info.Parent == "" {
		right = []*state{current}
	}
	kind := pick(w, protocol.TargetGTID, protocol.TargetBeforeGTID)
	if kind == protocol.TargetBeforeGTID {
		for i := range right {
			right[i] = right[i].parent
		}
	}
	return w.newQuery(protocol.Target{Kind: kind, GTIDs: id.set()}, right, promised)
}

func (w *world) backupQuery(s status) query {
	if len(w.backups) == 0 {
		return w.timeQuery(s)
	}
	b := pick(w, w.backups...)
	q := w.newQuery(protocol.Target{Kind: protocol.TargetImmediate}, []*state{b.state}, false)
	if w.chance(40) {
		q = w.timeQuery(status{})
	}
	q.request.BackupID = b.manifest.ID
	return q
}

// expect runs a recovery and returns its state; nil if it was refused, and was allowed to be.
func (w *world) expect(q query) *state {
	r, err := w.recover(q.request)
	if w.trace != nil {
		target := string(q.request.Target.Kind) + " " + q.request.Target.GTIDs.String()
		if q.request.Target.Kind == protocol.TargetTime {
			target += w.clock(q.request.Target.Time)
		}
		outcome := fmt.Sprintf("backup %s of %s to %s: [%s]", r.plan.Base.ID, r.plan.ArchiveID, format.PositionText(r.plan.End), r.data)
		if err != nil {
			outcome = fmt.Sprintf("%s: %.160s", protocol.CauseOf(err), err)
		}
		w.logf("  recovery to %s (archiveID %q, backupID %q): %s", target, q.request.ArchiveID, q.request.BackupID, outcome)
	}
	if err != nil {
		if q.promised {
			w.violate(brokenPromise, "%v", err)
		}
		return nil
	}
	var right []string
	for _, s := range q.right {
		if s.data == r.data && s.executed.Equal(r.executed) {
			return s
		}
		right = append(right, "["+s.data+"]")
	}
	w.violate(wrongData, "got [%s], want %s", r.data, strings.Join(slices.Compact(right), " or "))
	return nil
}

// checkSome checks the latest point or one other target.
func (w *world) checkSome(s status) {
	w.expect(pick(w, w.latestQuery, w.latestQuery, w.timeQuery, w.timeQuery, w.timeQuery, w.gtidQuery, w.backupQuery)(s))
}

// checkRetention checks that a point within the retention period survives prune.
func (w *world) checkRetention(prune func()) {
	q := w.queryAt(time.Now().Add(-pick(w, retention, retention, retention/2, 2*day+time.Second)), false)
	q.request.ArchiveID, q.request.Snapshots = w.production.info.ID, ""
	before := w.expect(q)
	if w.damaged {
		// A later backup can happen to have the data of a time whose own backup is lost. That time is in no window.
		if r, _ := w.recover(q.request); r.plan.Base.ConsistentAt.After(q.request.Target.Time) {
			before = nil
		}
	}
	// Retention knows the Cluster's version only from the newest backup.
	if n := len(w.backups); n > 0 && w.backups[n-1].release != w.production.primary.release {
		before = nil
	}
	prune()
	if before != nil && w.expect(q) == nil {
		w.violate(prunedTooMuch, "the target was recoverable before retention ran")
	}
}

// automaticBackup takes a backup if the shipped status asks for one.
func (w *world) automaticBackup() {
	c := w.production
	if verdict := recoverable.Judge(&c.manager.report); verdict.NeedsBackup && c.running == nil {
		donor := c.primary
		if !verdict.FromPrimary {
			c.replicate()
			donor = c.donor()
		}
		w.logf("the operator takes an automatic backup")
		c.backUp(donor)
	}
}

// checkHealing repairs the store's connection and then leaves everything to the operator.
func (w *world) checkHealing() {
	c := w.production
	c.finishBackup()
	if c.stale != nil {
		c.settle()
	}
	if w.link.outage || w.link.lostResponses > 0 || time.Now().Before(w.staleUntil) {
		w.link.outage, w.link.lostResponses = false, 0
		time.Sleep(checkInterval)
	}
	s := w.observe()
	for attempt := 0; !s.recoverable; attempt++ {
		if attempt > healingBackups {
			w.violate(notHealed, "%+v", recoverable.Judge(&c.manager.report))
		}
		w.automaticBackup()
		time.Sleep(time.Minute)
		s = w.observe()
	}
	w.expect(w.latestQuery(s))
	w.expect(pick(w, w.timeQuery, w.timeQuery, w.timeQuery, w.gtidQuery)(s))
}
