package labtest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cnmsql.co/operator/e2e/framework"
)

// Terminal runs a user's commands in a directory and a namespace of their own.
type Terminal struct {
	Namespace, Dir string
	Shell          *framework.Shell
	e              *framework.Environment
}

// NewTerminal returns a terminal with an empty directory and an empty namespace, which last until the test ends.
func NewTerminal(t *testing.T, e *framework.Environment, namespace string) *Terminal {
	t.Helper()
	dir := t.TempDir()
	Must(t, e.FreshNamespace(t.Context(), namespace, Enforced))
	t.Cleanup(func() { Must(t, e.DeleteNamespace(context.Background(), namespace)) })
	shell, err := e.Shell(t.Context(), namespace, t.TempDir())
	Must(t, err)
	return &Terminal{Namespace: namespace, Dir: dir, Shell: shell, e: e}
}

// Run runs a command, and returns its standard output followed by its standard error. The manual's own timeouts are
// hours, so timeout(1) kills it earlier, together with its children.
func (u *Terminal) Run(t *testing.T, command string) (string, error) {
	t.Helper()
	Must(t, os.WriteFile(filepath.Join(u.Dir, "step.sh"), []byte(command+"\n"), 0o600))
	line := fmt.Sprintf(`cd %q && PATH=$PWD/bin:$PATH timeout %.0f bash -e -o pipefail step.sh`, u.Dir, ReadyWithin.Seconds())
	out, errs, err := u.Shell.Piped(t.Context(), line, "")
	return out + errs, err
}

// Query runs SQL as root on a Cluster's primary, and returns the words of the result.
func (u *Terminal) Query(t *testing.T, cluster, sql string) []string {
	t.Helper()
	out, err := u.e.Kubectl(t.Context(), "cnmsql", "mysql", cluster, "-n", u.Namespace, "--", "--skip-column-names", "--execute", sql)
	Must(t, err)
	return strings.Fields(out)
}

// KubectlAtEnd runs kubectl when the test ends, to undo a change outside the namespace.
func (u *Terminal) KubectlAtEnd(t *testing.T, args ...string) {
	t.Helper()
	t.Cleanup(func() {
		if _, err := u.e.Kubectl(context.Background(), args...); err != nil {
			t.Error(err)
		}
	})
}
