package provision

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/isolated"
)

var errNoOwner = errors.New("correct spec.bootstrap.recovery.owner or the username in its secret")

// takeOver makes recovered data this Cluster's. It writes no binary log: replicas get the result by cloning.
func (m *maker) takeOver(ctx context.Context, s *isolated.Server) error {
	for {
		err := m.resetAccounts(ctx, s)
		if err == nil {
			break
		}
		// The user can correct the name without losing hours of replay.
		if !errors.Is(err, errNoOwner) {
			return err
		}
		if err := m.failed(ctx, err); err != nil {
			return err
		}
	}
	// The rows carry the source's generations, which would outrank this Cluster's.
	const unknownDatabase, noSuchTable = 1049, 1146
	err := s.Exec(ctx, "DELETE FROM heartbeat.heartbeat")
	if n := isolated.ErrorNumber(err); err != nil && n != unknownDatabase && n != noSuchTable {
		return fmt.Errorf("emptying the heartbeat table: %w", err)
	}
	prepared, err := s.Rows(ctx, "XA RECOVER")
	if len(prepared) > 0 {
		m.p.Log.Info("XA transactions were prepared at the recovery target and keep their locks; list them with XA RECOVER, then commit or roll back each",
			"count", len(prepared))
	}
	return err
}

// newAccounts reads and checks this Cluster's credentials.
func (m *maker) newAccounts(ctx context.Context) (Accounts, Account, error) {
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
		return Accounts{}, Account{}, fmt.Errorf("spec.bootstrap.recovery.secret: %w", err)
	}
	return accounts, owner, nil
}

func (m *maker) resetAccounts(ctx context.Context, s *isolated.Server) error {
	accounts, owner, err := m.newAccounts(ctx)
	if err != nil {
		return err
	}
	statements := accounts.resetStatements()
	if owner.User != "" {
		hosts, err := s.Rows(ctx, "SELECT Host AS host FROM mysql.user WHERE User = "+flavor.Quote(owner.User))
		if err != nil {
			return fmt.Errorf("reading the accounts of %s: %w", owner.User, err)
		}
		if len(hosts) == 0 {
			return fmt.Errorf("the recovered data has no account named %q: %w", owner.User, errNoOwner)
		}
		for _, h := range hosts {
			statements = append(statements, newPassword(user(owner.User, h["host"]), identified(owner.Password))...)
		}
	}
	if err := s.Exec(ctx, statements...); err != nil {
		return fmt.Errorf("setting this Cluster's passwords: %w", err)
	}
	return nil
}

// resetStatements give a recovered server the accounts of a new one, whatever the source had done to them. Root is not
// dropped, because views, routines and events may have it as their definer; a locked account still serves as one.
func (a Accounts) resetStatements() []string {
	list := append([]string{a.control().Drop(), a.replication().Drop()}, a.operatorStatements()...)
	roots := []string{user("root", "localhost")}
	if everywhere := user("root", "%"); a.RootEverywhere {
		roots = append(roots, everywhere)
	} else {
		list = append(list, "ALTER USER IF EXISTS "+everywhere+flavor.Identified(rand.Text())+" ACCOUNT LOCK")
	}
	for _, root := range roots {
		list = append(list, "CREATE USER IF NOT EXISTS "+root+flavor.Identified(a.Root))
		list = append(list, newPassword(root, flavor.Identified(a.Root))...)
		list = append(list, "ALTER USER "+root+" ACCOUNT UNLOCK", "GRANT ALL ON *.* TO "+root+" WITH GRANT OPTION")
	}
	return list
}

// newPassword leaves an account no other password, also no secondary one.
func newPassword(account, identified string) []string {
	return []string{"ALTER USER " + account + identified, "ALTER USER " + account + " DISCARD OLD PASSWORD"}
}
