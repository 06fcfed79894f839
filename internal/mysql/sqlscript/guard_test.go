package sqlscript_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/sqlscript"
)

// Each statement changes row 1 only. Nearly every beginning of it is valid too, and changes row 2 as well.
var oneRowUpdates = []string{
	"UPDATE d.t SET a = 1234.56789\nWHERE i = 1;\n",
	"UPDATE d.t SET a = 'it\\'s' /* a; b */ WHERE (i /* c */ = 1);\n",
	"UPDATE d.t SET a = \"x\" -- why\n# and\nWHERE `i` = 1;\n",
	"/*!50000 UPDATE d.t SET a = 7 WHERE i = 1 */;\n",
	"DELIMITER //\nUPDATE d.t SET a = 8/2 /*!999999 + 1 */ WHERE i = 1//\nDELIMITER ;\n",
}

// pipeInto runs a client on a script, and returns its output. The server's reaper starts it, because that takes the
// exit status of every child of this process.
func pipeInto(t *testing.T, server *mysqltest.Server, args []string, script string) (string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "script.sql")
	if err := os.WriteFile(path, []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	in, err := os.Open(path) // #nosec G304 -- the file above
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	var output strings.Builder
	client, err := server.Reaper.Start(mysqld.Command{Args: args, Stdin: in, Output: func(line string) { output.WriteString(line + "\n") }})
	if err != nil {
		t.Fatal(err)
	}
	exit, err := client.Wait(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if exit.Code != 0 {
		err = fmt.Errorf("the client ended with %s", exit)
	}
	return output.String(), err
}

func TestOnlyWholeStatementsOfACutScriptRun(t *testing.T) {
	server := mysqltest.Start(t, "guard", mysqltest.Options{})
	db := server.Control(t)
	if _, err := db.ExecContext(t.Context(), "SET GLOBAL read_only = 0, GLOBAL max_user_connections = 0"); err != nil {
		t.Fatal(err)
	}
	server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (i INT PRIMARY KEY, a TEXT)", "INSERT INTO d.t VALUES (1, ''), (2, 'kept')",
		"CREATE USER script@localhost", "GRANT SELECT, UPDATE, SUPER ON *.* TO script@localhost")
	program := mysqltest.Command(server.Root, "usr/bin/mysql", "--no-defaults", "--socket="+server.Socket, "--user=script").Args
	if !mysqltest.IsMySQL(t) {
		program = slices.Concat(program, []string{"--skip-ssl", "--sandbox"})
	}
	run := func(script string, options ...string) (output, row2 string, err error) {
		output, err = pipeInto(t, server, slices.Concat(program, options), script+sqlscript.Guard)
		if err := db.QueryRowContext(t.Context(), "SELECT a FROM d.t WHERE i = 2").Scan(&row2); err != nil {
			t.Fatal(err)
		}
		return output, row2, err
	}
	script := strings.Join(oneRowUpdates, "")
	for ending, delimiter := range map[string]string{
		"": ";", "DO 1; -- end": ";", "/* end */": ";", "/* the\nend */\r\n": ";", "# end\n": ";", "DELIMITER $$": "$$", "USE d": ";", "DO 1\n": ";",
	} {
		for _, option := range []string{"--comments", "--skip-comments", "--binary-mode"} {
			if output, row2, err := run(script+ending+sqlscript.Disarm(delimiter), option); err != nil || output != "" || row2 != "kept" {
				t.Errorf("ending in %q, with %s: error %v, output %q and row 2 = %q; want a silent success", ending, option, err, output, row2)
			}
		}
	}
	cuts := rand.New(rand.NewPCG(1, 0)).Perm(len(script) + 1) // #nosec G404 -- runs must be repeatable
	if testing.Short() {
		cuts = cuts[:40]
	}
	for _, n := range cuts {
		if _, row2, err := run(script[:n]); err == nil || row2 != "kept" {
			t.Fatalf("cut to %s: error %v and row 2 = %q; want a failure that keeps it", strconv.Quote(script[:n]), err, row2)
		}
	}
}
