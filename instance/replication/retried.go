package replication

import (
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// retried remembers the error after which replication was restarted, until replication has got past it. The server
// clears the error at the restart, and looks healthy until its applier reaches the same transaction again.
type retried struct {
	fault    *protocol.ReplicationFault
	source   string
	executed gtid.Set
}

// begin records a restart of replication. m is the state that was read before it.
func (t *retried) begin(m *protocol.MySQL) {
	if m == nil || m.Replication.Fault() == nil {
		return
	}
	*t = retried{fault: m.Replication.Fault(), source: m.Replication.SourceHost, executed: m.Executed}
}

// mark adds the remembered error to m. It forgets the error once the server reports one itself, or replication has got
// past it: another transaction was executed, or the backlog is empty.
func (t *retried) mark(m *protocol.MySQL) {
	if t.fault == nil || m == nil {
		return
	}
	r := m.Replication
	past := r != nil && (!t.executed.Contains(m.Executed) || r.Connected && r.SQLRunning && m.Unapplied().IsEmpty())
	if past || r == nil || r.SourceHost != t.source || r.Broken() {
		*t = retried{}
		return
	}
	r.Retried = t.fault
}
