package mysqltest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Dialect is that of the server in Root.
func Dialect(t testing.TB) *flavor.Dialect {
	t.Helper()
	return Flavor(t).Dialect()
}

// IsMySQL reports whether the server in Root is MySQL and not MariaDB. It starts no process, so a test that uses
// os/exec may call it.
func IsMySQL(t testing.TB) bool {
	t.Helper()
	_, err := os.Lstat(filepath.Join(Root(t), "usr/sbin/mariadbd"))
	return err != nil
}

// OnlyMySQL skips the test on MariaDB, which lacks the subject, for example "CLONE".
func OnlyMySQL(t testing.TB, subject string) {
	t.Helper()
	if !IsMySQL(t) {
		t.Skipf("needs FLAVOR=mysql: MariaDB has no %s", subject)
	}
}

// OnlyMariaDB skips the test on MySQL, which lacks the subject, for example "mariadb-backup".
func OnlyMariaDB(t testing.TB, subject string) {
	t.Helper()
	if IsMySQL(t) {
		t.Skipf("needs FLAVOR=mariadb: MySQL has no %s", subject)
	}
}

// Programs returns a function that runs the programs in usr/bin of Root by name.
func Programs(t testing.TB) func(name string, args ...string) mysqld.Command {
	t.Helper()
	root, dir := Root(t), t.TempDir()
	// mariadb-upgrade runs these from its own directory, and they need the root's loader too.
	for _, name := range []string{"mariadb", "mariadb-check"} {
		script := "#!/bin/sh\nexec '" + strings.Join(Command(root, "usr/bin/"+name).Args, "' '") + "' \"$@\"\n"
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(script), 0o700)) // #nosec G306 -- a program of this test
	}
	return func(name string, args ...string) mysqld.Command {
		c := Command(root, "usr/bin/"+name, args...)
		c.Args = append([]string{c.Args[0], "--argv0", filepath.Join(dir, name)}, c.Args[1:]...)
		return c
	}
}
