// Package agenttest provides the fakes that the tests of package replication and its parts share.
package agenttest

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
)

// ErrDown is the error of every request during an outage.
var ErrDown = errors.New("the API server is down")

// API is an in-process API server with one Cluster and one Lease. Updates are conditional and reach the watches. It
// uses no socket, so it works in a synctest bubble; package apitest is for tests of the HTTP client.
type API struct {
	Mu            sync.Mutex
	version       int
	StoredLease   *coordinationv1.Lease
	StoredCluster *api.Cluster
	down          bool
	hanging       bool
	// podStopping is whether the Pod is being deleted.
	podStopping bool
	Latency     func() time.Duration
	Lost        int // how many responses to successful updates are dropped
	Renewals    []time.Duration
	clock       clock.Clock
	watches     map[*watch.RaceFreeFakeWatcher]string
	OnUpdate    func(*api.Cluster)
	OnWrite     func() // called when an update of the Cluster arrives, before the version check
	OnWatch     func(*watch.RaceFreeFakeWatcher)
	OnLease     func() // called before the response to an update of the Lease
}

// NewAPI returns an API with a Cluster of three instances and a free Lease.
func NewAPI(c clock.Clock) *API {
	a := &API{clock: c, version: 100, watches: map[*watch.RaceFreeFakeWatcher]string{}}
	a.StoredLease = &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: "c-primary", Namespace: "ns", ResourceVersion: "99"}}
	a.StoredLease.Spec.LeaseDurationSeconds = new(int32(15))
	a.StoredCluster = &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", ResourceVersion: "98"}}
	a.StoredCluster.Spec.Instances = 3
	return a
}

// call simulates the network round trip, which may be slow, fail or hang.
func (a *API) call(ctx context.Context) error {
	a.Mu.Lock()
	latency, hanging, down := a.Latency, a.hanging, a.down
	a.Mu.Unlock()
	if latency != nil {
		clock.Sleep(ctx, latency())
	}
	if hanging {
		<-ctx.Done()
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if down {
		return ErrDown
	}
	return nil
}

// Outage makes requests fail or hang.
func (a *API) Outage(down, hanging bool) {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	a.down, a.hanging = down, hanging
}

// SetPodStopping marks the Pod as being deleted.
func (a *API) SetPodStopping() {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	a.podStopping = true
}

// Next returns a new resourceVersion. The caller holds Mu.
func (a *API) Next() string {
	a.version++
	return strconv.Itoa(a.version)
}

// Lease implements kube.API.
func (a *API) Lease(ctx context.Context) (*coordinationv1.Lease, error) {
	if err := a.call(ctx); err != nil {
		return nil, err
	}
	a.Mu.Lock()
	defer a.Mu.Unlock()
	return a.StoredLease.DeepCopy(), nil
}

// UpdateLease implements kube.API.
func (a *API) UpdateLease(ctx context.Context, l *coordinationv1.Lease) (*coordinationv1.Lease, error) {
	if err := a.call(ctx); err != nil {
		return nil, err
	}
	a.Mu.Lock()
	defer a.Mu.Unlock()
	if l.ResourceVersion != a.StoredLease.ResourceVersion {
		return nil, apierrors.NewConflict(schema.GroupResource{Resource: "leases"}, l.Name, errors.New("changed"))
	}
	a.StoreLease(l)
	if a.OnLease != nil {
		a.OnLease()
	}
	if a.Lost > 0 {
		a.Lost--
		return nil, context.DeadlineExceeded
	}
	return a.StoredLease.DeepCopy(), nil
}

// StoreLease stores a Lease and notifies the watches. The caller holds Mu.
func (a *API) StoreLease(l *coordinationv1.Lease) {
	a.StoredLease = l.DeepCopy()
	a.StoredLease.ResourceVersion = a.Next()
	a.Renewals = append(a.Renewals, a.clock.Now())
	a.send("Lease", watch.Modified, a.StoredLease.DeepCopy())
}

// Hold sets the holder, as if that Pod had acquired the lease.
func (a *API) Hold(holder string) *coordinationv1.Lease {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	l := a.StoredLease.DeepCopy()
	l.Spec.HolderIdentity = &holder
	a.StoreLease(l)
	return a.StoredLease.DeepCopy()
}

// Holder returns the holder of the stored Lease.
func (a *API) Holder() string {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	return ptr.Deref(a.StoredLease.Spec.HolderIdentity, "")
}

// Annotations returns the annotations of the stored Lease.
func (a *API) Annotations() map[string]string {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	return a.StoredLease.DeepCopy().Annotations
}

// Cluster implements kube.API.
func (a *API) Cluster(ctx context.Context) (*api.Cluster, error) {
	if err := a.call(ctx); err != nil {
		return nil, err
	}
	a.Mu.Lock()
	defer a.Mu.Unlock()
	return a.StoredCluster.DeepCopy(), nil
}

// PodStopping implements kube.API.
func (a *API) PodStopping(ctx context.Context, _, _ string) (bool, error) {
	err := a.call(ctx)
	a.Mu.Lock()
	defer a.Mu.Unlock()
	return a.podStopping, err
}

// Present returns the stored Cluster. Callers must not modify it.
func (a *API) Present() *api.Cluster {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	return a.StoredCluster
}

// WritePromotion implements kube.API.
func (a *API) WritePromotion(ctx context.Context, c *api.Cluster) (*api.Cluster, error) {
	if err := a.call(ctx); err != nil {
		return nil, err
	}
	if a.OnWrite != nil {
		a.OnWrite()
	}
	a.Mu.Lock()
	defer a.Mu.Unlock()
	if c.ResourceVersion != a.StoredCluster.ResourceVersion {
		return nil, apierrors.NewConflict(schema.GroupResource{Resource: "clusters"}, c.Name, errors.New("changed"))
	}
	a.storeCluster(&c.Status)
	if a.Lost > 0 {
		a.Lost--
		return nil, context.DeadlineExceeded
	}
	return a.StoredCluster.DeepCopy(), nil
}

func (a *API) storeCluster(status *api.ClusterStatus) {
	a.StoredCluster = a.StoredCluster.DeepCopy()
	status.DeepCopyInto(&a.StoredCluster.Status)
	a.StoredCluster.ResourceVersion = a.Next()
	if a.OnUpdate != nil {
		a.OnUpdate(a.StoredCluster)
	}
	a.send("Cluster", watch.Modified, a.StoredCluster.DeepCopy())
}

// Change updates the status, as the operator or a user would.
func (a *API) Change(f func(*api.ClusterStatus)) {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	status := a.StoredCluster.Status.DeepCopy()
	f(status)
	a.storeCluster(status)
}

// Specify updates the spec, as a user would.
func (a *API) Specify(f func(*api.ClusterSpec)) {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	a.StoredCluster = a.StoredCluster.DeepCopy()
	f(&a.StoredCluster.Spec)
	a.storeCluster(a.StoredCluster.Status.DeepCopy())
}

// Status returns a copy of the stored status.
func (a *API) Status() *api.ClusterStatus {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	return a.StoredCluster.Status.DeepCopy()
}

// WatchCluster implements kube.API.
func (a *API) WatchCluster(ctx context.Context) (watch.Interface, error) {
	return a.open(ctx, "Cluster", func() runtime.Object { return a.StoredCluster.DeepCopy() })
}

// WatchLease implements kube.API.
func (a *API) WatchLease(ctx context.Context) (watch.Interface, error) {
	return a.open(ctx, "Lease", func() runtime.Object { return a.StoredLease.DeepCopy() })
}

func (a *API) open(ctx context.Context, kind string, present func() runtime.Object) (watch.Interface, error) {
	if err := a.call(ctx); err != nil {
		return nil, err
	}
	a.Mu.Lock()
	defer a.Mu.Unlock()
	w := watch.NewRaceFreeFake()
	a.watches[w] = kind
	w.Add(present())
	if a.OnWatch != nil {
		a.OnWatch(w)
	}
	return w, nil
}

func (a *API) send(kind string, event watch.EventType, o runtime.Object) {
	for w, k := range a.watches {
		if k == kind && !w.IsStopped() {
			w.Action(event, o)
		}
	}
}

// EndWatches closes all watches, as an API server that restarts does.
func (a *API) EndWatches() {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	for w := range a.watches {
		w.Stop()
	}
	clear(a.watches)
}

// Unwatched changes the Cluster without notifying the watches.
func (a *API) Unwatched(change func(*api.Cluster)) {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	a.StoredCluster = a.StoredCluster.DeepCopy()
	change(a.StoredCluster)
	a.StoredCluster.ResourceVersion = a.Next()
}

// DeleteCluster sends a Deleted event to the watches of the Cluster.
func (a *API) DeleteCluster() {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	a.send("Cluster", watch.Deleted, a.StoredCluster.DeepCopy())
}
