package divergence

import (
	"fmt"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// WouldReuseGTIDs bars a former primary that has lost its own transactions while a diverged instance still holds them.
// After its promotion it would refuse to become writable, and its predecessor could no longer resume.
func WouldReuseGTIDs(view *plan.View, i *snapshot.Instance) string {
	if len(view.Status.Divergence) == 0 || !i.Running() || view.Status.FollowsSource() {
		return ""
	}
	m, promoted := i.Report.MySQL, view.Snapshot.Timeline
	held := m.Held()
	if id, ok := gtid.ParseServerID(m.ServerUUID); ok && !promoted.IsZero() {
		// Only the sequence numbers beyond its position are reused.
		held = held.Position()
		promoted = promoted.Append(gtid.TimelineEntry{Generation: view.Status.CurrentPrimaryGeneration + 1, ServerID: id, Handoff: held})
	}
	for _, mark := range view.Status.Divergence {
		errant, err := promoted.Parse(mark.GTIDSet)
		if err != nil || mark.Instance == i.Name {
			continue
		}
		if lost := promoted.BySource(errant, m.ServerUUID).Minus(promoted.Resolve(held)); !lost.IsEmpty() {
			return fmt.Sprintf("would reuse GTIDs that it has lost and that %s holds: %s", mark.Instance, lost)
		}
	}
	return ""
}
