package archive

import (
	"context"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/internal/protocol"
)

// start runs a Job on the Cluster's archive. A store that is misconfigured is a protocol.Failure.
func (p *pass) start(ctx context.Context, name string, job protocol.Job) error {
	c := p.cluster
	store, err := stores.Resolve(ctx, p.Live, c.Namespace, fieldBackup, c.BackupStore())
	if err != nil {
		return err
	}
	if v := c.BackupStore().VolumeStore; v != nil {
		if _, err := p.readClaim(ctx, fieldBackup, v.ClaimName); err != nil {
			return err
		}
	}
	job.Destination = p.destination(store)
	spec := jobs.Spec{
		Name: name, Owner: c, Cluster: asPrimary(c), Current: c, Store: c.BackupStore(), Template: c.Spec.Backup.JobTemplate, Job: job,
		Source: jobs.Source{Instance: c.Status.CurrentPrimary, Report: p.primary()},
	}
	if job.Verify != nil {
		run := verification(p.next)
		spec.Source.Snapshot, spec.Retries = run.VolumeSnapshot, run.Retries
	}
	return p.Jobs.Start(ctx, spec)
}

// asPrimary is the Cluster with the primary's image and options. A Job must not depend on a change that a rollout has
// not proven, or on a series that no backup has yet.
func asPrimary(c *api.Cluster) *api.Cluster { return c.ForInstance(c.Status.CurrentPrimary) }

// needsStart also holds for a Job whose Pod is waiting: an interrupted start may have left it without its Secret.
func needsStart(s jobs.State) bool { return !s.Exists || s.Result == nil && s.Waiting != "" }

// retryAfter keeps a failed Job for a while, with its log, and then deletes it so that it can start again. A change
// of its settings ends the delay.
func (p *pass) retryAfter(ctx context.Context, name string, state jobs.State, delay time.Duration) error {
	if state.FailureSeen.IsZero() {
		p.requeue(delay)
		return p.Jobs.RecordFailure(ctx, p.cluster.Namespace, name, p.now)
	}
	if wait := state.FailureSeen.Add(delay).Sub(p.now); wait > 0 && !state.Outdated(p.cluster) {
		p.requeue(wait)
		return nil
	}
	return p.restart(ctx, name)
}

// restart deletes a Job, which a later pass creates again.
func (p *pass) restart(ctx context.Context, name string) error {
	p.requeue(pollBusy)
	_, err := p.Jobs.Stop(ctx, p.cluster.Namespace, name)
	return err
}

// ownJobs are the names of the Cluster's Jobs that have not been released. A Backup's Jobs belong to the Backup.
func (p *pass) ownJobs(ctx context.Context) ([]string, error) {
	list := &batchv1.JobList{}
	if err := p.Client.List(ctx, list, client.InNamespace(p.cluster.Namespace), client.MatchingLabels(p.cluster.Selector())); err != nil {
		return nil, fmt.Errorf("listing the Jobs of Cluster %s: %w", p.cluster.Name, err)
	}
	var names []string
	for i := range list.Items {
		if job := &list.Items[i]; metav1.IsControlledBy(job, p.cluster) && !jobs.Released(job) {
			names = append(names, job.Name)
		}
	}
	return names, nil
}

// cleanUpJobs releases the Jobs whose results are in the stored status, and stops all if spec.backup was removed.
func (p *pass) cleanUpJobs(ctx context.Context) error {
	names, err := p.ownJobs(ctx)
	if err != nil {
		return err
	}
	if !p.cluster.BackupStore().IsSet() {
		_, err := p.stop(ctx, names)
		return err
	}
	run := verification(&p.cluster.Status)
	for _, name := range names {
		if name == pruneJobName(p.cluster) || name == run.JobName && run.StoppedAt == nil {
			continue
		}
		if err := p.Jobs.Release(ctx, p.cluster.Namespace, name); err != nil {
			return err
		}
	}
	return nil
}

// stop deletes Jobs and reports whether all are gone.
func (p *pass) stop(ctx context.Context, names []string) (bool, error) {
	all := true
	for _, name := range names {
		gone, err := p.Jobs.Stop(ctx, p.cluster.Namespace, name)
		if err != nil {
			return false, err
		}
		all = all && gone
	}
	return all, nil
}
