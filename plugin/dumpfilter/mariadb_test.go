package dumpfilter_test

import (
	"compress/gzip"
	"errors"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/plugin/dumpfilter"
)

// filterMariaDB returns the filtered script and what was skipped.
func filterMariaDB(t *testing.T, script string) (out string, skipped []string, err error) {
	t.Helper()
	d, err := flavor.DialectOf(flavor.MariaDB)
	if err != nil {
		t.Fatal(err)
	}
	o := dumpfilter.Options{Dialect: d, Heartbeat: true, Skipping: func(what string, _ int) { skipped = append(skipped, what) }}
	got, err := io.ReadAll(dumpfilter.New(strings.NewReader(script), o))
	return string(got), skipped, err
}

func gunzip(t *testing.T, path string) string {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The files are the output of mariadb-dump --all-databases --routines --events --master-data=1 --gtid
// --flush-privileges --apply-slave-statements --add-drop-database, with one database of the user's: shop.
func TestOnlyTheUsersDataOfAMariaDBDumpIsLoaded(t *testing.T) {
	shop := regexp.MustCompile("(?s)/\\*!40000 DROP DATABASE IF EXISTS `shop`.*PROCEDURE `p`")
	for _, version := range []string{"10.11", "11.8"} {
		t.Run(version, func(t *testing.T) {
			dump := gunzip(t, "testdata/mariadb-"+version+".sql.gz")
			got, skipped, err := filterMariaDB(t, dump)
			if err != nil || !slices.Equal(skipped, []string{dumpfilter.Position, "mysql"}) {
				t.Fatalf("skipped %q, error %v", skipped, err)
			}
			statements := regexp.MustCompile(`(?m)^--.*`).ReplaceAllString(got, "")
			for _, text := range []string{"global_priv", "VIEW `user`", "EXISTS `user`", "EXISTS `mysql`", "INTO `proc`", "GLOBAL gtid_slave_pos", "CHANGE MASTER"} {
				if !strings.Contains(dump, text) || strings.Contains(statements, text) {
					t.Errorf("%s: %d times in the dump, %d times in the output", text, strings.Count(dump, text), strings.Count(got, text))
				}
			}
			for _, text := range []string{shop.FindString(dump), "/*M!999999\\- enable the sandbox mode */", "VIEW `v` AS select"} {
				if text == "" || !strings.Contains(got, text) {
					t.Errorf("missing: %.60q", text)
				}
			}
			if strings.Count(got, "\n") != strings.Count(dump, "\n") {
				t.Error("the line numbers changed")
			}
		})
	}
}

func TestWhatIsSkippedOnMariaDB(t *testing.T) {
	const sandbox = "/*M!999999\\- enable the sandbox mode */ \n"
	for script, want := range map[string]string{
		sandbox + "DROP TABLE mysql.global_priv;\n":                sandbox + "\n",
		"CREATE OR REPLACE TABLE mysql.roles_mapping (a INT);\n":   "\n",
		"/*M!100001 SET GLOBAL gtid_slave_pos = '0-1-5' */;\n":     "\n",
		"DROP TABLE heartbeat.disabled_events;\n":                  "\n",
		"DROP TABLE heartbeat.accounts;\n":                         "\n",
		"DROP TABLE heartbeat.heartbeat;\n":                        "DROP TABLE heartbeat.heartbeat;\n",
		"GRANT ALL ON app.* TO a; GRANT SELECT ON *.* TO `all`;\n": "GRANT ALL ON app.* TO a; GRANT SELECT ON *.* TO `all`;\n",
	} {
		if got, _, err := filterMariaDB(t, script); err != nil || got != want {
			t.Errorf("%q: output %q, error %v", script, got, err)
		}
	}
}

func TestWhatIsRefusedOnMariaDB(t *testing.T) {
	for statement, want := range map[string]string{
		"GRANT ALL PRIVILEGES ON *.* TO `adm`@`%`":                       "READ_ONLY ADMIN",
		"GRANT SELECT, READ_ONLY ADMIN ON *.* TO a":                      "READ_ONLY ADMIN",
		"/*M!100005 grant read only admin on *.* to a */":                "READ_ONLY ADMIN",
		"CREATE /*M!100103 OR REPLACE */ USER `mariadb.sys`@`localhost`": "mariadb.sys",
		"CREATE OR REPLACE USER cnmsql_control@localhost":                "cnmsql_control,",
		"DROP USER cnmsql_control_writer@localhost":                      "cnmsql_control_writer",
		"/*M!100101 SET @@session.sql_log_bin = 0 */":                    "sql_log_bin",
		"SET STATEMENT sql_log_bin = 0 FOR DELETE FROM t":                "sql_log_bin",
		"/*M!100001 SET @@session.gtid_seq_no=7*/":                       "gtid_seq_no",
		"SET GLOBAL gtid_binlog_state = '0-1-5'":                         "gtid_binlog_state",
	} {
		const before = "/*!999999\\- enable the sandbox mode */\n"
		got, _, err := filterMariaDB(t, before+statement+";\nSELECT 2;\n")
		if refusal, refused := errors.AsType[*dumpfilter.Refusal](err); !refused || refusal.Line != 2 || got != before || !strings.Contains(refusal.Reason, want) {
			t.Errorf("%s: error %v, output %q", statement, err, got)
		}
	}
}
