package facts

import (
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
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
	// Grant has the terms on which the holder pauses its server.
	Grant protocol.GrantTerms
}

// LeaseOf reads a Lease.
func LeaseOf(l *coordinationv1.Lease) LeaseRecord {
	r := LeaseRecord{UID: l.UID, ResourceVersion: l.ResourceVersion, HandoffAttempt: l.Annotations[api.AnnotationHandoffAttempt],
		Kept: l.Annotations[api.AnnotationLeaseKept] == "true", Boot: l.Annotations[api.AnnotationLeaseBoot],
		Grant: protocol.ParseGrantTerms(l.Annotations[api.AnnotationLeaseGrant])}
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
	return l.SameTerm(m) && l.Renewed.Equal(&m.Renewed) && l.Grant == m.Grant
}

// SameTerm reports whether the Lease was at most renewed between two records. That outdates no report: a primary without
// grants renews faster than an unreachable instance times out, and nothing is decided against a lease that was just renewed.
func (l LeaseRecord) SameTerm(m LeaseRecord) bool {
	return l.UID == m.UID && l.Holder == m.Holder && l.Transitions == m.Transitions && l.Boot == m.Boot
}

// Snapshot converts the record for a snapshot. unchanged is how long ago the caller saw it change, by its monotonic
// clock.
func (l LeaseRecord) Snapshot(unchanged time.Duration) snapshot.Lease {
	return snapshot.Lease{Known: true, Holder: l.Holder, Unchanged: max(unchanged, 0), Handoff: l.Handoff, HandoffAttempt: l.HandoffAttempt, Kept: l.Kept, Boot: l.Boot,
		Version: l.ResourceVersion, Grant: l.Grant}
}
