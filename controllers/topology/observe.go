package topology

import (
	"context"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/observer"
	"cnmsql.co/operator/controllers/topology/execute"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// answers are the reports from querying all instances, after a live read of the Lease.
type answers struct {
	at      time.Time // before the first query
	lease   leaseRecord
	reports map[string]*protocol.Report
}

// refresh reads the Lease and then queries every instance. It bypasses the cache, because a stalled watch must not make
// the Lease look expired.
func (r *Reconciler) refresh(ctx context.Context, c *api.Cluster) (*answers, error) {
	lease, known, err := r.lease(ctx, r.Live, c)
	if err != nil {
		return nil, err
	}
	if !known && c.UsesLease() {
		return nil, fmt.Errorf("the Lease is gone: %w", execute.ErrStale)
	}
	at := r.Now()
	return &answers{at: at, lease: lease, reports: r.Instances.Refresh(ctx, client.ObjectKeyFromObject(c))}, nil
}

// lease reads the primary Lease and returns when it was seen to change. known is false if the Cluster owns no Lease.
func (r *Reconciler) lease(ctx context.Context, from client.Reader, c *api.Cluster) (l leaseRecord, known bool, err error) {
	if !c.UsesLease() {
		return leaseRecord{}, false, nil
	}
	lease := &coordinationv1.Lease{}
	err = from.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.LeaseName()}, lease)
	if apierrors.IsNotFound(err) || err == nil && !metav1.IsControlledBy(lease, c) {
		return leaseRecord{}, false, nil
	}
	if err != nil {
		return leaseRecord{}, false, fmt.Errorf("reading Lease %s: %w", c.LeaseName(), err)
	}
	return r.leases.saw(client.ObjectKeyFromObject(c), lease, r.Now()), true, nil
}

// observe reads all inputs of the rules. asked is nil unless the instances were just queried.
func (r *Reconciler) observe(ctx context.Context, read *api.Cluster, asked *answers) (snapshot.Snapshot, error) {
	lease, known, err := r.lease(ctx, r.Client, read)
	if err != nil {
		return snapshot.Snapshot{}, err
	}
	f, err := r.objects(ctx, read)
	if err != nil {
		return snapshot.Snapshot{}, err
	}
	listens, err := r.follow(ctx, f.Cluster, f.Pods())
	if err != nil {
		return snapshot.Snapshot{}, err
	}
	f.Now, f.NewAttempt, f.Deaf = r.Now(), r.NewAttempt(), !listens
	key := client.ObjectKeyFromObject(read)
	if known {
		f.Lease = lease.snapshot(f.Now)
		f.Lease.Surrendered = r.surrendered(key, f.Lease)
	}
	f.Fresh = asked != nil && (!read.UsesLease() || known && lease.SameTerm(asked.lease.LeaseRecord)) && f.Now.Sub(asked.at) < snapshot.AnswersHold
	for _, name := range f.Names() {
		text, reason := r.refusals.shown(key, name)
		f.Refusals[name] = facts.Refusal{Text: text, Reason: reason}
	}
	for name, pod := range f.Pods() {
		f.Sights[name] = r.sight(key, pod, asked)
	}
	f.ReplacementsRefused = r.replacementsRefused(ctx, f)
	s := f.Snapshot()
	s.SharedZone = r.sharedZone(ctx, f.Cluster, f.Pods())
	s.Pin = r.lastPin(ctx, f.Cluster)
	r.recallShutdown(key, &s)
	return s, nil
}

// surrendered reports whether the manager process that holds the lease has asked for its release.
func (r *Reconciler) surrendered(cluster types.NamespacedName, l snapshot.Lease) bool {
	by := r.Instances.Look(cluster, api.HolderInstance(l.Holder)).Surrendered
	return l.Holder != "" && by == observer.Holder{Identity: l.Holder, Boot: l.Boot}
}

// objects reads a Cluster's Kubernetes objects.
func (r *Reconciler) objects(ctx context.Context, read *api.Cluster) (*facts.Facts, error) {
	ours := []client.ListOption{client.InNamespace(read.Namespace), client.MatchingLabels{api.LabelCluster: read.Name}}
	pods := &corev1.PodList{}
	if err := r.podReader(read).List(ctx, pods, ours...); err != nil {
		return nil, fmt.Errorf("listing Pods: %w", err)
	}
	claims := &corev1.PersistentVolumeClaimList{}
	if err := r.Client.List(ctx, claims, ours...); err != nil {
		return nil, fmt.Errorf("listing PVCs: %w", err)
	}
	f := facts.Of(read, pods.Items, claims.Items)
	f.Objects, f.Secrets, f.Cordoned = r.Objects, map[string]bool{}, map[string]bool{}
	f.Sights, f.Refusals = map[string]facts.Sight{}, map[string]facts.Refusal{}
	var err error
	for _, name := range f.SecretNames() {
		m, err := r.secret(ctx, read, name)
		if err != nil {
			return nil, err
		}
		f.Secrets[name] = m != nil
	}
	for _, node := range f.Nodes() {
		if f.Cordoned[node], err = r.isCordoned(ctx, node); err != nil {
			return nil, err
		}
	}
	if f.ServiceAccounts, err = r.serviceAccounts(ctx, read); err != nil {
		return nil, err
	}
	f.DeletedNodes = r.deletedNodes(ctx, &read.Status)
	f.VolumeNodes = r.volumeNodes(ctx, f.StrandedClaims())
	if f.WaitsForVolume() {
		f.Classes = r.storageClasses(ctx)
	}
	return f, nil
}

// serviceAccounts returns the instances' ServiceAccounts, by instance.
func (r *Reconciler) serviceAccounts(ctx context.Context, c *api.Cluster) (map[string]*corev1.ServiceAccount, error) {
	all := map[string]*corev1.ServiceAccount{}
	for _, name := range c.Status.InstanceNames {
		account := &corev1.ServiceAccount{}
		if err := r.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: api.InstanceServiceAccountName(name)}, account); err == nil {
			all[name] = account
		} else if !apierrors.IsNotFound(err) {
			return nil, fmt.Errorf("reading the ServiceAccount of %s: %w", name, err)
		}
	}
	return all, nil
}

// podReader bypasses the cache while a replica may be excluded for having no Pod on a node. A Pod that the cache does not
// show yet may have read the Cluster before its entry was added.
func (r *Reconciler) podReader(c *api.Cluster) client.Reader {
	for _, e := range c.Status.NeverPromote {
		if e.Fault == api.NonAckerDown && e.State == api.NonAckerStopping {
			return r.Live
		}
	}
	return r.Client
}

// optionalTimeout limits the wait for an answer that a pass can do without, because a failover may be waiting for the
// pass.
const optionalTimeout = time.Second

// storageClasses lists the storage classes without a cache, since they are few and rarely needed. A pass can do without
// them, so it returns nil on an error.
func (r *Reconciler) storageClasses(ctx context.Context) *storagev1.StorageClassList {
	ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	list := &storagev1.StorageClassList{}
	if err := r.Live.List(ctx, list); err != nil {
		if !apierrors.IsForbidden(err) {
			ctrl.LoggerFrom(ctx).Error(err, "cannot list storage classes to diagnose an unbound PVC")
		}
		return nil
	}
	return list
}

// sight returns what is known from an instance's manager. If the instance was queried and did not answer in time, the
// process state from its stream still counts, but the facts read from mysqld do not. A slow primary keeps its clients.
func (r *Reconciler) sight(cluster types.NamespacedName, pod *corev1.Pod, asked *answers) facts.Sight {
	seen := r.Instances.Look(cluster, pod.Name)
	s := facts.Sight{Report: seen.Report, Last: seen.Last, Age: seen.Age, Asked: seen.Asked, Silence: seen.Silence, Unread: seen.Unread}
	if asked == nil {
		return s
	}
	if answer := asked.reports[pod.Name]; answer != nil && answer.PodUID == string(pod.UID) {
		return facts.Sight{Report: answer, Age: min(s.Age, time.Second), Asked: true, Unread: seen.Unread}
	}
	if s.Report != nil && s.Report.MySQL != nil {
		partial := *s.Report
		partial.MySQL, partial.Server.Busy = nil, !partial.Hung()
		s.Report = &partial
	}
	return s
}

// follow keeps a report stream open to each existing Pod. It returns false if there is no usable client certificate.
func (r *Reconciler) follow(ctx context.Context, c *api.Cluster, pods map[string]*corev1.Pod) (bool, error) {
	certificate, ok, err := r.identity(ctx, c)
	if err != nil {
		return false, err
	}
	if !ok {
		// The other reconcilers wait until the Cluster is followed.
		return false, r.Instances.Follow(client.ObjectKeyFromObject(c), string(c.UID), certificate, nil)
	}
	var targets []observer.Target
	for name, pod := range pods {
		if pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded {
			continue
		}
		t := observer.Target{Instance: name, PodUID: string(pod.UID), PodIP: pod.Status.PodIP, Node: pod.Spec.NodeName}
		if name == c.Status.CurrentPrimary && c.FencesByAcknowledgements() {
			t.Primary = observer.Primary{Generation: c.Status.CurrentPrimaryGeneration, FailureTimeout: c.Spec.FailureTimeout()}
		}
		targets = append(targets, t)
	}
	if err := r.Instances.Follow(client.ObjectKeyFromObject(c), string(c.UID), certificate, targets); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot watch the instances", "secret", c.ClientTLSSecretName())
		return false, nil
	}
	return true, nil
}
