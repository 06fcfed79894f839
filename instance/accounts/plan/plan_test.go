package plan_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/accounts/plan"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/protocol"
)

var now = time.Unix(1000, 0)

// fingerprint is that of u@% with the hash h.
const fingerprint = "0a19"

// situation is an account that matches its declaration, until a case changes either.
type situation struct {
	server   plan.Server
	declared protocol.DeclaredAccount
	adopt    bool
	grace    time.Duration
	have     plan.Have
	shown    []string
}

func converged(f flavor.Flavor) situation {
	s := situation{
		server:   plan.Server{Dialect: grantsql.For(f)},
		declared: protocol.DeclaredAccount{Name: "u", Password: "p", Grants: on("a_b.*", "SELECT")},
		have: plan.Have{Exists: true, PasswordMatches: true, Account: grantsql.Account{
			Current: grantsql.Credential{Plugin: flavor.AuthPlugin, Hash: "h"}, Options: grantsql.Options{Require: "NONE"},
			Annotation: grantsql.Annotation{Mark: grantsql.Mark{Owner: "me", Fingerprint: fingerprint}},
		}},
		shown: []string{"GRANT SELECT ON `a\\_b`.* TO u"},
	}
	for _, name := range []string{"SELECT", "CREATE", "EVENT", "SUPER", "GRANT OPTION", "USAGE", "SHOW_ROUTINE", "READ_ONLY ADMIN"} {
		if p, ok := s.server.Dialect.Privilege(name); ok {
			s.server.Privileges = append(s.server.Privileges, p)
		}
	}
	return s
}

func on(target string, privileges ...string) []protocol.DeclaredGrant {
	return []protocol.DeclaredGrant{{On: target, Privileges: privileges}}
}

// next returns the statements, or the outcome of a refusal.
func (s situation) next(t *testing.T, f flavor.Flavor) []string {
	t.Helper()
	var err error
	if s.have.Shown, err = grants.ParseShown(s.server.Dialect, s.shown); err != nil {
		t.Fatal(err)
	}
	var steps []plan.Step
	want, err := s.server.Want(grants.Rules{Flavor: f}, s.declared)
	if err == nil {
		want.Owner, want.Adopt, want.Grace = "me", s.adopt, s.grace
		steps, err = s.server.Next(want, s.have, now)
	}
	if refusal, ok := errors.AsType[*plan.Refusal](err); ok {
		return []string{string(refusal.Outcome)}
	}
	var sql []string
	for _, step := range steps {
		sql = slices.Concat(sql, step.SQL, step.IfNoTable)
	}
	return sql
}

func TestNextStatements(t *testing.T) {
	const u = "'u'@'%'"
	old := func(s *situation, discardAt int64, grace time.Duration) {
		s.have.Old, s.have.Mark.DiscardAt, s.grace = []grantsql.Credential{{Hash: "o"}}, discardAt, grace
	}
	for name, c := range map[string]struct {
		flavor flavor.Flavor
		change func(*situation)
		// want has a part of each statement.
		want []string
	}{
		"converged":          {change: func(*situation) {}},
		"missing":            {change: func(s *situation) { s.have = plan.Have{} }, want: []string{"IDENTIFIED BY 'p' ACCOUNT LOCK ATTRIBUTE"}},
		"missing on MariaDB": {flavor.MariaDB, func(s *situation) { s.have = plan.Have{} }, []string{"REPLACE INTO", "USING '*"}},
		"interrupted while locked": {
			change: func(s *situation) { s.have.Locked, s.have.Mark.Incomplete = true, true }, want: []string{"ACCOUNT UNLOCK"},
		},
		"locked by hand":   {change: func(s *situation) { s.have.Locked = true }},
		"not owned":        {change: func(s *situation) { s.have.Mark.Owner = "" }, want: []string{"UserConflict"}},
		"adopted":          {change: func(s *situation) { s.have.Mark.Owner, s.adopt = "other", true }, want: []string{`"owner":"me"`}},
		"absent":           {change: func(s *situation) { s.declared.Absent = true }, want: []string{"DROP USER"}},
		"absent, not ours": {change: func(s *situation) { s.declared.Absent, s.have.Mark.Owner = true, "other" }, want: []string{"UserConflict"}},
		"dropped, but its record remains": {
			flavor.MariaDB, func(s *situation) { s.declared.Absent, s.have.Exists = true, false }, []string{"DELETE FROM"},
		},
		"rotated": {
			change: func(s *situation) { s.have.PasswordMatches, s.grace = false, time.Minute },
			want: []string{`RETAIN CURRENT PASSWORD ATTRIBUTE '{"comment":"","cnmsql":{"owner":"me","incomplete":false,` +
				`"removed":false,"keptPassword":false,"fingerprint":"` + fingerprint + `","discardAt":1061}}'`},
		},
		"in the grace period":    {change: func(s *situation) { old(s, 1001, time.Minute) }},
		"after the grace period": {change: func(s *situation) { old(s, 1000, time.Minute) }, want: []string{"DISCARD OLD"}},
		"grace period removed":   {change: func(s *situation) { old(s, 2000, 0) }, want: []string{"DISCARD OLD"}},
		"grace period shortened": {change: func(s *situation) { old(s, 2000, time.Second) }, want: []string{`"discardAt":1002`}},
		"a limit":                {change: func(s *situation) { s.declared.Limits.UpdatesPerHour = 3 }, want: []string{"MAX_UPDATES_PER_HOUR 3"}},
		"grants before revokes": {
			change: func(s *situation) { s.declared.Grants = on("c.*", "SELECT") }, want: []string{"GRANT SELECT ON `c`.* TO " + u},
		},
		"only what is extra": {
			change: func(s *situation) { s.shown = []string{"GRANT ALL ON `a\\_b`.* TO u"} }, want: []string{"REVOKE CREATE, EVENT ON"},
		},
		"ALL equals its list": {change: func(s *situation) {
			s.declared.Grants, s.shown = on("c.*", "ALL"), []string{"GRANT EVENT, SELECT, CREATE ON c.* TO u"}
		}},
		"literal names": {change: func(s *situation) { s.server.PartialRevokes = true }, want: []string{"ON `a_b`.*"}},
		"folded names":  {change: func(s *situation) { s.server.FoldsCase, s.declared.Grants = true, on("A_B.*", "SELECT") }},
		"a table that may be missing": {
			change: func(s *situation) { s.declared.Grants = on("a_b.t", "SELECT") },
			want:   []string{"GRANT SELECT ON `a_b`.`t`", "GRANT SELECT, CREATE ON", "REVOKE CREATE ON"},
		},
		"a superuser without the grant option": {
			change: func(s *situation) {
				s.declared.Superuser, s.declared.Grants, s.shown = true, nil, []string{"GRANT ALL ON *.* TO u"}
			},
			want: []string{"GRANT ALL ON *.* TO " + u + " WITH GRANT OPTION"},
		},
		"a superuser on MariaDB": {
			flavor.MariaDB, func(s *situation) { s.declared.Superuser, s.declared.Grants = true, nil },
			[]string{"GRANT CREATE, EVENT, SELECT, SUPER ON *.*"},
		},
		"bypasses read_only": {
			flavor.MariaDB, func(s *situation) { s.shown = append(s.shown, "GRANT ALL ON *.* TO u") }, []string{"REVOKE ALL PRIVILEGES", "GRANT SELECT"},
		},
		"a privilege that the server lacks": {change: func(s *situation) { s.declared.Grants = on("", "A_B") }, want: []string{"Invalid"}},
		"a proxy": {
			change: func(s *situation) { s.shown = append(s.shown, "GRANT PROXY ON x@y TO u") }, want: []string{"REVOKE PROXY ON 'x'@'y'"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := converged(c.flavor)
			c.change(&s)
			if got := s.next(t, c.flavor); !slices.EqualFunc(got, c.want, strings.Contains) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestManuallySetPasswordGetsNoGracePeriod(t *testing.T) {
	s := converged(flavor.MySQL)
	s.have.PasswordMatches, s.have.Current.Hash, s.grace = false, "by hand", time.Hour
	if got := s.next(t, flavor.MySQL); !slices.Equal(got, []string{"ALTER USER 'u'@'%' IDENTIFIED BY 'p'"}) {
		t.Errorf("got %q", got)
	}
}

func TestSchemaComparisonResolvesAliases(t *testing.T) {
	type declared = protocol.DeclaredSchema
	schema := func(characterSet, collation string) plan.Schema {
		return plan.Schema{Name: "a", CharacterSet: characterSet, Collation: collation}
	}
	for _, c := range []struct {
		declared declared
		have     plan.Schema
		want     string
	}{
		{declared{Name: "a", CharacterSet: "latin1"}, plan.Schema{}, "CREATE DATABASE IF NOT EXISTS `a` CHARACTER SET 'latin1'"},
		{declared{Name: "a"}, schema("latin1", "latin1_bin"), ""},
		{declared{Name: "a", CharacterSet: "latin1"}, schema("latin1", "latin1_bin"), ""},
		{declared{Name: "a", CharacterSet: "UTF8", Collation: "utf8mb3_bin"}, schema("utf8mb3", "utf8_bin"), ""},
		{declared{Name: "a", Collation: "uca1400_ai_ci"}, schema("utf8mb4", "utf8mb4_uca1400_ai_ci"), ""},
		{declared{Name: "a", Collation: "ascii_bin"}, schema("latin1", "latin1_bin"), "ALTER DATABASE `a` COLLATE 'ascii_bin'"},
		{declared{Name: "a", Absent: true}, schema("latin1", "latin1_bin"), "DROP DATABASE IF EXISTS `a`"},
		{declared{Name: "a", Absent: true}, plan.Schema{}, ""},
	} {
		want, err := plan.Server{}.WantSchema(c.declared)
		var got string
		for _, step := range plan.NextForSchema(want, c.have) {
			got += strings.Join(step.SQL, ";")
		}
		if err != nil || got != c.want {
			t.Errorf("%+v on %+v: got %q, %v", c.declared, c.have, got, err)
		}
	}
}
