// Package activity reads what a server is doing: its sessions, lock waits and statements.
//
// It talks to the server's command-line client, so that the password stays in the Pod. It only reads, bounds every
// result, and joins results itself, because MariaDB joins information_schema tables in quadratic time. Statements are
// redacted, but not escaped. The tests against real servers are in instance/testing/liveactivity.
package activity

import "time"

// Sample is a server's activity at one moment.
type Sample struct {
	Counters Counters
	// Sessions run a statement, have an open transaction or hold a wanted lock. The oldest comes first.
	Sessions []Session
	Waits    []Wait
	// Finished are the statements that ended in the Period since the previous Sample. They need statement digests.
	Finished []Digest
	Period   time.Duration
	// Notes name what is incomplete.
	Notes []string
	// Tables are those that the appliers and the large transactions work on, by session. See Reader.AddTables.
	Tables map[int64][]UsedTable
	// Keyless is nil unless Reader.AddKeyless succeeded. KeylessProblem is why it failed.
	Keyless        *Keyless
	KeylessProblem string
}

// Counters are a server's totals.
type Counters struct {
	At                                            time.Time
	Commits, Connections, MaxConnections, Running int64
}

// Full reports whether the server refuses further clients.
func (c Counters) Full() bool { return c.MaxConnections > 0 && c.Connections >= c.MaxConnections }

// Kind is who runs a session.
type Kind string

// The kinds of sessions.
const (
	Client   Kind = "client"
	Applier  Kind = "applier"
	Operator Kind = "operator"
)

// Session is a connection or a replication thread.
type Session struct {
	ID       int64  `json:"id"`
	Kind     Kind   `json:"kind"`
	User     string `json:"user"`
	Host     string `json:"host,omitempty"`
	Database string `json:"database,omitempty"`
	Idle     bool   `json:"idle"`
	// Committing includes the wait for a semi-sync acknowledgement, which KILL would skip.
	Committing bool `json:"committing,omitempty"`
	// Queued is true for an applier worker that waits for an earlier transaction to commit.
	Queued bool `json:"queued,omitempty"`
	// Seconds is how long it has been idle, or running its statement.
	Seconds int64  `json:"seconds"`
	State   string `json:"state,omitempty"`
	// Statement is the last one if the session is idle.
	Statement   string       `json:"statement,omitempty"`
	Transaction *Transaction `json:"transaction,omitempty"`

	waitsForMetadata bool
}

// Age is the greater of the session's and its transaction's seconds.
func (s Session) Age() int64 {
	if s.Transaction != nil {
		return max(s.Seconds, s.Transaction.Seconds)
	}
	return s.Seconds
}

// Transaction is an open transaction.
type Transaction struct {
	Seconds      int64 `json:"seconds"`
	RowsLocked   int64 `json:"rowsLocked"`
	RowsModified int64 `json:"rowsModified"`

	id      string
	session int64
	waits   bool
}

// Lock is a kind of lock.
type Lock string

// The kinds of locks.
const (
	RowLock      Lock = "row"
	MetadataLock Lock = "metadata"
)

// Wait is one session's wait for another.
type Wait struct {
	Waiter int64 `json:"waiter"`
	// Blocker is 0 if it is unknown or has no session, like a prepared XA transaction.
	Blocker int64  `json:"blocker"`
	Lock    Lock   `json:"lock"`
	Object  string `json:"object,omitempty"`
	// Probable is true if the server does not name the blocker, and this session could be it.
	Probable bool `json:"probable,omitempty"`
}

// Digest sums the statements that differ only in their values.
type Digest struct {
	// Text is empty for the statements that did not fit in the server's digest table, and for MariaDB's prepared ones.
	Database, Text                    string
	Calls, Microseconds, RowsExamined int64
}
