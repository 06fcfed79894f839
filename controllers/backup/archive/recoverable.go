package archive

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/recoverable"
)

// check is the primary's check of the store in the current generation; nil if it reports none.
func (f *facts) check() *protocol.StoreCheck {
	primary := f.primary()
	if primary == nil || primary.Archive == nil || primary.Archive.Check == nil {
		return nil
	}
	if c := primary.Archive.Check; c.Generation == f.cluster.Status.CurrentPrimaryGeneration {
		return c
	}
	return &protocol.StoreCheck{}
}

// inherited is what the primary has found in the archives that the Cluster continues.
func (f *facts) inherited() protocol.Inherited {
	if check := f.check(); check != nil && check.Inherited != nil {
		return *check.Inherited
	}
	return protocol.Inherited{}
}

// sawBackup reports whether the primary has listed the store since a Backup completed.
func (f *facts) sawBackup(b *api.Backup) bool {
	check := f.check()
	return check != nil && !check.BackedUp.Before(b.Status.StoppedAt.Time)
}

// verdict is what the primary's report says about a recovery.
func (f *facts) verdict(s *api.ClusterBackupStatus) recoverable.Verdict {
	check := f.check()
	v := recoverable.Judge(&protocol.Archive{State: f.archiver().State, Check: check})
	if v.Recoverable && check != nil && check.OtherVersion {
		v = recoverable.Verdict{Known: true, Reason: string(protocol.CauseIncompatibleServer), NeedsBackup: true, FromPrimary: true,
			Message: "the newest backup does not count, because the primary's server version cannot open it; a recovery would start from an older one. " +
				"If the image's tag has moved, set spec.imageName to a patch version. The operator creates a new base backup"}
	}
	if v.Reason == api.ReasonNoBaseBackup && !f.inherited().NewestBaseAt.IsZero() {
		v.Message = "only the data from before the volumes were adopted can be recovered; the operator creates a base backup for later commits"
	}
	if f.cluster.Archiving().Enabled {
		if f.archiver().State == nil && v.Recoverable {
			v.Message = "the archive is readable up to its end, but the primary is not archiving"
		}
		return v
	}
	// Without archiving, the newest backup is the latest point.
	newest := f.newest(api.BackupCompleted)
	switch {
	case s.LastSuccessful == nil && (!v.Known || v.Reason == api.ReasonNoBaseBackup):
		return recoverable.Verdict{Known: true, Reason: api.ReasonNoBaseBackup, Message: "no backup has completed; create a Backup or a ScheduledBackup"}
	case newest == nil:
	case v.NeedsBackup && !f.sawBackup(newest):
		return recoverable.Verdict{}
	case v.Recoverable && f.sawBackup(newest) && newest.Status.ConsistentAt != nil && check.NewestBaseAt.Before(newest.Status.ConsistentAt.Add(-time.Second)):
		return recoverable.Verdict{Known: true, Reason: string(protocol.CauseObjectMissing), NeedsBackup: true,
			Message: fmt.Sprintf("Backup %s is missing from the store, so a recovery would get older data. The operator creates a new base backup", newest.Name)}
	}
	return v
}

// otherArchive returns what an instance reports of another archive, beside which recoverIfExists would not recover this
// Cluster. While no instance has checked the store, the last result stands.
func (f *facts) otherArchive() (message string) {
	if !f.cluster.RecoversIfExists() {
		return ""
	}
	checked := false
	for _, report := range f.reports {
		if report != nil && report.StoreAccess != nil && report.StoreAccess.Failure == nil {
			checked, message = true, max(message, report.StoreAccess.OtherArchive)
		}
	}
	before := meta.FindStatusCondition(f.cluster.Status.Conditions, api.ConditionRecoverable)
	if !checked && before != nil && before.Reason == string(protocol.CauseAmbiguousArchive) {
		return before.Message
	}
	return message
}

// summarizeRecoverable sets the condition Recoverable. While the primary has not checked, as during a failover, the last
// result stands.
func summarizeRecoverable(f *facts, next *api.ClusterStatus) {
	v := f.verdict(next.Backup)
	if f.storeProblem.blocks() {
		v = recoverable.Verdict{Known: true, Reason: f.storeProblem.reason, Message: f.storeProblem.message}
	}
	if v.NeedsBackup {
		v.Message += f.automaticObstacle()
	}
	switch other := f.otherArchive(); {
	case other != "" && (v.Recoverable || v.Reason == api.ReasonNoBaseBackup):
		f.set(next, api.ConditionRecoverable, condition(metav1.ConditionFalse, string(protocol.CauseAmbiguousArchive), other))
	case v.Recoverable:
		f.set(next, api.ConditionRecoverable, condition(metav1.ConditionTrue, v.Reason, v.Message))
	case v.Known:
		f.set(next, api.ConditionRecoverable, condition(metav1.ConditionFalse, v.Reason, v.Message))
	case meta.FindStatusCondition(next.Conditions, api.ConditionRecoverable) == nil:
		f.set(next, api.ConditionRecoverable, condition(metav1.ConditionUnknown, api.ReasonArchiverStarting, "the primary has not read the archive yet"))
	}
	summarizeWindows(f, v, next)
}

// summarizeWindows records which points can be recovered.
func summarizeWindows(f *facts, v recoverable.Verdict, next *api.ClusterStatus) {
	archiving, report := f.cluster.Archiving(), f.archiver()
	if check := f.check(); archiving.Enabled {
		next.Backup.OldestGTIDPosition = ""
	} else if check != nil && !check.OldestBase.IsEmpty() {
		next.Backup.OldestGTIDPosition = check.OldestBase.String()
	}
	switch {
	case !archiving.Enabled, v.Known && !v.Recoverable && !v.NeedsBackup:
		next.Backup.Recoverable = nil
	case v.Known && report.State != nil:
		rpo := time.Duration(archiving.TargetRPOSeconds) * time.Second
		next.Backup.Recoverable = windows(f.inherited().Windows, report.State, report.Failure == nil && lag(report, f.now) <= rpo+uploadGrace)
	case report.Failure != nil, f.cluster.Status.PrimaryFailingSince != nil:
		next.Backup.Recoverable = closed(next.Backup.Recoverable, next.ContinuousArchiving.LastArchivedTime, archiving.TargetRPOSeconds)
	}
}

// closed ends an open window at what was certainly archived, for a primary that cannot archive.
func closed(list []api.RecoverableWindow, uploaded *metav1.Time, rpoSeconds int32) []api.RecoverableWindow {
	n := len(list) - 1
	if n < 0 || list[n].To != nil {
		return list
	}
	if uploaded != nil {
		if to := seconds(uploaded.Add(-time.Duration(rpoSeconds)*time.Second - uploadGrace)); !to.Before(&list[n].From) {
			return append(slices.Clone(list[:n]), api.RecoverableWindow{From: list[n].From, To: to})
		}
	}
	return list[:n]
}

// storeRemoved returns the condition Recoverable of a Cluster without a store. It is nil unless the Cluster has the
// profile, which promises backups, and has had a store.
func (f *facts) storeRemoved() *metav1.Condition {
	if f.cluster.Spec.Profile == "" || meta.FindStatusCondition(f.cluster.Status.Conditions, api.ConditionRecoverable) == nil {
		return nil
	}
	return condition(metav1.ConditionFalse, string(protocol.CauseStoreMisconfigured),
		"the backup store was removed from the spec, so nothing is backed up or archived; set spec.backup.objectStore or spec.backup.volumeStore")
}
