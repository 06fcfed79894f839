package protocol

import (
	"fmt"
	"strings"

	"cnmsql.co/operator/instance/gtid"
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

	IOErrno  int    `json:"ioErrno,omitempty"`
	IOError  string `json:"ioError,omitempty"`
	SQLErrno int    `json:"sqlErrno,omitempty"`
	SQLError string `json:"sqlError,omitempty"`
	// IOCause classifies IOErrno where the number alone is ambiguous; empty if the flavor does not classify it.
	IOCause ReceiverCause `json:"ioCause,omitempty"`
	// Retried is the error for which replication was started again, until it is known to have got past it; nil otherwise.
	Retried *ReplicationFault `json:"retried,omitempty"`

	// Received is what the relay log holds or held since replication was configured.
	Received gtid.Set `json:"received"`
	// Replaying reports whether the applier is working through a relay log that starting the receiver would discard.
	Replaying bool `json:"replaying,omitempty"`
	// HeartbeatAgeMillis is how long ago the source last sent anything, by the replica's clock; -1 when never.
	HeartbeatAgeMillis int64 `json:"heartbeatAgeMillis"`
	// Queueing reports whether a part of a transaction has come and the rest has not. The age is then that of its beginning.
	Queueing bool `json:"queueing,omitempty"`
	// SecondsBehind is the server's own figure, nil when it says NULL.
	SecondsBehind *int64 `json:"secondsBehind,omitempty"`
	// DelaySeconds is how late somebody wants everything to be applied.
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
	// Applier reports whether it was the applier's; else it was the receiver's.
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

// Brief is the fault without the server's words, which are many. Of these it has the table whose rows a change did not fit.
func (f ReplicationFault) Brief() string {
	_, where, _ := strings.Cut(f.Text, " event on table ")
	if table, _, found := strings.Cut(where, ";"); found {
		return fmt.Sprintf("error %d on table %s", f.Errno, table)
	}
	return fmt.Sprintf("error %d", f.Errno)
}

// Fault is the error at which the channel stopped, also when it was started again and is not known to have got past it; nil when
// there is none.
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

// Unconnected is why the receiver, which tries for ever, has no connection to the source; empty when it has one, or nothing has
// failed yet. The server's text counts the attempts before it says that.
func (r *Replication) Unconnected() string {
	if r == nil || !r.IORunning || r.Connected || r.IOErrno == 0 {
		return ""
	}
	for _, counted := range []string{" Message: ", " message: "} { // the latter in older words
		if _, cause, found := strings.Cut(r.IOError, counted); found {
			return cause
		}
	}
	return r.IOError
}

// errAccessDenied is of a receiver whose account the source does not let in.
const errAccessDenied = 1045

// Refused reports whether the source does not let this replica in.
func (r *Replication) Refused() bool { return r.Unconnected() != "" && r.IOErrno == errAccessDenied }

// Error numbers of a receiver whose source could not go on reading its binary logs: what the source sends, and what the
// receiver makes of it.
const (
	errSourceReading   = 1236
	errReceiverReading = 13114
)

// SourcePurged reports whether the receiver stopped because the source has purged binary logs that this replica needs: it
// never goes on from there. Only the text tells that from other reasons for the same number.
func (r *Replication) SourcePurged() bool {
	if r != nil && r.IOCause != "" {
		return !r.IORunning && r.IOCause == ReceiverPurged
	}
	return r != nil && !r.IORunning && (r.IOErrno == errSourceReading || r.IOErrno == errReceiverReading) && strings.Contains(r.IOError, "purged")
}

// Forked reports whether the receiver stopped because the source does not have this replica's last transaction.
func (r *Replication) Forked() bool { return r != nil && !r.IORunning && r.IOCause == ReceiverForked }

// errNoApplier is of a server that cannot make its applier ready: what it has recorded of its relay log is not there.
const errNoApplier = 13124

// RelayLogLost reports whether the server starts no applier until it forgets its relay log. Who is killed while forgetting it comes
// back so: the files go before their record does.
func (r *Replication) RelayLogLost() bool {
	return r != nil && !r.SQLRunning && r.SQLErrno == errNoApplier
}
