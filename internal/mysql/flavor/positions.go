package flavor

// PositionSQL is for a flavor whose GTIDs are positions. Such a server keeps two: what its binary log has (logged), and
// what its applier has executed (applied). The first result of FactsSQL.Read has them under those names, with uuid, ro
// and offline. The second result is the replica status.
type PositionSQL struct {
	// Read returns the logged and the applied position.
	Read string
	// SetApplied sets the position from which the receiver starts. Replication must be stopped.
	SetApplied func(position string) string
	// ForgetApplied sets the applied position to the logged one, even if that is earlier.
	ForgetApplied string
	// AcceptOwn makes the next receiver accept transactions with the server's own server_id. Otherwise it drops them, and
	// still advances the position.
	AcceptOwn string
	// BinaryLogs lists the binary logs, oldest first, with the name in Log_name. It waits for commits.
	BinaryLogs string
	// Before returns the position at which a binary log starts, or NULL if the file does not exist.
	Before func(file string) string
	// These are further columns of the replica status.
	Received, SourceFile, SourceOffset, Heartbeats string
	// Forked and Purged are the phrases that distinguish the causes of errno.SourceReading. The source sends no code.
	Forked, Purged []string
	// ReadOnlyAdmins lists the other accounts that can write despite read_only, directly or through a role.
	ReadOnlyAdmins string
}

// CommitState is what decides whether killing a session can release a commit.
type CommitState struct {
	// ReadOnly reports whether read_only is confirmed: no client commit is in flight, and none can start.
	ReadOnly bool
	// SemiSync reports whether the semi-sync source is enabled.
	SemiSync bool
	// CommitsBlocked reports whether the caller holds SessionsSQL.BlockCommits, with the same effect as ReadOnly.
	CommitsBlocked bool
}

// MayKillSessions reports whether client sessions can be killed without reporting an unacknowledged commit as
// successful. If it is false and the sessions must end, the server has to be killed.
func (c Capabilities) MayKillSessions(s CommitState) bool {
	return !c.KillEndsAckWait || !s.SemiSync || s.ReadOnly || s.CommitsBlocked
}
