package grants_test

import (
	"cmp"
	"reflect"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
)

var shownRows = []struct {
	flavor flavor.Flavor
	row    string
	want   grants.Shown
}{
	{row: "GRANT USAGE ON *.* TO `u`@`%`"},
	{row: "REVOKE SELECT ON db.* FROM x", want: grants.Shown{Revokes: grants.Set{{Schema: "db"}: {"SELECT"}}}},
	{row: "  revoke  select ,insert\ton `d from b` . * from 'x' ", want: grants.Shown{Revokes: grants.Set{{Schema: "d from b"}: {"INSERT", "SELECT"}}}},
	{
		row:  "GRANT ALL PRIVILEGES ON `a``b\\_c`.* TO `u`@`%` WITH GRANT OPTION",
		want: grants.Shown{Grants: grants.Set{{Schema: "a`b\\_c"}: {"ALL", "GRANT OPTION"}}},
	},
	{row: "GRANT SELECT ON function.* TO `WITH GRANT OPTION`@`%`", want: grants.Shown{Grants: grants.Set{{Schema: "function"}: {"SELECT"}}}},
	{
		row:  "GRANT CLONE_ADMIN,SHOW_ROUTINE ON *.* TO `u`@`%` WITH GRANT OPTION",
		want: grants.Shown{Grants: grants.Set{{}: {"CLONE_ADMIN", "SHOW_ROUTINE"}}, Grantable: grants.Set{{}: {"CLONE_ADMIN", "SHOW_ROUTINE"}}},
	},
	{
		row: "GRANT SELECT (`a)`, b), INSERT ON `s`.`t` TO `u`@`%`",
		want: grants.Shown{
			Grants: grants.Set{{Schema: "s", Object: "t"}: {"INSERT"}}, Columns: grants.Set{{Schema: "s", Object: "t"}: {"SELECT (`a)`)", "SELECT (`b`)"}},
		},
	},
	{row: "GRANT `r`@`%`,`on`@`h` TO `u`@`%` WITH ADMIN OPTION", want: grants.Shown{Roles: []grantsql.Name{{User: "r", Host: "%"}, {User: "on", Host: "h"}}}},
	{row: "GRANT PROXY ON ``@`` TO `u`@`%` WITH GRANT OPTION", want: grants.Shown{Proxies: []grantsql.Name{{}}}},
	{flavor: flavor.MariaDB, row: "GRANT `r` TO `u`@`%`", want: grants.Shown{Roles: []grantsql.Name{{User: "r"}}}},
	{flavor: flavor.MariaDB, row: "SET DEFAULT ROLE `r` FOR `u`@`%`"},
	{
		flavor: flavor.MariaDB, row: "GRANT EXECUTE ON PACKAGE BODY `s`.`p` TO `u`@`%`",
		want: grants.Shown{Grants: grants.Set{{Schema: "s", Object: "p", Kind: "PACKAGE BODY"}: {"EXECUTE"}}},
	},
	{
		flavor: flavor.MariaDB,
		row:    "GRANT READ_ONLY ADMIN ON *.* TO `u`@`%` IDENTIFIED BY PASSWORD '*AB' REQUIRE SSL WITH GRANT OPTION MAX_USER_CONNECTIONS -1",
		want:   grants.Shown{Grants: grants.Set{{}: {"GRANT OPTION", "READ_ONLY ADMIN"}}},
	},
	{flavor: flavor.MariaDB, row: "GRANT USAGE ON *.* TO `u`@`%` REQUIRE SUBJECT 'WITH GRANT OPTION' WITH MAX_USER_CONNECTIONS 3"},
}

func TestParseShown(t *testing.T) {
	for _, c := range shownRows {
		for _, set := range []*grants.Set{&c.want.Grants, &c.want.Revokes, &c.want.Columns, &c.want.Grantable} {
			if *set == nil {
				*set = grants.Set{}
			}
		}
		if got, err := grants.ParseShown(grantsql.For(cmp.Or(c.flavor, flavor.MySQL)), []string{c.row}); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s:\n got %+v, %v\nwant %+v", c.row, got, err, c.want)
		}
	}
}

func TestARowThatCannotBeParsedIsAnErrorThatDoesNotQuoteIt(t *testing.T) {
	for _, row := range []string{"", "GRANT", "REVOKE hash", "GRANT SELECT ON hash TO u", "GRANT SELECT (hash ON a.b TO u", "GRANT `hash TO u", "DENY hash"} {
		if _, err := grants.ParseShown(grantsql.For(flavor.MySQL), []string{row}); err == nil || strings.Contains(err.Error(), "hash") {
			t.Errorf("%q: %v", row, err)
		}
	}
}

// FuzzParseShown checks that what was parsed can be revoked: the statement means the same target and privileges.
func FuzzParseShown(f *testing.F) {
	for _, c := range shownRows {
		f.Add(c.row)
	}
	f.Fuzz(func(t *testing.T, row string) {
		for _, d := range grantsql.Dialects() {
			shown, _ := grants.ParseShown(d, []string{row})
			for target, privileges := range shown.Grants {
				if target.Kind != "" && target.Level() != grantsql.Table {
					continue // no server prints that
				}
				statement := grantsql.Revoke(grantsql.Name{User: "u", Host: "%"}, target, privileges)
				if again, err := grants.ParseShown(d, []string{statement}); err != nil || len(again.Revokes[target]) != len(privileges) {
					t.Errorf("%s means %+v (%v)", statement, again, err)
				}
			}
		}
	})
}
