package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/protocol"
)

// Read reads all facts, in one round trip, and in another who acknowledges besides the instances, where commits wait for that. A GTID
// set that cannot be parsed is an error. The stamps of the heartbeat are in none of the sets.
func (s *Server) Read(ctx context.Context) (*protocol.MySQL, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	if err := s.ordered.killUnanswered(ctx); err != nil {
		return nil, err
	}
	server, err := s.detect(ctx)
	if err != nil {
		return nil, err
	}
	n := server.SemiSync
	names := []string{n.SourceEnabled, n.ReplicaEnabled, n.WaitForReplicaCount, n.SourceTimeout, syncBinlog, flushLog, syncRelayLog}
	m, err := withVariables(s.d, n, names, func(variables string) (*protocol.MySQL, error) {
		rows, err := s.reader.QueryContext(ctx, s.d.Facts.Read+"; "+variables+"; "+s.d.Facts.SemiSyncStatus)
		if err != nil {
			return nil, err
		}
		defer rows.Close()
		return s.facts.readAll(rows, n)
	})
	if err != nil {
		return nil, fmt.Errorf("reading the server state: %w", err)
	}
	s.heartbeat.split(m)
	if m.SemiSync.SourceEnabled {
		if m.SemiSync.Outsiders, err = s.facts.outsiders(ctx); err != nil {
			return nil, err
		}
	}
	if r := m.Replication; r != nil && r.SQLErrno != 0 {
		r.SQLError = cmp.Or(s.facts.workersError(ctx), r.SQLError)
	}
	return m, nil
}

// factsReader turns the server's result sets into facts.
type factsReader struct {
	d  *flavor.Dialect
	db *sql.DB
	// keepUsers are the accounts of the Cluster's own replicas.
	keepUsers []string
	beats     beats
}

// workersError is what the applier stopped at, from the worker that met it: the coordinator only says that there was
// something. Empty where no worker has an error, or it cannot be read.
func (f *factsReader) workersError(ctx context.Context) (text string) {
	err := f.db.QueryRowContext(ctx, f.d.Replication.WorkerError).Scan(&text)
	if err != nil {
		return ""
	}
	return text
}

func (f *factsReader) readAll(rows *sql.Rows, names flavor.SemiSync) (*protocol.MySQL, error) {
	results, err := collect(rows)
	if err != nil {
		return nil, err
	}
	if len(results) != 5 || len(results[0]) != 1 {
		return nil, fmt.Errorf("unexpected number of result sets: %d", len(results))
	}
	m, err := globals(f.d, results[0][0])
	if err != nil {
		return nil, err
	}
	channel := defaultChannel(f.d.Replication.Columns, results[2])
	if channel != nil && len(results[1]) == 1 {
		if m.Replication, err = f.replication(channel, results[1][0]); err != nil {
			return nil, err
		}
	} else if channel != nil {
		return nil, errors.New("the replication channel appeared while it was read")
	}
	if m.SemiSync, err = semiSync(names, results[3], results[4]); err != nil {
		return nil, err
	}
	return m, nil
}

// collect reads several results, each a list of rows.
func collect(rows *sql.Rows) ([][]map[string]string, error) {
	var out [][]map[string]string
	for {
		var list []map[string]string
		for rows.Next() {
			r, err := row(rows)
			if err != nil {
				return nil, err
			}
			list = append(list, r)
		}
		if err := rows.Err(); err != nil {
			return nil, err
		}
		out = append(out, list)
		if !rows.NextResultSet() {
			return out, rows.Err()
		}
	}
}

// globals is an error where the server says something that is not understood: it is not to be taken for writable, or for
// something else that it is not.
func globals(d *flavor.Dialect, r map[string]string) (*protocol.MySQL, error) {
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

// defaultChannel is the row of the one channel that is ours, nil when none is configured.
func defaultChannel(columns flavor.ReplicaColumns, list []map[string]string) map[string]string {
	for _, r := range list {
		if r[columns.Channel] == "" && r[columns.SourceHost] != "" {
			return r
		}
	}
	return nil
}

func (f *factsReader) replication(show, status map[string]string) (*protocol.Replication, error) {
	columns := f.d.Replication.Columns
	r := &protocol.Replication{
		SourceHost: show[columns.SourceHost],
		SourceUUID: show[columns.SourceUUID],
		Connected:  status["state"] == "ON",
		IOError:    show[columns.IOError],
		SQLError:   show[columns.SQLError],
	}
	var err error
	if r.IORunning, err = runs(show[columns.IORunning]); err != nil {
		return nil, fmt.Errorf("the receiver: %w", err)
	}
	if r.SQLRunning, err = runs(show[columns.SQLRunning]); err != nil {
		return nil, fmt.Errorf("the applier: %w", err)
	}
	if r.Received, err = f.d.ParseGTIDs(status["received"]); err != nil {
		return nil, fmt.Errorf("the received set: %w", err)
	}
	if r.IOErrno, err = strconv.Atoi(show[columns.IOErrno]); err != nil {
		return nil, fmt.Errorf("the receiver's error number: %w", err)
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
	r.Queueing = status["queueing"] == "1"
	r.HeartbeatAgeMillis, err = f.beats.age(status["age"], status["beats"]+" "+status["queued"], time.Now())
	return r, err
}

// runs reads whether a thread of a replica runs. A receiver that tries to connect does.
func runs(text string) (bool, error) {
	switch text {
	case "Yes", "Connecting":
		return true, nil
	case "No":
		return false, nil
	}
	return false, fmt.Errorf("unknown thread state %.40q", text)
}

// semiSync reads what the server has of it: without a plugin its variables are not there, and its numbers 0.
func semiSync(n flavor.SemiSync, variables, status []map[string]string) (protocol.SemiSync, error) {
	v := map[string]string{}
	for _, list := range [][]map[string]string{variables, status} {
		for _, r := range list {
			v[strings.ToLower(r["Variable_name"])] = r["Value"]
		}
	}
	on := func(name string) bool { return v[strings.ToLower(name)] == "ON" }
	var unread error
	count := func(name string) int {
		text, known := v[strings.ToLower(name)]
		if !known {
			return 0
		}
		i, err := strconv.Atoi(text)
		if err != nil {
			unread = errors.Join(unread, fmt.Errorf("%s: %w", name, err))
		}
		return i
	}
	missing := func(name string) bool {
		_, known := v[strings.ToLower(name)]
		return !known
	}
	unsynced := func(name string) bool { return !missing(name) && v[name] != "1" }
	return protocol.SemiSync{
		SourceEnabled:  on(n.SourceEnabled),
		ReplicaEnabled: on(n.ReplicaEnabled),
		SourceMissing:  missing(n.SourceEnabled),
		ReplicaMissing: missing(n.ReplicaEnabled),
		SourceActive:   on(n.StatusSource),
		ReplicaActive:  on(n.StatusReplica),
		Clients:        count(n.StatusClients),
		WaitFor:        count(n.WaitForReplicaCount),
		Waiting:        count(n.StatusWaiting),
		TimeoutMillis:  int64(count(n.SourceTimeout)),
		Done:           uint64(max(count(n.StatusYes)+count(n.StatusNo), 0)), // #nosec G115 -- not negative
		Lapses:         uint64(max(count(n.StatusOff), 0)),                   // #nosec G115 -- not negative

		CommitsUnsynced:  unsynced(syncBinlog) || unsynced(flushLog),
		RelayLogUnsynced: unsynced(syncRelayLog),
	}, unread
}
