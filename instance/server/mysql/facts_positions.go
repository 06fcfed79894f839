package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/server/binlogindex"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// positions reads the results of a flavor with GTID positions, and what takes further queries there.
func (f *factReader) positions(ctx context.Context, results [][]map[string]string, semiSync protocol.SemiSync) (*protocol.MySQL, error) {
	if len(results) != 2 || len(results[0]) != 1 {
		return nil, fmt.Errorf("unexpected number of result sets: %d", len(results))
	}
	m, logged, err := positionGlobals(f.Dialect, results[0][0])
	if err != nil {
		return nil, err
	}
	if channel := defaultChannel(f.Dialect.Replication.Columns, results[1]); channel != nil {
		if m.Replication, err = f.positionChannel(channel, time.Now()); err != nil {
			return nil, err
		}
	}
	if m.SemiSync = semiSync; semiSync.SourceEnabled && semiSync.Clients > 0 {
		if m.SemiSync.Outsiders, err = f.externalDumps(ctx, semiSync.Clients); err != nil {
			return nil, err
		}
	}
	m.Purged = m.Executed
	if !logged.IsEmpty() {
		if m.Purged, err = f.purged(ctx); err != nil {
			return nil, fmt.Errorf("reading the start of the oldest binary log: %w", err)
		}
	}
	// Damaged grant tables must not make the instance unreadable: the last result stands.
	m.ReadOnlyBypassedBy = f.readOnlyAdmins.Get(ctx, cachedFor(grantsLast), f.queryReadOnlyAdmins)
	return m, nil
}

// positionGlobals also returns the position of the binary log.
func positionGlobals(d *flavor.Dialect, r map[string]string) (m *protocol.MySQL, logged gtid.Set, err error) {
	m = &protocol.MySQL{ServerUUID: r["uuid"]}
	if m.ServerUUID == "" {
		return nil, logged, errors.New("server_id is empty")
	}
	if m.ReadOnly, err = flavor.IsReadOnly(r["ro"]); err != nil {
		return nil, logged, fmt.Errorf("read_only: %w", err)
	}
	if m.Offline, err = flavor.IsOn(r["offline"]); err != nil {
		return nil, logged, fmt.Errorf("max_user_connections: %w", err)
	}
	if logged, err = d.ParseGTIDs(r["logged"]); err != nil {
		return nil, logged, fmt.Errorf("gtid_binlog_pos: %w", err)
	}
	applied, err := d.ParseGTIDs(r["applied"])
	if err != nil {
		return nil, logged, fmt.Errorf("gtid_slave_pos: %w", err)
	}
	m.SuperReadOnly, m.Executed, m.Replicated = m.ReadOnly, logged.Union(applied), applied
	return m, logged, nil
}

// unknownAge makes factBeats count from when it first saw the mark.
const unknownAge = "-1"

func (f *factReader) positionChannel(show map[string]string, now time.Time) (*protocol.Replication, error) {
	p, columns := f.Dialect.Facts.Positions, f.Dialect.Replication.Columns
	r, err := channelState(columns, show)
	if err != nil {
		return nil, err
	}
	if r.Received, err = f.Dialect.ParseGTIDs(show[p.Received]); err != nil {
		return nil, fmt.Errorf("the received position: %w", err)
	}
	r.Connected = show[columns.IORunning] == "Yes"
	r.IOCause = receiverCause(p, r)
	// The server has no time of the last event, only counters. A restart clears the source's id and keeps its file name. A
	// change of source does the opposite.
	age := unknownAge
	if r.SourceUUID == "0" || show[p.SourceFile] == "" {
		r.SourceUUID, age = "", flavor.Never
	}
	mark := strings.Join([]string{r.SourceUUID, show[p.SourceFile], show[p.SourceOffset], show[p.Heartbeats]}, " ")
	r.HeartbeatAgeMillis, err = f.beats.Age(age, mark, now)
	return r, err
}

func receiverCause(p *flavor.PositionSQL, r *protocol.Replication) protocol.ReceiverCause {
	says := func(phrase string) bool { return strings.Contains(r.IOError, phrase) }
	switch {
	case r.IOErrno != int(errno.SourceReading):
		return ""
	case slices.ContainsFunc(p.Purged, says):
		return protocol.ReceiverPurged
	case slices.ContainsFunc(p.Forked, says):
		return protocol.ReceiverForked
	}
	return ""
}

// externalDumps returns the external replicas if one of them acknowledges commits. The server only counts its semi-sync
// clients, so that shows as more of them than the Cluster has replicas connected.
func (f *factReader) externalDumps(ctx context.Context, clients int) ([]string, error) {
	results, err := sqlconn.NamedResults(ctx, f.DB, f.Dialect.Sessions.List)
	if err != nil {
		return nil, fmt.Errorf("listing the semi-sync replicas: %w", err)
	}
	var external []string
	for _, session := range results[0] {
		switch {
		case !strings.HasPrefix(session["Command"], "Binlog Dump"):
		case slices.Contains(f.KeepUsers, session["User"]):
			clients--
		default:
			host := session["Host"]
			if port := strings.LastIndex(host, ":"); port >= 0 {
				host = host[:port]
			}
			external = append(external, session["User"]+"@"+host)
		}
	}
	if clients <= 0 {
		return nil, nil
	}
	slices.Sort(external)
	return external, nil
}

// oldestLog is the oldest binary log and the position at which it starts.
type oldestLog struct {
	name  string
	start gtid.Set
}

// forever is the age of a value that only a later observation outdates.
const forever = time.Duration(1<<63 - 1)

// purged returns the position before the oldest binary log. Listing the files waits for commits, so it is repeated only
// when that file is gone.
func (f *factReader) purged(ctx context.Context) (gtid.Set, error) {
	// A failed listing is retried by the next call. Until then the last result stands, which is at most too early.
	oldest := f.oldestLog.Get(ctx, cachedFor(forever), f.queryOldestLog)
	if oldest.name == "" {
		return gtid.Set{}, nil
	}
	start, err := f.startOf(ctx, oldest.name)
	if !errors.Is(err, errNoSuchLog) {
		return start, err
	}
	oldest = f.oldestLog.Get(ctx, cachedFor(0), f.queryOldestLog)
	return oldest.start, nil
}

var errNoSuchLog = errors.New("the binary log does not exist")

func (f *factReader) startOf(ctx context.Context, file string) (gtid.Set, error) {
	var text sql.NullString
	if err := f.DB.QueryRowContext(ctx, f.Dialect.Facts.Positions.Before(file)).Scan(&text); err != nil {
		return gtid.Set{}, err
	}
	if !text.Valid {
		return gtid.Set{}, errNoSuchLog
	}
	return f.Dialect.ParseGTIDs(text.String)
}

// queryOldestLog returns the oldest file that exists. The server lists its files only if the index does not show that
// one, as after a user has deleted it.
func (f *factReader) queryOldestLog(ctx context.Context) (oldestLog, error) {
	if f.BinlogDir != "" {
		if files, _ := binlogindex.Read(f.BinlogDir); files.Len() > 0 {
			if start, err := f.startOf(ctx, files.Oldest()); !errors.Is(err, errNoSuchLog) {
				return oldestLog{name: files.Oldest(), start: start}, err
			}
		}
	}
	results, err := sqlconn.NamedResults(ctx, f.DB, f.Dialect.Facts.Positions.BinaryLogs)
	if err != nil {
		return oldestLog{}, err
	}
	for _, file := range results[0] {
		if start, err := f.startOf(ctx, file["Log_name"]); !errors.Is(err, errNoSuchLog) {
			return oldestLog{name: file["Log_name"], start: start}, err
		}
	}
	return oldestLog{}, errNoSuchLog
}

// grantsLast is how long the list of accounts that bypass read_only is reused.
const grantsLast = 5 * time.Second

func (f *factReader) queryReadOnlyAdmins(ctx context.Context) ([]string, error) {
	results, err := sqlconn.NamedResults(ctx, f.DB, f.Dialect.Facts.Positions.ReadOnlyAdmins)
	if err != nil {
		return nil, err
	}
	var accounts []string
	for _, r := range results[0] {
		accounts = append(accounts, r["account"])
	}
	return accounts, nil
}
