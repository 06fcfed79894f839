package scope

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Cluster reads a Cluster and fills in its defaults in memory. It returns nil if the Cluster does not exist or is being
// deleted.
func Cluster(ctx context.Context, r client.Reader, key client.ObjectKey) (*api.Cluster, error) {
	c := &api.Cluster{}
	err := r.Get(ctx, key, c)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading Cluster %s: %w", key, err)
	}
	if c.DeletionTimestamp != nil {
		return nil, nil
	}
	return c.Resolved(), nil
}

// Changed passes an update of a Cluster if its spec or the watched part of its status has changed. Writes to other
// status fields cause no reconcile.
func Changed(lookedAt func(*api.ClusterStatus) any) predicate.Predicate {
	return predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, okBefore := e.ObjectOld.(*api.Cluster)
		after, okAfter := e.ObjectNew.(*api.Cluster)
		if !okBefore || !okAfter || before.Generation != after.Generation || before.UID != after.UID {
			return true
		}
		return !equality.Semantic.DeepEqual(lookedAt(&before.Status), lookedAt(&after.Status))
	}}
}

// Deleted passes only deletions.
var Deleted = predicate.Funcs{
	CreateFunc:  func(event.CreateEvent) bool { return false },
	UpdateFunc:  func(event.UpdateEvent) bool { return false },
	GenericFunc: func(event.GenericEvent) bool { return false },
}

// Members returns the parts of the status that decide which instances exist and which were removed.
func Members(s *api.ClusterStatus) any {
	var from, to string
	if t := s.PrimaryTransition; t != nil {
		from, to = t.From, t.To
	}
	return []any{s.InstanceNames, s.LatestGeneratedNode, s.CurrentPrimary, from, to}
}

// RecheckForeign is how often a reconciler checks whether a foreign object still occupies a name. Such objects are not
// watched.
const RecheckForeign = time.Minute

// StaleAgain is how long a reconciler waits after a conflict, so that the cache can catch up.
const StaleAgain = 50 * time.Millisecond

// The first and the longest delay after a failed reconcile. Without a bound, a reconciler that failed throughout an
// outage could wait as long again after it.
const (
	FirstRetry   = 100 * time.Millisecond
	LongestRetry = 10 * time.Second
)
