package archive

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// lastLogical is when the archive's newest logical Backup stopped, completed or not; nil without one.
func (f *facts) lastLogical() (last *metav1.Time) {
	for i := range f.backups {
		if b := &f.backups[i]; b.IsLogical() && b.Status.StoppedAt != nil && f.inArchive(b) && (last == nil || last.Before(b.Status.StoppedAt)) {
			last = b.Status.StoppedAt
		}
	}
	return last
}

// dumpedSince reports whether a failed Backup is a logical one that a later one has made up for. The time of the last
// successful backup, with which an alert compares failures, does not show that.
func (f *facts) dumpedSince(failed *api.Backup) bool {
	return failed.IsLogical() && slices.ContainsFunc(f.backups, func(b api.Backup) bool {
		return b.IsLogical() && b.Status.Phase == api.BackupCompleted && stoppedAt(&b).After(stoppedAt(failed))
	})
}
