package role

import (
	"fmt"

	"cnmsql.co/operator/internal/protocol"
)

// AcksRefused returns why this instance must reject the acknowledgement count that the operator requests, or "" if it
// may apply it. semiSync is true if semi-sync is configured. Elections rely on the published count, and an announced
// count may be published at any moment, so the primary never waits for fewer. A request from a paused operator may be
// long out of date.
func AcksRefused(instance string, semiSync bool, i Intent, want protocol.SemiSyncSettings) string {
	switch {
	case i.CurrentPrimary != instance:
		return instance + " is not the primary"
	case i.Generation != want.Generation:
		return fmt.Sprintf("the current generation is %d, not %d", i.Generation, want.Generation)
	case i.Revocation().ID != "":
		return instance + " is being replaced, and the failover relies on its current acknowledgement count"
	case i.AckCount > want.WaitFor:
		return fmt.Sprintf("failover relies on each commit reaching %d replicas, as the Cluster status states", i.AckCount)
	case !semiSync:
		return "semi-synchronous replication is not configured"
	case i.Alone:
		return "the Cluster status announces no acknowledgements"
	}
	return ""
}

// CommitsWait reports whether the step SourceSemiSync enables the source side.
func CommitsWait(f Facts, i Intent) bool { return f.SemiSync && !i.Alone }

// WaitFor returns the acknowledgement count that the step SourceSemiSync sets. A writable server lowers its count only
// on a live intent. A read-only server needs no such check, because the intent is reread before it becomes writable.
func WaitFor(f Facts, i Intent) int {
	if f.MySQL.Writable() && !i.Live {
		return max(f.MySQL.SemiSync.WaitFor, i.AckCount)
	}
	return i.AckCount
}
