package grants

import (
	"reflect"
	"testing"

	"cnmsql.co/operator/internal/mysql/grantsql"
)

// Package grants has more rows, and the fuzz test.
func TestARowIsSplitOutsideItsNames(t *testing.T) {
	for text, want := range map[string]Row{
		"GRANT SELECT (`a, b`, ` ON `), SHOW VIEW ON `s`.`t` TO 'u\\'@'%' WITH GRANT OPTION": {
			Kind: Privileges, Privileges: []RowPrivilege{{"SELECT", []string{"a, b", " ON "}}, {Name: "SHOW VIEW"}},
			On: grantsql.Target{Schema: "s", Object: "t"}, GrantOption: true,
			Items: []string{"SELECT (`a, b`, ` ON `)", "SHOW VIEW"}, Tail: " ON `s`.`t` TO 'u\\'@'%' WITH GRANT OPTION",
		},
		"GRANT SELECT, LOAD FROM S3 ON *.* TO u": {
			Kind: Privileges, Privileges: []RowPrivilege{{Name: "SELECT"}, {Name: "LOAD FROM S3"}},
			Items: []string{"SELECT", "LOAD FROM S3"}, Tail: " ON *.* TO u",
		},
		`REVOKE SELECT ON "a""b".* FROM "u"@"%"`: {
			Kind: PartialRevoke, Privileges: []RowPrivilege{{Name: "SELECT"}}, On: grantsql.Target{Schema: `a"b`},
			Items: []string{"SELECT"}, Tail: ` ON "a""b".* FROM "u"@"%"`,
		},
		"GRANT `a,b`@`%`,` TO ` TO PUBLIC": {
			Kind: Roles, Accounts: []grantsql.Name{{User: "a,b", Host: "%"}, {User: " TO "}},
			Items: []string{"`a,b`@`%`", "` TO `"}, Tail: " TO PUBLIC",
		},
		"GRANT SELECT (first-name, id), INSERT ON s.t TO u": {
			Kind: Privileges, Privileges: []RowPrivilege{{"SELECT", []string{"first-name", "id"}}, {Name: "INSERT"}},
			On: grantsql.Target{Schema: "s", Object: "t"}, Items: []string{"SELECT (first-name, id)", "INSERT"}, Tail: " ON s.t TO u",
		},
		"GRANT SELECT ON *.* TO `u": {},
	} {
		if got := ParseRow(text); !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\n got %+v\nwant %+v", text, got, want)
		}
	}
}
