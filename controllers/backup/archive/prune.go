package archive

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
)

const (
	pruneInterval = 24 * time.Hour
	pruneRetry    = 15 * time.Minute
	// deletionsPerPass bounds the time that one Cluster's Backups take from the others.
	deletionsPerPass = 100
)

// pruneJobName changes only when a run is recorded, so two never run at once.
func pruneJobName(c *api.Cluster) string {
	var last int64
	if t := c.Status.LastRetentionRunTime; t != nil {
		last = t.Unix()
	}
	return jobs.Name(c.Name, "prune-"+digest(c.UID, last))
}

// pruneDue reports whether retention is to run now: after each backup, and daily once the archive may hold data.
func pruneDue(f *facts, s *api.ClusterStatus) bool {
	last, logical := s.LastRetentionRunTime, f.lastLogical()
	if last == nil {
		return s.Backup.LastSuccessful != nil || f.newest(api.BackupFailed) != nil || logical != nil
	}
	return last.Before(s.Backup.LastSuccessful) || last.Before(logical) || f.now.Sub(last.Time) >= pruneInterval
}

func (p *pass) prune(ctx context.Context) error {
	if !pruneDue(p.facts, p.next) {
		return nil
	}
	name := pruneJobName(p.cluster)
	state, err := p.Jobs.Observe(ctx, p.cluster.Namespace, name)
	switch {
	case err != nil:
		return err
	case state.Superseded(p.cluster):
		return p.restart(ctx, name)
	case needsStart(state):
		return p.startPrune(ctx, name)
	case state.Result == nil:
		p.requeue(statusInterval)
		return nil
	case state.Result.Failure != nil:
		if failure := state.Result.Failure; state.FailureSeen.IsZero() {
			p.warn("prune", string(failure.Cause), "retention failed in Job %s and will be retried: %s", name, failure.Message)
		}
		return p.retryAfter(ctx, name, state, pruneRetry)
	}
	result := state.Result.Prune
	if err := p.expireSnapshots(ctx, result.KeptFrom); err != nil {
		p.warn("prune warning", api.EventRetentionIncomplete, "%s", err)
	}
	if err := p.recordLongTerm(ctx, result.LongTerm); err != nil {
		return err
	}
	gone := slices.DeleteFunc(expired(p.facts, result.KeptFrom), func(b *api.Backup) bool { return result.LongTerm.Of(b.Status.BackupID) != nil })
	gone = append(withoutBases(p.facts, gone), expiredLogical(p.facts, result.LogicalKeptFrom)...)
	if done, err := p.deleteBackups(ctx, gone); !done || err != nil {
		return err
	}
	delete(p.memory.warned, "prune")
	if result.Warning != "" {
		p.warn("prune warning", api.EventRetentionIncomplete, "%s", result.Warning)
	}
	// The start counts, so that a backup that completed during the run gets a run of its own.
	ran := seconds(state.Created)
	if last := p.next.LastRetentionRunTime; last != nil && !last.Before(ran) {
		ran = seconds(last.Add(time.Second)) // the next Job needs another name
	}
	p.next.LastRetentionRunTime = ran
	return nil
}

func (p *pass) startPrune(ctx context.Context, name string) error {
	if !p.storeUsable() {
		return nil
	}
	retention, err := p.cluster.Spec.Backup.RetentionPolicy.Duration()
	if err != nil {
		p.warn("prune", api.EventInvalidSpec, "%s.retentionPolicy: %s", fieldBackup, err)
		return nil
	}
	if other, err := jobs.Deleting(ctx, p.Live, p.cluster.Namespace, p.cluster.Name); err != nil || other != "" && other != name {
		p.requeue(pollBusy)
		return err
	}
	job := &protocol.PruneJob{Retention: retention, LongTerm: longTermPolicy(p.cluster), ServerVersion: p.cluster.Status.ServerVersion}
	for _, b := range p.unfinished() {
		job.Active = append(job.Active, string(b.UID))
	}
	if err := p.start(ctx, name, protocol.Job{Prune: job}); err != nil {
		p.warn("prune", api.EventApplyFailed, "cannot start the retention Job %s: %s", name, err)
		return err
	}
	p.requeue(statusInterval)
	return nil
}

// expired are the completed Backups of this archive that precede the oldest base that retention kept.
func expired(f *facts, keptFrom time.Time) []*api.Backup {
	// consistentAt is stored in microseconds: the kept base must not compare as older than itself.
	keptFrom = keptFrom.Truncate(time.Microsecond)
	return f.stored(func(b *api.Backup) bool {
		return !b.IsLogical() && b.Status.ConsistentAt != nil && b.Status.ConsistentAt.Time.Before(keptFrom)
	})
}

// expiredLogical is expired for logical backups.
func expiredLogical(f *facts, keptFrom time.Time) []*api.Backup {
	return f.stored(func(b *api.Backup) bool {
		return b.IsLogical() && b.Status.ConsistentAt != nil && b.Status.ConsistentAt.Time.Before(keptFrom.Truncate(time.Microsecond))
	})
}

// stored selects among the completed Backups of this archive that are not being deleted.
func (f *facts) stored(selects func(*api.Backup) bool) []*api.Backup {
	var list []*api.Backup
	for i := range f.backups {
		if b := &f.backups[i]; b.Status.Phase == api.BackupCompleted && b.DeletionTimestamp == nil && f.inArchive(b) && selects(b) {
			list = append(list, b)
		}
	}
	return list
}

// deleteBackups deletes Backups whose data is gone or expired, and reports whether it got through all of them.
func (p *pass) deleteBackups(ctx context.Context, list []*api.Backup) (bool, error) {
	batch, deleted := list[:min(len(list), deletionsPerPass)], 0
	for _, shared := range batch {
		b := shared.DeepCopy()
		var err error
		// Otherwise its finalizer would run a Job, and delete at once what a running recovery may still read.
		if b.Spec.ReclaimPolicy == api.ReclaimDelete {
			b.Spec.ReclaimPolicy = api.ReclaimRetain
			err = p.Client.Patch(ctx, b, client.MergeFromWithOptions(shared, client.MergeFromWithOptimisticLock{}), client.FieldOwner(Manager))
		}
		if err == nil {
			err = p.Client.Delete(ctx, b, client.Preconditions{UID: &shared.UID})
		}
		if err == nil {
			deleted++
		} else if client.IgnoreNotFound(err) != nil {
			return false, fmt.Errorf("deleting Backup %s: %w", b.Name, err)
		}
	}
	if deleted > 0 {
		p.emit(corev1.EventTypeNormal, api.EventBackupsExpired, "deleted %d Backups whose data is no longer kept, such as %s", deleted, batch[0].Name)
	}
	if len(batch) < len(list) {
		p.requeue(scope.StaleAgain)
	}
	return len(batch) == len(list), nil
}

// storeUsable reports whether the store's settings are complete. If not, a condition already says what is missing.
func (p *pass) storeUsable() bool { return p.storeProblem == nil }
