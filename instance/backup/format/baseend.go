package format

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// Commit identifies a MySQL transaction: one that is applied again under its GTID has a later time.
type Commit struct {
	GTID gtid.Set  `json:"gtid"`
	At   time.Time `json:"at"`
}

// Unarchived is what every usable base backup holds, unless a chunk has the last of it. No archiver uploads that set,
// so only Index.BaseEnd identifies it.
func (c Catalog) Unarchived() gtid.Set {
	held := common(c.Usable())
	if slices.ContainsFunc(c.index().Spans, func(s Span) bool { return overlaps(s.GTIDs, held) && s.after().Contains(held) }) {
		return gtid.Set{}
	}
	return held
}
