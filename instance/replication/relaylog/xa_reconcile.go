package relaylog

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// name is what makes an XID unique: the server ignores its format.
type name struct{ gtrid, bqual string }

func nameOf(x binlog.XID) name { return name{x.GTRID, x.BQual} }

// engine is what InnoDB has after crash recovery.
type engine struct {
	prepared map[name]bool
	// syncsLog is true if the binary log cannot have lost a step that InnoDB has run.
	syncsLog bool
	// lostLog is true if it is known to have lost some, because it ends before gtid_slave_pos.
	lostLog bool
}

// reconcileXA finishes the XA statements that a crash interrupted. The server must have started, and have admitted no
// client and started no replication since. It reads no transaction after a clean shutdown.
func reconcileXA(ctx context.Context, server *mysql.Server, logDir string, log logr.Logger) error {
	files, err := crashedFiles(logDir)
	if err != nil || len(files) == 0 {
		return err
	}
	session, release, err := mysql.LargeSession(ctx, server)
	if err != nil {
		return err
	}
	defer release()
	e, err := readEngine(ctx, session)
	if err != nil {
		return fmt.Errorf("listing the prepared transactions: %w", err)
	}
	if e.lostLog {
		return nil
	}
	steps, err := unfinished(files, e.prepared)
	if err != nil {
		return fmt.Errorf("reading the binary log: %w", err)
	}
	for _, s := range steps {
		log.Info("finishing an XA statement that the crash interrupted", "statement", s.statement(), "gtid", s.String())
		switch err := s.finish(ctx, session); {
		case err != nil && !e.syncsLog && sqlconn.Errno(err) != 0:
			log.Error(err, "the binary log may have lost the end of this transaction, because sync_binlog is not 1", "gtid", s.String())
		case err != nil:
			return fmt.Errorf("repeating %s of transaction %s: %w", s.statement(), s, err)
		}
	}
	return nil
}

func readEngine(ctx context.Context, session *sql.Conn) (engine, error) {
	e := engine{prepared: map[name]bool{}}
	var loggedText, appliedText string
	row := session.QueryRowContext(ctx, "SELECT @@global.gtid_binlog_pos, @@global.gtid_slave_pos, @@global.sync_binlog = 1")
	if err := row.Scan(&loggedText, &appliedText, &e.syncsLog); err != nil {
		return e, err
	}
	logged, loggedErr := gtid.ParseMariaDB(loggedText)
	applied, appliedErr := gtid.ParseMariaDB(appliedText)
	if err := errors.Join(loggedErr, appliedErr); err != nil {
		return e, err
	}
	e.lostLog = !e.syncsLog && !logged.Contains(applied)
	return e, sqlconn.Each(ctx, session, "XA RECOVER", func(rows *sql.Rows) error {
		var format, gtrid, bqual int
		var data string
		if err := rows.Scan(&format, &gtrid, &bqual, &data); err != nil {
			return err
		}
		if len(data) != gtrid+bqual {
			return fmt.Errorf("the XID %q does not have %d bytes", data, gtrid+bqual)
		}
		e.prepared[name{data[:gtrid], data[gtrid:]}] = true
		return nil
	})
}

// unfinished returns the steps that are in the files and that InnoDB lacks, in the order of the log. gtid_slave_pos is
// no guide: a parallel applier records later transactions while InnoDB still runs an earlier step.
func unfinished(files []logFile, prepared map[name]bool) ([]step, error) {
	missing := map[name]step{}
	for _, file := range files {
		err := eachStep(file, func(s step) {
			id := nameOf(s.XID)
			if done := prepared[id] == (s.XA == binlog.XAPrepare); done {
				delete(missing, id)
			} else {
				missing[id] = s
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return slices.SortedFunc(maps.Values(missing), func(a, b step) int { return cmp.Compare(a.Sequence, b.Sequence) }), nil
}
