package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// externalSource is a source that is no Cluster. Its address follows its failovers.
type externalSource struct {
	w *World
	// server is the index in uuid of the server at the address.
	server uint8
	log    []entry
	// readOnly is set by the user, before a cutover.
	readOnly bool
	// failingOver is true while the address leads to a read-only replica that lacks the last behind transactions.
	failingOver bool
	behind      int
}

func (x *externalSource) id() uint8 { return x.server }

func (x *externalSource) session() int { return int(x.server) }

func (x *externalSource) binlog() []entry { return x.log[:len(x.log)-x.behind] }

func (x *externalSource) flags() protocol.SourceState {
	return protocol.SourceState{ServerUUID: x.w.identity(x.server), ReadOnly: !x.accepting(), Replicating: x.failingOver}
}

func (x *externalSource) executedSet() gtid.Set { return x.w.setOf(x.binlog()) }

func (x *externalSource) accepting() bool { return !x.readOnly && !x.failingOver }

// client writes to the source, and repeats that after a random delay.
func (x *externalSource) client() {
	if x.accepting() {
		if id, ok := x.w.fresh(); ok {
			x.log = append(x.log, entry{id: id, source: x.server, number: numbersOf(x.log)[x.server] + 1})
			x.w.say("source", "a client writes transaction %d", id)
		}
	}
	x.w.after(nil, x.w.between(50*time.Millisecond, 1500*time.Millisecond), x.client)
}

// failOver moves the address to a replica that lags. The returned function promotes it. With loss, it never gets the
// transactions that it lacks.
func (x *externalSource) failOver(loss bool) (promote func()) {
	if x.failingOver || int(x.server) == len(uuid)-1 {
		return nil
	}
	x.server++
	x.failingOver, x.behind = true, min(1+x.w.rng.IntN(3), len(x.log)-len(x.w.led.initial))
	return func() {
		if loss {
			x.w.say("source", "loses its last %d transactions", x.behind)
			x.log = slices.Clone(x.binlog())
		}
		x.failingOver, x.behind = false, 0
	}
}

// stopWrites makes the source read-only. The returned function makes it writable again, which the user does only while
// the Cluster follows it and is not asked to stop. Before that the source catches up with the Cluster, if it can.
func (x *externalSource) stopWrites() (resume func()) {
	x.readOnly = true
	return func() {
		w := x.w
		if c := w.api.cluster.c; !c.Spec.WantsReplica() || !c.Status.FollowsSource() || c.Status.Replica.Attempt != "" {
			return
		}
		if ours := w.inst[w.primaryNow()].srv.log; len(ours) > len(x.log) && slices.Equal(ours[:len(x.log)], x.log) && !x.failingOver {
			x.log = slices.Clone(ours)
		}
		w.say("source", "is writable again")
		x.readOnly = false
	}
}
