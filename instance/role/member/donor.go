package member

import "cnmsql.co/operator/internal/protocol"

// Donor returns the first of these peers that an instance without data may clone, or "".
//
// It must serve in the group that the Cluster names. A copy of a stopped server could take the place of a lost volume
// in a bootstrap, and hide the loss. An excluded instance waits until the operator has seen its empty volume, because
// the copy would look like a diverged one.
func Donor(i Intent, reports []protocol.Report) string {
	for _, r := range reports {
		if g := r.Group(); !i.Excluded && g.Serves() && !r.Stopping && i.View != "" && g.View.Incarnation() == i.View.Incarnation() {
			return r.Instance
		}
	}
	return ""
}
