package backup

import (
	"cmp"
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

// A failed delete Job is retried after a pause that grows with the time since the Backup was deleted.
const (
	shortestDeleteRetry = time.Minute
	longestDeleteRetry  = time.Hour
)

// blockedPolls stretches the poll interval while a deletion cannot proceed. Many Backups may be in that state at once.
const blockedPolls = 5

// reclaim stops the Job of a deleted Backup, deletes its data and releases its finalizer.
func (r *reconciler) reclaim(ctx context.Context, key client.ObjectKey) (time.Duration, error) {
	// Not from the cache: no data may be deleted after reclaimPolicy was set to Retain.
	b := &api.Backup{}
	if err := r.live.Get(ctx, key, b); err != nil || b.DeletionTimestamp == nil {
		return 0, client.IgnoreNotFound(err)
	}
	if mayPauseDonor(b) {
		r.pause(ctx, b, true) // If this fails, the pause ends at its deadline.
	}
	held := controllerutil.ContainsFinalizer(b, api.FinalizerBackupFiles)
	switch {
	case held && (b.Spec.ReclaimPolicy != api.ReclaimDelete || b.Status.BackupID == ""):
		if _, err := r.jobs.Stop(ctx, b.Namespace, jobName(b, "delete")); err != nil {
			return 0, err
		}
		return 0, r.setFinalizer(ctx, b, false)
	case held && r.jobs.NamespaceTerminating(ctx, b.Namespace):
		r.event(ctx, b, corev1.EventTypeWarning, api.EventBackupDataKept,
			"no Job can start in a terminating namespace; the data stays at "+b.Status.DestinationPath)
		return 0, r.setFinalizer(ctx, b, false)
	case isRunning(b):
		return r.poll, r.cancel(ctx, b, api.ReasonBackupCanceled, "the Backup was deleted")
	case !held:
		return 0, nil
	}
	return r.deleteData(ctx, b)
}

func (r *reconciler) deleteData(ctx context.Context, b *api.Backup) (time.Duration, error) {
	name := jobName(b, "delete")
	state, err := r.jobs.Observe(ctx, b.Namespace, name)
	switch {
	case err != nil:
		return 0, err
	case !state.Exists || state.Waiting != "":
		return r.startDelete(ctx, b, state)
	case state.Result == nil:
		return r.poll, r.deleting(ctx, b, fmt.Sprintf("Job %s is running", name))
	case state.Result.Failure != nil:
		return r.retryDelete(ctx, b, state)
	case state.Result.Delete != nil && state.Result.Delete.LongTerm:
		r.event(ctx, b, corev1.EventTypeNormal, api.EventBackupDataKept,
			"longTermRetention needs this backup; it stays until retention releases it, at "+b.Status.DestinationPath)
	case state.Result.Delete != nil && state.Result.Delete.NeededBy != "":
		r.event(ctx, b, corev1.EventTypeNormal, api.EventBackupDataKept, fmt.Sprintf(
			"differential backup %s needs this backup; it is deleted after the last one that does, at %s", state.Result.Delete.NeededBy, b.Status.DestinationPath))
	case state.Result.Delete != nil && state.Result.Delete.Kept:
		r.event(ctx, b, corev1.EventTypeNormal, api.EventBackupDataKept,
			"the recovery window needs this backup; it stays until retention expires it, at "+b.Status.DestinationPath)
	default:
		if err := r.reclaimSnapshot(ctx, b); err != nil {
			reason, _ := refusal(err)
			return blockedPolls * r.poll, r.blocked(ctx, b, reason, err.Error())
		}
		r.event(ctx, b, corev1.EventTypeNormal, api.EventBackupDataDeleted, "deleted the backup at "+b.Status.DestinationPath)
	}
	return 0, r.setFinalizer(ctx, b, false)
}

// startDelete creates the delete Job, or completes one whose Pod may still wait for its Secret.
func (r *reconciler) startDelete(ctx context.Context, b *api.Backup, state jobs.State) (time.Duration, error) {
	slow, name := blockedPolls*r.poll, jobName(b, "delete")
	if !state.Exists {
		if held := objects.HoldingFinalizers("Backup", b); held != "" {
			return slow, r.deleting(ctx, b, held)
		}
		other, err := jobs.Deleting(ctx, r.client, b.Namespace, b.Spec.Cluster.Name)
		if err != nil {
			return 0, err
		}
		if other != "" {
			return slow, r.deleting(ctx, b, "waiting for another Job that deletes or restores data of this Cluster")
		}
	}
	spec, err := r.deleteSpec(ctx, b)
	if err == nil && state.Superseded(spec.Cluster) {
		_, err = r.jobs.Stop(ctx, b.Namespace, name)
	} else if err == nil {
		err = r.startAlone(ctx, spec)
	}
	switch {
	case err != nil:
		reason, _ := refusal(err)
		return slow, r.blocked(ctx, b, reason, err.Error())
	case state.Exists:
		return r.poll, r.deleting(ctx, b, state.Waiting)
	}
	return r.poll, r.deleting(ctx, b, "starting Job "+name)
}

// startAlone starts a delete Job unless the API server has another one that the cache did not show yet.
func (r *reconciler) startAlone(ctx context.Context, spec jobs.Spec) error {
	r.turn.Lock()
	defer r.turn.Unlock()
	other, err := jobs.Deleting(ctx, r.live, spec.Owner.GetNamespace(), spec.Job.Destination.Cluster)
	if err != nil || other != "" && other != spec.Name {
		return err
	}
	return r.jobs.Start(ctx, spec)
}

func (r *reconciler) deleteSpec(ctx context.Context, b *api.Backup) (jobs.Spec, error) {
	c, err := r.retaining(ctx, b)
	if err != nil {
		return jobs.Spec{}, err
	}
	task := &protocol.DeleteJob{BackupID: b.Status.BackupID}
	if task.Running, err = r.runningID(ctx, b); err != nil {
		return jobs.Spec{}, err
	}
	spec := jobs.Spec{Name: jobName(b, "delete"), Owner: b, Cluster: c, Template: deleteTemplate(b, clusterTemplate(c))}
	if c == nil {
		if spec.Former = jobs.DecodeSettings(b.Status.JobSettings); spec.Former != nil {
			spec.Template = deleteTemplate(b, spec.Former.Template)
		}
	}
	var resolved protocol.Store
	if c != nil && stores.SameLocation(b.Status.Store, c.BackupStore()) {
		// The Cluster has the current credentials and keys.
		field := "Cluster " + c.Name + ": spec.backup"
		spec.Store, task.Live, task.ServerVersion = c.BackupStore(), c.DeletionTimestamp == nil, c.Status.ServerVersion
		if task.Retention, err = c.Spec.Backup.RetentionPolicy.Duration(); err != nil {
			return jobs.Spec{}, fmt.Errorf("%s.retentionPolicy: %w", field, err)
		}
		resolved, err = stores.Resolve(ctx, r.live, b.Namespace, field, spec.Store)
	} else {
		spec.Store, resolved, err = r.reopen(ctx, b, spec.Former)
	}
	spec.Job = protocol.Job{Delete: task, Destination: protocol.Destination{
		Store: resolved, Cluster: b.Spec.Cluster.Name, Namespace: b.Namespace, ArchiveID: b.Status.ArchiveID,
	}}
	if err == nil && task.Live {
		spec.Job.Destination.Snapshots, err = r.jobs.Snapshots().Available(ctx, b.Namespace, b.Spec.Cluster.Name)
	}
	return spec, err
}

// deleteTemplate leaves out the parts of a failed Backup's template that may have made it fail. They are immutable, and
// a delete Job that cannot start blocks retention.
func deleteTemplate(b *api.Backup, inherited *api.JobTemplate) *api.JobTemplate {
	own := b.Spec.JobTemplate
	if own != nil && b.Status.Phase != api.BackupCompleted {
		own = &api.JobTemplate{TTL: own.TTL, Labels: own.Labels, Annotations: own.Annotations, Tolerations: own.Tolerations}
	}
	return jobs.Merge(inherited, own)
}

// reopen resolves a store that the Backup's Cluster no longer uses. It tries the credentials that the Cluster had last,
// those of the backup, and those of a successor with the same name. former may be nil.
func (r *reconciler) reopen(ctx context.Context, b *api.Backup, former *jobs.Settings) (api.Store, protocol.Store, error) {
	successor := &api.Cluster{}
	if err := r.client.Get(ctx, clusterKey(b), successor); client.IgnoreNotFound(err) != nil {
		return api.Store{}, protocol.Store{}, fmt.Errorf("reading Cluster %s: %w", b.Spec.Cluster.Name, err)
	}
	candidates := []api.Store{cmp.Or(former, &jobs.Settings{}).Store, b.Status.Store, successor.BackupStore()}
	access, err := stores.Reopen(ctx, r.live, b, candidates, "recreate it with the present credentials")
	if err != nil {
		return api.Store{}, protocol.Store{}, err
	}
	resolved, err := stores.Resolve(ctx, r.live, b.Namespace, "Backup "+b.Name, access.Store)
	resolved.EncryptionKey = access.Keys
	return access.Store, resolved, err
}

// retryDelete reports a failed delete Job, and removes it after a pause so that a new one starts.
func (r *reconciler) retryDelete(ctx context.Context, b *api.Backup, state jobs.State) (time.Duration, error) {
	name, failure := jobName(b, "delete"), state.Result.Failure
	if err := r.blocked(ctx, b, string(failure.Cause), failure.Message); err != nil {
		return 0, err
	}
	pause := min(max(state.Created.Sub(b.DeletionTimestamp.Time), shortestDeleteRetry), longestDeleteRetry)
	c, err := r.retaining(ctx, b)
	if err != nil {
		return 0, err
	}
	if r.now().Sub(state.Created) < pause && !state.Outdated(c) {
		return blockedPolls * r.poll, r.jobs.Release(ctx, b.Namespace, name)
	}
	_, err = r.jobs.Stop(ctx, b.Namespace, name)
	return r.poll, err
}

// deleting shows the progress of a deletion. The cause of a failed attempt stays visible during the next one.
func (r *reconciler) deleting(ctx context.Context, b *api.Backup, message string) error {
	if reason := reasonOf(b, api.ConditionReclaimed); reason != "" && reason != api.ReasonBackupDeleting {
		return nil
	}
	return r.blocked(ctx, b, api.ReasonBackupDeleting, message)
}

func (r *reconciler) blocked(ctx context.Context, b *api.Backup, reason, message string) error {
	return r.commit(ctx, b, b.Status.DeepCopy(), metav1.Condition{
		Type: api.ConditionReclaimed, Status: metav1.ConditionFalse, Reason: reason,
		Message: message + " (to delete this Backup and keep its data, set spec.reclaimPolicy to Retain)",
	})
}
