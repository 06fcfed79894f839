package role

import (
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// fenced takes an instance out of service: it makes the server read-only, releases the lease, then stops mysqld and
// keeps it stopped. The manager keeps running and the data is untouched.
//
// A stopped server sends no binary log. A fenced primary therefore becomes read-only and then waits, with a timeout,
// until a replica holds all its transactions. Only then is a clean shutdown safe, too: a shutdown reports success to
// clients whose commits no replica has acknowledged.
func fenced(f Facts, i Intent) Decision {
	switch {
	case f.ServerGone && f.ServerHeld:
		return rest(protocol.RoleNone, "fenced: mysqld is stopped")
	case f.ServerGone:
		return do(protocol.RoleNone, StopServer, "fenced")
	case f.ServerHeld:
		return wait(protocol.RoleNone, "fenced: mysqld is stopping")
	case f.ServerStarting && f.Lease.Mine:
		// Crash recovery may take long, and no instance can be promoted until the lease is released.
		return do(protocol.RoleNone, KillServer, "fenced: killing the starting mysqld so that the primary lease can be released")
	case f.ServerStarting:
		// A starting server is read-only.
		return do(protocol.RoleNone, StopServer, "fenced")
	case f.ServerStuck:
		// A clean shutdown would report success to clients whose commits no replica has acknowledged.
		return do(protocol.RoleNone, KillServer, "fenced: killing mysqld because it hangs or does not become read-only")
	case !f.ServerRunning || f.MySQL == nil:
		return wait(protocol.RoleNone, "fenced: waiting for mysqld to respond")
	case !f.MySQL.Closed():
		return do(Replica, Demote, "fenced")
	case f.Lease.Mine:
		return handOver(f, i, "fenced")
	case i.CurrentPrimary == f.Instance && !f.HandoverOverdue:
		if f.Peers == nil {
			return do(Replica, AskPeers, "checking whether a replica has all transactions")
		}
		if !anyPeerHolds(f.Peers, f.MySQL.Executed) {
			return wait(Replica, "fenced: waiting until a replica has all transactions")
		}
	}
	return do(Replica, StopServer, "fenced")
}

// handOver releases the lease with the server's executed set as the handoff. The server must stay read-only from here
// on.
func handOver(f Facts, i Intent, why string) Decision {
	d := do(Replica, ReleaseLease, why)
	d.Step.Executed = &f.MySQL.Executed
	if t := i.pending(); t != nil && i.CurrentPrimary == f.Instance {
		// The target of a switchover waits for the handoff of this attempt.
		d.Step.Attempt = t.Attempt
	}
	return d
}

// anyPeerHolds reports whether a peer without errant transactions holds all of executed, or there are no peers.
func anyPeerHolds(p *Peers, executed gtid.Set) bool {
	for _, a := range p.Answers {
		if a.Errant.IsEmpty() && a.Held.Contains(executed) {
			return true
		}
	}
	return len(p.Answers) == 0 && len(p.Silent) == 0
}

// HandingOver reports whether a fenced primary is read-only and has released the lease, but still runs mysqld. The
// timeout for a replica to catch up runs in this state.
func HandingOver(f Facts, i Intent) bool {
	return i.Fenced && i.CurrentPrimary == f.Instance && f.ServerRunning && f.MySQL.Closed() && !f.Lease.Mine
}

// Unclosed reports whether a fenced server is not yet known to be read-only, with its source channel stopped.
func Unclosed(f Facts, i Intent) bool {
	return i.Fenced && !f.ServerGone && !f.ServerStarting && !f.ServerHeld && (!f.MySQL.Closed() || f.source().Channel.Runs())
}
