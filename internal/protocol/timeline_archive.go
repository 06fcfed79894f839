package protocol

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// ArchiveTimeline returns the entries by which a MariaDB Cluster names transactions in its archive and backups. While it
// follows a source, the last entry has the server ID 0 and stands for everything that comes from there, whichever server
// wrote it and whichever instance is the primary.
func ArchiveTimeline(s *api.ClusterStatus) []gtid.TimelineEntry {
	t := TimelineOf(s)
	if !t.Follows() {
		return t.Entries()
	}
	final, _ := gtid.ParseAny(s.Replica.FinalGTIDSet) // An unreadable position is empty, as in TimelineOf.
	return append(t.Entries(), gtid.TimelineEntry{Handoff: final.Position()})
}
