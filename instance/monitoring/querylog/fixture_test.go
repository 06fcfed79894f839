package querylog

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/protocol"
)

const banner = "mysqld, Version: 8.4.3 (Source). started with:\nTcp port: 3306  Unix socket: /s\nTime                 Id Command    Argument\n"

// logEntry returns an entry as MySQL writes it.
func logEntry(at time.Time, seconds float64, rows int, statement string) string {
	return fmt.Sprintf("# Time: %s\n# User@Host: app[app] @  [10.0.0.1]  Id:    12\n"+
		"# Query_time: %f  Lock_time: 0.000000 Rows_sent: %d  Rows_examined: 0\nSET timestamp=%d;\n%s;\n",
		at.Format(time.RFC3339Nano), seconds, rows, at.Unix(), statement)
}

func executed(statement string) string { return logEntry(time.Now(), 0.1, 1, statement) }
func rejected(statement string) string { return logEntry(time.Now(), 0.1, 0, statement) }

// fixture is a Keeper whose output is a file. The test plays the server.
type fixture struct {
	*WithT
	*Keeper
	t   testing.TB
	log *os.File
}

func newFixture(t testing.TB) *fixture {
	dir := t.TempDir()
	f := &fixture{WithT: NewWithT(t), t: t}
	f.Keeper = New(Options{
		Instance: "c-1", Hostname: "c-1", DataDir: dir, StateDir: dir, Output: f.open(filepath.Join(dir, "output")),
		Server: func() (bool, bool) { return true, false }, Named: func(string) bool { return false }, OwnUsers: []string{"cnmsql_control"},
		Execute: func(context.Context, string) error {
			f.reopen()
			return nil
		},
	})
	f.reopen()
	return f
}

func (f *fixture) open(path string) *os.File {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	f.Expect(err).NotTo(HaveOccurred())
	f.t.Cleanup(func() { _ = file.Close() })
	return file
}

func (f *fixture) reopen() {
	f.log = f.open(f.slow.path)
	f.write(banner)
}

func (f *fixture) write(text string) { f.Expect(f.log.WriteString(text)).To(Equal(len(text))) }

func (f *fixture) restart() { f.Keeper = New(f.o) }

// settle runs passes until the file is idle, and returns all output so far.
func (f *fixture) settle() shipped {
	for range 3 {
		f.pass(f.t.Context())
	}
	f.slow.shipper.reportDropped(0)
	text, err := os.ReadFile(f.o.Output.Name())
	f.Expect(err).NotTo(HaveOccurred())
	return f.parse(text)
}

type shipped struct {
	queries    []protocol.SlowQuery
	statements []string
	dropped    protocol.DroppedQueries
}

func (s shipped) total() int { return len(s.queries) + int(s.dropped.Queries) }

func (f *fixture) parse(output []byte) (s shipped) {
	for text := range strings.Lines(string(output)) {
		line, ok := protocol.ParseSlowQuery(text)
		f.Expect(ok).To(BeTrue(), text)
		if line.Query != nil {
			s.queries, s.statements = append(s.queries, *line.Query), append(s.statements, line.Query.SQL)
		}
		s.dropped.Queries += line.Dropped.Queries
		s.dropped.Bytes += line.Dropped.Bytes
	}
	return s
}
