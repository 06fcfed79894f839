package mysqltest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/server/mysqld"
)

// ToolkitVariable is the environment variable that names an unpacked percona-toolkit.
const ToolkitVariable = "CNMSQL_PERCONA_TOOLKIT"

// PerconaTool runs a program of percona-toolkit with this machine's perl. It skips the test if the toolkit is missing.
func PerconaTool(t testing.TB, name string, args ...string) mysqld.Command {
	t.Helper()
	root := os.Getenv(ToolkitVariable)
	if root == "" {
		t.Skipf("no percona-toolkit: %s is not set (e2e/lab/lab percona-toolkit prints it)", ToolkitVariable)
	}
	lib := filepath.Join(root, "usr/lib/x86_64-linux-gnu")
	modules, err := filepath.Glob(filepath.Join(lib, "perl5", "*"))
	check(t, err)
	modules = append(modules, filepath.Join(root, "usr/share/perl5"))
	return mysqld.Command{
		Args: append([]string{"perl", filepath.Join(root, "usr/bin", name)}, args...),
		Dir:  t.TempDir(),
		// Ignore the user's configuration.
		Env: []string{
			"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "PERL5LIB=" + strings.Join(modules, ":"),
			"LD_LIBRARY_PATH=" + lib, "MARIADB_PLUGIN_DIR=" + filepath.Join(lib, "libmariadb3/plugin"),
		},
	}
}
