// Package errantcopy models the primary's copy of a replica's errant transactions, for both simulators.
package errantcopy

import (
	"math"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// AddTo answers an open request in the status with a complete copy.
func AddTo(r *protocol.Report, s *api.ClusterStatus) {
	for _, repair := range s.Repairs() {
		if e := repair.Errant; e.Open() && e.Holder == r.Instance {
			r.ErrantCopy = &protocol.ErrantCopy{Instance: repair.Instance, RequestedAt: e.RequestedAt.Time, Done: true, File: "errant", Transactions: math.MaxInt64}
			return
		}
	}
}
