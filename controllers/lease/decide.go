package lease

import (
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// unknown replaces the name of a holder, or its Pod's UID, if that is no longer known.
const unknown = "unknown"

// firstHolder returns the holder of a newly created Lease: none if the Cluster never had a primary, and otherwise the
// current primary. A Cluster that had a primary always gets a holder, because that primary may be writing.
func firstHolder(o *origin) string {
	c := o.cluster
	if !c.Established() {
		return ""
	}
	instance, uid := c.Status.CurrentPrimary, string(o.primaryUID)
	if instance == "" {
		instance = unknown
	}
	if uid == "" {
		uid = unknown
	}
	return api.LeaseHolder(instance, uid)
}

// freedAt is when a free Lease was released. Another instance is then about to acquire it.
func freedAt(lease *coordinationv1.Lease) time.Time {
	if lease == nil || holderOf(lease) != "" || lease.Spec.RenewTime == nil {
		return time.Time{}
	}
	return lease.Spec.RenewTime.Time
}

// leaseStatus returns the Lease's status. It changes only with the holder, so that renewals cause no write.
func leaseStatus(before *api.PrimaryLeaseStatus, lease *coordinationv1.Lease) *api.PrimaryLeaseStatus {
	if lease == nil {
		return before
	}
	holder := holderOf(lease)
	if before != nil && before.Holder == holder {
		return before
	}
	now := &api.PrimaryLeaseStatus{Holder: holder}
	if at := lease.Spec.AcquireTime; at != nil && holder != "" {
		since := metav1.NewTime(at.Time).Rfc3339Copy()
		now.Since = &since
	}
	return now
}
