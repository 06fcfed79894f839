package restore

import (
	"cmp"
	"context"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/runtime/status"
)

// cleanUpRetry is how long a failed clean-up Job is kept, with its log, before it starts again.
const cleanUpRetry = time.Minute

// skipCleanUp ends the message of a clean-up that cannot proceed.
const skipCleanUp = ". To delete the Restore without a clean-up, remove its finalizer"

// abort records why the restore ends. cleanUp then decides whether it has failed.
func (p *pass) abort(ctx context.Context, why state) error {
	p.next.Error, p.next.Progress = status.Note(why.message), nil
	p.next.Phase = cmp.Or(p.next.Phase, api.RestorePending)
	return p.commit(ctx, why)
}

func (p *pass) fail(ctx context.Context) error {
	p.next.Phase, p.next.StoppedAt = api.RestoreFailed, new(metav1.NewTime(p.now()))
	why := p.state()
	if why.reason != api.ReasonBackupCanceled {
		why.message += ". Once the cause is fixed, create a new Restore"
	}
	return p.commit(ctx, why)
}

// cleanUp stops the Job, and runs another that removes its leftovers, or completes the restore if it is published.
func (p *pass) cleanUp(ctx context.Context) error {
	if err := p.stopJob(ctx); err != nil {
		return err
	}
	if !p.dirty() || p.cluster == nil || p.jobs.NamespaceTerminating(ctx, p.restore.Namespace) {
		return p.fail(ctx)
	}
	name := p.nameFor("cleanup")
	job, err := p.jobs.Observe(ctx, p.restore.Namespace, name)
	var why state
	switch {
	case err != nil:
		return err
	case job.Superseded(p.cluster):
		return p.stopCleanUp(ctx, name)
	case job.Result == nil:
		why, err = p.runCleanUp(ctx, name, job)
	case job.Result.Failure != nil:
		why, err = statef(string(job.Result.Failure.Cause), "Job %s failed, and will start again: %s", name, job.Result.Failure.Message), p.retryCleanUp(ctx, name, job)
	case job.Result.Restore.Published:
		return p.complete(ctx, job.Result.Restore)
	default:
		return p.fail(ctx)
	}
	if err != nil {
		return err
	}
	return p.showCleanUp(ctx, why)
}

func (p *pass) showCleanUp(ctx context.Context, why state) error {
	if why.reason != api.ReasonRestoreCleaningUp {
		why.message += skipCleanUp
	}
	p.set(api.ConditionCleanedUp, metav1.ConditionFalse, why)
	return p.commit(ctx, p.state())
}

// stopJob deletes the restore's Job if it has no result, and frees its scratch volume otherwise.
func (p *pass) stopJob(ctx context.Context) error {
	if p.next.JobName == "" {
		return nil
	}
	job, err := p.jobs.Observe(ctx, p.restore.Namespace, p.next.JobName)
	switch {
	case err != nil || !job.Exists:
	case job.Result == nil:
		_, err = p.jobs.Stop(ctx, p.restore.Namespace, p.next.JobName)
	default:
		err = p.jobs.Release(ctx, p.restore.Namespace, p.next.JobName)
	}
	return err
}

func (p *pass) runCleanUp(ctx context.Context, name string, job jobs.State) (state, error) {
	running := statef(api.ReasonRestoreCleaningUp, "Job %s removes what the restore has left in the Cluster", name)
	if job.Exists && job.Waiting == "" {
		why, err := p.admitJob(ctx, name)
		return cmp.Or(why, running), err
	}
	if why := unavailable(p.cluster, p.reports); why != (state{}) {
		return why, nil
	}
	spec, err := p.baseSpec(ctx, name)
	if err == nil {
		spec.Job.Restore.CleanUp = true
		// A deadline that ended the restore must not end this Job too.
		spec.Template = jobs.Merge(spec.Template, &api.JobTemplate{Deadline: &metav1.Duration{Duration: api.DefaultJobDeadline}})
		err = p.jobs.Start(ctx, spec)
	}
	if err != nil {
		return state{api.ReasonApplyFailed, err.Error()}, nil //nolint:nilerr // the condition reports it, and the next poll retries
	}
	running.message = cmp.Or(job.Waiting, running.message)
	return running, nil
}

func (p *pass) retryCleanUp(ctx context.Context, name string, job jobs.State) error {
	switch {
	case job.FailureSeen.IsZero() && !job.Interrupted():
		return p.jobs.RecordFailure(ctx, p.restore.Namespace, name, p.now())
	case p.now().Sub(job.FailureSeen) < cleanUpRetry:
		return nil
	}
	return p.stopCleanUp(ctx, name)
}

func (p *pass) stopCleanUp(ctx context.Context, name string) error {
	p.memory.Delete(client.ObjectKeyFromObject(p.restore)) // the next Job has the same name and another password
	_, err := p.jobs.Stop(ctx, p.restore.Namespace, name)
	return err
}

// release frees the Jobs of a finished Restore, drops its account and removes its finalizer. Once that is done it reads
// only the cache.
func (p *pass) release(ctx context.Context) (time.Duration, error) {
	p.memory.Delete(client.ObjectKeyFromObject(p.restore))
	for _, name := range []string{p.jobName(), p.nameFor("cleanup")} {
		job := &batchv1.Job{}
		err := p.client.Get(ctx, client.ObjectKey{Namespace: p.restore.Namespace, Name: name}, job)
		if err == nil && !jobs.Released(job) && metav1.IsControlledBy(job, p.restore) {
			err = p.jobs.Release(ctx, job.Namespace, name)
		}
		if client.IgnoreNotFound(err) != nil {
			return 0, fmt.Errorf("releasing Job %s: %w", name, err)
		}
	}
	if p.dirty() {
		done, cleaned := state{api.ReasonRestoreCleanedUp, "the Job's account and staging databases are removed"}, metav1.ConditionTrue
		if p.cluster == nil || p.jobs.NamespaceTerminating(ctx, p.restore.Namespace) {
			done, cleaned = state{api.ReasonBackupClusterNotFound, "the Cluster was deleted before the clean-up"}, metav1.ConditionUnknown
		} else if why := p.dropAccount(ctx); why != (state{}) {
			return pollWaiting, p.showCleanUp(ctx, why)
		}
		p.set(api.ConditionCleanedUp, cleaned, done)
		if err := p.commit(ctx, p.state()); err != nil {
			return 0, err
		}
	}
	return 0, p.setFinalizer(ctx, false)
}
