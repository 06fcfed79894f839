package proxy

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

// firstID is the lowest connection ID that clients are greeted with. The IDs are random, so that one from another
// proxy or from a server is very unlikely to name a session here. They fit a signed 32-bit integer.
const firstID = 1 << 30

// directory maps the connection IDs that clients know to those on the server.
type directory struct {
	mu      sync.Mutex
	entries map[uint32]*entry
}

type entry struct {
	user  string
	abort context.CancelCauseFunc
	// serverID is 0 between two servers. held is whether a command then waits for the next.
	serverID uint32
	held     bool
	// interrupted is whether a KILL QUERY has cancelled that command.
	interrupted bool
	// formerIDs are the session's IDs on earlier servers, which its client may remember.
	formerIDs []uint32
}

func (d *directory) add(abort context.CancelCauseFunc) (id uint32) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for id == 0 || d.entries[id] != nil {
		id = firstID + rand.Uint32N(firstID)
	}
	d.entries[id] = &entry{abort: abort}
	return id
}

func (d *directory) remove(id uint32) { d.update(id, func(*entry) { delete(d.entries, id) }) }

func (d *directory) hold(id uint32) { d.update(id, func(e *entry) { e.held = true }) }

func (d *directory) arrive(id uint32, user string, serverID uint32) {
	d.update(id, func(e *entry) { e.user, e.serverID, e.held = user, serverID, false })
}

func (d *directory) takeInterrupt(id uint32) (interrupted bool) {
	d.update(id, func(e *entry) { interrupted, e.interrupted = e.interrupted, false })
	return interrupted
}

func (d *directory) depart(id uint32) {
	d.update(id, func(e *entry) { e.formerIDs, e.serverID = append(e.formerIDs, e.serverID), 0 })
}

func (d *directory) update(id uint32, change func(*entry)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change(d.entries[id])
}

func (d *directory) anyMoved() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range d.entries {
		if len(e.formerIDs) > 0 {
			return true
		}
	}
	return false
}

// kill returns the ID that a user's KILL must have on the server. If the target has no server, the kill is done here.
func (d *directory) kill(k killStatement, user string) (serverID uint32, done bool, refusal *wire.Error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch target := d.entries[k.ID]; {
	case target == nil:
		for id, e := range d.entries {
			if slices.Contains(e.formerIDs, k.ID) {
				return 0, false, killDenied(fmt.Sprintf("%d was a session's ID before a switchover, and may now be another's; kill that session as %d", k.ID, id))
			}
		}
		return k.ID, false, nil
	case target.serverID != 0:
		return target.serverID, false, nil
	case target.user != user:
		return 0, false, killDenied(fmt.Sprintf("session %d is between two servers, where only its own account can kill it", k.ID))
	case k.Query:
		target.interrupted = target.held
	default:
		target.abort(closing.Because(closing.Killed, "the session was killed"))
	}
	return 0, true, nil
}
