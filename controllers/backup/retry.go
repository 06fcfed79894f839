package backup

import (
	"context"
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/internal/protocol"
)

// lostDonor reports whether a copy failed while its donor was down. The Job can only retry that donor, and not for long.
func (r *reconciler) lostDonor(b *api.Backup, job jobs.State) bool {
	if job.Result == nil || job.Result.Failure == nil || job.Result.Failure.Cause != protocol.CauseCloneFailed {
		return false
	}
	donor, _, reachable := r.instances.Report(clusterKey(b), b.Status.InstanceName)
	return !reachable || !serving(&donor) || donor.Server.Since.After(job.Created)
}

// announceRetry records that a backup starts again, before its Job is deleted.
func (r *reconciler) announceRetry(ctx context.Context, b *api.Backup, why string) error {
	next := b.Status.DeepCopy()
	next.Retries, next.Progress = next.Retries+1, nil
	return r.commit(ctx, b, next, incomplete(api.ReasonBackupRetrying, why))
}

// retry makes the Backup pending once the interrupted Pod is gone, because both attempts write the same objects. It then
// chooses a donor again: a drain may have evicted that too.
func (r *reconciler) retry(ctx context.Context, b *api.Backup) error {
	if gone, err := r.jobs.Stop(ctx, b.Namespace, b.Status.JobName); !gone {
		return err
	}
	if b.Status.VolumeSnapshots != nil {
		return r.retrySnapshot(ctx, b)
	}
	next := b.Status.DeepCopy()
	next.Phase = api.BackupPending
	return r.commit(ctx, b, next, incomplete(api.ReasonBackupQueued, "waiting to start again"))
}

// backupJobName differs for each attempt, so that a retry does not wait for the Secret of the last Job to be deleted.
func backupJobName(b *api.Backup) string {
	if n := b.Status.Retries; n > 0 {
		return jobName(b, fmt.Sprint("retry", n))
	}
	return jobName(b, "backup")
}
