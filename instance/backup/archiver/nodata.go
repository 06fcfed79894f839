package archiver

import (
	"slices"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/server/nodata"
)

// placeLast moves a chunk without data to the end of the archive. The primary may have logged it as a replica, before
// transactions that its predecessor archived without it. Recovery needs one order, and would find a gap there.
func (t *term) placeLast(c format.Chunk, events []byte) format.Chunk {
	archived := t.covered.Intersect(t.server.Executed)
	if t.server.MariaDB != nil || t.server.Group != nil || c.Continued || c.Before.Contains(archived) {
		return c
	}
	fillsGap := slices.ContainsFunc(t.index().Spans, func(s format.Span) bool { return s.Before.Contains(c.GTIDs) })
	if !fillsGap && !nodata.HaveData(events, c.Description) {
		c.Before, c.Mark = c.Before.Union(archived), nil // A mark would claim that the log has all of that before it.
	}
	return c
}
