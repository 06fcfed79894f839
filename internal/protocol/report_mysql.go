package protocol

import "cnmsql.co/operator/internal/mysql/gtid"

// MySQL is the state read from the running server.
type MySQL struct {
	ServerUUID string `json:"serverUUID"`
	// ReadOnly and SuperReadOnly are the server's variables.
	ReadOnly      bool `json:"readOnly"`
	SuperReadOnly bool `json:"superReadOnly"`
	// Offline is true if the server refuses client connections.
	Offline bool `json:"offline,omitempty"`
	// Executed is gtid_executed, Purged gtid_purged.
	Executed gtid.Set `json:"executed"`
	Purged   gtid.Set `json:"purged"`
	// Committing is what a writable server has in its binary log, or is about to, and has not executed yet. Replicas may
	// have acknowledged it. It is empty on MariaDB, where Executed includes it.
	Committing gtid.Set `json:"committing,omitzero"`
	// Replicated is MariaDB's gtid_slave_pos. What Executed has beyond it was written on this server.
	Replicated gtid.Set `json:"replicated,omitzero"`
	// TruncatedAt is set while a MariaDB server whose binary log was truncated has executed more than it kept or
	// replicated since. It is the unresolved position before those transactions; see ReusedIn.
	TruncatedAt *gtid.Set `json:"truncatedAt,omitempty"`
	// ReuseUndecided is set with TruncatedAt while those transactions may be the applier's, which updates gtid_slave_pos
	// after the binary log. That ends when the applier has either committed or stopped with error 1950.
	ReuseUndecided bool `json:"reuseUndecided,omitempty"`
	// WithoutData is the part of Executed that a read-only MySQL server logged itself, and that its binary log shows to
	// change no data. It is not errant, and no other instance needs it.
	WithoutData gtid.Set `json:"withoutData,omitzero"`
	// RemovedWithoutData is the last such transaction that a MariaDB replica has recently removed from its binary log.
	RemovedWithoutData gtid.Set `json:"removedWithoutData,omitzero"`
	// History identifies the numbering of these GTIDs. It grows when the primary's binary log is reset, and is 0 if unknown.
	History int64 `json:"history,omitempty"`
	// Origins is nil if unknown, as in a group or a replica cluster.
	Origins *Origins `json:"origins,omitempty"`
	// Replication is the state of the channel; nil when none is configured.
	Replication *Replication `json:"replication,omitempty"`
	SemiSync    SemiSync     `json:"semiSync"`
	// Group is present with Group Replication. Replication is then nil.
	Group *Group `json:"group,omitempty"`
	// RelayLogLost reports whether the server may have lost received transactions before it applied them, and has not
	// caught up with a primary since. It may have acknowledged more than it holds.
	RelayLogLost bool `json:"relayLogLost,omitempty"`
	// ReadOnlyBypassedBy lists the accounts and roles, other than the control account, that can write despite read_only.
	ReadOnlyBypassedBy []string `json:"readOnlyBypassedBy,omitempty"`
}

// Writable reports whether an ordinary client may write.
func (m *MySQL) Writable() bool { return m != nil && !m.ReadOnly && !m.SuperReadOnly }

// Settled reports whether the server is a writable primary, a connected replica or an ONLINE group member. No
// replication threads are about to start then.
func (m *MySQL) Settled() bool {
	return m != nil && (m.Writable() || m.Replication != nil && m.Replication.Connected || m.Group.Serves())
}

// Closed reports whether the server refuses all writes and has no commit in flight. Neither variable proves that alone:
// super_read_only already shows ON while the SET GLOBAL still waits for running statements.
func (m *MySQL) Closed() bool { return m != nil && m.ReadOnly && m.SuperReadOnly }

// Held returns everything that the server has, applied or not. Every comparison of positions must use it.
func (m *MySQL) Held() gtid.Set {
	if m == nil {
		return gtid.Set{}
	}
	if m.Group != nil {
		return m.Executed.Union(m.Group.Received)
	}
	if m.Replication == nil {
		return m.Executed
	}
	return m.Executed.Union(m.Replication.Received)
}

// Steady returns the facts without the values that change on an idle server.
func (m *MySQL) Steady() *MySQL {
	if m == nil || m.Replication == nil {
		return m
	}
	out, r := *m, *m.Replication
	r.HeartbeatAgeMillis, r.Queueing, r.SecondsBehind = 0, false, nil
	r.IOError = "" // it includes the number of connection attempts; IOErrno stays
	out.Replication = &r
	return &out
}

// Coarse returns the facts without the values that change with time or with each transaction.
func (m *MySQL) Coarse() *MySQL {
	if m == nil {
		return nil
	}
	out := *m.Steady()
	out.Executed, out.Purged, out.Replicated, out.Origins = m.Strays(gtid.Timeline{}), gtid.Set{}, gtid.Set{}, nil
	out.Committing, out.SemiSync.Waiting, out.Group = gtid.Set{}, 0, m.Group.coarse()
	if out.Replication != nil {
		r := *out.Replication
		r.Received = gtid.Set{}
		out.Replication = &r
	}
	return &out
}

// Unapplied returns the transactions that were received but not executed.
func (m *MySQL) Unapplied() gtid.Set {
	if m != nil && m.Group != nil {
		return m.Group.Received.Minus(m.Executed)
	}
	if m == nil || m.Replication == nil {
		return gtid.Set{}
	}
	return m.Replication.Received.Minus(m.Executed)
}

// ReceivedFrom returns the received set if the source has this UUID, and otherwise the empty set. The source had all of
// that set: it either sent the transactions, or they predate the attachment and were compared with it then. After a
// change of source the server has no source UUID until the new source responds, even if the relay log stays.
func (m *MySQL) ReceivedFrom(serverUUID string) gtid.Set {
	if m == nil || m.Replication == nil || serverUUID == "" || m.Replication.SourceUUID != serverUUID {
		return gtid.Set{}
	}
	return m.Replication.Received
}

// SemiSync is the running server's semi-synchronous replication.
type SemiSync struct {
	// SourceEnabled and ReplicaEnabled report which sides are enabled.
	SourceEnabled  bool `json:"sourceEnabled"`
	ReplicaEnabled bool `json:"replicaEnabled"`
	// SourceMissing and ReplicaMissing are true if that side cannot be enabled because its plugin is not loaded.
	SourceMissing  bool `json:"sourceMissing,omitempty"`
	ReplicaMissing bool `json:"replicaMissing,omitempty"`
	// SourceActive is the source side's status: false while it commits without acknowledgements.
	SourceActive bool `json:"sourceActive"`
	// ReplicaActive reports whether this replica acknowledges.
	ReplicaActive bool `json:"replicaActive"`
	// Clients is how many semi-sync replicas are connected, and WaitFor how many must acknowledge. Outsiders lists the
	// external replicas among them, as account@host. It is read only while the source side is enabled.
	Clients   int      `json:"clients"`
	WaitFor   int      `json:"waitFor"`
	Outsiders []string `json:"outsiders,omitempty"`
	// TimeoutMillis is how long a commit waits for acknowledgements. CommitsUnsynced is true if a commit may return
	// before it is on this server's disk. RelayLogUnsynced is true if this server may acknowledge a transaction before
	// it is on its disk.
	TimeoutMillis    int64 `json:"timeoutMillis,omitempty"`
	CommitsUnsynced  bool  `json:"commitsUnsynced,omitempty"`
	RelayLogUnsynced bool  `json:"relayLogUnsynced,omitempty"`
	// RelayLogNeverSynced is true if sync_relay_log is 0. It is only available locally.
	RelayLogNeverSynced bool `json:"-"`
	// Waiting is how many sessions are waiting for an acknowledgement. Stalled is true if some have waited for
	// StalledAfter without any acknowledgement. A primary that waits for one replica reports that up to two reads later,
	// and only if it reports Blocked too.
	Waiting int  `json:"waiting"`
	Stalled bool `json:"stalled,omitempty"`
	// Blocked is true if a writable primary has gone without acknowledgements for BlockedAfter. It is reported only with
	// fencing by acknowledgements, or if the primary may go on alone.
	Blocked bool `json:"blocked,omitempty"`
	// Done is how many commits have finished waiting. On MariaDB it omits the unacknowledged ones while SourceActive is
	// true. It is only available locally.
	Done uint64 `json:"-"`
	// Lapses counts how often the source side turned off since the server started, by timeout or by a statement.
	Lapses uint64 `json:"-"`
}

// CanAcknowledge reports whether a commit can complete without waiting for replicas that are not connected.
func (s SemiSync) CanAcknowledge() bool {
	return !s.SourceEnabled || !s.SourceActive || s.Clients >= s.WaitFor
}
