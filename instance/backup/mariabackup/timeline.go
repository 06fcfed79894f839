package mariabackup

import (
	"encoding/json"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/protocol"
)

// maxTimelineTrailer bounds protocol.CopyTimeline, in bytes. net/http refuses trailers that exceed 4 KiB together.
const maxTimelineTrailer = 3 << 10

// FollowedTimeline returns the Cluster's timeline if the instance is the current primary or replicates from it, and
// otherwise nil. Any other instance may hold transactions whose GTIDs a later primary has reused, and the timeline would
// name them as that primary's.
func FollowedTimeline(status *api.ClusterStatus, report *protocol.Report) format.LineTimeline {
	if report.MySQL == nil || report.Role.Generation != status.CurrentPrimaryGeneration {
		return nil
	}
	channel := report.MySQL.Replication
	isPrimary := report.Instance == status.CurrentPrimary
	replicates := channel != nil && channel.Connected && protocol.HostInstance(channel.SourceHost) == status.CurrentPrimary
	diverged := !report.Role.Errant.IsEmpty() || slices.Contains(status.DivergedInstances, report.Instance)
	if isPrimary || replicates && !diverged {
		return protocol.ArchiveTimeline(status)
	}
	return nil
}

// timelineOr returns the timeline that the donor follows now, or else the one that it followed last.
func (d *Donor) timelineOr(last format.LineTimeline) format.LineTimeline {
	if d.Timeline == nil {
		return last
	}
	if now := d.Timeline(); len(now) > 0 {
		return now
	}
	return last
}

// encodeTimeline returns as many of the last entries as fit into the trailer. The caller knows the earlier ones.
func encodeTimeline(t format.LineTimeline) string {
	var fits []byte
	for first := range slices.Backward(t) {
		text, err := json.Marshal(t[first:])
		if err != nil || len(text) > maxTimelineTrailer {
			break
		}
		fits = text
	}
	return string(fits)
}

// Timeline returns the last entries of the timeline that the donor followed when the copy ended. Call it after Read has
// returned io.EOF. It is empty if the donor followed no primary, or runs an earlier version.
func (d *Download) Timeline() format.LineTimeline {
	var t format.LineTimeline
	if json.Unmarshal([]byte(d.response.Trailer.Get(protocol.CopyTimeline)), &t) != nil {
		return nil
	}
	return t
}
