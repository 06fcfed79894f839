package mysqltest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// RootVariable is the environment variable that names the root filesystem.
const RootVariable = "CNMSQL_MYSQL_ROOT"

// Root returns the directory with the server. It skips the test if there is none.
func Root(t testing.TB) string {
	t.Helper()
	// Go's test cache depends on the variables that a test reads, but not on files outside the module.
	_ = os.Getenv("CNMSQL_SERVER_VERSION")
	root := os.Getenv(RootVariable)
	if root == "" {
		t.Skipf("no real server: %s is not set (make it with e2e/lab/mysql/rootfs.sh)", RootVariable)
	}
	return root
}

// Flavor returns the flavor and version of the server in Root.
func Flavor(t testing.TB) flavor.Server {
	t.Helper()
	Root(t)
	server, err := detect()
	check(t, err)
	return server
}

var detect = sync.OnceValues(func() (flavor.Server, error) {
	var text strings.Builder
	var mu sync.Mutex
	command := Command(os.Getenv(RootVariable), "usr/sbin/mysqld", "--no-defaults", "--version")
	command.Output = func(line string) {
		mu.Lock()
		defer mu.Unlock()
		text.WriteString(line)
	}
	p, err := Reaper().Start(command)
	if err == nil {
		_, err = p.Wait(context.Background())
	}
	if err != nil {
		return flavor.Server{}, fmt.Errorf("asking the server for its version: %w", err)
	}
	mu.Lock()
	defer mu.Unlock()
	return flavor.Detect(text.String())
})

// Reaper returns the reaper of this process.
var Reaper = sync.OnceValue(func() *mysqld.Reaper { return mysqld.NewReaper(logr.Discard()) })

// mariadbNames are MariaDB's programs by MySQL's names, which its images lack.
var mariadbNames = map[string]string{
	"usr/sbin/mysqld":     "usr/sbin/mariadbd",
	"usr/bin/mysql":       "usr/bin/mariadb",
	"usr/bin/mysqldump":   "usr/bin/mariadb-dump",
	"usr/bin/mysqlbinlog": "usr/bin/mariadb-binlog",
}

// locate returns the first of the paths that exists below root, or else the last.
func locate(root string, paths ...string) string {
	for _, p := range paths[:len(paths)-1] {
		if _, err := os.Stat(filepath.Join(root, p)); p != "" && err == nil {
			return filepath.Join(root, p)
		}
	}
	return filepath.Join(root, paths[len(paths)-1])
}

// Command runs a program of the root filesystem, for example usr/sbin/mysqld, without changing the root. On MariaDB,
// MySQL's names run the corresponding program.
func Command(root, program string, args ...string) mysqld.Command {
	const lib = "lib/x86_64-linux-gnu"
	return mysqld.Command{Args: slices.Concat([]string{
		locate(root, "usr/"+lib+"/ld-linux-x86-64.so.2", lib+"/ld-linux-x86-64.so.2"),
		"--library-path", filepath.Join(root, "usr", lib) + ":" + filepath.Join(root, lib),
		locate(root, mariadbNames[program], program),
	}, args)}
}

// Mysqld returns the command that runs the server with an option file.
func Mysqld(root, cnf string) mysqld.Command {
	return MysqldWith(root, "--defaults-file="+cnf, "--bind-address=127.0.0.1")
}

// MysqldWith returns the command that runs the server with these arguments. It adds those that locate its files in the
// root filesystem.
func MysqldWith(root string, args ...string) mysqld.Command {
	share := locate(root, "usr/share/mariadb", "usr/share/mysql")
	c := Command(root, "usr/sbin/mysqld", args...)
	c.Args = append(c.Args,
		"--basedir="+filepath.Join(root, "usr"),
		"--lc-messages-dir="+share,
		"--character-sets-dir="+filepath.Join(share, "charsets"),
		"--plugin-dir="+filepath.Join(root, "usr/lib/mysql/plugin"))
	if os.Getuid() == 0 {
		c.Args = append(c.Args, "--user=root")
	}
	return c
}

// Log adds its lines to the test's log only when the test is over, so that a failure is printed before them and not
// among hundreds of lines.
func Log(t testing.TB, name string) logr.Logger {
	var mu sync.Mutex
	var lines strings.Builder
	t.Cleanup(func() {
		mu.Lock()
		defer mu.Unlock()
		if lines.Len() > 0 {
			t.Logf("the log of %s:\n%s", name, &lines)
		}
	})
	return funcr.New(func(prefix, args string) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintln(&lines, prefix, args)
	}, funcr.Options{LogTimestamp: true}).WithName(name)
}
