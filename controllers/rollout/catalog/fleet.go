package catalog

import (
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// stopAfter is how many Clusters of a namespace must fail to stop an image there, and in how many namespaces it must fail
// to be stopped in all, if failures are shared.
const stopAfter = 2

// offer is an image in one catalog. namespace is empty for a ClusterImageCatalog if failures are shared.
type offer struct{ namespace, source, image string }

// offerTo needs a Cluster with a catalog update.
func (f *fleet) offerTo(c *api.Cluster) offer {
	o := offer{c.Namespace, c.Status.Catalog.Source, api.CatalogUpdateOf(c).Image}
	if f.shared.Failures && strings.HasPrefix(o.source, string(api.KindClusterImageCatalog)) {
		o.namespace = ""
	}
	return o
}

// fleet indexes the catalog updates of all Clusters. A turn is counted before it is stored and until its end is stored,
// so the count is never too low. Everything but the order of the queues can be rebuilt from the statuses.
type fleet struct {
	limit  int
	wake   func(client.ObjectKey)
	shared Shared
	// queues are by namespace, or under "" if turns are shared.
	queues map[string]map[turn]*queue
	// members are the Clusters with an update.
	members map[client.ObjectKey]member
	offers  map[offer]*audience
}

type member struct {
	offer  offer
	failed bool
}

// audience holds, by namespace, the names of the Clusters that are updating to an image, and how many of them failed.
type audience struct {
	names    map[string]map[string]bool
	failures map[string]int
}

func newFleet(limit int, shared Shared, wake func(client.ObjectKey)) *fleet {
	return &fleet{
		limit: limit, wake: wake, members: map[client.ObjectKey]member{}, offers: map[offer]*audience{},
		shared: shared, queues: map[string]map[turn]*queue{},
	}
}

func (f *fleet) scope(namespace string) string {
	if f.shared.Turns {
		return ""
	}
	return namespace
}

// queuesOf creates the queues on first use.
func (f *fleet) queuesOf(namespace string) map[turn]*queue {
	key := f.scope(namespace)
	if f.queues[key] == nil {
		f.queues[key] = map[turn]*queue{api.CatalogChecking: newQueue(), api.CatalogRolling: newQueue()}
	}
	return f.queues[key]
}

// restore adds a stored Cluster.
func (f *fleet) restore(c *api.Cluster) {
	if u := api.CatalogUpdateOf(c); u != nil && c.DeletionTimestamp == nil {
		f.record(c)
		if t := heldTurn(u); t != noTurn {
			f.queuesOf(c.Namespace)[t].hold(client.ObjectKeyFromObject(c))
		}
	}
}

// decide sets the state of an update, and returns the turn that the Cluster now holds or waits for.
func (f *fleet) decide(u update) turn {
	cluster, needed := client.ObjectKeyFromObject(u.c), u.neededTurn()
	// This Cluster's recovery may be what lifts the stop.
	f.record(u.c)
	if u.stoppable(needed) && f.stopped(f.offerTo(u.c), cluster.Namespace) {
		u.stop()
		return noTurn
	}
	if q := f.queuesOf(cluster.Namespace)[needed]; q != nil {
		if u.requestedNow() || needed == heldTurn(u.CatalogUpdate) {
			q.hold(cluster)
		}
		// A Cluster that has taken the image is partly updated, or has a window that will close.
		q.join(cluster, u.taken() || len(u.c.Spec.MaintenanceWindows) > 0)
		if q.advance(f.limit, f.wake); q.holders[cluster] {
			u.grant(needed)
			return needed
		}
	}
	u.wait(needed, f.limit)
	return needed
}

// release takes a Cluster out of every queue but one, and passes its turn on.
func (f *fleet) release(cluster client.ObjectKey, except turn) {
	for t, q := range f.queues[f.scope(cluster.Namespace)] {
		if t != except {
			q.leave(cluster)
			q.advance(f.limit, f.wake)
		}
	}
}

// affectsOthers reports whether a Cluster holds a turn, or counts as a failure.
func (f *fleet) affectsOthers(cluster client.ObjectKey) bool {
	for _, q := range f.queues[f.scope(cluster.Namespace)] {
		if q.holders[cluster] {
			return true
		}
	}
	return f.members[cluster].failed
}

func (f *fleet) stopped(o offer, namespace string) bool {
	a := f.offers[o]
	return a != nil && (len(a.failures) >= stopAfter || a.failures[namespace] >= stopAfter)
}

// record notes which image a Cluster is updating to, and whether that failed.
func (f *fleet) record(c *api.Cluster) {
	cluster, u := client.ObjectKeyFromObject(c), api.CatalogUpdateOf(c)
	if u == nil {
		f.forget(cluster)
		return
	}
	m := member{f.offerTo(c), u.Failed != ""}
	if f.members[cluster] == m {
		return
	}
	f.forget(cluster)
	a := f.offers[m.offer]
	if a == nil {
		a = &audience{names: map[string]map[string]bool{}, failures: map[string]int{}}
		f.offers[m.offer] = a
	}
	if a.names[c.Namespace] == nil {
		a.names[c.Namespace] = map[string]bool{}
	}
	f.members[cluster], a.names[c.Namespace][c.Name] = m, true
	if m.failed {
		f.countFailure(a, c.Namespace, 1)
	}
}

func (f *fleet) forget(cluster client.ObjectKey) {
	m, found := f.members[cluster]
	if !found {
		return
	}
	a := f.offers[m.offer]
	delete(f.members, cluster)
	if delete(a.names[cluster.Namespace], cluster.Name); len(a.names[cluster.Namespace]) == 0 {
		delete(a.names, cluster.Namespace)
	}
	if m.failed {
		f.countFailure(a, cluster.Namespace, -1)
	}
	if len(a.names) == 0 {
		delete(f.offers, m.offer)
	}
}

// countFailure wakes the Clusters that the change stops or resumes.
func (f *fleet) countFailure(a *audience, namespace string, change int) {
	everywhere, here := len(a.failures) >= stopAfter, a.failures[namespace] >= stopAfter
	if a.failures[namespace] += change; a.failures[namespace] == 0 {
		delete(a.failures, namespace)
	}
	wake := func(namespace string) {
		for name := range a.names[namespace] {
			f.wake(client.ObjectKey{Namespace: namespace, Name: name})
		}
	}
	switch {
	case everywhere != (len(a.failures) >= stopAfter):
		for each := range a.names {
			wake(each)
		}
	case here != (a.failures[namespace] >= stopAfter):
		wake(namespace)
	}
}
