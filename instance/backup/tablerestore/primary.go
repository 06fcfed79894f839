package tablerestore

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// needsKey are the errors for a table without a primary key, from innodb_force_primary_key, a group and sql_require_primary_key.
var needsKey = []uint16{
	errno.RequiresPrimaryKey, errno.RefusedByGroup, errno.TableWithoutPrimaryKey,
}

// interruptions are the errors of a shutdown, a failed commit, a read-only server, a killed statement or session, and a
// transaction that a group rolled back.
var interruptions = []uint16{
	errno.ServerShutdown, errno.DuringCommit, errno.OptionPrevents, errno.Interrupted, errno.ReadOnlyMode,
	errno.ConnectionKilled, errno.ReplicationHook, errno.RolledBackAtCommit,
}

// errPrimaryLost ends an attempt that can continue on the next primary.
var errPrimaryLost = errors.New("the primary was lost")

// primary is one attempt: a session on the server that is writable.
type primary struct {
	*restorer
	*dump.Writer
	db       *sql.DB
	replicas *replicas
}

func (p *primary) close() {
	p.Close()
	_ = p.db.Close()
	p.replicas.close()
}

func (p *primary) checkWritable(ctx context.Context) error {
	rows, err := p.Rows(ctx, "SELECT @@global.read_only")
	if err != nil {
		return err
	}
	if readOnly, _ := flavor.IsReadOnly(rows[0][0]); readOnly { // also for an unknown value
		return errors.New("it is read-only")
	}
	return nil
}

// interrupted reports whether an error came from the loss of the session or of the server's role, and not from the statement.
func (p *primary) interrupted(ctx context.Context, err error) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return sqlconn.HasErrno(err, interruptions...) || p.checkWritable(ctx) != nil
}

// classify gives the error of an attempt its cause and its remedy.
func (p *primary) classify(ctx context.Context, err error) error {
	switch number := sqlconn.Errno(err); {
	case protocol.CauseOf(err) != protocol.CauseOther, errors.Is(err, errNeedsData), errors.Is(err, errSchemaChanged):
		return err
	case p.interrupted(ctx, err):
		return fmt.Errorf("%w: %w", errPrimaryLost, err)
	case errors.Is(err, dump.ErrRowsDiffer):
		return protocol.Failf(protocol.CauseChecksumMismatch, "%v. SQL cannot reproduce a stored generated column that depends on session settings; %s",
			err, useRecovery)
	case number == errno.TableExists:
		return protocol.Failf(protocol.CauseTableExists, "%v; it was created during the restore: set into or replace", err)
	case errors.Is(err, schema.ErrDefinitionChanged):
		return protocol.Failf(protocol.CauseTableUnsupported, "%v; leave the table out, or %s", err, useRecovery)
	case errors.Is(err, dump.ErrNotStrict):
		return protocol.Failf(protocol.CauseTableUnsupported,
			`%v. The replicas would refuse it too; set spec.mysql.parameters.innodb_strict_mode to "OFF", or %s`, err, useRecovery)
	case slices.Contains(needsKey, number):
		return protocol.Failf(protocol.CauseTableUnsupported, "%v. This Cluster needs a primary key in every table; leave the table out, or %s",
			err, useRecovery)
	}
	return protocol.Failf(protocol.CauseLoadFailed, "%v; fix that and create the Restore again, or %s", err, useRecovery)
}

// takeOver ends the sessions of earlier attempts, whose last statement may still run, and waits until they are gone.
func (p *primary) takeOver(ctx context.Context) error {
	own, err := p.Rows(ctx, "SELECT CONNECTION_ID()")
	if err != nil {
		return fmt.Errorf("reading the session's ID: %w", err)
	}
	// On MySQL 9.7, the table in information_schema fails while a statement has a 4-byte character or a binary string.
	rows, err := p.Rows(ctx, "SHOW PROCESSLIST")
	if err != nil {
		return fmt.Errorf("listing the sessions of earlier attempts: %w", err)
	}
	for _, r := range rows {
		id, err := strconv.ParseUint(r[0], 10, 64)
		if err != nil || r[0] == own[0][0] || r[1] != p.job.Cluster.User {
			continue
		}
		if err := p.Exec(ctx, p.Dialect().Sessions.KillSoftly(id)); err != nil && sqlconn.Errno(err) != errno.UnknownThread {
			return fmt.Errorf("ending a session of an earlier attempt: %w", err)
		}
	}
	for end := time.Now().Add(p.patience.lock); ; {
		if rows, err = p.Rows(ctx, "SELECT GET_LOCK("+flavor.Quote(p.job.StagingDatabase(0))+", 1)"); err != nil {
			return err
		}
		if rows[0][0] == "1" {
			return p.foldNames(ctx)
		}
		if time.Now().After(end) {
			return protocol.Failf(protocol.CauseTableLocked, "a killed session of %s has not ended for %s; check the primary's process list and its replicas",
				p.job.Cluster.User, p.patience.lock)
		}
		p.progress.Start(protocol.StepWaiting+": a statement of an earlier attempt is still running", 0)
	}
}

// foldNames spells the selection as a server with lower_case_table_names does.
func (p *primary) foldNames(ctx context.Context) error {
	rows, err := p.Rows(ctx, "SELECT @@global.lower_case_table_names")
	if err != nil || rows[0][0] == "0" {
		return err
	}
	j := &p.job
	j.Into, j.Databases, j.Tables = strings.ToLower(j.Into), slices.Clone(j.Databases), slices.Clone(j.Tables)
	for i, name := range j.Databases {
		j.Databases[i] = strings.ToLower(name)
	}
	for i, t := range j.Tables {
		j.Tables[i] = protocol.TableName{Database: strings.ToLower(t.Database), Name: strings.ToLower(t.Name)}
	}
	return nil
}

// write runs statements in order, each with patiently.
func (p *primary) write(ctx context.Context, statements ...string) error {
	for _, statement := range statements {
		if err := p.patiently(ctx, statement, func() error { return p.Exec(ctx, statement) }); err != nil {
			return err
		}
	}
	return nil
}

// patiently repeats a statement that could not get its locks. Between the attempts the application is not blocked.
func (p *primary) patiently(ctx context.Context, what string, run func() error) error {
	for end := time.Now().Add(p.patience.lock); ; {
		err := run()
		if err == nil {
			if p.afterWrite != nil {
				p.afterWrite(what)
			}
			return nil
		}
		if n := sqlconn.Errno(err); n != errno.LockWaitTimeout && n != errno.Deadlock {
			return fmt.Errorf("%.200s: %w", what, err)
		}
		if time.Now().After(end) {
			return protocol.Failf(protocol.CauseTableLocked, "%.300s got no lock for %s; end the long transactions and queries on these tables "+
				"and on those that their foreign keys name, or pause the writes to them, and create the Restore again", what, p.patience.lock)
		}
		p.progress.Start(fmt.Sprintf("%s: another session holds a lock that blocks %.100s", protocol.StepWaiting, what), 0)
		if !clock.Sleep(ctx, p.patience.lockPause) {
			return err
		}
	}
}
