package mysql

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/redact"
)

var (
	ownedSource = regexp.MustCompile(`[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`)
	ownerThread = regexp.MustCompile(`#\d+`)
)

// parseOwned parses gtid_owned. A thread ID follows each number, and nothing separates it from the next UUID.
func parseOwned(text string) (gtid.Set, error) {
	return gtid.Parse(ownerThread.ReplaceAllString(ownedSource.ReplaceAllString(text, ",$0"), ""))
}

// sets reads the results of a flavor with GTID sets.
func (f *factReader) sets(results [][]map[string]string) (*protocol.MySQL, error) {
	if len(results) != 3 || len(results[0]) != 1 {
		return nil, fmt.Errorf("unexpected number of result sets: %d", len(results))
	}
	m, err := globalFacts(f.Dialect, results[0][0])
	if err != nil {
		return nil, err
	}
	if !m.ReadOnly { // super_read_only already shows ON while a step-down waits for these commits
		if m.Committing, err = parseOwned(results[0][0]["owned"]); err != nil {
			return nil, fmt.Errorf("gtid_owned: %w", err)
		}
	}
	channel := defaultChannel(f.Dialect.Replication.Columns, results[2])
	switch {
	case channel == nil:
		return m, nil
	case len(results[1]) != 1:
		return nil, errors.New("the replication channel appeared while it was read")
	}
	m.Replication, err = f.replication(channel, results[1][0])
	return m, err
}

func (f *factReader) replication(show, status map[string]string) (*protocol.Replication, error) {
	r, err := channelState(f.Dialect.Replication.Columns, show)
	if err != nil {
		return nil, err
	}
	if r.Received, err = f.Dialect.ParseGTIDs(status["received"]); err != nil {
		return nil, fmt.Errorf("the received set: %w", err)
	}
	r.Connected, r.Queueing = status["state"] == "ON", status["queueing"] == "1"
	r.HeartbeatAgeMillis, err = f.beats.Age(status["age"], status["beats"]+" "+status["queued"], time.Now())
	return r, err
}

// globalFacts parses the global variables. An unexpected value is an error, so that the server is never mistaken for
// writable, or for being in any other state.
func globalFacts(d *flavor.Dialect, r map[string]string) (*protocol.MySQL, error) {
	m := &protocol.MySQL{ServerUUID: r["uuid"]}
	if m.ServerUUID == "" {
		return nil, errors.New("server_uuid is empty")
	}
	var err error
	if m.ReadOnly, err = flavor.IsReadOnly(r["ro"]); err != nil {
		return nil, fmt.Errorf("read_only: %w", err)
	}
	if m.SuperReadOnly, err = flavor.IsOn(r["sro"]); err != nil {
		return nil, fmt.Errorf("super_read_only: %w", err)
	}
	if m.Offline, err = flavor.IsOn(r["offline"]); err != nil {
		return nil, fmt.Errorf("offline_mode: %w", err)
	}
	if m.Executed, err = d.ParseGTIDs(r["executed"]); err != nil {
		return nil, fmt.Errorf("gtid_executed: %w", err)
	}
	if m.Purged, err = d.ParseGTIDs(r["purged"]); err != nil {
		return nil, fmt.Errorf("gtid_purged: %w", err)
	}
	return m, nil
}

// workersError returns the error that stopped the applier. It reads the worker's error, because the coordinator only
// reports that there was one. It is empty if no worker has an error, or the query fails.
func (f *factReader) workersError(ctx context.Context) (text string) {
	err := f.DB.QueryRowContext(ctx, f.Dialect.Replication.WorkerError).Scan(&text)
	if err != nil {
		return ""
	}
	return redact.Passwords(text)
}
