package dump

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

var lockClause = sqltoken.MustCompile(` ACCOUNT LOCK\b`)

// adminRole reports whether a is the role through which a provider gives its customers their privileges.
func (a storedAccount) adminRole() bool {
	return hosted.AdminRole(a.User) && (a.role || lockClause.Matches(a.create))
}

// withhold removes from a provider's role what bypasses read-only mode.
func (c *accountCopier) withhold(ctx context.Context, a storedAccount) error {
	if !a.adminRole() {
		return nil
	}
	rows, err := c.Target.Rows(ctx, "SHOW GRANTS FOR "+a.String())
	if err != nil {
		return err
	}
	for _, shown := range slices.Concat(rows...) {
		row := grants.ParseRow(shown)
		for _, p := range row.Privileges {
			if !row.IsGlobal() || !slices.Contains(hosted.Withheld(), p.Name) {
				continue
			}
			c.Skip(schema.Skipped{Kind: schema.SkippedGrant, Name: "GRANT " + p.Name + " ON *.* TO " + a.String(), Reason: "it bypasses read-only mode"})
			if err := c.grant(ctx, "REVOKE "+p.Name+" ON *.* FROM "+a.String()); err != nil {
				return err
			}
		}
	}
	return nil
}

var literalSchema = strings.NewReplacer(`\`, `\\`, "_", `\_`, "%", `\%`)

// grantByDatabase replaces an account's partial revokes on a target without partial_revokes: it grants those privileges
// on each other database instead of globally.
func (c *accountCopier) grantByDatabase(ctx context.Context, a storedAccount) error {
	var privileges []string
	excluded := map[string][]string{}
	for _, shown := range a.grants {
		if !isRevoke(shown) {
			continue
		}
		row := grants.ParseRow(shown)
		if row.Kind != grants.PartialRevoke {
			return fmt.Errorf("it has the partial revoke %s; set partial_revokes to ON in spec.mysql.parameters", shown)
		}
		privileges, excluded[row.On.Schema] = append(privileges, row.Items...), row.Items
	}
	slices.Sort(privileges)
	privileges = slices.Compact(privileges)
	global := strings.Join(privileges, ", ") + " ON *.*"
	c.Skip(schema.Skipped{Kind: schema.SkippedGrant, Name: "GRANT " + global + " TO " + a.String(), Reason: "without partial_revokes, it has these privileges only on the copied databases"})
	statements := []string{"REVOKE " + global + " FROM " + a.String()}
	for _, s := range c.Databases {
		if held := slices.DeleteFunc(slices.Clone(privileges), func(p string) bool { return slices.Contains(excluded[s.Name], p) }); len(held) > 0 {
			statements = append(statements, "GRANT "+strings.Join(held, ", ")+" ON "+flavor.Identifier(literalSchema.Replace(s.Name))+".* TO "+a.String())
		}
	}
	return c.Target.Exec(ctx, statements...)
}

// roleSettings are MySQL's variables that give accounts roles without a statement.
type roleSettings struct {
	mandatory                      string
	activateAll, activateMandatory bool
}

func readRoleSettings(ctx context.Context, s *session.Conn, d session.Dialect) (roleSettings, error) {
	rows, err := s.Rows(ctx, d.Variables.Show("mandatory_roles", "activate_all_roles_on_login", "activate_mandatory_roles"))
	if err != nil {
		return roleSettings{}, fmt.Errorf("reading the settings for roles: %w", err)
	}
	v := map[string]string{}
	for _, r := range rows {
		v[r[0]] = r[1]
	}
	return roleSettings{v["mandatory_roles"], v["activate_all_roles_on_login"] == "ON", v["activate_mandatory_roles"] == "ON"}, nil
}

// mandatoryRoles returns the quoted names. The variable needs no quotes, even around a host such as %.
func (s roleSettings) mandatoryRoles() (roles []string) {
	for r := (sqltoken.Mode{}).Reader(s.mandatory); !r.Done(); r.Take(",") {
		part := func() (text string) {
			for ; !r.Done() && !r.Is(",", "@"); r.Advance() {
				text += r.Value()
			}
			return text
		}
		role := storedAccount{User: part(), Host: "%"}
		if r.Take("@") {
			role.Host = strings.ToLower(part())
		}
		roles = append(roles, role.String())
	}
	return roles
}

// ActivateRoles grants and activates the roles that the accounts have on the source, also through its settings.
func (c *accountCopier) ActivateRoles(ctx context.Context, source *session.Conn, created []storedAccount) error {
	from, err := readRoleSettings(ctx, source, c.Dialect)
	if err != nil {
		return err
	}
	own, err := readRoleSettings(ctx, c.Target, c.Dialect)
	if err != nil {
		return err
	}
	if own == from {
		from = roleSettings{}
	}
	// A role that was not copied has been reported with its GRANT.
	copied, isRole := map[string]bool{}, map[string]bool{}
	for _, a := range created {
		copied[a.String()] = true
		for _, role := range a.grantedRoles() {
			isRole[role] = true
		}
	}
	absent := func(role string) bool { return !copied[role] }
	mandatory := slices.DeleteFunc(from.mandatoryRoles(), absent)
	for _, a := range created {
		var statements []string
		_, active := cutDefaultRoles(a.create)
		if from.activateAll {
			active = a.grantedRoles()
		}
		// A grant to a role could close a loop.
		if len(mandatory) > 0 && !isRole[a.String()] && !slices.Contains(mandatory, a.String()) {
			statements = append(statements, "GRANT "+strings.Join(mandatory, ", ")+" TO "+a.String())
			if from.activateAll || from.activateMandatory {
				active = append(active, mandatory...)
			}
		}
		slices.Sort(active)
		if active = slices.DeleteFunc(slices.Compact(active), absent); len(active) > 0 {
			statements = append(statements, "ALTER USER "+a.String()+" DEFAULT ROLE "+strings.Join(active, ", "))
		}
		if err := c.grantAll(ctx, statements); err != nil {
			return fmt.Errorf("the roles of account %s: %w", a, err)
		}
	}
	return nil
}

func (c *accountCopier) grantAll(ctx context.Context, statements []string) error {
	for _, statement := range statements {
		if err := c.grant(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

func (a storedAccount) grantedRoles() (roles []string) {
	for _, shown := range a.grants {
		if row := grants.ParseRow(shown); row.Kind == grants.Roles {
			roles = append(roles, row.Items...)
		}
	}
	return roles
}
