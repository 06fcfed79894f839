package archive

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
)

// conditions are the types that this package owns, each with its healthy status.
var conditions = []struct {
	kind    string
	healthy metav1.ConditionStatus
}{
	{api.ConditionRecovered, metav1.ConditionTrue},
	{api.ConditionImported, metav1.ConditionTrue},
	{api.ConditionContinuousArchiving, metav1.ConditionTrue},
	{api.ConditionArchiveForked, metav1.ConditionFalse},
	{api.ConditionRecoverable, metav1.ConditionTrue},
	{api.ConditionBackupVerified, metav1.ConditionTrue},
	{api.ConditionStoreAccessible, metav1.ConditionTrue},
}

// commit writes the status if it is due, and then emits the events for what it changed.
func (p *pass) commit(ctx context.Context) error {
	if equality.Semantic.DeepEqual(&p.cluster.Status, p.next) {
		return nil
	}
	if wait := writeDelay(&p.cluster.Status, p.next, p.now.Sub(p.memory.wroteStatus)); wait > 0 {
		p.requeue(wait)
		return nil
	}
	changed := p.cluster.DeepCopy()
	changed.Status = *p.next
	_, err := status.Patch(ctx, p.Client, Manager, p.cluster, changed)
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		p.requeue(scope.StaleAgain)
		return nil
	}
	if err != nil {
		return err
	}
	p.memory.wroteStatus = p.now
	p.announce(&p.cluster.Status, &changed.Status)
	return nil
}

// writeDelay is how long a change must wait. Routine changes also wait for the end of a failover.
func writeDelay(before, after *api.ClusterStatus, sinceWrite time.Duration) time.Duration {
	if !equality.Semantic.DeepEqual(withoutRoutine(before), withoutRoutine(after)) {
		return 0
	}
	// A bootstrap is pending for as long as a recovery or an import fails, and no client waits for it.
	if t := before.PendingTransition(); t != nil && t.Kind != api.TransitionBootstrap || before.PrimaryFailingSince != nil {
		return statusInterval
	}
	return max(0, statusInterval-sinceWrite)
}

// withoutRoutine is a status without what changes with every upload or retry.
func withoutRoutine(s *api.ClusterStatus) *api.ClusterStatus {
	s = s.DeepCopy()
	if a := s.ContinuousArchiving; a != nil {
		a.LastArchivedBinlog, a.LastArchivedGTID, a.LastArchivedTime, a.PendingFiles, a.LastFailureReason = "", "", nil, 0, ""
	}
	if b := s.Backup; b != nil {
		b.Recoverable = nil
		if b.Verification != nil {
			b.Verification.Progress = nil
		}
	}
	for i := range s.Conditions {
		s.Conditions[i].Message = ""
	}
	return s
}

func (p *pass) announce(before, after *api.ClusterStatus) {
	// One fault of the store can change several conditions.
	announced := map[string]bool{}
	for _, c := range conditions {
		was, is := meta.FindStatusCondition(before.Conditions, c.kind), meta.FindStatusCondition(after.Conditions, c.kind)
		if is == nil || is.Status == metav1.ConditionUnknown || is.Reason == api.ReasonProvisioning {
			continue
		}
		changed := was == nil || was.Reason != is.Reason || was.Status != is.Status
		if c.kind == api.ConditionBackupVerified { // every run is reported
			changed = changed || !verification(before).StoppedAt.Equal(verification(after).StoppedAt) && verification(after).StoppedAt != nil
		}
		repeated := announced[is.Reason] && c.kind != api.ConditionBackupVerified
		announced[is.Reason] = repeated || changed
		switch {
		case !changed, repeated, was == nil && is.Reason == api.ReasonArchiveLinear:
		case c.kind == api.ConditionStoreAccessible && is.Reason != api.ReasonStoreChecked:
			p.emit(corev1.EventTypeWarning, is.Reason, "%s", is.Message)
		case is.Status == c.healthy, is.Reason == api.ReasonNoArchive, is.Reason == api.ReasonNoBaseBackup && !p.hadOwnBackup(after):
			p.emit(corev1.EventTypeNormal, is.Reason, "%s", is.Message)
		default:
			p.emit(corev1.EventTypeWarning, is.Reason, "%s", is.Message)
		}
	}
}

// hadOwnBackup reports whether a backup has completed, other than that of adopted volumes.
func (f *facts) hadOwnBackup(s *api.ClusterStatus) bool {
	return s.Backup.LastSuccessful != nil && s.Backup.LastSuccessful.After(f.inherited().NewestBaseAt)
}
