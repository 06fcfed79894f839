package archive

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/bootstrap"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
)

// How often a Cluster is reconciled without a notification.
const (
	// pollBusy applies while a Job or a recovery runs, or a store is not usable.
	pollBusy = 5 * time.Second
	// statusInterval applies while archiving. It is also the shortest time between two routine status writes.
	statusInterval = 30 * time.Second
	// pollIdle applies to a Cluster with a store and nothing else to wait for.
	pollIdle = 5 * time.Minute
)

// Reconciler maintains the archives of Clusters.
type Reconciler struct {
	Client client.Client
	// Live reads from the API server, not from the cache.
	Live          client.Reader
	Instances     Instances
	Jobs          *jobs.Runner
	Events        events.EventRecorder
	OperatorImage string
	Now           func() time.Time

	memories scope.Memo[*memory]
}

// memory is what the reconciler remembers about a Cluster. Losing it repeats an event or changes a delay, no more.
type memory struct {
	uid         types.UID
	wroteStatus time.Time
	// warned is the last message of each recurring warning.
	warned map[string]string
	// hasSnapshots is whether the last listing of VolumeSnapshots found any, once there was one.
	listedSnapshots, hasSnapshots bool
}

// pass is one reconcile of one Cluster.
type pass struct {
	*Reconciler
	*facts
	memory *memory
	// next is the status to write.
	next *api.ClusterStatus
	// after is the time until the next reconcile; 0 for none.
	after time.Duration
	// snapshots are the Cluster's own. sourceSnapshots is nil unless a recovery's were listed.
	snapshots       []stores.VolumeSnapshot
	sourceSnapshots *sourceSnapshots
	snapshotsKnown  bool
}

// Reconcile updates the store settings, Jobs and backup status of one Cluster.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c := &api.Cluster{}
	if err := r.Client.Get(ctx, req.NamespacedName, c); apierrors.IsNotFound(err) {
		r.forget(req.NamespacedName)
		return ctrl.Result{}, nil
	} else if err != nil {
		return ctrl.Result{}, fmt.Errorf("reading Cluster %s: %w", req.NamespacedName, err)
	}
	c.Default()
	f, err := r.observe(ctx, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	p := &pass{Reconciler: r, facts: f, memory: r.remember(c), next: c.Status.DeepCopy()}
	if c.DeletionTimestamp != nil {
		series.delete(req.NamespacedName)
		err = p.reclaim(ctx)
	} else {
		err = p.run(ctx)
	}
	if err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: p.after}, nil
}

func (p *pass) run(ctx context.Context) error {
	if wait := status.Moving(p.cluster, p.now, time.Time{}); wait > 0 && !p.disownedChanged() {
		p.requeue(wait)
		return nil
	}
	if changed, err := p.setFinalizer(ctx, reclaims(p.cluster)); changed || err != nil {
		return err
	}
	p.bootstrap().RecordRecovery(p.next)
	// An error in one step must not keep disownedGTIDs from the status.
	failed := errors.Join(p.syncStores(ctx), p.provideRecoveryVolume(ctx), p.cleanUpJobs(ctx))
	summarize(p.facts, p.next)
	if p.cluster.BackupStore().IsSet() && p.cluster.Established() {
		failed = errors.Join(failed, p.backUp(ctx), p.prune(ctx), p.verify(ctx))
	}
	p.warnOfPurges()
	p.warnOfBootstrap()
	p.warnOfFollowedStore()
	p.measure()
	p.poll()
	return errors.Join(failed, p.commit(ctx))
}

// poll covers what sends no notification: progress, the user's claim, and objects that the Cluster does not own.
func (p *pass) poll() {
	switch c := p.cluster; {
	case bootstrap.Pending(c), p.storeProblem.waits(), p.sourceProblem.waits():
		p.requeue(pollBusy)
	case c.Archiving().Enabled && !c.Hibernated(), p.storeProblem != nil, p.followsArchive():
		p.requeue(statusInterval)
	case c.BackupStore().IsSet():
		p.requeue(pollIdle)
	}
}

// requeue requests the next reconcile in d at the latest.
func (p *pass) requeue(d time.Duration) {
	if d > 0 && (p.after == 0 || d < p.after) {
		p.after = d
	}
}

func (p *pass) emit(kind, reason, format string, args ...any) {
	p.Events.Eventf(p.cluster, nil, kind, reason, "Archive", "%s", status.Note(fmt.Sprintf(format, args...)))
}

// warn emits a warning unless it is the same as the last one about this subject.
func (p *pass) warn(subject, reason, format string, args ...any) {
	if message := fmt.Sprintf(format, args...); p.memory.warned[subject] != message {
		p.memory.warned[subject] = message
		p.emit(corev1.EventTypeWarning, reason, "%s", message)
	}
}

func (p *pass) warnOfPurges() {
	for instance, report := range p.reports {
		if a := report.Archive; a != nil && !a.PurgedUncovered.IsEmpty() {
			p.warn("purge "+instance, api.EventUnarchivedPurged,
				"%s purged unarchived binary logs because its volume is full; repair the store or enlarge the volume. Purged: %s",
				instance, a.PurgedUncovered)
		}
	}
}

func (r *Reconciler) remember(c *api.Cluster) *memory {
	key := client.ObjectKeyFromObject(c)
	if m, _ := r.memories.Get(key); m != nil && m.uid == c.UID {
		return m
	}
	series.delete(key)
	m := &memory{uid: c.UID, warned: map[string]string{}}
	r.memories.Put(key, m)
	return m
}

func (r *Reconciler) forget(key types.NamespacedName) {
	r.memories.Delete(key)
	series.delete(key)
}

// digest is 10 hexadecimal digits that identify its arguments.
func digest(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendln(nil, parts...))
	return hex.EncodeToString(sum[:5])
}
