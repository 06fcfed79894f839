package tablerestore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// administrators selects the users that administer the server, or reach the data of every database.
const administrators = "SELECT User FROM mysql.user WHERE CONCAT(Super_priv, Create_user_priv, File_priv, Select_priv, Insert_priv, Update_priv) LIKE _binary '%Y%'"

// findPrivileged lists the restored objects that run as an administrator. It leaves out a trigger that the replaced
// table has under the same definer.
func (s *preparation) findPrivileged(ctx context.Context) error {
	users, err := s.Rows(ctx, administrators)
	if err != nil {
		return fmt.Errorf("listing the accounts with global privileges: %w", err)
	}
	privileged := func(user string) bool {
		return user != "" && slices.ContainsFunc(users, func(r []string) bool { return r[0] == user })
	}
	for _, p := range s.plan.Programs {
		if user := runsAs(p.Definition); privileged(user) {
			s.privileged = append(s.privileged, p.String()+" as "+user)
		}
	}
	for _, m := range s.moves {
		var live [][]string
		if m.replaces() && len(m.table.Triggers) > 0 {
			live, err = s.Rows(ctx, "SELECT TRIGGER_NAME, DEFINER FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = "+
				flavor.Quote(m.final.Schema)+" AND EVENT_OBJECT_TABLE = "+flavor.Quote(m.final.Name))
			if err != nil {
				return fmt.Errorf("reading the triggers of %s: %w", m.final, err)
			}
		}
		for _, t := range m.table.Triggers {
			user := t.Definer
			if at := strings.LastIndexByte(user, '@'); at >= 0 {
				user = user[:at]
			}
			if privileged(user) && !slices.ContainsFunc(live, func(r []string) bool { return r[0] == t.Name && r[1] == t.Definer }) {
				s.privileged = append(s.privileged, "trigger "+flavor.Identifier(t.Name)+" of "+m.final.String()+" as "+user)
			}
		}
	}
	return nil
}

// runsAs returns the user name of a program's definer, or "" if it runs as its invoker.
func runsAs(d schema.Definition) string {
	r := sqltoken.ParseMode(d.SQLMode).Reader(string(d.Text))
	if !r.SkipPast("DEFINER", "=") {
		return ""
	}
	user := r.Value()
	// After CREATE or ALTER, the clause would belong to a statement in the body.
	for ; !r.Done() && !r.Is("CREATE", "ALTER"); r.Advance() {
		if r.Take("SQL", "SECURITY", "INVOKER") {
			return ""
		}
	}
	return user
}
