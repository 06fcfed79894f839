package grants_test

import (
	"reflect"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/protocol"
)

type account = protocol.DeclaredAccount

func on(target string, privileges ...string) []protocol.DeclaredGrant {
	return []protocol.DeclaredGrant{{On: target, Privileges: privileges}}
}

func TestWhatADeclarationMayContain(t *testing.T) {
	var (
		unknown     = grants.Rules{}
		mysql       = grants.Rules{Flavor: flavor.MySQL}
		mariadb     = grants.Rules{Flavor: flavor.MariaDB}
		role        = grants.Rules{Flavor: flavor.MySQL, Administrative: true}
		mariadbRole = grants.Rules{Flavor: flavor.MariaDB, Administrative: true}
	)
	const privileges, target = "grants[0].privileges", "grants[0].on"
	for name, c := range map[string]struct {
		rules   grants.Rules
		account account
		// fault is the path of the one problem.
		fault string
	}{
		"any case and spacing":           {mysql, account{Grants: on(" a . * ", "select", " Create \t view", "all privileges")}, ""},
		"a dynamic privilege":            {mysql, account{Grants: on("", "show_routine")}, ""},
		"a dynamic one on a schema":      {mysql, account{Grants: on("a.*", "SHOW_ROUTINE")}, privileges},
		"a misspelled static one":        {mysql, account{Grants: on("", "CREATE_VIEW")}, privileges},
		"MariaDB's own":                  {mariadb, account{Grants: on("", "SLAVE MONITOR", "REPLICATION CLIENT")}, ""},
		"MariaDB's own on MySQL":         {mysql, account{Grants: on("", "SLAVE MONITOR")}, privileges},
		"MariaDB's own, flavor unknown":  {unknown, account{Grants: on("", "SLAVE MONITOR")}, ""},
		"a schema privilege on a table":  {mysql, account{Grants: on("a.t", "EVENT")}, privileges},
		"a list in one item":             {unknown, account{Grants: on("a.*", "SELECT, INSERT")}, privileges},
		"a quote in a privilege":         {unknown, account{Grants: on("a.*", "SELECT'")}, privileges},
		"columns":                        {unknown, account{Grants: on("a.t", "SELECT (id)")}, privileges},
		"no privilege":                   {mysql, account{Grants: on("a.*")}, privileges},
		"PROXY":                          {role, account{Grants: on("", "PROXY")}, privileges},
		"global ALL":                     {unknown, account{Grants: on("", "ALL")}, privileges},
		"ALL on the default schema":      {grants.Rules{Schema: "a"}, account{Grants: on("", "ALL")}, ""},
		"SUPER":                          {unknown, account{Grants: on("", "super")}, privileges},
		"variable administration":        {mysql, account{Grants: on("", "SESSION_VARIABLES_ADMIN")}, privileges},
		"an alias of a refused one":      {mariadb, account{Grants: on("", "REPLICATION REPLICA")}, privileges},
		"administration in a role":       {role, account{Grants: on("", "ALL", "SUPER", "CLONE_ADMIN")}, ""},
		"bypassing read_only in a role":  {mariadbRole, account{Grants: on("", "read only admin")}, privileges},
		"a system schema in a role":      {role, account{Grants: on("MySQL.user", "SELECT")}, target},
		"performance_schema":             {unknown, account{Grants: on("performance_schema.*", "SELECT", "UPDATE")}, ""},
		"performance_schema in a role":   {mariadbRole, account{Grants: on("`performance\\_schema`.*", "SELECT")}, ""},
		"sys":                            {mysql, account{Grants: on("sys.*", "SELECT", "EXECUTE")}, ""},
		"dropping sys":                   {role, account{Grants: on("sys.*", "ALL")}, privileges},
		"statistics in mysql":            {mysql, account{Grants: on("mysql.innodb_index_stats", "SELECT")}, ""},
		"password hashes":                {mysql, account{Grants: on("mysql.user", "SELECT")}, target},
		"password hashes in a role":      {role, account{Grants: on("mysql.*", "SELECT")}, ""},
		"writing grant tables":           {role, account{Grants: on("mysql.db", "INSERT")}, privileges},
		"information_schema":             {role, account{Grants: on("information_schema.*", "SELECT")}, target},
		"reading the heartbeat":          {mysql, account{Grants: on("`heartbeat`.*", "SELECT")}, ""},
		"writing the heartbeat":          {mysql, account{Grants: on("heartbeat.*", "DELETE")}, privileges},
		"a pattern":                      {mysql, account{Grants: on("`my%`.*", "SELECT")}, ""},
		"an unquoted pattern in a role":  {mariadbRole, account{Grants: on(`shop\_%.*`, "ALL")}, ""},
		"a pattern with a table":         {mysql, account{Grants: on("`a%`.t", "SELECT")}, target},
		"a trailing backslash":           {mysql, account{Grants: on("`a%\\`.*", "SELECT")}, target},
		"ALL on every schema":            {mysql, account{Grants: on("%.*", "ALL")}, privileges},
		"ALL on every schema in a role":  {role, account{Grants: on("%.*", "ALL")}, ""},
		"nested prefixes":                {mysql, account{Grants: append(on("a%.*", "SELECT"), on("ab%.*", "INSERT")...)}, ""},
		"overlapping patterns":           {mysql, account{Grants: append(on("a%.*", "SELECT"), on("%b.*", "INSERT")...)}, target},
		"disjoint patterns":              {mysql, account{Grants: append(on("%a.*", "SELECT"), on("%b.*", "INSERT")...)}, ""},
		"a pattern and a revoke":         {mysql, account{Grants: append(on("a%.*", "INSERT"), on("", "SELECT")...), Revokes: on("b.*", "SELECT")}, "revokes[0].privileges"},
		"text after the target":          {mysql, account{Grants: on("a.* TO b", "SELECT")}, target},
		"superuser with grants":          {mysql, account{Superuser: true, Grants: on("", "SELECT")}, "superuser"},
		"a revoke":                       {mysql, account{Grants: on("", "SELECT"), Revokes: on("mysql.*", "SELECT")}, ""},
		"a superuser's revoke":           {mysql, account{Superuser: true, Revokes: on("mysql.*", "ALL")}, ""},
		"a revoke on MariaDB":            {mariadb, account{Grants: on("", "SELECT"), Revokes: on("a.*", "SELECT")}, "revokes[0].on"},
		"a revoke without a target":      {mysql, account{Grants: on("", "SELECT"), Revokes: on("", "SELECT")}, "revokes[0].on"},
		"a revoke on a table":            {mysql, account{Grants: on("", "SELECT"), Revokes: on("a.t", "SELECT")}, "revokes[0].on"},
		"a revoke of what is not given":  {mysql, account{Revokes: on("a.*", "SELECT")}, "revokes[0].privileges"},
		"a revoke of what is given":      {mysql, account{Grants: on("a.*", "SELECT"), Revokes: on("a.*", "ALL")}, "revokes[0].privileges"},
		"a quote in the name":            {mysql, account{Name: "a'b"}, "name"},
		"33 characters":                  {mysql, account{Name: strings.Repeat("é", 33)}, "name"},
		"a trailing space":               {mysql, account{Name: "root "}, "name"},
		"a reserved name":                {mysql, account{Name: "cnmsql_x", Absent: true}, "name"},
		"a name that step-downs spare":   {mysql, account{Name: "system user"}, "name"},
		"the manager's own":              {grants.Rules{Internal: true}, account{Name: "cnmsql_x", Grants: on("sys.*", "SELECT")}, ""},
		"a network":                      {mysql, account{Host: "10.0.0.0/255.0.0.0"}, ""},
		"a quote in the host":            {mysql, account{Host: "%'"}, "host"},
		"another TLS requirement":        {mysql, account{RequireTLS: "cipher"}, "requireTLS"},
		"a negative limit":               {mysql, account{Limits: protocol.AccountLimits{QueriesPerHour: -1}}, "limits"},
		"a long comment":                 {mysql, account{Comment: strings.Repeat("x", 1025)}, "comment"},
		"an absent account's old grants": {mysql, account{Absent: true, Grants: on("", "SUPER")}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if c.account.Name == "" {
				c.account.Name = "app"
			}
			var paths []string
			problems := c.rules.Check(c.account)
			for _, p := range problems {
				path, _, _ := strings.Cut(p.Error(), ":")
				paths = append(paths, path)
			}
			if strings.Join(paths, " ") != c.fault {
				t.Errorf("got %v, want a problem at %q", problems, c.fault)
			}
		})
	}
}

func TestGrantsOnOneTargetAreMerged(t *testing.T) {
	list := append(on("", "insert", "USAGE"), on("`a`.*", "SELECT", "INSERT")...)
	got, problems := grants.Rules{Schema: "a"}.Parse(account{Name: "app", Grants: list})
	if want := (grants.Set{{Schema: "a"}: {"INSERT", "SELECT"}}); len(problems) > 0 || !reflect.DeepEqual(got.Grants, want) {
		t.Errorf("got %v, %v", got, problems)
	}
}

func TestParseTarget(t *testing.T) {
	for text, want := range map[string]grantsql.Target{
		"*.*": {}, "a_1.*": {Schema: "a_1"}, "é.$t": {Schema: "é", Object: "$t"}, "`a.``b'`.`*`": {Schema: "a.`b'", Object: "*"},
	} {
		if got, err := grants.ParseTarget(text); err != nil || got != want {
			t.Errorf("%s: got %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "*", "a", "a.", "*.t", "a-b.*", "``.*", "a.``", "`a.*", "'a'.*", "a.b.c", "`a\\_b`.*", "`a `.*", "a.`\n`"} {
		if got, err := grants.ParseTarget(text); err == nil {
			t.Errorf("%q is accepted as %+v", text, got)
		}
	}
}

func FuzzDeclaration(f *testing.F) {
	f.Add("select", "`a``b`.t")
	f.Add("ALL PRIVILEGES", "a . *")
	f.Add("x_y", "*.*")
	f.Add("select", `a\_%.*`)
	f.Fuzz(func(t *testing.T, privilege, target string) {
		declared, _ := grants.Rules{Administrative: true}.Parse(account{Name: "app", Grants: on(target, privilege)})
		for parsed, names := range declared.Grants {
			again, problems := grants.Rules{Administrative: true}.Parse(account{Name: "app", Grants: on(parsed.String(), privilege)})
			if !reflect.DeepEqual(again, declared) {
				t.Errorf("%+v is written as %s, which means %+v (%v)", parsed, parsed, again, problems)
			}
			if strings.Trim(names[0], "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_ ") != "" {
				t.Errorf("%q would go into a statement", names[0])
			}
		}
	})
}
