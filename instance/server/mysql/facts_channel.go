package mysql

import (
	"fmt"
	"strconv"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/redact"
)

// defaultChannel returns the row of the default channel, the only one that the operator manages, or nil if it is not
// configured.
func defaultChannel(columns flavor.ReplicaColumns, list []map[string]string) map[string]string {
	for _, r := range list {
		if r[columns.Channel] == "" && r[columns.SourceHost] != "" {
			return r
		}
	}
	return nil
}

// channelState reads the columns of the replica status that all flavors have.
func channelState(columns flavor.ReplicaColumns, show map[string]string) (*protocol.Replication, error) {
	r := &protocol.Replication{
		SourceHost: show[columns.SourceHost],
		SourceUUID: show[columns.SourceUUID],
		IOError:    show[columns.IOError],
		SQLError:   redact.Passwords(show[columns.SQLError]),
	}
	var err error
	if r.IORunning, err = factRuns(show[columns.IORunning]); err != nil {
		return nil, fmt.Errorf("the receiver: %w", err)
	}
	if r.SQLRunning, err = factRuns(show[columns.SQLRunning]); err != nil {
		return nil, fmt.Errorf("the applier: %w", err)
	}
	if r.IOErrno, err = strconv.Atoi(show[columns.IOErrno]); err != nil {
		return nil, fmt.Errorf("the receiver's error number: %w", err)
	}
	if !r.IORunning && retriedByReceiver(r.IOErrno) {
		// A statement stopped the receiver while it was reconnecting. That is no fault, and must not delay its next start.
		r.IOErrno, r.IOError = 0, ""
	}
	if r.SQLErrno, err = strconv.Atoi(show[columns.SQLErrno]); err != nil {
		return nil, fmt.Errorf("the applier's error number: %w", err)
	}
	if r.DelaySeconds, err = strconv.Atoi(show[columns.Delay]); err != nil {
		return nil, fmt.Errorf("the applier's delay: %w", err)
	}
	if text, known := show[columns.SecondsBehind]; known {
		seconds, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("the replication lag: %w", err)
		}
		r.SecondsBehind = &seconds
	}
	return r, nil
}

// retriedByReceiver reports whether an error is that of a failed or lost connection, which a receiver retries forever.
func retriedByReceiver(number int) bool {
	client := number >= int(errno.FirstClient) && number <= int(errno.LastClient)
	network := number >= int(errno.NetRead) && number <= int(errno.NetWriteTimeout)
	return client || network || number == int(errno.TooManyConnections) || number == int(errno.ServerShutdown) || number == int(errno.AccessDenied)
}

// factRuns parses whether a replication thread is running. A receiver that is still connecting counts as running.
func factRuns(text string) (bool, error) {
	switch text {
	case "Yes", "Connecting", "Preparing":
		return true, nil
	case "No":
		return false, nil
	}
	return false, fmt.Errorf("unknown thread state %.40q", text)
}
