package status

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Fields are the parts of the status that one reconciler owns. A nil field is removed.
type Fields struct {
	// Conditions need Type, Status, Reason and Message. ObservedGeneration and LastTransitionTime are filled.
	Conditions []metav1.Condition

	PrimaryLease   *api.PrimaryLeaseStatus
	SemiSync       *api.SemiSyncStatus
	Certificates   *api.CertificatesStatus
	ResizingPVC    []string
	GrownStorage   *api.GrownStorage
	ReachedStorage *api.ReachedStorage

	// Unchanged makes the write fail with a conflict if the Cluster has changed since it was read. Set it for values
	// that would be wrong if a stalled operator wrote them late.
	Unchanged bool
}

// Owns selects the optional fields of Fields that a reconciler owns.
type Owns struct {
	// Volumes covers ResizingPVC, GrownStorage and ReachedStorage.
	Volumes                              bool
	PrimaryLease, SemiSync, Certificates bool
}

// Patch writes the difference between the status of base and that of changed, which must be copies of one object. It
// reports whether it wrote. After a write, changed holds the stored status and resourceVersion. A conflict means that
// base is stale and that nothing was written.
func Patch(ctx context.Context, c client.Client, manager string, base, changed *api.Cluster) (bool, error) {
	if equality.Semantic.DeepEqual(base.Status, changed.Status) {
		return false, nil
	}
	// Only the status may differ: the defaults that were filled in memory must not be sent.
	from := base.DeepCopy()
	to := base.DeepCopy()
	changed.Status.DeepCopyInto(&to.Status)
	patch := client.MergeFromWithOptions(from, client.MergeFromWithOptimisticLock{})
	if err := c.Status().Patch(ctx, to, patch, client.FieldOwner(manager)); err != nil {
		return false, fmt.Errorf("writing the status of Cluster %s/%s: %w", base.Namespace, base.Name, err)
	}
	to.Status.DeepCopyInto(&changed.Status)
	changed.ResourceVersion = to.ResourceVersion
	return true, nil
}

// Apply writes exactly the given fields under manager, and reports whether it wrote. cluster is the Cluster as last
// read, and is not modified. owns selects the manager's optional fields, so that Apply detects one that must be
// removed.
func Apply(ctx context.Context, c client.Client, manager string, cluster *api.Cluster, owns Owns, f Fields) (bool, error) {
	conditions := complete(cluster, f.Conditions)
	if same(cluster, owns, f, conditions) {
		return false, nil
	}
	content := &api.ClusterStatus{Conditions: conditions, PrimaryLease: f.PrimaryLease, SemiSync: f.SemiSync, Certificates: f.Certificates}
	content.ResizingPVC, content.GrownStorage, content.ReachedStorage = f.ResizingPVC, f.GrownStorage, f.ReachedStorage
	raw, err := runtime.DefaultUnstructuredConverter.ToUnstructured(content)
	if err != nil {
		return false, fmt.Errorf("converting the status of Cluster %s/%s: %w", cluster.Namespace, cluster.Name, err)
	}
	u := &unstructured.Unstructured{Object: map[string]any{"status": raw}}
	u.SetGroupVersionKind(api.GroupVersion.WithKind("Cluster"))
	u.SetNamespace(cluster.Namespace)
	u.SetName(cluster.Name)
	u.SetUID(cluster.UID)
	if f.Unchanged {
		u.SetResourceVersion(cluster.ResourceVersion)
	}
	err = c.Status().Apply(ctx, client.ApplyConfigurationFromUnstructured(u), client.FieldOwner(manager), client.ForceOwnership)
	if err != nil {
		return false, fmt.Errorf("applying the status of Cluster %s/%s: %w", cluster.Namespace, cluster.Name, err)
	}
	return true, nil
}

// complete fills in each condition's observed generation and last transition time.
func complete(cluster *api.Cluster, conditions []metav1.Condition) []metav1.Condition {
	out := make([]metav1.Condition, 0, len(conditions))
	now := metav1.Now().Rfc3339Copy()
	for _, condition := range conditions {
		condition.ObservedGeneration = cluster.Generation
		condition.LastTransitionTime = now
		if old := meta.FindStatusCondition(cluster.Status.Conditions, condition.Type); old != nil && old.Status == condition.Status {
			condition.LastTransitionTime = old.LastTransitionTime
		}
		out = append(out, condition)
	}
	return out
}

func same(cluster *api.Cluster, owns Owns, f Fields, conditions []metav1.Condition) bool {
	for i := range conditions {
		old := meta.FindStatusCondition(cluster.Status.Conditions, conditions[i].Type)
		if old == nil || !equality.Semantic.DeepEqual(*old, conditions[i]) {
			return false
		}
	}
	s := &cluster.Status
	if owns.Volumes && !equality.Semantic.DeepEqual([]any{s.ResizingPVC, s.GrownStorage, s.ReachedStorage}, []any{f.ResizingPVC, f.GrownStorage, f.ReachedStorage}) {
		return false
	}
	return (!owns.PrimaryLease || equality.Semantic.DeepEqual(s.PrimaryLease, f.PrimaryLease)) &&
		(!owns.SemiSync || equality.Semantic.DeepEqual(s.SemiSync, f.SemiSync)) &&
		(!owns.Certificates || equality.Semantic.DeepEqual(s.Certificates, f.Certificates))
}

// Changed reports whether condition differs from the stored one, in which case it deserves an event.
func Changed(cluster *api.Cluster, condition metav1.Condition) bool {
	old := meta.FindStatusCondition(cluster.Status.Conditions, condition.Type)
	return old == nil || old.Status != condition.Status || old.Reason != condition.Reason || old.Message != condition.Message
}

// transitionTime is how long a change of primary takes, with a margin.
const transitionTime = 2 * time.Second

// revocationTime is how long a failover by acknowledgements may take when many share the API server.
const revocationTime = 10 * time.Second

// Moving returns how long an informational status write should wait, because the primary is changing or has just
// changed. Each write to a Cluster wakes all its watchers and makes concurrent writes conflict, including the promotion
// that clients are waiting for. sign is when the caller saw a sign of a change that the status does not show yet; zero
// for none.
func Moving(c *api.Cluster, now, sign time.Time) time.Duration {
	// The record outlasts the promotion until the Services route to the new primary.
	if t := c.Status.PrimaryTransition; t != nil && t.Revocation != nil && now.Sub(t.StartedAt.Time).Abs() < revocationTime {
		return transitionTime
	}
	times := []time.Time{sign}
	if t := c.Status.PendingTransition(); t != nil {
		times = append(times, t.StartedAt.Time)
	} else if at := c.Status.CurrentPrimaryTimestamp; at != nil {
		times = append(times, at.Time)
	}
	left := time.Duration(0)
	for _, since := range times {
		if !since.IsZero() && !now.Before(since) {
			left = max(left, transitionTime-now.Sub(since))
		}
	}
	return left
}
