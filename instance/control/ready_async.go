package control

import (
	"fmt"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

// factsTooOld is the age at which a report's facts are stale.
const factsTooOld = 10 * time.Second

// Ready returns why an instance is not ready, or "".
func Ready(r protocol.Report, primary string, maxLag time.Duration, now time.Time) string {
	if why := unresponsive(r, now); why != "" {
		return why
	}
	m := r.MySQL
	switch {
	case r.Role.Name == role.Primary || r.Instance == primary:
		if !r.Leads() {
			return "the primary is not writable: " + r.Role.Doing
		}
		return admits(r)
	case m.Writable():
		return "writable but not the primary"
	}
	if why := replicaReady(m.Replication, primary); why != "" && !waitsOutDelay(m, primary) {
		return why
	}
	if why := tooFarBehind(&r, maxLag); why != "" {
		return why
	}
	return admits(r)
}

// unresponsive returns why a report says nothing about the server's present state, or "".
func unresponsive(r protocol.Report, now time.Time) string {
	switch {
	case r.Server.State != protocol.ServerRunning || r.MySQL == nil:
		return state(r)
	case now.Sub(r.ReadAt) > factsTooOld:
		return "mysqld has not responded for " + now.Sub(r.ReadAt).Round(time.Second).String()
	}
	return ""
}

// tooFarBehind returns why a replica lags too much to serve reads, or "". A replica with unknown lag may be hours
// behind.
func tooFarBehind(r *protocol.Report, maxLag time.Duration) string {
	switch lag, known := r.Lag(); {
	case maxLag <= 0:
		return ""
	case !known:
		return fmt.Sprintf("replication lag is unknown: no heartbeat from the primary has been read yet, and maxReadyLag is %s", maxLag)
	case lag > maxLag:
		return fmt.Sprintf("replication lag %s exceeds maxReadyLag %s", lag.Round(time.Second), maxLag)
	}
	return ""
}

// admits returns why an otherwise healthy server refuses clients, or "".
func admits(r protocol.Report) string {
	if r.MySQL.Offline {
		return "clients are not admitted yet (offline_mode): " + r.Role.Doing
	}
	return ""
}

func replicaReady(r *protocol.Replication, primary string) string {
	switch {
	case r == nil:
		return "not replicating"
	case protocol.HostInstance(r.SourceHost) != primary:
		return fmt.Sprintf("replicates from %q, not from the primary %q", protocol.HostInstance(r.SourceHost), primary)
	case !r.SQLRunning:
		return "the applier (SQL thread) is not running: " + r.SQLError
	case !r.IORunning:
		return "the receiver (I/O thread) is not running: " + r.IOError
	}
	return ""
}

// waitsOutDelay reports whether a delayed replica applies its relay log before it receives again, as MariaDB must after a
// restart or a change of primary. Its data is no older than intended, and no commit waits for it.
func waitsOutDelay(m *protocol.MySQL, primary string) bool {
	r := m.Replication
	return r != nil && r.DelaySeconds > 0 && r.SQLRunning && !m.SemiSync.ReplicaEnabled && !m.Unapplied().IsEmpty() &&
		(r.Replaying || protocol.HostInstance(r.SourceHost) != primary)
}
