package builtin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/server/tempserver"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// stopTime bounds the clean shutdown of a server that has had no clients.
const stopTime = time.Minute

// AwaitLogin waits until a server that was just started accepts the manager's login. If its accounts are damaged, it
// restarts the server for a repair instead, and returns when ctx ends. answered is called once the server is known to
// start.
func (k *Keeper) AwaitLogin(ctx context.Context, answered func()) error {
	k.mu.Lock()
	k.starts++
	k.mu.Unlock()
	for {
		login := k.o.Server.WaitAnswer(ctx)
		if login != nil && !k.o.Server.Denied(login) {
			return login
		}
		answered()
		locksOut := login == nil && k.rejectsReplicas(ctx)
		awaiting := (login != nil || locksOut) && k.o.Awaiting != nil && k.o.Awaiting()
		if !awaiting && k.needsRepair(ctx, login, locksOut) {
			k.o.Restart(stopTime)
			<-ctx.Done()
			return ctx.Err()
		}
		// A Secret may yet be corrected.
		if login == nil && !awaiting {
			return nil
		}
		if !clock.Sleep(ctx, k.o.Interval) {
			return cmp.Or(login, ctx.Err())
		}
	}
}

// rejectsReplicas reports whether the replication account is known to have none of the passwords that replicas try, as
// after its Secret was regenerated. A logged change cannot fix that: it would wait for a replica's acknowledgement.
func (k *Keeper) rejectsReplicas(ctx context.Context) bool {
	all, err := k.wanted()
	if err != nil || k.o.ReplicationPasswords == nil || k.o.Server.Dialect().Accounts.LocalRepair {
		return false
	}
	row, err := k.o.Server.Account(ctx, all[1].User, all[1].host())
	return err == nil && row["plugin"] == k.o.Server.Dialect().Accounts.Plugin &&
		!slices.ContainsFunc(k.o.ReplicationPasswords(), func(password string) bool { return accepts(row, password) })
}

// needsRepair inspects a server that has just started, and schedules an offline repair if that may help.
func (k *Keeper) needsRepair(ctx context.Context, login error, locksOut bool) bool {
	all, err := k.wanted()
	if err != nil {
		if login != nil {
			k.failed(err)
		}
		return false
	}
	var findings []finding
	if login != nil {
		findings = []finding{deniedBy(all[0], login)}
	} else if findings, err = inspect(ctx, k.o.Server, all); err != nil {
		k.o.Log.Error(err, "checking the internal accounts")
		return false
	}
	now := problems(findings)
	if locksOut {
		now = append(now, all[1].User+" has another password than its Secret")
	}
	k.found(now)
	return len(now) > 0 && k.schedule(all)
}

// schedule makes the next start begin with a repair. It returns false if these credentials were tried.
func (k *Keeper) schedule(all []Account) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !slices.Equal(k.tried, all) {
		k.tried, k.pending = all, true
	}
	return k.pending
}

// BeforeStart carries out a scheduled repair, with the command that is about to start the server. The server should be
// started even if the repair fails, so only the report has the error.
func (k *Keeper) BeforeStart(ctx context.Context, c mysqld.Command) {
	k.mu.Lock()
	all, pending := k.tried, k.pending
	k.pending = false
	k.mu.Unlock()
	if !pending {
		return
	}
	if err := k.repairOffline(ctx, c, all); err != nil {
		k.failed(err)
		return
	}
	k.repaired()
}

// repairOffline runs mysqld once on a socket of its own, with an init file that recreates the accounts.
func (k *Keeper) repairOffline(ctx context.Context, c mysqld.Command, all []Account) error {
	d := k.o.Server.Dialect()
	socket := filepath.Join(k.o.RunDir, "repair.sock")
	statements := []string{"SET SESSION sql_log_bin = 0", "SET NAMES utf8mb4", "SET SESSION sql_mode = ''"}
	for _, a := range all {
		statements = append(append(statements, a.Drop(d)), a.Create(d)...)
	}
	s, err := tempserver.Start(tempserver.Options{
		Dialect: d, Reaper: k.o.Reaper, Log: k.o.Log, Command: c, Args: d.Programs.Repair, Socket: socket, InitSQL: statements,
	})
	if err != nil {
		return err
	}
	login := s.Await(ctx, func(ctx context.Context) error { return awaitRepaired(ctx, d, socket, all[0]) })
	stopping, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	// An unclean shutdown is no failure: the next start recovers the data and inspects the accounts.
	var exit *tempserver.ExitError
	if err := s.Stop(stopping); err != nil && !errors.As(err, &exit) {
		return err
	}
	switch {
	case login == nil:
		return nil
	case errors.As(login, &exit) || s.FirstError() == "":
		return fmt.Errorf("mysqld did not set the accounts: %w", login)
	}
	return fmt.Errorf("mysqld did not set the accounts: %s", s.FirstError())
}

// awaitRepaired logs in to the repairing server, which accepts connections once it has run the init file.
func awaitRepaired(ctx context.Context, d *flavor.Dialect, socket string, control Account) error {
	server := mysql.Open(mysql.Options{Dialect: d, Socket: socket, User: control.User, Password: func() (string, error) { return control.Password, nil }})
	defer server.Close()
	return server.WaitAnswer(ctx)
}
