package builtin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Durations, in checks.
const (
	// loginEvery is how often a new connection is tried although the control account looks unchanged.
	loginEvery = 15
	// restartAfter is how long a denied manager waits for the primary's repair before it restarts its server.
	restartAfter = 8
	// retryAfter is the pause after a failed repair.
	retryAfter = 15
)

// watch is what the checks remember about one run of the server.
type watch struct {
	*Keeper
	start  int
	checks int
	last   []finding
	// hashes are the password hashes that the primary had when it was first checked, by user. A replica has none if the
	// primary's repair changes its hashes.
	hashes map[string]string
	// passwords are the wanted ones at that time. A whole rotation can pass between two checks.
	passwords map[string]string
	// denials counts the checks in a row in which the manager was denied.
	denials int
	// stranded counts those in which the members of a group could not log in.
	stranded int
	// retryAt is the first check that may write again.
	retryAt int
	// unlogged are the findings whose repair is not in the binary log yet.
	unlogged []finding
	rootDone bool
}

// Run checks the running server until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	w := &watch{Keeper: k}
	for clock.Sleep(ctx, k.o.Interval) {
		k.mu.Lock()
		start := k.starts
		k.mu.Unlock()
		if start != w.start {
			w = &watch{Keeper: k, start: start}
		}
		if k.o.Running() {
			w.check(ctx)
		}
	}
	return nil
}

func (w *watch) check(ctx context.Context) {
	all, err := w.wanted()
	if err != nil {
		return // the operator reports the Secret
	}
	w.checks++
	if w.checkNonMember(ctx, all) {
		return
	}
	repairsOnline := w.o.Primary() || w.o.Server.Dialect().Accounts.LocalRepair
	if !repairsOnline {
		w.hashes, w.unlogged = nil, nil
	}
	findings, err := w.examine(ctx, all, repairsOnline)
	if err != nil {
		w.o.Log.V(1).Info("cannot check the internal accounts", "error", err.Error())
		w.last = nil
		return
	}
	// While a dump is being loaded the grant tables change, and a repair would collide with it.
	settled := slices.Equal(findings, w.last)
	if !settled && w.overtaken(all, findings) {
		return
	}
	w.last = findings
	w.record(ctx, findings)
	if repairsOnline && settled && w.checks >= w.retryAt {
		if err := w.maintain(ctx, all, findings); err != nil {
			w.retryAt = w.checks + retryAfter
			w.failed(err)
		}
	}
	if w.denials >= restartAfter && w.o.Running() && w.schedule(all) {
		w.o.Log.Info("restarting mysqld to repair the internal accounts")
		// A clean shutdown would report success for commits that still wait for a replica, and the manager cannot close
		// their sessions.
		w.o.Restart(0)
	}
}

// overtaken reports whether faults may stem from a rotation that began during the check.
func (w *watch) overtaken(all []Account, findings []finding) bool {
	if len(problems(findings)) == 0 {
		return false
	}
	now, _ := w.wanted()
	return !slices.Equal(now, all)
}

// examine inspects the accounts, and adds what the grant tables alone do not show.
func (w *watch) examine(ctx context.Context, all []Account, repairsOnline bool) ([]finding, error) {
	findings, err := inspect(ctx, w.o.Server, all)
	if err != nil {
		return nil, err
	}
	if repairsOnline {
		w.compareHashes(findings)
	}
	control := &findings[0]
	unchanged := control.fault == "" && len(w.last) > 0 && w.last[0] == *control
	if control.denied || unchanged && w.checks%loginEvery != 0 {
		return findings, nil
	}
	if err := w.o.Server.Login(ctx); w.o.Server.Denied(err) {
		control.denied = true
		if control.fault == "" {
			control.fault = deniedBy(control.Account, err).fault
		}
	}
	return findings, nil
}

func (w *watch) compareHashes(findings []finding) {
	if w.hashes == nil {
		w.hashes, w.passwords = map[string]string{}, map[string]string{}
	}
	for i, f := range findings {
		switch before, known := w.hashes[f.User]; {
		case f.Changing:
			delete(w.hashes, f.User)
		case f.fault != "":
		case !known || f.Password != w.passwords[f.User]:
			w.hashes[f.User], w.passwords[f.User] = f.hash, f.Password
		case before != f.hash:
			findings[i].fault = "has a changed password"
		}
	}
}

// record reports the findings and counts denials.
func (w *watch) record(ctx context.Context, findings []finding) {
	now := problems(findings)
	if len(now) == 0 && len(w.Report().Problems) > 0 {
		w.reconnect(ctx)
	}
	w.found(now)
	if w.denials++; !findings[0].denied {
		w.denials = 0
	}
}

func (w *watch) reconnect(ctx context.Context) {
	if err := w.o.Server.Reconnect(ctx); err != nil {
		w.o.Log.Error(err, "reconnecting after a change of the internal accounts")
	}
}

// maintain takes the next step on a writable primary, or on any server that repairs its accounts locally.
func (w *watch) maintain(ctx context.Context, all []Account, findings []finding) error {
	if len(repairs(w.o.Server.Dialect(), findings)) > 0 {
		if err := w.repair(ctx, all, findings); err != nil {
			return err
		}
	}
	if len(w.unlogged) > 0 {
		err := w.o.Server.ChangeAccounts(ctx, repairs(w.o.Server.Dialect(), w.unlogged)...)
		if errors.Is(err, mysql.ErrUnacknowledged) {
			w.unlogged = nil // with semi-sync, each replica repairs itself
			return nil
		}
		if err == nil {
			w.unlogged = nil
		}
		return errors.Join(err, w.verify(ctx, all))
	}
	if w.rootDone {
		return nil
	}
	err := w.migrateRoot(ctx)
	w.rootDone = err == nil
	return err
}

func (w *watch) repair(ctx context.Context, all []Account, findings []finding) error {
	err := w.o.Server.ChangeAccountsLocally(ctx, repairs(w.o.Server.Dialect(), findings)...)
	if err == nil {
		err = w.verify(ctx, all)
	}
	if err != nil {
		return err
	}
	if !w.o.Server.Dialect().Accounts.LocalRepair {
		w.unlogged = append(w.unlogged, findings...)
	}
	w.denials = 0
	w.reconnect(ctx)
	w.repaired()
	return nil
}

// verify checks the accounts after a change of our own, and takes their new hashes.
func (w *watch) verify(ctx context.Context, all []Account) error {
	w.hashes, w.last = nil, nil
	findings, err := w.examine(ctx, all, true)
	if left := problems(findings); len(left) > 0 {
		return fmt.Errorf("after the repair, %s", strings.Join(left, " and "))
	}
	return err
}

// migrateRoot moves root off a deprecated authentication plugin. That sets the password, so it is done only if the
// Secret's is root's, or if root cannot log in at all because the plugin is gone.
func (w *watch) migrateRoot(ctx context.Context) error {
	local, err := w.o.Server.Account(ctx, "root", "localhost")
	if err != nil || !slices.Contains(w.o.Server.Dialect().Accounts.DeprecatedPlugins, local["plugin"]) {
		return err
	}
	password, err := w.o.RootPassword()
	if err == nil {
		err = CheckPassword(password)
	}
	if err != nil {
		return fmt.Errorf("migrating root: its password %w", err)
	}
	root := w.o.Server.As("root", password)
	defer root.Close()
	switch err := root.Login(ctx); {
	case err == nil, mysql.PluginNotLoaded(err):
	case w.o.Server.Denied(err):
		w.o.Log.Info("root keeps a deprecated authentication plugin, because it cannot log in with the password in its Secret", "plugin", local["plugin"])
		return nil
	default:
		return fmt.Errorf("migrating root: %w", err)
	}
	remote, err := w.o.Server.Account(ctx, "root", "%")
	if err != nil {
		return err
	}
	roots := []string{flavor.Account("root", "localhost")}
	// Only the native hash is unsalted, and shows that the user gave the two accounts different passwords.
	differs := local["plugin"] == "mysql_native_password" && remote["authentication_string"] != local["authentication_string"]
	if remote["plugin"] == local["plugin"] && !differs {
		roots = append(roots, flavor.Account("root", "%"))
	}
	statement := w.o.Server.Dialect().Accounts.MigrateRoot(password, roots...)
	if err := w.o.Server.ChangeAccounts(ctx, statement); !errors.Is(err, mysql.ErrUnacknowledged) {
		return err
	}
	return w.o.Server.ChangeAccountsLocally(ctx, statement)
}
