package protocol

import (
	"fmt"
	"strings"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Replication is the state of the replication channel.
type Replication struct {
	SourceHost string `json:"sourceHost"`
	// SourceUUID is empty until the first connection.
	SourceUUID string `json:"sourceUUID,omitempty"`
	// IORunning reports whether the receiver runs, Connected whether it has a live connection to the source.
	IORunning  bool `json:"ioRunning"`
	Connected  bool `json:"connected"`
	SQLRunning bool `json:"sqlRunning"`
	// Paused is true while the manager has stopped the applier for a volume snapshot. SQLRunning stays true, as for an
	// applier that waits for a lock, because it resumes without any decision.
	Paused bool `json:"paused,omitempty"`

	IOErrno  int    `json:"ioErrno,omitempty"`
	IOError  string `json:"ioError,omitempty"`
	SQLErrno int    `json:"sqlErrno,omitempty"`
	SQLError string `json:"sqlError,omitempty"`
	// IOCause classifies IOErrno where the number alone is ambiguous; empty if the flavor does not classify it.
	IOCause ReceiverCause `json:"ioCause,omitempty"`
	// Retried is the error after which replication was restarted, until it is known to have got past it. Otherwise it
	// is nil.
	Retried *ReplicationFault `json:"retried,omitempty"`

	// Received is what the relay log holds or held since replication was configured.
	Received gtid.Set `json:"received"`
	// Replaying reports whether the applier is working through a relay log that starting the receiver would discard.
	Replaying bool `json:"replaying,omitempty"`
	// HeartbeatAgeMillis is how long ago the source last sent anything, by the replica's clock; -1 when never.
	HeartbeatAgeMillis int64 `json:"heartbeatAgeMillis"`
	// Queueing is true while a transaction is only partly received. The heartbeat age then counts from its start.
	Queueing bool `json:"queueing,omitempty"`
	// SecondsBehind is Seconds_Behind_Source, or nil for NULL.
	SecondsBehind *int64 `json:"secondsBehind,omitempty"`
	// DelaySeconds is the configured replication delay.
	DelaySeconds int `json:"delaySeconds,omitempty"`
}

// ReceiverCause is why a source refused to send its binary log (error 1236).
type ReceiverCause string

// The causes.
const (
	// ReceiverForked means that the replica's GTID position is not in the source's history.
	ReceiverForked ReceiverCause = "forked"
	// ReceiverPurged means that the source has purged binary logs that the replica needs.
	ReceiverPurged ReceiverCause = "purged"
)

// ReplicationFault is an error at which replication stopped.
type ReplicationFault struct {
	// Applier is true for an applier error, and false for a receiver error.
	Applier bool   `json:"applier,omitempty"`
	Errno   int    `json:"errno"`
	Text    string `json:"text"`
}

func (f ReplicationFault) String() string {
	thread := "receiver"
	if f.Applier {
		thread = "applier"
	}
	return fmt.Sprintf("its %s stopped with %s", thread, f.Brief())
}

// Brief summarizes the fault without the server's long message. From that it keeps only the table on which a row change
// failed.
func (f ReplicationFault) Brief() string {
	_, where, _ := strings.Cut(f.Text, " event on table ")
	if table, _, found := strings.Cut(where, ";"); found {
		return fmt.Sprintf("error %d on table %s", f.Errno, table)
	}
	return fmt.Sprintf("error %d", f.Errno)
}

// Fault returns the error that stopped the channel, or nil. It still returns the error after a restart, until the
// channel is known to have got past it.
func (r *Replication) Fault() *ReplicationFault {
	switch {
	case r == nil:
		return nil
	case r.SQLErrno != 0:
		return &ReplicationFault{Applier: true, Errno: r.SQLErrno, Text: r.SQLError}
	case r.Broken():
		return &ReplicationFault{Errno: r.IOErrno, Text: r.IOError}
	}
	return r.Retried
}

// Broken reports whether the channel stopped with an error that does not go away by waiting: any applier
// error, or a receiver that gave up.
func (r *Replication) Broken() bool {
	return r != nil && (r.SQLErrno != 0 || (!r.IORunning && r.IOErrno != 0))
}

// Unconnected returns why the receiver, which retries forever, is not connected. It returns "" if the receiver is
// connected or has not failed yet. It strips the attempt count that starts the server's message.
func (r *Replication) Unconnected() string {
	if r == nil || !r.IORunning || r.Connected || r.IOErrno == 0 {
		return ""
	}
	for _, counted := range []string{" Message: ", " message: "} { // older servers use the latter
		if _, cause, found := strings.Cut(r.IOError, counted); found {
			return cause
		}
	}
	return r.IOError
}

// Refused reports whether the source rejects this replica's login.
func (r *Replication) Refused() bool {
	return r.Unconnected() != "" && r.IOErrno == int(errno.AccessDenied)
}

// SourcePurged reports whether the receiver stopped because the source has purged binary logs that this replica needs.
// The receiver never recovers from that. Only the message distinguishes it from other causes of the same error number.
func (r *Replication) SourcePurged() bool {
	if r != nil && r.IOCause != "" {
		return !r.IORunning && r.IOCause == ReceiverPurged
	}
	return r != nil && !r.IORunning && (r.IOErrno == int(errno.SourceReading) || r.IOErrno == int(errno.ReceiverReading)) && strings.Contains(r.IOError, "purged")
}

// Forked reports whether the receiver stopped because the source does not have this replica's last transaction.
func (r *Replication) Forked() bool { return r != nil && !r.IORunning && r.IOCause == ReceiverForked }

// RelayLogLost reports whether the applier cannot start until the relay log is reset. A server that is killed during
// such a reset restarts in this state, because the files are deleted before their record.
func (r *Replication) RelayLogLost() bool {
	return r != nil && !r.SQLRunning && r.SQLErrno == int(errno.NoApplier)
}
