package facts

import (
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// LeaseRecord holds the relevant state of a primary Lease at one moment.
type LeaseRecord struct {
	UID             types.UID
	ResourceVersion string
	Holder          string
	Renewed         metav1.MicroTime
	Transitions     int32
	// Handoff is nil when there is none or it cannot be read.
	Handoff        *gtid.Set
	HandoffAttempt string
	// Kept is true if the holder does not renew the Lease.
	Kept bool
	// Boot is the boot ID of the manager process that acquired it.
	Boot string
}

// LeaseOf reads a Lease.
func LeaseOf(l *coordinationv1.Lease) LeaseRecord {
	r := LeaseRecord{UID: l.UID, ResourceVersion: l.ResourceVersion, HandoffAttempt: l.Annotations[api.AnnotationHandoffAttempt],
		Kept: l.Annotations[api.AnnotationLeaseKept] == "true", Boot: l.Annotations[api.AnnotationLeaseBoot]}
	if l.Spec.HolderIdentity != nil {
		r.Holder = *l.Spec.HolderIdentity
	}
	if l.Spec.RenewTime != nil {
		r.Renewed = *l.Spec.RenewTime
	}
	if l.Spec.LeaseTransitions != nil {
		r.Transitions = *l.Spec.LeaseTransitions
	}
	if text, ok := l.Annotations[api.AnnotationHandoffGTID]; ok {
		if set, err := gtid.ParseAny(text); err == nil {
			r.Handoff = &set
		}
	}
	return r
}

// Same reports whether the Lease was not renewed, acquired or released between two records.
func (l LeaseRecord) Same(m LeaseRecord) bool {
	return l.UID == m.UID && l.Holder == m.Holder && l.Renewed.Equal(&m.Renewed) && l.Transitions == m.Transitions
}

// Snapshot converts the record for a snapshot. unchanged is how long ago the caller saw it change, by its monotonic
// clock.
func (l LeaseRecord) Snapshot(unchanged time.Duration) snapshot.Lease {
	return snapshot.Lease{Known: true, Holder: l.Holder, Unchanged: max(unchanged, 0), Handoff: l.Handoff, HandoffAttempt: l.HandoffAttempt, Kept: l.Kept, Boot: l.Boot,
		Version: l.ResourceVersion}
}
