package nodata

import (
	"context"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// maxOvertaking bounds how many transactions a failing applier still commits. Each worker commits at most one.
const maxOvertaking = 256

// Overtaken reports whether a MariaDB replica has recently logged replicated transactions after one of its own, which is
// not part of history. It then lacks the primary's transaction with that number. intact is the position before its own.
func (f *Finder) Overtaken(ctx context.Context, server string, history gtid.Set) (intact gtid.Set, found bool, err error) {
	var later gtid.Set
	count := 0
	intact = history
	err = search{
		skips: func(gtid.Set) bool { return false },
		visit: func(e entry) bool {
			switch own := !(gtid.Timeline{}).BySource(e.GTID, server).IsEmpty(); {
			case history.Contains(e.GTID):
				return false
			case own:
				found = found || later.Contains(e.GTID)
				return true
			case found:
				intact = history.Union(e.GTID)
				return false
			}
			later, count = later.Union(e.GTID), count+1
			return count <= maxOvertaking
		},
	}.run(ctx, f.Dir)
	return intact, found, err
}
