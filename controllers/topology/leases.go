package topology

import (
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// leases remembers when this process saw each primary Lease change, by its own monotonic clock. A record
// that is seen for the first time counts as changed at that moment. The zero value is ready to use.
type leases struct {
	seen scope.Memo[leaseRecord]
}

// leaseRecord is a Lease as last seen.
type leaseRecord struct {
	facts.LeaseRecord
	// changedAt is when this process saw the record change.
	changedAt time.Time
}

// same reports whether the Lease was neither renewed, acquired nor released between two records.
func (l leaseRecord) same(m leaseRecord) bool { return l.Same(m.LeaseRecord) }

// saw records a Lease that was just read or delivered by a watch. A version older than the recorded one is ignored.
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

// earlier reports whether version a of an object was written before b. Versions that cannot be compared count as new,
// which only makes a Lease look younger.
func earlier(a, b string) bool {
	order, err := resourceversion.CompareResourceVersion(a, b)
	return err == nil && order < 0
}

func (l *leases) gone(cluster types.NamespacedName) { l.seen.Delete(cluster) }

func (l leaseRecord) snapshot(now time.Time) snapshot.Lease { return l.Snapshot(now.Sub(l.changedAt)) }
