package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/internal/mysql/sqlscript"
	"cnmsql.co/operator/internal/protocol"
)

// progressInterval is the least time between two writes of the progress within one step.
const progressInterval = 5 * time.Second

// follow creates the Job of a running Restore, then records its progress and its result.
func (p *pass) follow(ctx context.Context) error {
	if p.next.JobName != p.jobName() {
		// A Pod on a lost node is not waited for: the next Job changes the password and ends its sessions.
		if _, err := p.jobs.Stop(ctx, p.restore.Namespace, p.next.JobName); err != nil {
			return err
		}
		p.next.JobName = p.jobName()
		return p.commit(ctx, state{api.ReasonBackupStarting, "creating Job " + p.next.JobName})
	}
	job, err := p.jobs.Observe(ctx, p.restore.Namespace, p.next.JobName)
	switch reason := p.state().reason; {
	case err != nil:
		return err
	case job.Result != nil && job.Result.Failure == nil:
		return p.complete(ctx, job.Result.Restore)
	case p.cluster == nil:
		return p.abort(ctx, statef(api.ReasonBackupCanceled, "Cluster %s was deleted", p.restore.Spec.Cluster.Name))
	case job.Retryable() && p.next.Retries < jobs.MaxRetries:
		p.next.Retries, p.next.Progress = p.next.Retries+1, nil
		return p.commit(ctx, statef(api.ReasonBackupRetrying, "%s; retry %d of %d", job.RetryMessage(), p.next.Retries, jobs.MaxRetries))
	case job.NeededSnapshot() != "" && job.NeededSnapshot() != p.next.VolumeSnapshot && p.next.Retries < jobs.MaxRetries:
		if p.next.VolumeSnapshot != "" { // The plan has changed, as after a new backup.
			p.next.Retries++
		}
		p.next.VolumeSnapshot, p.next.Progress = job.NeededSnapshot(), nil
		return p.commit(ctx, state{api.ReasonBackupStarting, "the restore starts from VolumeSnapshot " + p.next.VolumeSnapshot})
	case job.Result != nil:
		return p.abort(ctx, state{string(job.Result.Failure.Cause), job.Result.Failure.Message})
	case job.Superseded(p.cluster):
		p.next.Retries++
		return p.commit(ctx, statef(api.ReasonBackupRetrying, "the Cluster's settings changed before Job %s started", p.next.JobName))
	case reason == api.ReasonBackupStarting || reason == api.ReasonApplyFailed:
		return p.createJob(ctx)
	case !job.Exists:
		return p.abort(ctx, statef(api.ReasonBackupCanceled, "Job %s was deleted before it finished", p.next.JobName))
	case job.Waiting != "":
		return p.commit(ctx, p.jobPending(job))
	}
	return p.serve(ctx, job)
}

func (p *pass) jobPending(job jobs.State) state {
	if job.Unplaced && p.restore.Spec.JobTemplate != nil {
		job.Waiting += immutable("spec.jobTemplate")
	}
	return state{api.ReasonBackupJobPending, job.Waiting}
}

// stale reports whether the Restore may have changed since it was cached. The operator may list Restores, but not get one.
func (p *pass) stale(ctx context.Context) (bool, error) {
	var current api.RestoreList
	err := p.live.List(ctx, &current, client.InNamespace(p.restore.Namespace), client.MatchingFields{metav1.ObjectNameField: p.restore.Name})
	return len(current.Items) == 0 || current.Items[0].ResourceVersion != p.restore.ResourceVersion, err
}

// createJob keeps trying while the API server refuses the Job, as for a quota.
func (p *pass) createJob(ctx context.Context) error {
	// The Job may have been created, and deleted to cancel the restore, since the cached status.
	if stale, err := p.stale(ctx); stale {
		return err
	}
	spec, err := p.jobSpec(ctx)
	if err == nil {
		err = p.jobs.Start(ctx, spec)
	}
	if f, ok := errors.AsType[*protocol.Failure](err); ok {
		return p.abort(ctx, state{string(f.Cause), err.Error()})
	}
	switch _, foreign := errors.AsType[*apply.ForeignError](err); {
	case foreign:
		return p.abort(ctx, state{api.ReasonForeignObject, err.Error()})
	case apierrors.IsInvalid(err):
		return p.abort(ctx, state{api.ReasonApplyFailed, err.Error()})
	case err != nil:
		return p.commit(ctx, state{api.ReasonApplyFailed, err.Error()})
	}
	if warning := p.jobs.ScratchWarning(ctx, p.cluster, spec.Template); warning != "" {
		p.event(ctx, corev1.EventTypeWarning, state{api.EventScratchRetained, warning})
	}
	return p.commit(ctx, statef(api.ReasonBackupJobPending, "Job %s was created", spec.Name))
}

// serve gives a running Job its account, and shows its progress.
func (p *pass) serve(ctx context.Context, job jobs.State) error {
	running := statef(api.ReasonBackupRunning, "Job %s is running", p.next.JobName)
	if !p.dirty() {
		p.set(api.ConditionCleanedUp, metav1.ConditionFalse, state{api.ReasonRestoreInUse, "the Job has an account and staging databases in the Cluster"})
		if err := p.commit(ctx, running); err != nil {
			return err
		}
	}
	why, err := p.admitJob(ctx, p.next.JobName)
	if err != nil {
		return err
	}
	key, now := client.ObjectKeyFromObject(p.restore), p.now()
	m, _ := p.memory.Get(key)
	if last := p.next.Progress; job.Progress != nil && (last == nil || last.Step != job.Progress.Step || now.Sub(m.progressAt) >= progressInterval) {
		p.next.Progress, m.progressAt = job.Progress, now
		p.memory.Put(key, m)
	}
	return p.commit(ctx, cmp.Or(why, running))
}

func (p *pass) complete(ctx context.Context, result *protocol.RestoreResult) error {
	s := p.next
	s.Phase, s.Error, s.Progress, s.StoppedAt = api.RestoreCompleted, "", nil, new(metav1.NewTime(p.now()))
	s.BackupID, s.RecoveredGTID, s.TableCount, s.Rows = result.BackupID, result.End, result.Tables, result.Rows
	s.ReplacedIn, s.Warning = api.DatabaseName(result.ReplacedIn), result.Warning
	if !result.EndTime.IsZero() {
		s.RecoveredTime = new(metav1.NewMicroTime(result.EndTime.Truncate(time.Microsecond)))
	}
	// Also if the status that recorded the account was lost.
	p.set(api.ConditionCleanedUp, metav1.ConditionFalse, state{api.ReasonRestoreCleaningUp, "dropping the Job's account"})
	message := fmt.Sprintf("restored %d rows in %d tables from backup %s", s.Rows, s.TableCount, s.BackupID)
	reason := api.ReasonBackupCompleted
	if result.Summary != "" {
		message = result.Summary
	} else if s.BackupID == "" {
		message = "nothing was loaded, because a Restore with this name and spec has run before; to restore once more, use another name"
		if p.restore.Spec.Undo != nil { // An undo never has a backupID.
			reason = api.ReasonRestoreRepeated
		}
	} else if r := p.restore; r.Spec.Exact {
		message += "; to undo it, stop the application and run: " + sqlscript.UndoCommand(r.Namespace, r.Spec.Cluster.Name, result.ReplacedIn)
	}
	err := p.commit(ctx, state{reason, message})
	if err == nil && result.Warning != "" {
		p.event(ctx, corev1.EventTypeWarning, state{api.EventRestoreWarning, result.Warning})
	}
	return err
}
