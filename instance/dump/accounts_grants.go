package dump

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// successors are the privileges that an upgrade grants in place of a removed one.
var successors = map[string][]string{"SET_USER_ID": {"SET_ANY_DEFINER", "ALLOW_NONEXISTENT_DEFINER"}}

// isRevoke looks only at the verb, so that a partial revoke of an unknown form is never skipped like a grant.
func isRevoke(row string) bool { return sqltoken.Mode{}.First(row).Is("REVOKE") }

// notGrantable reports whether a GRANT failed because the target lacks its privilege, role or object.
func notGrantable(err error) bool {
	return sqlconn.HasErrno(err, errno.Syntax, errno.GrantSyntax, errno.IllegalGrant, errno.IllegalPrivilege,
		errno.NoSuchTable, errno.UnknownColumn, errno.NoSuchRoutine, errno.InvalidView, errno.NoSuchDefiner,
		errno.UnknownAuthID, errno.InvalidRole, errno.RoleNotGranted, errno.NoSuchUser, errno.AccessDeniedNoPassword)
}

// grant runs an account statement.
func (c *accountCopier) grant(ctx context.Context, statement string) error {
	if err := c.Target.Exec(ctx, "SET SESSION sql_mode = "+flavor.Quote(c.Dialect.GrantMode)); err != nil {
		return err
	}
	return c.Target.Exec(ctx, statement)
}

// GrantSteps grants the privileges and roles. They depend on views, and views on the privileges of their definers.
func (c *accountCopier) GrantSteps(ctx context.Context, accounts []storedAccount) []schema.Step {
	var steps []schema.Step
	for _, a := range accounts {
		for _, shown := range a.grants {
			if isRevoke(shown) {
				continue
			}
			statement := replaceIdentified(shown, "")
			steps = append(steps, schema.Step{
				Run: func() error {
					if err := c.grant(ctx, statement); err != nil {
						return fmt.Errorf("granting privileges to %s: %w", a, err)
					}
					return nil
				},
				Waits:  notGrantable,
				GiveUp: func(error) error { return c.grantEach(ctx, a, statement) },
			})
		}
	}
	return steps
}

// grantEach grants as much of a statement as the target accepts, and reports the rest.
func (c *accountCopier) grantEach(ctx context.Context, a storedAccount, statement string) error {
	statements := []string{statement}
	if row := grants.ParseRow(statement); len(row.Items) > 0 {
		statements = nil
		for _, item := range row.Items {
			if next := successors[item]; next != nil && c.grant(ctx, "GRANT "+strings.Join(next, ", ")+row.Tail) == nil {
				continue
			}
			statements = append(statements, "GRANT "+item+row.Tail)
		}
	}
	for _, s := range statements {
		if err := c.grant(ctx, s); notGrantable(err) {
			c.Skip(schema.Skipped{Kind: schema.SkippedGrant, Name: s, Reason: "this server lacks the privilege, role or object: " + err.Error()})
		} else if err != nil {
			return fmt.Errorf("granting privileges to %s: %w", a, err)
		}
	}
	return nil
}

// restrict applies the partial revokes. Skipping one would leave the account with more privileges than it has on the source.
func (c *accountCopier) restrict(ctx context.Context, a storedAccount) error {
	err := c.grantAll(ctx, slices.DeleteFunc(slices.Clone(a.grants), func(row string) bool { return !isRevoke(row) }))
	switch {
	case !sqlconn.HasErrno(err, errno.NoSuchGrant):
		return err
	case a.adminRole():
		return c.grantByDatabase(ctx, a)
	}
	return fmt.Errorf("it has partial revokes; set partial_revokes to ON in spec.mysql.parameters: %w", err)
}

// Finish does what must follow all grants.
func (c *accountCopier) Finish(ctx context.Context, a storedAccount) error {
	if err := c.restrict(ctx, a); err != nil {
		return err
	}
	if err := c.withhold(ctx, a); err != nil {
		return err
	}
	if a.role && !a.public() {
		if err := c.grant(ctx, "REVOKE "+a.String()+" FROM CURRENT_USER"); err != nil {
			return err
		}
	}
	return c.revokeReadOnlyBypass(ctx, a)
}

// revokeReadOnlyBypass keeps an account from writing on replicas, as for root.
func (c *accountCopier) revokeReadOnlyBypass(ctx context.Context, a storedAccount) error {
	privilege := c.Dialect.ReadOnlyBypass
	has := func(statement string) bool {
		row := grants.ParseRow(statement)
		return row.IsGlobal() &&
			slices.ContainsFunc(row.Privileges, func(p grants.RowPrivilege) bool { return p.Name == privilege || p.Name == "ALL PRIVILEGES" })
	}
	if privilege == "" || !slices.ContainsFunc(a.grants, has) {
		return nil
	}
	c.Skip(schema.Skipped{Kind: schema.SkippedGrant, Name: "GRANT " + privilege + " ON *.* TO " + a.String(), Reason: "it would allow writes on read-only instances"})
	return c.grant(ctx, "REVOKE "+privilege+" ON *.* FROM "+a.String())
}
