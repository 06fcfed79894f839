package replicacluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

const (
	// skipBound is how long one Start goes on skipping. skipWatch is how long it waits for the next failure.
	skipBound = 3 * time.Second
	skipWatch = 300 * time.Millisecond
)

// lastingErrors recur at every attempt, unlike a timeout, a full disk or a damaged relay log.
var lastingErrors = []uint16{
	// Syntax, a privilege or an authentication plugin that only the source has.
	errno.Syntax, errno.IllegalGrant, errno.GrantSyntax, errno.WrongUsage, errno.IllegalPrivilege,
	errno.PrivilegeNotRegistered, errno.PluginNotLoaded,
	// An account, a role or a grant is missing, exists or is in use.
	errno.NoSuchUser, errno.NoSuchGrant, errno.NoSuchTableGrant, errno.DropUser, errno.RevokeGrants,
	errno.AccountOperation, errno.NoSuchRoutineGrant, errno.GrantCreatesUser, errno.NoSuchDefiner, errno.InvalidRole,
	errno.CannotGrantRole, errno.CannotRevokeRole, errno.UnknownAuthID, errno.RoleNotGranted, errno.MandatoryRole,
	errno.GrantAs, errno.PartiallyRevoked, errno.AccountIsDefiner,
	// This server's rules for passwords and factors.
	errno.PasswordHashLength, errno.SetPasswordPlugin, errno.InvalidPassword, errno.PasswordFormat,
	errno.PasswordHistory, errno.SecondPasswordEmpty, errno.RetainOnPluginChange, errno.RetainWithEmptyPassword,
	errno.NoSuchFactor, errno.AuthenticationPolicy, errno.FactorRegistration,
	// A table, a column, a row or a program is missing, exists or differs.
	errno.FileNotFound, errno.RowNotFound, errno.TableExists, errno.BadTable, errno.UnknownColumn,
	errno.DuplicateColumn, errno.DuplicateIndex, errno.DuplicateEntry, errno.CannotDropColumnOrKey, errno.ColumnCount,
	errno.NoSuchTable, errno.UnknownEngine, errno.RoutineExists, errno.NoSuchRoutine,
	errno.TriggerExists, errno.NoSuchTrigger, errno.UnsafeRoutine, errno.EventExists, errno.UnknownEvent,
	errno.ColumnConversion, errno.ReservedTablespace, errno.UnknownView, errno.ApplierConversion,
}

// Start implements Feed. It first skips the transaction at which the applier has stopped, if that changes only accounts
// or what a provider keeps in the schema mysql. Such failures come in series, as CREATE USER and its grants do.
// It does not skip a statement that restricts an existing account until the user accepts that.
func (c *Connection) Start(ctx context.Context, o StartOptions) error {
	if err := c.filterAbsentTables(ctx); err != nil {
		c.o.Log.Error(err, "cannot list the source's tables in the schema mysql")
	}
	for end := c.o.Clock.Now() + skipBound; ; {
		skipped := false
		// A relay log that is to be discarded has transactions that the source has lost.
		if !o.Discard {
			var err error
			if skipped, err = c.skipFailed(ctx); err != nil {
				c.o.Log.Error(err, "cannot skip the source's failed transaction")
			}
		}
		if err := c.start(ctx, o); err != nil || !skipped || c.o.Clock.Now() >= end || !c.failsSoon(ctx) {
			return err
		}
	}
}

func (c *Connection) failsSoon(ctx context.Context) bool {
	for end := c.o.Clock.Now() + skipWatch; c.o.Clock.Now() < end && clock.Sleep(ctx, stepPoll); {
		if s, _ := c.status(ctx); s != nil && !s.Applying {
			return true
		}
	}
	return false
}

// skipFailed reports whether the applier can get further than before.
func (c *Connection) skipFailed(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, mysql.DefaultTimeout)
	defer cancel()
	var unaccepted *protocol.SourceProblem
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.unaccepted = unaccepted
	}()
	s, err := c.status(ctx)
	if s == nil || s.Applying || s.applier.errno == 0 {
		return false, err
	}
	if err := c.checkOwnWrites(ctx); err != nil {
		return false, err
	}
	t, err := c.findFailed(ctx, s)
	if err != nil || !slices.Contains(lastingErrors, t.errno) {
		return false, err
	}
	if len(t.Tables) == 0 && !t.Skippable() {
		return false, nil
	}
	if unaccepted, err = c.leavesAccess(ctx, t); unaccepted != nil || err != nil {
		return false, err
	}
	if err := c.noteLeftOut(ctx, t.describe()); err != nil {
		return false, err
	}
	switch mariaDB := c.sql.d.IsMariaDB(); {
	case !mariaDB && c.ignore(t.Tables):
	case t.Skippable():
		err = c.commitInstead(ctx, t)
	case mariaDB:
		err = c.applyFiltered(ctx, t)
	default:
		return false, nil
	}
	return err == nil, err
}

// leavesAccess returns a problem if skipping a transaction would leave an account of this server with access that the
// source has taken away, unless the user has accepted that.
func (c *Connection) leavesAccess(ctx context.Context, t failedTransaction) (*protocol.SourceProblem, error) {
	accepted := c.o.Skip != nil && c.o.Skip() == t.id.String()
	if len(t.Restricts) == 0 || accepted {
		return nil, nil
	}
	accounts, err := mysql.NamedRows(ctx, c.o.Server, "SELECT User AS name, Host AS host FROM mysql.user")
	if err != nil {
		return nil, fmt.Errorf("listing the accounts: %w", err)
	}
	exists := func(a hosted.Account) bool {
		return slices.ContainsFunc(accounts, func(row map[string]string) bool { return a.MayBe(row["name"], row["host"]) })
	}
	if !slices.ContainsFunc(t.Restricts, exists) {
		return nil, nil
	}
	return problem(api.ReasonSourceReplicationFailed, "Replication stopped, because this statement failed with error %d: %.300s. Without it, the account "+
		"keeps its access here. To skip it, annotate the Cluster with %s=%s, and correct the account after the promotion.",
		t.errno, t.Statement, api.AnnotationSkipTransaction, t.id), nil
}

// applyFiltered applies the user's rows of a MariaDB transaction that also has a provider's. The filter cannot stay,
// because MariaDB does not log a transaction that is filtered entirely.
func (c *Connection) applyFiltered(ctx context.Context, t failedTransaction) (err error) {
	if slices.ContainsFunc(t.Tables, func(name string) bool { return strings.Contains(name, ",") }) {
		return fmt.Errorf("a filter cannot name the tables %q", t.Tables)
	}
	if err := c.Stop(ctx); err != nil {
		return err
	}
	const set = "SET GLOBAL " + ChannelName + ".replicate_ignore_table = "
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), mysql.DefaultTimeout)
		defer cancel()
		err = errors.Join(err, c.run(ctx, set+"''"))
	}()
	if err := c.run(ctx, set+flavor.Quote("mysql."+strings.Join(t.Tables, ",mysql."))); err != nil {
		return err
	}
	return c.RunTo(ctx, t.id)
}

// describe leaves out the server's message, which can quote a password.
func (t *failedTransaction) describe() string {
	if t.Statement == "" {
		return describeIgnored(t.Objects)
	}
	cause := fmt.Sprintf("error %d", t.errno)
	if t.errno == errno.PluginNotLoaded {
		cause = "this server lacks its authentication plugin"
	}
	return fmt.Sprintf("Not applied (%s), so check the account after the promotion: %.300s", cause, t.Statement)
}

// commitInstead logs a transaction without effect under the GTID and the time of t. So the replicas, a later primary and
// the archive have no gap, and never see t.
func (c *Connection) commitInstead(ctx context.Context, t failedTransaction) error {
	if done, err := c.executed(ctx, t.id); done || err != nil {
		return err
	}
	list := flavor.EmptyTransaction(t.id, t.committed)
	if c.sql.d.IsMariaDB() {
		// MariaDB logs no empty transaction.
		id := strings.Split(t.id.String(), "-")
		list = []string{
			fmt.Sprintf("SET SESSION timestamp = %d, gtid_domain_id = %s, server_id = %s", t.committed.Unix(), id[0], id[1]),
			"SET SESSION gtid_seq_no = " + id[2], "FLUSH QUERY CACHE",
		}
	}
	session, err := mysql.Session(ctx, c.o.Server)
	if err != nil {
		return err
	}
	defer sqlconn.Discard(session)
	for _, statement := range slices.Insert(list, 0, "SET SESSION sql_log_bin = ON") {
		if _, err := session.ExecContext(ctx, statement); err != nil {
			return fmt.Errorf("committing an empty transaction as %s: %w", t.id, err)
		}
	}
	return nil
}
