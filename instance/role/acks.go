package role

import (
	"fmt"

	"cnmsql.co/operator/instance/protocol"
)

// AcksRefused says why this instance must not wait for as many acknowledgements as the operator asks for; empty when it may.
// semiSync is whether these are configured. An election counts on the number that is published, and one that is announced may be
// published at any moment, so that nobody may wait for fewer: what an operator asks that stood still may be long out of date.
func AcksRefused(instance string, semiSync bool, i Intent, want protocol.SemiSyncSettings) string {
	switch {
	case i.CurrentPrimary != instance:
		return instance + " is not the primary"
	case i.Generation != want.Generation:
		return fmt.Sprintf("the current generation is %d, not %d", i.Generation, want.Generation)
	case i.AckCount > want.WaitFor:
		return fmt.Sprintf("failover relies on each commit reaching %d replicas, as the Cluster status states", i.AckCount)
	case !semiSync:
		return "semi-synchronous replication is not configured"
	}
	return ""
}

// WaitFor is the number of acknowledgements that the step SourceSemiSync sets. A server that takes writes goes back to fewer
// only by an intent that is confirmed; for any other that is done before it opens.
func WaitFor(f Facts, i Intent) int {
	if f.MySQL.Writable() && !i.Live {
		return max(f.MySQL.SemiSync.WaitFor, i.AckCount)
	}
	return i.AckCount
}
