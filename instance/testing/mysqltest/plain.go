package mysqltest

import (
	"database/sql"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// StartPlain starts a server with its own default settings from a root filesystem, and returns its socket.
func StartPlain(t testing.TB, root string, options ...string) string {
	t.Helper()
	options = append([]string{"--skip-networking", "--log-bin=binlog", "--server-id=7", "--binlog-format=ROW"}, options...)
	if !DialectAt(root).IsMariaDB() {
		options = append(options, "--gtid-mode=ON", "--enforce-gtid-consistency=ON")
	}
	return startPlain(t, root, options)
}

func startPlain(t testing.TB, root string, options []string) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "plain")
	check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := filepath.Join(dir, "mysql.sock")
	base := []string{"--no-defaults", "--datadir=" + filepath.Join(dir, "data"), "--tmpdir=" + dir}
	options = slices.Concat(base, []string{"--socket=" + socket}, options)
	if d := DialectAt(root); !d.IsMariaDB() {
		Execute(t, MysqldWith(root, append(base, "--initialize-insecure")...))
		options = append(options, "--loose-mysqlx=OFF", "--secure-file-priv=NULL")
	} else {
		tools := d.DataTools()
		check(t, os.Mkdir(filepath.Join(dir, "data"), 0o750))
		script, err := os.Create(filepath.Join(dir, "bootstrap.sql"))
		check(t, err)
		defer script.Close()
		text := []byte(tools.Preamble)
		for _, pattern := range tools.Scripts[:3] {
			paths, _ := filepath.Glob(filepath.Join(root, "usr", pattern))
			content, err := os.ReadFile(paths[0])
			check(t, err)
			text = append(text, content...)
		}
		_, err = script.WriteAt(text, 0)
		check(t, err)
		c := MysqldWith(root, slices.Concat(base, tools.Bootstrap)...)
		c.Stdin = script
		Execute(t, c)
	}
	p, err := Reaper().Start(MysqldWith(root, options...))
	check(t, err)
	t.Cleanup(func() { _ = p.Kill(); <-p.Gone() })
	gomega.NewWithT(t).Eventually(Connect(t, socket, "root", "").Ping, time.Minute, 50*time.Millisecond).Should(gomega.Succeed())
	awkwardIfRequested(t, socket, "")
	return socket
}

// DialectAt is that of the server in a root filesystem.
func DialectAt(root string) *flavor.Dialect {
	kind := flavor.MySQL
	if _, err := os.Lstat(filepath.Join(root, "usr/sbin/mariadbd")); err == nil {
		kind = flavor.MariaDB
	}
	d, _ := flavor.DialectOf(kind)
	return d
}

// Connect opens a pool on a socket.
func Connect(t testing.TB, socket, user, password string) *sql.DB {
	t.Helper()
	return connect(t, "unix", socket, user, password, nil)
}

// Execute runs a program that must succeed.
func Execute(t testing.TB, c mysqld.Command) {
	t.Helper()
	if c.Output == nil {
		log := Log(t, "program")
		c.Output = func(line string) { log.Info(line) }
	}
	p, err := Reaper().Start(c)
	check(t, err)
	exit, err := p.Wait(t.Context())
	if err != nil || exit.Code != 0 {
		_ = p.Kill()
		t.Fatalf("%q: %v %v", c.Args, exit, err)
	}
}
