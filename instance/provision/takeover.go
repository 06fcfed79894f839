package provision

import (
	"context"
	"errors"
	"fmt"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/randompassword"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

var errNoOwner = errors.New("correct spec.bootstrap.recovery.owner or the username in its secret")

// takeOver makes recovered data this Cluster's. It writes no binary log: replicas get the result by cloning.
func (m *provisioner) takeOver(ctx context.Context, s *scratch.Server) error {
	for {
		err := m.resetAccounts(ctx, s)
		if err == nil {
			break
		}
		// The user can correct the name without losing hours of replay.
		if !errors.Is(err, errNoOwner) {
			return err
		}
		// If the user names another Secret, the operator replaces the Pod, but only one that reports no progress.
		m.percent = 0
		if err := m.failed(ctx, err); err != nil {
			return err
		}
	}
	if err := disableRestoreAccounts(ctx, s, m.p.Dialect, m.p.Recovery.seeds()); err != nil {
		return err
	}
	if !m.p.Recovery.seeds() {
		if err := m.clearHeartbeats(ctx, s); err != nil {
			return err
		}
	}
	if err := m.recoverTimeZones(ctx, s); err != nil {
		return fmt.Errorf("loading the time zones: %w", err)
	}
	prepared, err := s.Rows(ctx, m.p.Dialect.Accounts.PreparedXA)
	if len(prepared) > 0 {
		m.p.Log.Info("XA transactions were prepared at the recovery target and keep their locks; list them with XA RECOVER, then commit or roll back each",
			"count", len(prepared))
	}
	return err
}

// newAccounts reads and checks this Cluster's credentials.
func (m *provisioner) newAccounts(ctx context.Context) (Accounts, Account, error) {
	accounts, err := m.p.Accounts(ctx)
	if err == nil {
		err = accounts.validate()
	}
	if err != nil {
		return Accounts{}, Account{}, fmt.Errorf("reading the accounts: %w", err)
	}
	owner, err := m.p.Recovery.Owner(ctx)
	if err == nil && owner.User != "" {
		err = owner.validate()
	}
	if err != nil {
		return Accounts{}, Account{}, fmt.Errorf("the owner's secret in spec.bootstrap: %w", err)
	}
	return accounts, owner, nil
}

func (m *provisioner) resetAccounts(ctx context.Context, s *scratch.Server) error {
	accounts, owner, err := m.newAccounts(ctx)
	if err != nil {
		return err
	}
	statements := accounts.resetStatements(m.p.Dialect)
	if owner.User != "" {
		hosts, err := s.Rows(ctx, m.p.Dialect.Accounts.Hosts(owner.User))
		if err != nil {
			return fmt.Errorf("reading the accounts of %s: %w", owner.User, err)
		}
		// An owner that was dropped since initdb must not hold up recoverIfExists.
		if len(hosts) == 0 && m.attempted.Successor == nil {
			return fmt.Errorf("the recovered data has no account named %q: %w", owner.User, errNoOwner)
		}
		for _, h := range hosts {
			statements = append(statements, m.p.Dialect.Accounts.ResetOwner(user(owner.User, h["host"]), owner.Password)...)
		}
	}
	if err := s.Exec(ctx, statements...); err != nil {
		return fmt.Errorf("setting this Cluster's passwords: %w", err)
	}
	if m.p.Recovery.seeds() {
		return m.resetMonitor(ctx, s, accounts)
	}
	return nil
}

// resetStatements give a recovered server the accounts of a new one, whatever the source had done to them. Root is not
// dropped, because views, routines and events may have it as their definer; a locked account still serves as one.
func (a Accounts) resetStatements(d *flavor.Dialect) []string {
	list := append([]string{a.control().Drop(d), a.replication().Drop(d)}, a.operatorStatements(d)...)
	roots := []string{user("root", "localhost")}
	if everywhere := user("root", "%"); a.RootEverywhere {
		roots = append(roots, everywhere)
	} else {
		list = append(list, d.Accounts.LockRoot(everywhere, randompassword.New()))
	}
	for _, root := range roots {
		list = append(list, d.Accounts.ResetRoot(root, a.Root)...)
	}
	// A replica cluster has no writable primary that could exempt root later.
	return append(list, exemptLocalRoot())
}

// clearHeartbeats empties a copy's heartbeat table. Its rows carry the source's generations, which would outrank this Cluster's.
func (m *provisioner) clearHeartbeats(ctx context.Context, s *scratch.Server) error {
	if !m.p.Dialect.Stamps {
		return nil
	}
	err := s.Exec(ctx, m.p.Dialect.Heartbeat.Clear)
	if err != nil && !sqlconn.HasErrno(err, errno.UnknownDatabase, errno.NoSuchTable) {
		return fmt.Errorf("emptying the heartbeat table: %w", err)
	}
	return nil
}
