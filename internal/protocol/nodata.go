package protocol

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Reconcilable returns the GTIDs under which a primary should commit empty transactions, given the reports of the
// reachable instances. It leaves out what the status records for an unread instance, whose transaction may have data.
func (m *MySQL) Reconcilable(s *api.ClusterStatus, reports []Report) gtid.Set {
	var all gtid.Set
	if !m.Writable() {
		return all
	}
	for _, r := range reports {
		if r.MySQL != nil && r.MySQL.SameHistory(m) && s.GTIDsWithoutData[r.Instance] != "" {
			all = all.Union(r.MySQL.WithoutData)
		}
	}
	for name, text := range s.GTIDExecutedByInstance {
		read := slices.ContainsFunc(reports, func(r Report) bool { return r.Instance == name && r.MySQL != nil })
		if recorded, err := gtid.Parse(text); err == nil && !read {
			all = all.Minus(recorded)
		}
	}
	return all.Minus(m.Executed).Minus(m.Committing)
}
