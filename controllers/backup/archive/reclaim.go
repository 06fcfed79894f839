package archive

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// deleteRetry is how long a failed Job that deletes the archive is kept before it starts again.
	deleteRetry = time.Minute
	// pollStopping applies while the Pods and Jobs of a deleted Cluster stop.
	pollStopping = 2 * time.Second
)

// reclaims reports whether the archive is to be deleted with the Cluster.
func reclaims(c *api.Cluster) bool {
	return c.BackupStore().IsSet() && c.Spec.Backup.ReclaimPolicy == api.ReclaimDelete
}

// setFinalizer adds or removes the finalizer, and reports whether the Cluster that was read is now stale.
func (p *pass) setFinalizer(ctx context.Context, want bool) (bool, error) {
	if controllerutil.ContainsFinalizer(p.cluster, api.FinalizerObjectStore) == want {
		return false, nil
	}
	changed := p.cluster.DeepCopy()
	if want {
		controllerutil.AddFinalizer(changed, api.FinalizerObjectStore)
	} else {
		controllerutil.RemoveFinalizer(changed, api.FinalizerObjectStore)
	}
	p.requeue(scope.StaleAgain)
	err := p.Client.Patch(ctx, changed, client.MergeFromWithOptions(p.cluster, client.MergeFromWithOptimisticLock{}), client.FieldOwner(Manager))
	if client.IgnoreNotFound(err) != nil && !apierrors.IsConflict(err) {
		return false, fmt.Errorf("updating the finalizer of Cluster %s: %w", p.cluster.Name, err)
	}
	return true, nil
}

// reclaim handles a Cluster that is being deleted.
func (p *pass) reclaim(ctx context.Context) error {
	c := p.cluster
	if !controllerutil.ContainsFinalizer(c, api.FinalizerObjectStore) {
		return nil
	}
	done, err := true, error(nil)
	if reclaims(c) {
		done, err = p.deleteArchive(ctx)
	}
	if !done || err != nil {
		return err
	}
	_, err = p.setFinalizer(ctx, false)
	return err
}

// deleteArchive reports whether the finalizer can be released.
func (p *pass) deleteArchive(ctx context.Context) (bool, error) {
	c := p.cluster
	name := jobs.Name(c.Name, "delete-"+digest(c.UID))
	state, err := p.Jobs.Observe(ctx, c.Namespace, name)
	if err != nil {
		return false, err
	}
	if state.Result != nil && state.Result.Delete != nil {
		if err := p.reclaimSnapshots(ctx); err != nil {
			p.warnBlocked(err.Error())
			return false, err
		}
		done, err := p.deleteBackups(ctx, p.stored(func(*api.Backup) bool { return true }))
		if done {
			p.emit(corev1.EventTypeNormal, api.EventArchiveDeleted, "deleted archive %s from the store", c.UID)
		}
		return done, err
	}
	if p.namespaceTerminating(ctx) {
		return true, nil
	}
	p.requeue(pollStopping)
	switch {
	case !state.Exists:
		return p.startDeletion(ctx, name)
	case state.Superseded(c):
		return false, p.restart(ctx, name)
	case needsStart(state):
		return false, p.start(ctx, name, protocol.Job{Delete: &protocol.DeleteJob{}})
	case state.Result != nil:
		p.warnBlocked(state.Result.Failure.Message)
		return false, p.retryAfter(ctx, name, state, deleteRetry)
	}
	return false, nil
}

func (p *pass) startDeletion(ctx context.Context, name string) (release bool, err error) {
	c := p.cluster
	// The garbage collector would delete or orphan the Job until it has removed its own finalizer.
	if controllerutil.ContainsFinalizer(c, metav1.FinalizerDeleteDependents) || controllerutil.ContainsFinalizer(c, metav1.FinalizerOrphanDependents) {
		return false, nil
	}
	if held := objects.HoldingFinalizers("Cluster", c); held != "" {
		p.warnBlocked(held)
		p.after = statusInterval
		return false, nil
	}
	pods := &corev1.PodList{}
	if err := p.Live.List(ctx, pods, client.InNamespace(c.Namespace), client.MatchingLabels(c.Selector())); err != nil {
		return false, fmt.Errorf("listing the Pods of Cluster %s: %w", c.Name, err)
	}
	var instances []*corev1.Pod
	for i := range pods.Items {
		pod := &pods.Items[i]
		if metav1.IsControlledBy(pod, c) {
			instances = append(instances, pod)
		} else if pod.Labels[api.LabelInstance] == pod.Name && metav1.GetControllerOf(pod) == nil {
			p.warn("reclaim", api.EventArchiveRetained, "archive %s stays in the store because the orphaned Pod %s may still write to it", c.UID, pod.Name)
			return true, nil
		}
	}
	if stopped, err := p.stopWriters(ctx, instances); !stopped || err != nil {
		return false, err
	}
	if err = p.start(ctx, name, protocol.Job{Delete: &protocol.DeleteJob{}}); err != nil {
		p.warnBlocked(err.Error())
	}
	if _, misconfigured := errors.AsType[*protocol.Failure](err); misconfigured {
		p.after = statusInterval
		return false, nil
	}
	return false, err
}

// stopWriters stops everything that writes to the archive, and reports whether it is gone.
func (p *pass) stopWriters(ctx context.Context, instances []*corev1.Pod) (bool, error) {
	for _, pod := range instances {
		if pod.DeletionTimestamp != nil {
			continue
		}
		if err := p.Client.Delete(ctx, pod, client.Preconditions{UID: &pod.UID}); client.IgnoreNotFound(err) != nil {
			return false, fmt.Errorf("deleting Pod %s: %w", pod.Name, err)
		}
	}
	names, err := p.ownJobs(ctx)
	if err != nil {
		return false, err
	}
	for _, b := range p.unfinished() {
		if b.Status.JobName != "" {
			names = append(names, b.Status.JobName)
		}
	}
	if gone, err := p.stop(ctx, names); !gone || err != nil || len(instances) > 0 {
		return false, err
	}
	if other, err := jobs.Deleting(ctx, p.Live, p.cluster.Namespace, p.cluster.Name); err != nil || other != "" {
		return false, err
	}
	// Last, so that no instance waits for it during its shutdown.
	return true, p.removeServer(ctx, objects.BackupStoreServer)
}

func (p *pass) warnBlocked(why string) {
	p.warn("reclaim", api.EventArchiveDeletionWaits,
		"cannot delete the archive; fix the cause, or set spec.backup.reclaimPolicy to Retain to keep it: %s", why)
}

// namespaceTerminating reports, with a warning, whether no Job can run any more.
func (p *pass) namespaceTerminating(ctx context.Context) bool {
	if !p.Jobs.NamespaceTerminating(ctx, p.cluster.Namespace) {
		return false
	}
	const message = "the archive stays in the store because the namespace is being deleted; delete it by hand"
	p.warn("reclaim", api.EventArchiveRetained, "%s: %s/%s", message, p.cluster.Name, p.cluster.UID)
	// A terminating namespace accepts no events either.
	ctrl.LoggerFrom(ctx).Info(message, "archiveID", p.cluster.UID)
	return true
}
