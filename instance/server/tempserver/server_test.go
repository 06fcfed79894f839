package tempserver

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysqld"
)

var reaper = sync.OnceValue(func() *mysqld.Reaper { return mysqld.NewReaper(logr.Discard()) })

// fake returns the options of a server that is a shell script.
func fake(t *testing.T, script string) Options {
	t.Helper()
	return Options{Reaper: reaper(), Command: mysqld.Command{Args: []string{"sh", "-c", script, "mysqld"}}, Socket: filepath.Join(t.TempDir(), "s")}
}

func start(t *testing.T, o Options) *Server {
	t.Helper()
	s, err := Start(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Kill)
	return s
}

func TestAFailedStartIsExplained(t *testing.T) {
	for script, want := range map[string]string{
		"echo '2025-01-01T00:00:00.000000Z 0 [ERROR] [MY-000067] [Server] unknown variable'; exit 1": "exit code 1: .*unknown variable",
		"exit 2":     "exit code 2: its log has no error",
		"kill -9 $$": "raise the memory limit",
	} {
		g, o := gomega.NewWithT(t), fake(t, script)
		s := start(t, o)
		for _, err := range []error{s.AwaitSocket(t.Context()), s.Explain(t.Context(), net.ErrClosed), s.Stop(t.Context()), Initialise(t.Context(), o)} {
			g.Expect(errors.As(err, new(*ExitError))).To(gomega.BeTrue(), "%v", err)
			g.Expect(err).To(gomega.MatchError(gomega.MatchRegexp(want)))
		}
	}
}

func TestATimeoutIsNotReportedAsAnOOMKill(t *testing.T) {
	g, o, timeout := gomega.NewWithT(t), fake(t, "exec tail -f /dev/null"), errors.New("timed out")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(timeout)
	s := start(t, o)
	for _, err := range []error{s.AwaitSocket(ctx), s.Stop(ctx), Initialise(ctx, o)} {
		g.Expect(err).To(gomega.MatchError(timeout))
		g.Expect(err.Error()).NotTo(gomega.ContainSubstring("memory limit"))
	}
}

func TestAStaleSocketLockIsRemoved(t *testing.T) {
	g, o := gomega.NewWithT(t), fake(t, `test ! -e "${1#--socket=}.lock"`)
	g.Expect(os.WriteFile(o.Socket+".lock", []byte("1\n"), 0o600)).To(gomega.Succeed())
	g.Expect(runToEnd(t.Context(), o)).To(gomega.Succeed())
}

func TestTheInitFileFollowsTheFilesOfTheCommand(t *testing.T) {
	g, o := gomega.NewWithT(t), fake(t, `cat "${2#--init-file=}" >&3`)
	out, err := os.Create(filepath.Join(t.TempDir(), "out"))
	g.Expect(err).NotTo(gomega.HaveOccurred())
	defer out.Close()
	o.Command.Files, o.InitSQL = []*os.File{out}, []string{"DO 1", "DO 2"}
	g.Expect(runToEnd(t.Context(), o)).To(gomega.Succeed())
	g.Expect(os.ReadFile(out.Name())).To(gomega.BeEquivalentTo("DO 1;\nDO 2;\n"))
}
