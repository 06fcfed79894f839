package role

import (
	"fmt"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// errantOf returns what this instance holds and the primary will never have. In a replica cluster, that is only what the
// source is known to lack too. ahead is true if the instance holds more than the primary, and none of it is errant.
func errantOf(f Facts, i Intent, primary Peer) (errant gtid.Set, ahead bool) {
	extra := f.MySQL.Errant(i.Timeline, primary.Executed, primary.ServerUUID)
	// A receiver that has reconnected to a rewound server counts what that server rolled back as sent by it.
	rolledBack := i.rolledBack().Union(primary.RolledBack).Intersect(f.MySQL.Held())
	extra = extra.Union(rolledBack.Minus(primary.Executed).Minus(f.MySQL.WithoutData))
	if extra.IsEmpty() || !i.Replica.FollowsSource() || !f.MySQL.ReusedIn(i.Timeline).IsEmpty() {
		return extra, false
	}
	source := primary.Source
	if source == nil || !source.Archive && !isPrimary(*source) {
		return gtid.Set{}, true
	}
	errant = extra.Minus(i.Timeline.Resolve(source.Executed)).Minus(i.Timeline.Resolve(i.Replica.Final))
	if !source.ReadOnly {
		errant = errant.Minus(i.Timeline.Resolve(writtenBy(*source, f.MySQL.Held().Position())))
	}
	return errant, errant.IsEmpty()
}

// awaitPrimary keeps an instance that is ahead unattached, until the primary has the same transactions from the source.
func awaitPrimary(f Facts, i Intent) Decision {
	if r := f.MySQL.Replication; r != nil && r.IORunning {
		return do(Replica, StopReceiver, "stopping replication from "+protocol.HostInstance(r.SourceHost))
	}
	return wait(Replica, fmt.Sprintf("ahead of %s; waiting for it to get the same transactions from the source", i.CurrentPrimary))
}
