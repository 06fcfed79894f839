package archive

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/objects"
)

const (
	// gapGrace is how long a gap must last. After a failover the primary first fetches what it lacks from its peers.
	gapGrace = time.Minute
	// seenGrace is how long the archiver gets to list the store after a backup has completed.
	seenGrace = 10 * time.Minute
	// The delay after an automatic Backup doubles from firstBackoff to longestBackoff.
	firstBackoff   = 30 * time.Second
	longestBackoff = time.Hour
	// keptFailures is how many failed automatic Backups are kept.
	keptFailures = 3
)

// backUp creates a Backup if that makes the Cluster recoverable, and deletes old failed ones.
func (p *pass) backUp(ctx context.Context) error {
	for _, b := range surplusFailures(p.automatic()) {
		if err := p.Client.Delete(ctx, b.DeepCopy(), client.Preconditions{UID: &b.UID}); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting the failed Backup %s: %w", b.Name, err)
		}
	}
	b, wait := nextBackup(p.facts, p.next)
	p.requeue(wait)
	if b == nil {
		return nil
	}
	if err := p.Client.Create(ctx, b, client.FieldOwner(Manager)); apierrors.IsAlreadyExists(err) {
		return nil
	} else if err != nil {
		p.warn("automatic backup", api.EventApplyFailed, "cannot create Backup %s: %s", b.Name, err)
		return fmt.Errorf("creating Backup %s: %w", b.Name, err)
	}
	p.emit(corev1.EventTypeNormal, api.EventAutomaticBackup, "created Backup %s because no readable base backup reaches the end of the archive", b.Name)
	return nil
}

// nextBackup is the Backup to create now; else the time after which one is due, or 0.
func nextBackup(f *facts, s *api.ClusterStatus) (*api.Backup, time.Duration) {
	report, verdict := f.archiver(), f.verdict(s.Backup)
	state, unrecoverable := report.State, meta.FindStatusCondition(s.Conditions, api.ConditionRecoverable)
	// Without archiving, the operator only replaces a backup that the user has taken.
	wanted := state != nil || !f.cluster.Archiving().Enabled && s.Backup.LastSuccessful != nil
	if !wanted || !verdict.NeedsBackup || unrecoverable == nil || report.Failure != nil || f.storeProblem != nil ||
		f.cluster.Hibernated() || len(f.unfinished()) > 0 {
		return nil, 0
	}
	var wait time.Duration
	notBefore := func(t time.Time, delay time.Duration) { wait = max(wait, t.Add(delay).Sub(f.now)) }
	if verdict.Reason == api.ReasonArchiveGap {
		notBefore(unrecoverable.LastTransitionTime.Time, gapGrace)
	}
	if b := f.newest(api.BackupCompleted); b != nil && state != nil && b.Status.BackupID != state.NewestBase && !f.sawBackup(b) {
		notBefore(b.Status.StoppedAt.Time, seenGrace)
	}
	attempt, previous := 1, ""
	if all := f.automatic(); len(all) > 0 {
		last := all[len(all)-1]
		previous = last.Name
		// A completed one counts too if it did not make the archive recoverable.
		if stopped := stoppedAt(last); !stopped.Before(unrecoverable.LastTransitionTime.Time) && !f.changedSince(last) {
			n, _ := strconv.Atoi(last.Annotations[api.AnnotationBackupAttempt])
			n = min(max(n, 1), 1<<20)
			notBefore(stopped, min(firstBackoff<<min(n-1, 10), longestBackoff))
			attempt = n + 1
		}
	}
	if wait > 0 {
		return nil, wait
	}
	b := automaticBackup(f.cluster, previous, attempt)
	if verdict.FromPrimary {
		b.Spec.Target = api.BackupTargetPrimary
	}
	return b, 0
}

// changedSince reports whether a Backup ran with settings that the Cluster no longer has.
func (f *facts) changedSince(b *api.Backup) bool {
	settings, err := jobs.EncodeSettings(f.cluster)
	return err == nil && b.Status.JobSettings != "" && b.Status.JobSettings != settings
}

// automaticObstacle ends a message with why the last automatic Backup has not helped.
func (f *facts) automaticObstacle() string {
	all := f.automatic()
	if len(all) == 0 {
		return ""
	}
	return backup.Obstacle(all[len(all)-1])
}

// automaticBackup is named after its predecessor, so that a pass on a stale cache collides with the Backup just created.
func automaticBackup(c *api.Cluster, previous string, attempt int) *api.Backup {
	b := &api.Backup{ObjectMeta: metav1.ObjectMeta{
		Namespace: c.Namespace, Name: c.Name + "-auto-" + digest(c.UID, previous),
		Labels: objects.Labels(c, ""), Annotations: objects.Annotations(c),
		OwnerReferences: []metav1.OwnerReference{{APIVersion: api.GroupVersion.String(), Kind: "Cluster", Name: c.Name, UID: c.UID}},
	}}
	b.Labels[api.LabelAutomaticBackup] = string(c.UID)
	metav1.SetMetaDataAnnotation(&b.ObjectMeta, api.AnnotationBackupAttempt, strconv.Itoa(attempt))
	b.Spec.Cluster.Name = c.Name
	return b
}

// automatic are this Cluster's automatic Backups, oldest first.
func (f *facts) automatic() []*api.Backup {
	var list []*api.Backup
	for i := range f.backups {
		if b := &f.backups[i]; b.Labels[api.LabelAutomaticBackup] == string(f.cluster.UID) {
			list = append(list, b)
		}
	}
	slices.SortFunc(list, func(a, b *api.Backup) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	return list
}

func surplusFailures(oldestFirst []*api.Backup) []*api.Backup {
	failed := slices.DeleteFunc(slices.Clone(oldestFirst), func(b *api.Backup) bool {
		return b.Status.Phase != api.BackupFailed || b.DeletionTimestamp != nil
	})
	return failed[:max(0, len(failed)-keptFailures)]
}

func stoppedAt(b *api.Backup) time.Time {
	if b.Status.StoppedAt == nil {
		return b.CreationTimestamp.Time
	}
	return b.Status.StoppedAt.Time
}
