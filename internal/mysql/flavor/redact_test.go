package flavor

import (
	"strings"
	"testing"
)

func TestPasswordsAreCutFromStatementsAndLogLines(t *testing.T) {
	for text, want := range map[string]string{
		"ALTER USER app IDENTIFIED BY 'secret'":                           "ALTER USER app IDENTIFIED BY <redacted>",
		"create user a identified\n via ed25519 USING PASSWORD('secret')": "create user a identified\n via <redacted>",
		"GRANT USAGE ON *.* TO a IDENTIFIED BY 'secret', b":               "GRANT USAGE ON *.* TO a IDENTIFIED BY <redacted>",
		"CREATE USER a IDENTIFIED /* x */ BY 'secret'":                    "CREATE USER a IDENTIFIED /* x */ BY <redacted>",
		"CREATE USER a IDENTIFIED/*!50000 BY 'secret' */":                 "CREATE USER a IDENTIFIED/*!50000 BY <redacted>",
		"SET -- x\nPASSWORD = 'secret'":                                   "SET -- x\nPASSWORD <redacted>",
		"CHANGE MASTER TO MASTER_PASSWORD = 'secret'":                     "CHANGE MASTER TO MASTER_PASSWORD <redacted>",
		"SET PASSWORD FOR app = PASSWORD('secret')":                       "SET PASSWORD <redacted>",
		"CREATE SERVER s OPTIONS (USER 'u', PASSWORD 'secret')":           "CREATE SERVER s OPTIONS (USER 'u', PASSWORD ' <redacted>",
		"CREATE TABLE t (password TEXT, identified BOOL)":                 "CREATE TABLE t (password TEXT, identified BOOL)",
		"Access denied for user 'app' (using password: YES)":              "Access denied for user 'app' (using password: YES)",
	} {
		if got := WithoutPasswords(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
	line := "2026-01-02  3:04:05 7 [ERROR] Slave SQL: Error 'Operation ALTER USER failed' on query. Query: 'ALTER USER a IDENTIFIED BY 'secret'', Gtid 0-1-5"
	if l := parseMariaDBLogLine(line); l.Subsystem != "Repl" || strings.Contains(l.Message, "secret") {
		t.Errorf("log line %+v", l)
	}
}
