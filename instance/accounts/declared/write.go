package declared

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/accounts/plan"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// transient are the errors for a server that shuts down, a lock wait timeout, a deadlock, a killed query or session,
// and a commit that a replication group refused or rolled back.
var transient = []uint16{
	errno.ServerShutdown, errno.LockWaitTimeout, errno.Deadlock, errno.Interrupted, errno.ConnectionKilled,
	errno.ReplicationHook, errno.RolledBackAtCommit,
}

// classify adds ErrBusy to every error except the server's verdict on a statement.
func classify(err error) error {
	number := sqlconn.Errno(err)
	if err == nil || errors.Is(err, ErrBusy) || number != 0 && !slices.Contains(transient, number) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrBusy, err)
}

// write runs steps in one session, and returns the changes of those that completed.
func (a *Applier) write(ctx context.Context, generation int64, steps []plan.Step) (changes []string, err error) {
	if err := a.mayWrite(generation); err != nil {
		return nil, err
	}
	preamble, err := a.prepare(ctx)
	if err != nil {
		return nil, err
	}
	detached := context.WithoutCancel(ctx)
	err = mysql.WriteLogged(detached, a.o.Server, steps[0].Long, func(exec func(string) error) error {
		// If semi-sync is off now, it stays off until a short write has ended.
		m, err := a.o.Server.Read(detached)
		if err != nil {
			return err
		}
		if m.SemiSync.SourceEnabled {
			preamble = append(preamble, a.d.Probe)
		}
		// A long step is no account statement, and without semi-sync none waits for a login. A slow server is then only busy.
		mayDeadlock := m.SemiSync.SourceEnabled && !steps[0].Long
		run := func(statements []string) error {
			for _, statement := range statements {
				if err := a.mayWrite(generation); err != nil {
					return err
				}
				if err := a.guarded(detached, mayDeadlock, func() error { return exec(statement) }); err != nil {
					return err
				}
			}
			return nil
		}
		if err := run(preamble); err != nil {
			return err
		}
		changes, err = runSteps(steps, run)
		return err
	})
	return changes, classify(err)
}

// runSteps stops at the first error, and returns the changes of the steps before it.
func runSteps(steps []plan.Step, run func(statements []string) error) (changes []string, err error) {
	for _, s := range steps {
		err := run(s.SQL)
		if mysql.MissingTable(err) && s.IfNoTable != nil {
			err = run(s.IfNoTable)
		}
		if err != nil {
			return changes, fmt.Errorf("step %q: %w", s.Change, err)
		}
		changes = append(changes, s.Change)
	}
	return changes, nil
}

// prepare gives the writer its privileges, and returns the statements that precede a change.
func (a *Applier) prepare(ctx context.Context) ([]string, error) {
	m, err := a.o.Server.Read(ctx)
	if err != nil {
		return nil, classify(err)
	}
	if !m.SemiSync.CanAcknowledge() {
		return nil, classify(mysql.ErrUnacknowledged)
	}
	if err := a.grantToWriter(ctx); err != nil {
		return nil, fmt.Errorf("granting privileges to the account that writes: %w", classify(err))
	}
	preamble := slices.Clone(a.d.Session)
	missing, err := a.marksMissing(ctx)
	if missing {
		preamble = append(preamble, a.d.Marks.Create...)
	}
	return preamble, err
}

// grantToWriter gives the writer every privilege that it may have to grant, which excludes Dialect.Bypass. The grant is
// not logged, so it is no transaction, and each primary makes its own when it first changes an account.
func (a *Applier) grantToWriter(ctx context.Context) error {
	if a.d.Writer == nil {
		return nil
	}
	writer := grantsql.Name{User: a.d.Writer(a.o.ControlUser), Host: "localhost"}
	server, err := a.readServer(ctx)
	if err != nil {
		return err
	}
	shown, err := a.readGrants(ctx, writer)
	if err != nil {
		return err
	}
	var global grantsql.Target
	var missing []string
	for _, p := range server.Privileges {
		if p.Name != a.d.Bypass && p.Name != grantsql.Usage && !shown.Grants.Has(global, p.Name) {
			missing = append(missing, p.Name)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	if err := a.o.Server.ChangeAccountsLocally(ctx, grantsql.Grant(writer, global, missing, true)); err != nil {
		return err
	}
	return a.o.Server.Reconnect(ctx)
}

// guarded runs a statement, and kills the server if that locks the manager out. KILL would not end its wait.
func (a *Applier) guarded(ctx context.Context, mayDeadlock bool, exec func() error) error {
	if !mayDeadlock {
		return exec()
	}
	running, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		for {
			select {
			case <-running.Done():
				return
			case <-time.After(a.o.StuckAfter):
			}
			if a.lockedOut(running) {
				a.o.Log.Info("killing mysqld: an account statement is waiting, probably for a semi-sync acknowledgement, and blocks other sessions")
				a.o.Kill()
				return
			}
		}
	}()
	return exec()
}

// lockedOut reports whether a login or reading the server's state hangs.
func (a *Applier) lockedOut(running context.Context) bool {
	ctx, cancel := context.WithTimeout(running, a.o.StuckAfter)
	defer cancel()
	err := a.o.Server.Login(ctx)
	if err == nil {
		_, err = a.o.Server.Read(ctx)
	}
	return errors.Is(err, context.DeadlineExceeded) && running.Err() == nil
}
