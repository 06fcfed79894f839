package declared

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-accounts"

// Instances reaches the instance managers.
type Instances interface {
	// Report returns an instance's last report and its age.
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
	// Declare sends a declaration to an instance.
	Declare(ctx context.Context, cluster types.NamespacedName, instance string, d protocol.Declaration) (protocol.DeclarationResult, error)
}

type reconciler struct {
	client client.Client
	// live reads from the API server, and secrets from the cache of Secret metadata.
	live, secrets client.Reader
	events        events.EventRecorder
	instances     Instances
	now           func() time.Time
	// rolesOnly is set while Databases and DatabaseUsers cannot be read.
	rolesOnly bool

	memories scope.Memo[*memory]
}

// memory is what is kept of a Cluster between passes. The work queue runs one pass per Cluster at a time.
type memory struct {
	attempts map[id]attempt
	// lockAfter is when to try again to lock the accounts whose last request failed.
	lockAfter map[listing]time.Time
	// application is the user name in the application's Secret as of applicationVersion.
	application, applicationVersion string
}

// Reconcile implements reconcile.Reconciler. The request names a Cluster, which need not exist.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.client, req.NamespacedName)
	if err != nil {
		return ctrl.Result{}, err
	}
	s := &snapshot{now: r.now(), clusterName: req.Name, cluster: c, rolesOnly: r.rolesOnly}
	if s.subjects, err = r.subjects(ctx, req.NamespacedName, c); err != nil {
		return ctrl.Result{}, err
	}
	if len(s.subjects) == 0 && (c == nil || (c.Status.ManagedRolesStatus == nil && len(c.Status.Accounts) == 0)) {
		r.memories.Delete(req.NamespacedName)
		return ctrl.Result{}, nil
	}
	if c != nil {
		// Writes would compete with those of a promotion.
		if wait := status.Moving(c, s.now, time.Time{}); wait > 0 {
			return ctrl.Result{RequeueAfter: wait}, nil
		}
	}
	if err := r.observe(ctx, s, r.memory(req.NamespacedName)); err != nil {
		return ctrl.Result{}, err
	}
	return (&pass{reconciler: r, snapshot: s}).run(ctx, decide(s))
}

func (r *reconciler) memory(cluster types.NamespacedName) *memory {
	m, ok := r.memories.Get(cluster)
	if !ok {
		m = &memory{attempts: map[id]attempt{}, lockAfter: map[listing]time.Time{}}
		r.memories.Put(cluster, m)
	}
	return m
}
