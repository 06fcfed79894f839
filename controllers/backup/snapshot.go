package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// pauseCallTimeout bounds a request to the donor's manager.
	pauseCallTimeout = 15 * time.Second
	// cutPolls divides the poll interval while the donor is paused.
	cutPolls = 12
	// defaultCutTimeout is the longest pause that a manager grants without cutTimeoutSeconds.
	defaultCutTimeout = 2 * time.Minute
	// maxCutRetries is small, because each attempt pauses the donor again.
	maxCutRetries = 2
)

// Pauser prepares an instance for a volume snapshot.
type Pauser interface {
	Pause(ctx context.Context, cluster types.NamespacedName, instance string, q protocol.PauseRequest) (protocol.PauseState, error)
}

func usesSnapshot(b *api.Backup) bool { return b.Spec.Method == api.BackupMethodVolumeSnapshot }

func snapshotSettings(c *api.Cluster) api.VolumeSnapshotConfiguration {
	if b := c.Spec.Backup; b != nil && b.VolumeSnapshot != nil {
		return *b.VolumeSnapshot
	}
	return api.VolumeSnapshotConfiguration{}
}

// refuseSnapshot returns why the donor cannot be snapshotted, or a zero decision. A Backup waits for a replica only
// for a while, because a pending one holds back scheduled and automatic Backups.
func refuseSnapshot(s snapshot, donor string) decision {
	c, r := s.cluster, s.reports[donor]
	if donor == c.Status.CurrentPrimary && r.MySQL.Writable() && c.Spec.Instances > 1 && !r.RecoversFromDataVolume() {
		d := wait(api.ReasonSnapshotNeedsReplica, "a snapshot of the primary %s would block client writes, because its binary logs are on another volume "+
			"or its commits are not flushed; use target prefer-standby with a healthy replica, or method clone", donor)
		d.final = s.backup.Spec.Target == api.BackupTargetPrimary || s.now.Sub(s.backup.CreationTimestamp.Time) > joinTimeout
		return d
	}
	return decision{}
}

// planSnapshot adds the snapshot to the status with which a Backup begins. It returns a decision if that cannot begin.
func (r *reconciler) planSnapshot(ctx context.Context, s snapshot, next *api.BackupStatus) (decision, error) {
	if !usesSnapshot(s.backup) {
		return decision{}, nil
	}
	if d := refuseSnapshot(s, next.InstanceName); d.reason != "" {
		return d, nil
	}
	b := s.backup
	_, err := r.jobs.Snapshots().ClassFor(ctx, b.Namespace, next.InstanceName, snapshotSettings(s.cluster).ClassName)
	if f, ok := errors.AsType[*protocol.Failure](err); ok {
		return decision{reason: string(f.Cause), message: f.Message, final: true}, nil
	}
	next.Method = api.BackupMethodVolumeSnapshot
	next.VolumeSnapshots = &api.BackupSnapshots{Data: api.BackupSnapshot{Name: jobName(b, fmt.Sprint("data", b.Status.Retries+1))}}
	return decision{}, err
}

// awaitsSnapshot reports whether a running Backup's Job cannot start yet.
func awaitsSnapshot(b *api.Backup) bool {
	reason := reasonOf(b, api.ConditionCompleted)
	return b.Status.VolumeSnapshots != nil && (reason == api.ReasonSnapshotCutting || reason == api.ReasonSnapshotPending)
}

// mayPauseDonor reports whether a Backup's snapshot is not cut yet. Such a Backup has the finalizer whatever its
// reclaimPolicy, so that its deletion resumes the donor.
func mayPauseDonor(b *api.Backup) bool {
	return b.Status.Phase == api.BackupRunning && b.Status.VolumeSnapshots != nil && b.Status.VolumeSnapshots.CutAt == nil
}

// followSnapshot takes the snapshot and waits until it is ready. It returns when to reconcile again.
func (r *reconciler) followSnapshot(ctx context.Context, b *api.Backup) (time.Duration, error) {
	after, err := r.advanceSnapshot(ctx, b)
	if f, ok := errors.AsType[*protocol.Failure](err); ok {
		return 0, r.cancel(ctx, b, string(f.Cause), f.Message)
	}
	return after, err
}

func (r *reconciler) advanceSnapshot(ctx context.Context, b *api.Backup) (time.Duration, error) {
	c, err := r.cluster(ctx, b)
	if err != nil {
		return 0, err
	}
	if c == nil || c.DeletionTimestamp != nil {
		return 0, protocol.Failf(api.ReasonBackupCanceled, "Cluster %s was deleted", b.Spec.Cluster.Name)
	}
	name := b.Status.VolumeSnapshots.Data.Name
	s, err := r.jobs.Snapshots().Get(ctx, b.Namespace, name)
	switch cut := b.Status.VolumeSnapshots.CutAt != nil; {
	case err != nil:
		return 0, err
	case s == nil && !cut:
		return r.createSnapshot(ctx, b, c)
	case s == nil || s.DeletionTimestamp != nil:
		return 0, protocol.Failf(protocol.CauseSnapshotMissing, "VolumeSnapshot %s was deleted before the backup completed; take another backup", name)
	case !metav1.IsControlledBy(s, b):
		return 0, protocol.Failf(api.ReasonForeignObject, "VolumeSnapshot %s belongs to something else; create the Backup again", name)
	case !cut:
		return r.poll / cutPolls, r.awaitCut(ctx, b, c, s)
	}
	return r.poll, r.awaitReady(ctx, b, c, s)
}

// createSnapshot creates the VolumeSnapshot only after the donor has confirmed its pause.
func (r *reconciler) createSnapshot(ctx context.Context, b *api.Backup, c *api.Cluster) (time.Duration, error) {
	if stale, err := r.stale(ctx, b); stale {
		return r.poll, err
	}
	donor, settings := b.Status.InstanceName, snapshotSettings(c)
	class, err := r.jobs.Snapshots().ClassFor(ctx, b.Namespace, donor, settings.ClassName)
	if err != nil {
		return 0, err
	}
	if stores.EncryptionKey(b.Status.Store) != nil {
		if err := r.commit(ctx, b, b.Status.DeepCopy(), notEncrypted); err != nil {
			return 0, err
		}
	}
	if why := r.pause(ctx, b, false).Interrupted; why != "" {
		if r.now().Sub(b.Status.StartedAt.Time) > startTimeout {
			return 0, protocol.Failf(protocol.CauseSnapshotFailed, "cannot pause %s: %s; take the backup again later, or use method clone", donor, why)
		}
		return blockedPolls * r.poll, r.commit(ctx, b, b.Status.DeepCopy(), incomplete(api.ReasonSnapshotCutting, fmt.Sprintf("waiting to pause %s: %s", donor, why)))
	}
	err = r.jobs.Snapshots().Create(ctx, stores.SnapshotRequest{
		Name: b.Status.VolumeSnapshots.Data.Name, Backup: b, Claim: donor, Archive: stores.URL(b.Status.Store, c.Name, b.Status.ArchiveID),
		Class: class, Labels: settings.Labels, Annotations: settings.Annotations,
	})
	if err != nil {
		// Otherwise a webhook that keeps refusing it would keep pausing the donor.
		if protocol.CauseOf(err) == protocol.CauseOther {
			err = protocol.Failf(protocol.CauseSnapshotFailed, "%v; take another backup", err)
		}
		return 0, err
	}
	return r.poll / cutPolls, r.commit(ctx, b, b.Status.DeepCopy(), cutting(b.Status.InstanceName))
}

var notEncrypted = metav1.Condition{
	Type: api.ConditionEncrypted, Status: metav1.ConditionFalse, Reason: api.ReasonSnapshotNotEncrypted,
	Message: "the store's encryptionKey does not encrypt a VolumeSnapshot: use an encrypted storage class, or method clone",
}

func cutting(donor string) metav1.Condition {
	return incomplete(api.ReasonSnapshotCutting, "taking a snapshot of the data volume of "+donor)
}

// pause begins or ends the donor's pause. An unreachable donor counts as an interruption.
func (r *reconciler) pause(ctx context.Context, b *api.Backup, end bool) protocol.PauseState {
	ctx, cancel := context.WithTimeout(ctx, pauseCallTimeout)
	defer cancel()
	state, err := r.pauser.Pause(ctx, clusterKey(b), b.Status.InstanceName, protocol.PauseRequest{Snapshot: b.Status.VolumeSnapshots.Data.Name, End: end})
	if err != nil {
		return protocol.PauseState{Interrupted: err.Error()}
	}
	return state
}

// awaitCut resumes the donor as soon as the snapshot is cut, and trusts that only if the pause has lasted until then.
func (r *reconciler) awaitCut(ctx context.Context, b *api.Backup, c *api.Cluster, s *stores.VolumeSnapshot) error {
	limit := cmp.Or(time.Duration(snapshotSettings(c).CutTimeoutSeconds)*time.Second, defaultCutTimeout)
	switch {
	case s.CutAt() != nil:
	case r.now().Sub(s.CreationTimestamp.Time) > limit+time.Second: // the timestamp is rounded down
		return protocol.Failf(protocol.CauseSnapshotFailed, "VolumeSnapshot %s was not cut within %s%s; "+
			"check the snapshot controller and the CSI driver, or raise spec.backup.volumeSnapshot.cutTimeoutSeconds", s.Name, limit, lastError(s))
	case s.Problem() != "":
		// An operator that is restricted to namespaces could not check the class.
		if class, used := snapshotSettings(c).ClassName, s.Spec.VolumeSnapshotClassName; class != "" && used != nil && *used != class {
			return protocol.Failf(protocol.CauseSnapshotFailed, "VolumeSnapshot %s of the former class %s was not cut%s", s.Name, *used, lastError(s))
		}
		return r.commit(ctx, b, b.Status.DeepCopy(), incomplete(api.ReasonSnapshotCutting, fmt.Sprintf(
			"VolumeSnapshot %s is not cut yet%s. If spec.backup.volumeSnapshot.className is wrong, correct it and create a new Backup", s.Name, lastError(s))))
	default:
		return nil
	}
	state, next := r.pause(ctx, b, true), b.Status.DeepCopy()
	if state.Interrupted != "" {
		why := fmt.Sprintf("the pause of %s ended before VolumeSnapshot %s was known to be cut: %s", b.Status.InstanceName, s.Name, state.Interrupted)
		if state.TimedOut { // A retry would pause the donor as long again, and end the same way.
			return protocol.Failf(protocol.CauseSnapshotInconsistent, "%s; raise spec.backup.volumeSnapshot.cutTimeoutSeconds, or use method clone", why)
		}
		if next.Retries++; next.Retries > maxCutRetries {
			return protocol.Failf(protocol.CauseSnapshotInconsistent, "%s; take the backup again from a replica, or use method clone", why)
		}
		return r.commit(ctx, b, next, incomplete(api.ReasonBackupRetrying, fmt.Sprintf("%s; retry %d of %d", why, next.Retries, maxCutRetries)))
	}
	next.VolumeSnapshots.CutAt, next.ConsistentAt = new(metav1.NewMicroTime(s.CutAt().Time)), new(metav1.NewMicroTime(state.ConsistentAt))
	return r.commit(ctx, b, next, incomplete(api.ReasonSnapshotPending, pendingMessage(s)))
}

// lastError is the snapshot's error as the end of a clause. An error alone never fails a Backup: the CSI sidecar keeps
// retrying, and clears it only when the snapshot is ready.
func lastError(s *stores.VolumeSnapshot) string {
	if problem := s.Problem(); problem != "" {
		return ": " + problem
	}
	return ""
}

func pendingMessage(s *stores.VolumeSnapshot) string {
	return fmt.Sprintf("VolumeSnapshot %s is cut; waiting until it is ready to use%s", s.Name, lastError(s))
}

func (r *reconciler) awaitReady(ctx context.Context, b *api.Backup, c *api.Cluster, s *stores.VolumeSnapshot) error {
	next, age, deadline := b.Status.DeepCopy(), r.now().Sub(s.CreationTimestamp.Time), api.DefaultJobDeadline
	if t := template(b, c); t != nil && t.Deadline != nil && t.Deadline.Duration > 0 {
		deadline = t.Deadline.Duration
	}
	switch {
	case s.Ready():
		next.VolumeSnapshots.Data = s.Reference()
		return r.commit(ctx, b, next, incomplete(api.ReasonBackupStarting, "checking VolumeSnapshot "+s.Name))
	case age > deadline:
		return protocol.Failf(protocol.CauseSnapshotFailed,
			"VolumeSnapshot %s was not ready within %s%s; check the CSI driver, or raise jobTemplate.deadline", s.Name, deadline, lastError(s))
	}
	return r.commit(ctx, b, next, incomplete(api.ReasonSnapshotPending, pendingMessage(s)))
}

// retrySnapshot keeps a snapshot that is trusted, because the interrupted Job may have written its manifest.
func (r *reconciler) retrySnapshot(ctx context.Context, b *api.Backup) error {
	next := b.Status.DeepCopy()
	if next.VolumeSnapshots.CutAt != nil {
		next.JobName = backupJobName(b)
		return r.commit(ctx, b, next, incomplete(api.ReasonBackupStarting, "checking VolumeSnapshot "+next.VolumeSnapshots.Data.Name))
	}
	if err := r.discardSnapshot(ctx, b); err != nil {
		return err
	}
	next.Phase, next.VolumeSnapshots = api.BackupPending, nil
	return r.commit(ctx, b, next, incomplete(api.ReasonBackupQueued, "waiting to start again"))
}

// discardSnapshot ends the pause and deletes the snapshot of a Backup that does not complete.
func (r *reconciler) discardSnapshot(ctx context.Context, b *api.Backup) error {
	own := b.Status.VolumeSnapshots
	if own == nil {
		return nil
	}
	if stale, err := r.stale(ctx, b); stale {
		return err
	}
	if own.CutAt == nil {
		r.pause(ctx, b, true) // If this fails, the pause ends at its deadline.
	}
	s, err := r.jobs.Snapshots().Get(ctx, b.Namespace, own.Data.Name)
	if s != nil && metav1.IsControlledBy(s, b) {
		err = r.jobs.Snapshots().Delete(ctx, s)
	}
	if protocol.CauseOf(err) == protocol.CauseSnapshotsUnavailable {
		ctrl.LoggerFrom(ctx).Error(err, "the VolumeSnapshot stays until its Backup is deleted")
		return nil
	}
	return err
}

// keepSnapshot precedes the completion of a Backup.
func (r *reconciler) keepSnapshot(ctx context.Context, b *api.Backup, consistentAt time.Time) error {
	if b.Status.VolumeSnapshots == nil {
		return nil
	}
	name := b.Status.VolumeSnapshots.Data.Name
	s, err := r.jobs.Snapshots().Get(ctx, b.Namespace, name)
	switch {
	case err != nil:
		return err
	case s == nil || s.DeletionTimestamp != nil:
		return protocol.Failf(protocol.CauseSnapshotMissing, "VolumeSnapshot %s was deleted before the backup completed; take another backup", name)
	}
	return r.jobs.Snapshots().Keep(ctx, s, consistentAt)
}

// reclaimSnapshot deletes the snapshot of a Backup whose manifest is deleted.
func (r *reconciler) reclaimSnapshot(ctx context.Context, b *api.Backup) error {
	if b.Status.VolumeSnapshots == nil {
		return nil
	}
	s, err := r.jobs.Snapshots().Get(ctx, b.Namespace, b.Status.VolumeSnapshots.Data.Name)
	if s == nil || s.Labels[api.LabelBackupCluster] != b.Spec.Cluster.Name {
		return err
	}
	if err = r.jobs.Snapshots().Delete(ctx, s); err == nil {
		r.event(ctx, b, corev1.EventTypeNormal, api.EventSnapshotDeleted, "deleted VolumeSnapshot "+s.Name)
	}
	return err
}

// addSnapshot makes the Job of a snapshot backup start from its snapshot.
func addSnapshot(spec jobs.Spec, b *api.Backup) jobs.Spec {
	if b.Status.VolumeSnapshots == nil {
		return spec
	}
	name, task := b.Status.VolumeSnapshots.Data.Name, spec.Job.Backup
	spec.Architecture = "" // nothing is cloned
	spec.Source.Snapshot, task.Snapshot = name, &protocol.SnapshotBackup{Name: name}
	if at := b.Status.ConsistentAt; at != nil {
		task.Snapshot.ConsistentAt = at.UTC()
	}
	return spec
}
