package provision

import (
	"context"
	"fmt"
	"strings"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/randompassword"
	"cnmsql.co/operator/internal/protocol"
)

// disableRestoreAccounts drops the accounts of the Restores that were running in the source. A standby locks them
// instead, because the source's later statements name them. The last of those drops them.
func disableRestoreAccounts(ctx context.Context, s *scratch.Server, d *flavor.Dialect, standby bool) error {
	const idLength = 16
	pattern := fmt.Sprintf("^%s[0-9a-f]{%d}$", protocol.RestoreUserPrefix, idLength)
	rows, err := s.Rows(ctx, d.Recovery().AccountsMatching(pattern))
	if err != nil {
		return fmt.Errorf("listing the accounts of Restores: %w", err)
	}
	for _, row := range rows {
		account := user(row["name"], row["host"])
		statement := d.Accounts.Drop(account)
		if standby {
			statement = d.Accounts.LockRoot(account, randompassword.New())
		}
		if err := s.Exec(ctx, statement); err != nil {
			return fmt.Errorf("disabling the account %s: %w", account, err)
		}
	}
	return nil
}

// cleanUpRestores removes what the source's running Restores have left, and returns a warning. A failure does not cost
// the recovery: the leftovers only take space.
func (r *Recovery) cleanUpRestores(ctx context.Context, s *scratch.Server) string {
	if r.CleanUpRestores == nil || r.seeds() { // A standby gets the source's own clean-up.
		return ""
	}
	warning, err := r.CleanUpRestores(ctx, s.DB)
	if err != nil {
		warning += fmt.Sprintf(" The staging data of a Restore could not be removed: %v. Drop the databases %s_* and the tables _cnmsql_new_*.",
			err, protocol.RestoreLedger)
	}
	return strings.TrimSpace(warning)
}
