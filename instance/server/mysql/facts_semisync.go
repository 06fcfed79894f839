package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// The variables that decide whether a commit is durable when it returns, and a relay log event when it is acknowledged.
const (
	SyncBinlog   = "sync_binlog"
	FlushLog     = "innodb_flush_log_at_trx_commit"
	SyncRelayLog = "sync_relay_log"
)

// semiSyncFacts parses the server's semi-sync state. Without the plugin its variables are missing, and the numbers are 0.
func semiSyncFacts(d *flavor.Dialect, n flavor.SemiSync, variables, status []map[string]string) (protocol.SemiSync, error) {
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
	total := func(name string) uint64 { return uint64(max(count(name), 0)) } // #nosec G115 -- not negative
	missing := func(name string) bool {
		_, known := v[strings.ToLower(name)]
		return !known
	}
	waitFor := 1 // unless the server has a variable for it
	if n.WaitForReplicaCount != "" {
		waitFor = count(n.WaitForReplicaCount)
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
		WaitFor:        waitFor,
		Waiting:        count(n.StatusWaiting),
		TimeoutMillis:  int64(count(n.SourceTimeout)),
		Done:           factsRead(d, on(n.StatusSource), total(n.StatusYes), total(n.StatusNo)),
		Lapses:         total(n.StatusOff),

		CommitsUnsynced:     unsynced(SyncBinlog) || unsynced(FlushLog),
		RelayLogUnsynced:    unsynced(SyncRelayLog),
		RelayLogNeverSynced: v[SyncRelayLog] == "0",
	}, unread
}

// factsRead returns protocol.SemiSync.Done. A wait that a kill has ended is no sign that replicas acknowledge.
func factsRead(d *flavor.Dialect, active bool, acknowledged, unacknowledged uint64) uint64 {
	if d.KillEndsAckWait && active {
		return acknowledged
	}
	return acknowledged + unacknowledged
}

// externalAckers returns the external replicas that acknowledge commits. They are not instances, and replicate with
// their own account. A commit that only such a replica has acknowledged may be lost with the primary.
func (f *factReader) externalAckers(ctx context.Context) (all []string, err error) {
	err = sqlconn.Each(ctx, f.DB, f.Dialect.Replication.Acknowledgers, func(rows *sql.Rows) error {
		var user, host string
		if err := rows.Scan(&user, &host); err != nil {
			return err
		}
		if !slices.Contains(f.KeepUsers, user) {
			all = append(all, user+"@"+host)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("listing the semi-sync replicas: %w", err)
	}
	slices.Sort(all)
	return all, nil
}
