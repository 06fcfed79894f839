package volumes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-volumes"

// Instances provides the instance managers' reports.
type Instances interface {
	// Report returns an instance's last report and its age.
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
}

type reconciler struct {
	client client.Client
	// live reads from the API server itself.
	live      client.Reader
	events    events.EventRecorder
	instances Instances
	now       func() time.Time

	// refusals are the rejected expansions of each Cluster, by the UID of the claim.
	refusals scope.Memo[map[types.UID]refusal]
	// capacities are those of each Cluster's PVCs in the previous pass.
	capacities scope.Memo[map[types.UID]seenCapacity]
}

// Reconcile implements reconcile.Reconciler.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c := &api.Cluster{}
	if err := r.client.Get(ctx, req.NamespacedName, c); apierrors.IsNotFound(err) {
		r.remember(req.NamespacedName, nil)
		r.capacities.Delete(req.NamespacedName)
		return ctrl.Result{}, nil
	} else if err != nil {
		return ctrl.Result{}, fmt.Errorf("reading Cluster %s: %w", req.NamespacedName, err)
	}
	c.Default()
	f, err := r.observe(ctx, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	return r.act(ctx, f, decide(f))
}

func (r *reconciler) observe(ctx context.Context, c *api.Cluster) (*facts, error) {
	claims, secrets, pods := &corev1.PersistentVolumeClaimList{}, &corev1.SecretList{}, &corev1.PodList{}
	for _, list := range []client.ObjectList{claims, secrets, pods} {
		if err := r.client.List(ctx, list, client.InNamespace(c.Namespace), client.MatchingLabels{api.LabelCluster: c.Name}); err != nil {
			return nil, fmt.Errorf("listing the Cluster's objects: %w", err)
		}
	}
	// The order of Pods reaches the condition's message.
	slices.SortFunc(pods.Items, func(a, b corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
	key := client.ObjectKeyFromObject(c)
	f := &facts{
		now: r.now(), cluster: c, claims: claims.Items, secrets: secrets.Items, pods: pods.Items,
		usage: map[string][]protocol.Volume{}, refusals: map[types.UID]refusal{},
	}
	for _, name := range c.Status.InstanceNames {
		if report, age, ok := r.instances.Report(key, name); ok && age <= protocol.SilentAfter {
			f.usage[name] = report.Volumes
			if report.Provision != nil && !c.Established() {
				f.recoveryBytes = max(f.recoveryBytes, report.Provision.NeededBytes)
			}
		}
	}
	f.capacities = r.capacities.Update(key, func(before map[types.UID]seenCapacity, _ bool) map[types.UID]seenCapacity {
		return trackCapacities(before, f.claims, f.now)
	})
	last, _ := r.refusals.Get(key)
	maps.Copy(f.refusals, last)
	return f, nil
}

// remember keeps a Cluster's rejected expansions for its next pass.
func (r *reconciler) remember(key types.NamespacedName, refusals map[types.UID]refusal) {
	if len(refusals) == 0 {
		r.refusals.Delete(key)
		return
	}
	r.refusals.Put(key, refusals)
}
