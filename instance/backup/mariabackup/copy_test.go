package mariabackup_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

const timeout = time.Minute

var version = flavor.Version{Major: 11, Minor: 8, Patch: 2}

func donor(stream func(context.Context, io.Writer) error) *mariabackup.Donor {
	return &mariabackup.Donor{
		Version: func(context.Context) (flavor.Version, error) { return version, nil },
		Stream:  stream, Size: func() int64 { return 8 }, Waiting: func() bool { return false }, Log: logr.Discard(),
	}
}

func sendData(_ context.Context, out io.Writer) error {
	_, err := io.WriteString(out, "data")
	return err
}

// serve returns a function that fetches from h.
func serve(t *testing.T, h http.Handler, v flavor.Version) func(context.Context) (*mariabackup.Download, error) {
	t.Helper()
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return func(ctx context.Context) (*mariabackup.Download, error) {
		return mariabackup.Fetch(ctx, s.Client(), s.URL, v)
	}
}

func TestACopyCountsOnlyWithAValidTrailer(t *testing.T) {
	altered := func(after func(http.ResponseWriter)) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			donor(sendData).ServeHTTP(w, r)
			after(w)
		}
	}
	for name, c := range map[string]struct {
		handler http.Handler
		want    error
		says    string
	}{
		"complete":       {handler: donor(sendData)},
		"truncated":      {handler: altered(func(http.ResponseWriter) { panic(http.ErrAbortHandler) }), want: mariabackup.ErrIncomplete},
		"no trailer":     {handler: altered(func(w http.ResponseWriter) { w.Header().Del(protocol.CopyStatus) }), want: mariabackup.ErrIncomplete},
		"wrong checksum": {handler: altered(func(w http.ResponseWriter) { _, _ = io.WriteString(w, "more") }), want: mariabackup.ErrChecksum},
		"failed backup": {want: mariabackup.ErrIncomplete, says: "exit code 1", handler: donor(func(ctx context.Context, out io.Writer) error {
			return errors.Join(sendData(ctx, out), errors.New("exit code 1:\nno room"))
		})},
	} {
		t.Run(name, func(t *testing.T) {
			g := gomega.NewWithT(t)
			d, err := serve(t, c.handler, version)(t.Context())
			g.Expect(err).NotTo(gomega.HaveOccurred())
			defer func() { _ = d.Close() }()
			data, err := io.ReadAll(d)
			if c.want == nil {
				g.Expect(string(data), err).To(gomega.Equal("data"))
				g.Expect(d.Size).To(gomega.BeEquivalentTo(8))
				return
			}
			g.Expect(err).To(gomega.And(gomega.MatchError(c.want), gomega.MatchError(gomega.ContainSubstring(c.says))))
		})
	}
}

func TestOnlyTheSameSeriesGetsACopy(t *testing.T) {
	g := gomega.NewWithT(t)
	_, err := serve(t, donor(sendData), flavor.Version{Major: 10, Minor: 11})(t.Context())
	g.Expect(err).To(gomega.MatchError(gomega.ContainSubstring(`409 Conflict: cannot clone series 11.8 into "10.11"`)))
	d, err := serve(t, donor(sendData), flavor.Version{Major: 11, Minor: 8, Patch: 9})(t.Context())
	g.Expect(err).NotTo(gomega.HaveOccurred())
	g.Expect(d.Close()).To(gomega.Succeed())
}

func hang(ctx context.Context, _ io.Writer) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestASecondCallerWaitsUntilTheFirstHasLeft(t *testing.T) {
	g := gomega.NewWithT(t)
	fetch := serve(t, donor(hang), version)
	first, err := fetch(t.Context())
	g.Expect(err).NotTo(gomega.HaveOccurred())
	g.Expect(fetch(t.Context())).Error().To(gomega.MatchError(mariabackup.ErrBusy))
	g.Expect(first.Close()).To(gomega.Succeed())
	g.Eventually(fetch, timeout).WithArguments(t.Context()).ShouldNot(gomega.BeNil())
}

// fakeTools runs a shell script in place of each program.
func fakeTools(t *testing.T, script string) mariabackup.Tools {
	t.Helper()
	server, err := flavor.For(flavor.MariaDB, version)
	if err != nil {
		t.Fatal(err)
	}
	return mariabackup.Tools{
		Dialect: server.Dialect(), Reaper: mysqltest.Reaper(), Log: logr.Discard(),
		Program: func(string, ...string) mysqld.Command { return mysqld.Command{Args: []string{"sh", "-c", script}} },
	}
}

func TestAStalledCopyIsAborted(t *testing.T) {
	g := gomega.NewWithT(t)
	var last protocol.Provision
	err := mariabackup.Joiner{
		Tools: fakeTools(t, "exec cat >/dev/null"), Dir: t.TempDir(), Standstill: 500 * time.Millisecond,
		Fetch: serve(t, donor(hang), version), Progress: func(p protocol.Provision) { last = p },
	}.Run(t.Context())
	g.Expect(err).To(gomega.MatchError(mariabackup.ErrStalled))
	g.Expect(last.Step).To(gomega.Equal(protocol.StepCloning))
}

func TestAFailedProgramIsReportedWithItsLastLines(t *testing.T) {
	err := fakeTools(t, "echo disk full >&2; exit 3").Extract(t.Context(), io.MultiReader(), t.TempDir())
	gomega.NewWithT(t).Expect(err).To(gomega.MatchError("mbstream failed with exit code 3: disk full"))
}

func TestThePositionOfACopyIsTheLaterOfItsTwoFiles(t *testing.T) {
	for _, c := range []struct{ backup, logged, want string }{
		{"bin.000003\t1234\t0-1-15\n", "0-99-17", "0-99-17"},
		{"bin.000003\t1234\t0-1-15,1-1-4\n", "0-1-15", "0-1-15,1-1-4"},
		{"bin.000003\t1234\n", "", ""},
	} {
		g, dir := gomega.NewWithT(t), t.TempDir()
		g.Expect(os.WriteFile(filepath.Join(dir, "cnmsql_position"), []byte(c.logged), 0o600)).To(gomega.Succeed())
		g.Expect(mariabackup.Position(dir)).Error().To(gomega.MatchError(os.ErrNotExist), "a copy without mariadb-backup's file is incomplete")
		g.Expect(os.WriteFile(filepath.Join(dir, "xtrabackup_binlog_info"), []byte(c.backup), 0o600)).To(gomega.Succeed())
		got, err := mariabackup.Position(dir)
		g.Expect(got.String(), err).To(gomega.Equal(c.want))
	}
}
