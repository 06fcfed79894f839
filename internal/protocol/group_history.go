package protocol

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// GroupHistory lists the recoveries of a group that a volume's data has gone through, oldest first. A recovered group
// reuses the GTIDs that it lost, so equal GTIDs prove equal data only between equal histories.
type GroupHistory struct {
	Recoveries []api.GroupRecovery `json:"recoveries,omitempty"`
}

// has compares whole seconds, which is what JSON keeps.
func (h GroupHistory) has(r api.GroupRecovery) bool {
	return slices.ContainsFunc(h.Recoveries, func(o api.GroupRecovery) bool { return o.Time.Unix() == r.Time.Unix() && o.GTIDSet == r.GTIDSet })
}

// Merge returns the recoveries of both histories, and at most as many as a status keeps.
func (h GroupHistory) Merge(other GroupHistory) GroupHistory {
	all := slices.Concat(h.Recoveries, slices.DeleteFunc(slices.Clone(other.Recoveries), h.has))
	slices.SortStableFunc(all, func(a, b api.GroupRecovery) int { return a.Time.Compare(b.Time.Time) })
	var bounded api.GroupReplicationStatus
	for _, r := range all {
		bounded.RecordRecovery(r.Time, r.GTIDSet)
	}
	return GroupHistory{Recoveries: bounded.Recoveries}
}

// differences returns the recoveries that only one of two histories has, oldest first.
func (h GroupHistory) differences(other GroupHistory) []api.GroupRecovery {
	return slices.DeleteFunc(h.Merge(other).Recoveries, func(r api.GroupRecovery) bool { return h.has(r) && other.has(r) })
}

// Equal reports whether two histories have the same recoveries.
func (h GroupHistory) Equal(other GroupHistory) bool { return len(h.differences(other)) == 0 }

// Supersedes reports whether h has the latest recovery in which two histories differ.
func (h GroupHistory) Supersedes(other GroupHistory) bool {
	d := h.differences(other)
	return len(d) > 0 && h.has(d[len(d)-1])
}

// Shared returns the part of a set that names the same transactions in both histories. A recovery whose starting set is
// unreadable leaves none.
func (h GroupHistory) Shared(other GroupHistory, set gtid.Set) gtid.Set {
	for _, r := range h.differences(other) {
		base, err := gtid.Parse(r.GTIDSet)
		if err != nil {
			return gtid.Set{}
		}
		set = set.Intersect(base)
	}
	return set
}

// GroupHistory returns what the instance's volume records; nil if that is not known.
func (r *Report) GroupHistory() *GroupHistory {
	if r == nil || r.Membership == nil {
		return nil
	}
	return r.Membership.History
}
