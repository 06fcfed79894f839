package switchover

import (
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// WarmUpWait returns what a primary's restart waits for if each of its possible successors is still loading its buffer
// pool, and otherwise "". The instances end the wait themselves, after protocol.MaxWarmUp at the latest.
func WarmUpWait(p *plan.Plan, blocker func(*plan.View, string) string) string {
	successors := p.Names(func(i *snapshot.Instance) bool {
		return i.Name != p.Status.CurrentPrimary && blocker(p.View, i.Name) == "" && readyToSucceed(p, i)
	})
	if len(successors) == 0 || slices.ContainsFunc(successors, func(name string) bool { return !p.Instance(name).Report.WarmingUp() }) {
		return ""
	}
	return fmt.Sprintf("the switchover starts once %s has loaded its buffer pool, at most %.0f minutes after its start",
		strings.Join(successors, " or "), protocol.MaxWarmUp.Minutes())
}

// readyToSucceed is MayTakeOver without the buffer pool check.
func readyToSucceed(p *plan.Plan, i *snapshot.Instance) bool {
	if lifecycle.HasOldVolume(p, i.Name) && lifecycle.MovesPrimary(p) && lifecycle.HasMovedReplica(p) {
		return false
	}
	return i.Pod.Ready && (!lifecycle.UpdatesPrimary(p) || !i.Pod.Behind)
}
