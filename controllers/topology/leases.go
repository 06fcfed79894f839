package topology

import (
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"cnmsql.co/operator/controllers/internal/reconcile/memo"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// leases remembers when this process saw each primary Lease change, by its own monotonic clock. A record
// that is seen for the first time counts as changed at that moment. The zero value is ready to use.
type leases struct {
	seen memo.Map[leaseRecord]
}

// leaseRecord is a Lease as last seen.
type leaseRecord struct {
	facts.LeaseRecord
	// changedAt is when this process saw the record change.
	changedAt time.Time
}

// same tells that nobody renewed, took or released the Lease in between.
func (l leaseRecord) same(m leaseRecord) bool { return l.Same(m.LeaseRecord) }

// saw takes a Lease that was read or heard of now. One that is older than what was seen before is ignored.
func (l *leases) saw(cluster types.NamespacedName, lease *coordinationv1.Lease, now time.Time) leaseRecord {
	next := leaseRecord{facts.LeaseOf(lease), now}
	return l.seen.Update(cluster, func(before leaseRecord, ok bool) leaseRecord {
		if ok && earlier(next.ResourceVersion, before.ResourceVersion) {
			return before
		}
		if ok && next.same(before) {
			next.changedAt = before.changedAt
		}
		return next
	})
}

// earlier tells that version a of an object was written before b. Versions that cannot be compared are taken as news: that only makes a
// Lease look younger.
func earlier(a, b string) bool {
	order, err := resourceversion.CompareResourceVersion(a, b)
	return err == nil && order < 0
}

func (l *leases) gone(cluster types.NamespacedName) { l.seen.Delete(cluster) }

func (l leaseRecord) snapshot(now time.Time) snapshot.Lease { return l.Snapshot(now.Sub(l.changedAt)) }
