package fleet

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Namespace holds all Clusters. That is the worst case for lookups by label.
const Namespace = "fleet"

// Fleet runs the Pods that the operator creates.
type Fleet struct {
	config *rest.Config
	client client.Client
	log    logr.Logger

	mu sync.Mutex
	// address is the last Pod IP that was assigned.
	address  netip.Addr
	managers map[string]*manager
	sets     map[string]*replicaSet
}

// New adds the simulated controllers to mgr. The Pods run until ctx ends.
func New(ctx context.Context, mgr ctrl.Manager) (*Fleet, error) {
	f := &Fleet{
		config: mgr.GetConfig(), client: mgr.GetClient(), log: mgr.GetLogger(),
		address: netip.MustParseAddr("127.64.0.0"), managers: map[string]*manager{}, sets: map[string]*replicaSet{},
	}
	// The operator would ask the API server about a missing node in every pass.
	for _, name := range []string{"node-1", "node-2", "node-3"} {
		if err := f.client.Create(ctx, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}); err != nil {
			return nil, err
		}
	}
	syncPod := func(_ context.Context, pod *corev1.Pod) (ctrl.Result, error) { return f.syncPod(ctx, pod) }
	return f, errors.Join(
		runController(mgr, &corev1.Pod{}, syncPod),
		runController(mgr, &corev1.PersistentVolumeClaim{}, f.bind),
		runController(mgr, &cmv1.Certificate{}, f.issue),
	)
}

type syncFunc[T client.Object] func(context.Context, T) (ctrl.Result, error)

func (s syncFunc[T]) Reconcile(ctx context.Context, o T) (ctrl.Result, error) { return s(ctx, o) }

func runController[T client.Object](mgr ctrl.Manager, kind T, sync syncFunc[T]) error {
	return ctrl.NewControllerManagedBy(mgr).For(kind).Complete(reconcile.AsReconciler[T](mgr.GetClient(), sync))
}

// Cluster returns a Cluster as its last instance sees it; nil until that runs.
func (f *Fleet) Cluster(name string) *api.Cluster {
	if m := f.manager(name + "-3"); m != nil {
		return m.watcher.Cluster()
	}
	return nil
}

// Serves reports whether a Cluster's primary commits, and the -rw Service selects it.
func (f *Fleet) Serves(ctx context.Context, cluster string) bool {
	c := f.Cluster(cluster)
	if c == nil || c.Status.CurrentPrimary == "" {
		return false
	}
	s, pod := f.manager(c.Status.CurrentPrimary).server, &corev1.Pod{}
	s.set.mu.Lock()
	commits := s.acceptsWrites()
	s.set.mu.Unlock()
	rw := &corev1.Service{}
	return commits && f.client.Get(ctx, client.ObjectKey{Namespace: Namespace, Name: c.Status.CurrentPrimary}, pod, client.UnsafeDisableDeepCopy) == nil &&
		f.client.Get(ctx, client.ObjectKey{Namespace: Namespace, Name: c.ServiceName("rw")}, rw, client.UnsafeDisableDeepCopy) == nil &&
		labels.SelectorFromSet(rw.Spec.Selector).Matches(labels.Set(pod.Labels))
}

// Lose stops an instance as the loss of its node does. Its connections go silent, and its Pod object stays as it is.
func (f *Fleet) Lose(instance string) error {
	m := f.manager(instance)
	m.lost.Store(true)
	m.stop()
	err := m.server.change(func(*protocol.MySQL) { m.server.lostAt = time.Now() })
	// A replica reports the primary's silence at these two moments.
	c := m.watcher.Cluster()
	for _, name := range c.Status.InstanceNames {
		time.AfterFunc(c.Spec.FailureTimeout()/2, f.manager(name).reporter.Send)
		time.AfterFunc(c.Spec.FailureTimeout(), f.manager(name).reporter.Send)
	}
	return err
}

func (f *Fleet) manager(instance string) *manager {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.managers[instance]
}

func (f *Fleet) allocate(cluster, instance string) (netip.Addr, *mysqlServer) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.sets[cluster] == nil {
		f.sets[cluster] = &replicaSet{servers: map[string]*mysqlServer{}}
	}
	f.address = f.address.Next()
	return f.address, f.sets[cluster].add(instance)
}

func (f *Fleet) run(ctx context.Context, parts ...func(context.Context) error) {
	for _, part := range parts {
		go func() {
			if err := part(ctx); err != nil && ctx.Err() == nil {
				f.log.Error(err, "a part of a manager has failed")
			}
		}()
	}
}
