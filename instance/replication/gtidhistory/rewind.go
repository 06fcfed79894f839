package gtidhistory

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// UnreachableAhead names the replicas whose recorded GTID sets have transactions that the read-only primary committed
// and no longer has, and whose servers do not respond to ask. The record of one that responds may be outdated.
func UnreachableAhead(s *api.ClusterStatus, primary string, m *protocol.MySQL, ask func(names []string) []protocol.Report) []string {
	if s.CurrentPrimary != primary || s.PrimaryTransition != nil && s.PrimaryTransition.To == primary {
		// The election has already dealt with what a new primary lacks.
		return nil
	}
	timeline := protocol.TimelineOf(s)
	executed := m.Resolved(timeline).Executed
	ahead := slices.DeleteFunc(slices.Clone(s.InstanceNames), func(name string) bool {
		recorded, err := timeline.Parse(s.GTIDExecutedByInstance[name])
		discarded := slices.ContainsFunc(s.Reinit, func(r api.ReinitStatus) bool { return r.Instance == name })
		if err != nil || name == primary || discarded || slices.Contains(s.DivergedInstances, name) {
			return true
		}
		// On MariaDB, the timeline itself finds a fork from an earlier term.
		return executed.Contains(timeline.BySource(recorded.Minus(timeline.Forked(recorded)), m.ServerUUID))
	})
	if len(ahead) == 0 {
		return nil
	}
	for _, r := range ask(ahead) {
		ahead = slices.DeleteFunc(ahead, func(name string) bool { return name == r.Instance && r.MySQL != nil })
	}
	return ahead
}
