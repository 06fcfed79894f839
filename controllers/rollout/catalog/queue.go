package catalog

import (
	"container/list"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// queue hands out the turns of one kind in order of arrival. Each operation takes constant time per Cluster.
type queue struct {
	holders map[client.ObjectKey]bool
	// first is served before rest. places finds a Cluster in either.
	first, rest list.List
	places      map[client.ObjectKey]*list.Element
}

func newQueue() *queue {
	return &queue{holders: map[client.ObjectKey]bool{}, places: map[client.ObjectKey]*list.Element{}}
}

// join keeps the place or turn that a Cluster already has.
func (q *queue) join(cluster client.ObjectKey, first bool) {
	switch {
	case q.holders[cluster] || q.places[cluster] != nil:
	case first:
		q.places[cluster] = q.first.PushBack(cluster)
	default:
		q.places[cluster] = q.rest.PushBack(cluster)
	}
}

func (q *queue) leave(cluster client.ObjectKey) {
	if place := q.places[cluster]; place != nil {
		// A list ignores the elements of another.
		q.first.Remove(place)
		q.rest.Remove(place)
	}
	delete(q.places, cluster)
	delete(q.holders, cluster)
}

// hold gives a Cluster a turn, whatever the limit.
func (q *queue) hold(cluster client.ObjectKey) {
	q.leave(cluster)
	q.holders[cluster] = true
}

// advance gives the free turns to the next Clusters, and wakes them.
func (q *queue) advance(limit int, wake func(client.ObjectKey)) {
	for len(q.holders) < limit && len(q.places) > 0 {
		next := q.first.Front()
		if next == nil {
			next = q.rest.Front()
		}
		cluster, _ := next.Value.(client.ObjectKey)
		q.hold(cluster)
		wake(cluster)
	}
}
