package archive

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// uploadGrace is how far beyond targetRPOSeconds archiving may lag and still count as keeping up.
	uploadGrace = 30 * time.Second
	// maxMessage bounds a condition's message, in bytes. GTID sets and errors can be of any length.
	maxMessage = 4096
)

// summarize computes the status except for the results of Jobs.
func summarize(f *facts, next *api.ClusterStatus) {
	f.set(next, api.ConditionRecovered, f.bootstrap().Recovered(next))
	f.set(next, api.ConditionImported, f.bootstrap().Imported())
	f.set(next, api.ConditionStoreAccessible, storeAccessible(f))
	if !f.cluster.Archiving().Enabled {
		if next.ContinuousArchiving != nil {
			f.set(next, api.ConditionRecoverable, nil)
		}
		next.ContinuousArchiving = nil
		f.set(next, api.ConditionContinuousArchiving, f.archivingAwaitsRestart())
		f.set(next, api.ConditionArchiveForked, nil)
	}
	if !f.cluster.BackupStore().IsSet() {
		next.Backup, next.LastRetentionRunTime = nil, nil
		f.set(next, api.ConditionRecoverable, f.storeRemoved())
		f.set(next, api.ConditionBackupVerified, nil)
		return
	}
	if next.Backup == nil {
		next.Backup = &api.ClusterBackupStatus{}
	}
	next.Backup.ArchiveID = string(f.cluster.UID)
	next.Backup.LastSuccessful = f.lastSuccessful(next.Backup.LastSuccessful)
	if f.cluster.Archiving().Enabled {
		summarizeArchive(f, next)
	}
	summarizeRecoverable(f, next)
}

// archivingAwaitsRestart is the condition ContinuousArchiving while archiving is off. It is nil unless a restart turns it on.
func (f *facts) archivingAwaitsRestart() *metav1.Condition {
	if !f.cluster.ArchivingAwaitsRestart() {
		return nil
	}
	return condition(metav1.ConditionFalse, api.ReasonArchiverOutdated,
		"the instance managers are too old to archive by default; restart the instances with: kubectl cnmsql restart "+f.cluster.Name)
}

// lastSuccessful outlasts the Backup that it came from, but not a change of store. Adopted volumes bring theirs.
func (f *facts) lastSuccessful(stored *metav1.Time) *metav1.Time {
	var last *metav1.Time
	if b := f.newest(api.BackupCompleted); b != nil {
		last = b.Status.StoppedAt.DeepCopy()
	}
	elsewhere := slices.ContainsFunc(f.backups, func(b api.Backup) bool {
		return b.Status.Phase == api.BackupCompleted && b.Status.StoppedAt.Equal(stored) && !f.inArchive(&b)
	})
	if stored != nil && !elsewhere && (last == nil || last.Before(stored)) {
		return stored
	}
	if adopted := f.inherited().NewestBaseAt; last == nil && !adopted.IsZero() {
		return seconds(adopted)
	}
	return last
}

func summarizeArchive(f *facts, next *api.ClusterStatus) {
	if next.ContinuousArchiving == nil {
		next.ContinuousArchiving = &api.ContinuousArchivingStatus{}
		f.set(next, api.ConditionRecoverable, nil)
	}
	s, report := next.ContinuousArchiving, f.archiver()
	s.Enabled = true
	before := meta.FindStatusCondition(f.cluster.Status.Conditions, api.ConditionContinuousArchiving)
	now := archiving(f, before)
	f.set(next, api.ConditionContinuousArchiving, now)
	if now.Status == metav1.ConditionFalse {
		s.LastFailureReason = truncate(now.Reason + ": " + now.Message)
		if !f.storeProblem.blocks() && report.Failure != nil && !report.FailingSince.IsZero() {
			s.LastFailureTime = seconds(report.FailingSince)
		} else if before == nil || before.Reason != now.Reason {
			s.LastFailureTime = seconds(f.now)
		}
	}
	state := report.State
	if state == nil {
		return
	}
	s.LastArchivedGTID, s.PendingFiles = state.Covered.String(), state.PendingFiles
	s.OldestGTIDPosition = state.Oldest.String()
	s.DisownedGTIDs, s.MissingGTIDs = state.Disowned.String(), state.Missing.String()
	if !state.LastUpload.IsZero() {
		s.LastArchivedBinlog, s.LastArchivedTime = state.LastBinlog, seconds(state.LastUpload)
	}
	if !state.HistoryStartedAt.IsZero() {
		s.HistoryStartedAt = seconds(state.HistoryStartedAt)
	}
	f.set(next, api.ConditionArchiveForked, forked(state))
}

// archiving is the condition ContinuousArchiving.
func archiving(f *facts, before *metav1.Condition) *metav1.Condition {
	primary, report := f.primary(), f.archiver()
	switch {
	case f.storeProblem.blocks():
		return condition(metav1.ConditionFalse, f.storeProblem.reason, f.storeProblem.message)
	case f.cluster.Hibernated():
		return condition(metav1.ConditionUnknown, api.ReasonHibernated, "the Cluster is hibernated")
	case f.storeProblem != nil && report.State == nil:
		return condition(metav1.ConditionUnknown, api.ReasonProvisioning, f.storeProblem.message)
	case report.Failure != nil:
		return f.storeFailure(f.cluster.Status.CurrentPrimary, *report.Failure)
	case report.State != nil:
		return condition(metav1.ConditionTrue, api.ReasonArchiving, "the primary archives its binary log")
	case before == nil, primary != nil && primary.MySQL != nil && primary.Archive == nil: // its manager has not seen the store yet
	case before.Status == metav1.ConditionTrue, before.Status == metav1.ConditionFalse && primary == nil && f.cluster.Established():
		return before // a change of primary causes no write
	}
	return condition(metav1.ConditionUnknown, api.ReasonArchiverStarting, "waiting for the primary to start archiving")
}

func forked(s *protocol.ArchiveState) *metav1.Condition {
	if s.Forked {
		return condition(metav1.ConditionTrue, api.ReasonArchiveForked,
			"the archive holds transactions that a failover left behind; recovery skips them: "+s.Disowned.String())
	}
	return condition(metav1.ConditionFalse, api.ReasonArchiveLinear, "the archive holds one history")
}

// windows rounds inwards to whole seconds, so that every time shown is a valid target. earlier are those of the archives
// that the Cluster continues.
func windows(earlier []protocol.Window, s *protocol.ArchiveState, keepsUp bool) []api.RecoverableWindow {
	var list []api.RecoverableWindow
	all := slices.Concat(earlier, s.Windows)
	for i, w := range all {
		from, to := seconds(w.From.Add(time.Second-1)), seconds(w.To)
		switch {
		case i == len(all)-1 && len(s.Windows) > 0 && s.Recoverable && keepsUp:
			list = append(list, api.RecoverableWindow{From: *from})
		case !to.Before(from):
			list = append(list, api.RecoverableWindow{From: *from, To: to})
		}
	}
	return list
}

// lag is the age of the oldest unarchived transaction. An archiver that cannot take over lags since it first failed.
func lag(a *protocol.Archive, now time.Time) time.Duration {
	since := a.FailingSince
	if a.State != nil {
		since = a.State.PendingSince
	}
	if since.IsZero() {
		return 0
	}
	return max(0, now.Sub(since))
}

func condition(status metav1.ConditionStatus, reason, message string) *metav1.Condition {
	return &metav1.Condition{Status: status, Reason: reason, Message: message}
}

// set replaces a condition; nil removes it.
func (f *facts) set(s *api.ClusterStatus, kind string, c *metav1.Condition) {
	if c == nil {
		if meta.FindStatusCondition(s.Conditions, kind) != nil {
			meta.RemoveStatusCondition(&s.Conditions, kind)
		}
		return
	}
	meta.SetStatusCondition(&s.Conditions, metav1.Condition{
		Type: kind, Status: c.Status, Reason: c.Reason, Message: truncate(c.Message),
		ObservedGeneration: f.cluster.Generation, LastTransitionTime: *seconds(f.now),
	})
}

// seconds is a time as the API server stores it.
func seconds(t time.Time) *metav1.Time { return new(metav1.NewTime(t.Truncate(time.Second))) }

func truncate(message string) string {
	if len(message) <= maxMessage {
		return message
	}
	return strings.ToValidUTF8(message[:maxMessage], "") + "…"
}
