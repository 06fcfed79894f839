package protocol

import (
	"strconv"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// localServerIDs returns the server IDs of a MariaDB Cluster's instances. Each is a common base plus the instance's
// number, so the current primary's ID gives all others.
func localServerIDs(s *api.ClusterStatus) []uint32 {
	primary, _ := gtid.ParseServerID(s.CurrentPrimaryServerUUID)
	ids := []uint32{primary}
	own, ok := instanceNumber(s.CurrentPrimary)
	if !ok {
		return ids
	}
	for _, name := range s.InstanceNames {
		if n, ok := instanceNumber(name); ok {
			ids = append(ids, primary-own+n)
		}
	}
	return ids
}

func instanceNumber(name string) (uint32, bool) {
	n, err := strconv.ParseUint(name[strings.LastIndexByte(name, '-')+1:], 10, 32)
	return uint32(n), err == nil
}

// promotedPosition returns promotedGTIDSet as a position. Unreadable text is returned unchanged.
func promotedPosition(r *api.ReplicaStatus) string {
	set, err := gtid.ParseAny(r.PromotedGTIDSet)
	if err != nil {
		return r.PromotedGTIDSet
	}
	return set.Position().String()
}

// sincePromotion drops the entries from before a replica cluster's promotion. They do not describe what the source wrote
// in between. A primary that was demoted and promoted in one generation has an old entry with another handoff.
func sincePromotion(entries []api.TimelineEntry, generation int64, handoff string) []api.TimelineEntry {
	for len(entries) > 0 && (entries[0].Generation < generation || entries[0].Generation == generation && entries[0].Handoff != handoff) {
		entries = entries[1:]
	}
	return entries
}
