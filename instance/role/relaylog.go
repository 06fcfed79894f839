package role

import "cnmsql.co/operator/internal/protocol"

// NeedsRelayLogMark reports whether the volume must record that its relay log may be unflushed: the server can receive
// without flushing, or is about to because the spec asks for the background flush.
func NeedsRelayLogMark(m *protocol.MySQL, background bool) bool {
	return m.Replication != nil && (m.SemiSync.RelayLogUnsynced || background)
}
