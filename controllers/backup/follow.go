package backup

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// progressInterval is the least time between two writes of the progress within one step.
	progressInterval = 5 * time.Second
	// startTimeout is how long the API server may refuse a Job, as for a quota, before the Backup fails.
	startTimeout = 10 * time.Minute
)

// follow creates the Job of a running Backup, then records its progress and its result.
func (r *reconciler) follow(ctx context.Context, b *api.Backup) error {
	if reasonOf(b, api.ConditionCompleted) == api.ReasonBackupRetrying {
		return r.retry(ctx, b)
	}
	c, err := r.cluster(ctx, b)
	if err != nil {
		return err
	}
	state, err := r.jobs.Observe(ctx, b.Namespace, b.Status.JobName)
	switch {
	case err != nil:
		return err
	case (state.Retryable() || r.lostDonor(b, state)) && b.Status.Retries < jobs.MaxRetries:
		return r.announceRetry(ctx, b, fmt.Sprintf("%s; retry %d of %d", state.RetryMessage(), b.Status.Retries+1, jobs.MaxRetries))
	case state.Result != nil && state.Result.Failure != nil:
		return r.fail(ctx, b, string(state.Result.Failure.Cause), state.Result.Failure.Message)
	case state.Result != nil && state.Result.Backup != nil:
		return r.complete(ctx, b, state.Result.Backup)
	case orphaned(c, state):
		return r.cancel(ctx, b, api.ReasonBackupCanceled, fmt.Sprintf("Cluster %s was deleted", b.Spec.Cluster.Name))
	case state.Superseded(c):
		return r.announceRetry(ctx, b, fmt.Sprintf("the Cluster's settings changed before Job %s started", b.Status.JobName))
	case state.Overtaken(r.epoch(b, c)):
		return r.announceRetry(ctx, b, fmt.Sprintf("the primary changed or restarted before Job %s began its copy", b.Status.JobName))
	case c != nil && starting(b):
		return r.createJob(ctx, b, c)
	case !state.Exists:
		return r.cancel(ctx, b, api.ReasonBackupCanceled, fmt.Sprintf("Job %s was deleted before it finished", b.Status.JobName))
	}
	return r.showProgress(ctx, b, state)
}

// orphaned reports whether the Cluster's deletion ends the backup. A running Job may have its copy already, so it
// continues, unless the archive that it writes to is about to be deleted.
func orphaned(c *api.Cluster, job jobs.State) bool {
	if c != nil && c.DeletionTimestamp == nil {
		return false
	}
	return !job.Exists || job.Waiting != "" || c != nil && controllerutil.ContainsFinalizer(c, api.FinalizerObjectStore)
}

// starting reports whether the Job and its Secret are not known to have been created.
func starting(b *api.Backup) bool {
	reason := reasonOf(b, api.ConditionCompleted)
	return reason == api.ReasonBackupStarting || reason == api.ReasonApplyFailed
}

func (r *reconciler) createJob(ctx context.Context, b *api.Backup, c *api.Cluster) error {
	// The Job may have been created, and deleted to cancel the backup, since the cached status.
	if stale, err := r.stale(ctx, b); stale {
		return err
	}
	spec, err := r.jobSpec(ctx, b, c)
	if err == nil {
		err = r.jobs.Start(ctx, spec)
	}
	if err == nil {
		if warning := r.jobs.ScratchWarning(ctx, c, spec.Template); warning != "" {
			r.event(ctx, b, corev1.EventTypeWarning, api.EventScratchRetained, warning)
		}
		return r.commit(ctx, b, b.Status.DeepCopy(), incomplete(api.ReasonBackupJobPending, fmt.Sprintf("Job %s was created", spec.Name)))
	}
	reason, final := refusal(err)
	if final || b.Status.StartedAt == nil || r.now().Sub(b.Status.StartedAt.Time) > startTimeout {
		return r.cancel(ctx, b, reason, err.Error())
	}
	return r.commit(ctx, b, b.Status.DeepCopy(), incomplete(api.ReasonApplyFailed, err.Error()))
}

// refusal classifies why a Job could not be started; final means that a retry cannot help.
func refusal(err error) (reason string, final bool) {
	if f, ok := errors.AsType[*protocol.Failure](err); ok {
		return string(f.Cause), true
	}
	if _, ok := errors.AsType[*apply.ForeignError](err); ok {
		return api.ReasonForeignObject, true
	}
	return api.ReasonApplyFailed, apierrors.IsInvalid(err)
}

func (r *reconciler) showProgress(ctx context.Context, b *api.Backup, state jobs.State) error {
	next := b.Status.DeepCopy()
	if state.Waiting != "" {
		if state.Unplaced && b.Spec.JobTemplate != nil && b.Labels[api.LabelScheduledBackup] == "" {
			state.Waiting += immutable("spec.jobTemplate")
		}
		return r.commit(ctx, b, next, incomplete(api.ReasonBackupJobPending, state.Waiting))
	}
	key, now := client.ObjectKeyFromObject(b), r.now()
	last, _ := r.progressAt.Get(key)
	p := state.Progress
	due := p != nil && (next.Progress == nil || next.Progress.Step != p.Step || now.Sub(last) >= progressInterval)
	if due {
		next.Progress = p
	}
	err := r.commit(ctx, b, next, incomplete(api.ReasonBackupRunning, fmt.Sprintf("Job %s is running", b.Status.JobName)))
	if due && err == nil {
		r.progressAt.Put(key, now)
	}
	return err
}

func (r *reconciler) complete(ctx context.Context, b *api.Backup, result *protocol.BackupResult) error {
	if err := r.keepSnapshot(ctx, b, result.ConsistentAt); protocol.CauseOf(err) == protocol.CauseSnapshotMissing {
		return r.fail(ctx, b, string(protocol.CauseSnapshotMissing), err.Error())
	} else if err != nil {
		return err
	}
	if err := r.updateBaseChecksum(ctx, b, result); err != nil {
		return err
	}
	next := b.Status.DeepCopy()
	next.Phase, next.Progress, next.StoppedAt = api.BackupCompleted, nil, new(metav1.NewTime(r.now()))
	next.SHA256, next.Size, next.EndGTID = result.SHA256, result.Size, result.GTIDs.String()
	next.BeginBinlog, next.EndBinlog = result.BeginBinlog, result.EndBinlog
	next.ConsistentAt = new(metav1.NewMicroTime(result.ConsistentAt))
	message := fmt.Sprintf("stored %d bytes at %s", result.Size, next.DestinationPath)
	message += recordType(next, result)
	if s := next.VolumeSnapshots; s != nil {
		message = fmt.Sprintf("the data is in VolumeSnapshot %s, and its manifest at %s", s.Data.Name, next.DestinationPath)
		if stores.EncryptionKey(next.Store) != nil {
			message += "; " + notEncrypted.Message
		}
	}
	if result.Warning != "" {
		message += "; " + result.Warning
	}
	err := r.commit(ctx, b, next, metav1.Condition{
		Type: api.ConditionCompleted, Status: metav1.ConditionTrue, Reason: api.ReasonBackupCompleted, Message: message,
	})
	if err == nil && result.Warning != "" {
		r.event(ctx, b, corev1.EventTypeWarning, api.EventBackupIncomplete, result.Warning)
	}
	return err
}

// cancel stops the Job. The Backup fails once its Pod is gone, so that the next one does not overlap with it.
func (r *reconciler) cancel(ctx context.Context, b *api.Backup, reason, message string) error {
	if stale, err := r.stale(ctx, b); stale {
		return err
	}
	if gone, err := r.jobs.Stop(ctx, b.Namespace, b.Status.JobName); !gone {
		return err
	}
	return r.fail(ctx, b, reason, message)
}

// stale reports whether a Backup from the cache may have changed since, for example by completing.
func (r *reconciler) stale(ctx context.Context, b *api.Backup) (bool, error) {
	current := &api.Backup{}
	err := r.live.Get(ctx, client.ObjectKeyFromObject(b), current)
	return err != nil || current.ResourceVersion != b.ResourceVersion, client.IgnoreNotFound(err)
}

func (r *reconciler) fail(ctx context.Context, b *api.Backup, reason, message string) error {
	if err := r.discardSnapshot(ctx, b); err != nil {
		return err
	}
	next := b.Status.DeepCopy()
	next.Phase, next.Error, next.Progress, next.StoppedAt = api.BackupFailed, message, nil, new(metav1.NewTime(r.now()))
	if reason != api.ReasonBackupCanceled {
		message += ". Once the cause is fixed, create a new Backup"
	}
	return r.commit(ctx, b, next, incomplete(reason, message))
}
