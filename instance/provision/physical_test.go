package provision_test

import (
	"context"
	"errors"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// unusualLayout cannot be prepared with the default options of mariadb-backup.
var unusualLayout = map[string]string{"innodb_page_size": "8k", "innodb_data_file_path": "system:14M:autoextend", "innodb_undo_tablespaces": "0"}

// cutWriter fails after a number of bytes.
type cutWriter struct {
	io.Writer
	left int
}

func (w *cutWriter) Write(p []byte) (int, error) {
	if w.left -= len(p); w.left < 0 {
		return 0, errors.New("the test cut the stream")
	}
	return w.Writer.Write(p)
}

// joinFrom provisions a new server from a streamed copy of another. The first cuts streams break off.
func joinFrom(t *testing.T, name string, from *mysqltest.Server, cuts int) (*mysqltest.Server, *steps) {
	t.Helper()
	s, version := mysqltest.New(t, name, mysqltest.Options{PKI: from.PKI, Parameters: unusualLayout}), mysqltest.Flavor(t).Version
	p, told := plan(t, s)
	tools := mariabackup.Tools{Dialect: p.Dialect, Reaper: s.Reaper, Program: mysqltest.Programs(t), Log: p.Log}
	tools.DataDir = func() string { return from.Layout.Data }
	control := mysqltest.Accounts.Control
	web := httptest.NewServer(&mariabackup.Donor{
		Version: func(context.Context) (flavor.Version, error) { return version, nil },
		Size:    func() int64 { return mariabackup.Size(from.Layout.Data) }, Waiting: func() bool { return false }, Log: p.Log,
		Stream: func(ctx context.Context, out io.Writer) error {
			if cuts--; cuts >= 0 {
				out = &cutWriter{out, 13 << 20}
			}
			return tools.Stream(ctx, mariabackup.Login{Socket: from.Socket, User: control.User, Password: control.Password}, out)
		},
	})
	defer web.Close()
	p.Origin = func(context.Context) (provision.Origin, error) { return provision.Join, nil }
	p.Donor = func(context.Context) (flavor.Source, error) { return flavor.Source{Host: from.Name}, nil }
	p.Copy = func(ctx context.Context, _ flavor.Source, progress func(protocol.Provision)) error {
		if last := told.last(); last.Attempts > 1 {
			t.Fatalf("the copy keeps failing: %s", last.LastError)
		}
		return mariabackup.Joiner{
			Tools: tools, Dir: s.Layout.Data, Progress: progress,
			Fetch: func(ctx context.Context) (*mariabackup.Download, error) {
				return mariabackup.Fetch(ctx, web.Client(), web.URL, version)
			},
		}.Run(ctx)
	}
	ensure(t, p)
	return s, told
}

// dumpBufferPool returns the server's first dump.
func dumpBufferPool(t *testing.T, s *mysqltest.Server) (dump []byte) {
	t.Helper()
	g, path := gomega.NewWithT(t), filepath.Join(s.Layout.Data, flavor.BufferPoolFile)
	g.Expect(os.RemoveAll(path)).To(gomega.Succeed())
	g.Expect(s.SQL.Execute(t.Context(), flavor.DumpBufferPool)).To(gomega.Succeed())
	g.Eventually(func() (_ []byte, err error) {
		dump, err = os.ReadFile(path)
		return dump, err
	}, waitTimeout).ShouldNot(gomega.BeEmpty())
	return dump
}

func TestAJoinerIsAStreamedCopyOfThePrimary(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "mariadb-backup")
	g := gomega.NewWithT(t)
	primary := mysqltest.New(t, "c1-1", mysqltest.Options{Parameters: unusualLayout})
	p, _ := plan(t, primary)
	p.Database = func(context.Context) (provision.Database, error) { return provision.Database{}, nil }
	ensure(t, p)
	source := primary.Source(primary.PKI.Issue(t, "cnmsql-replication"))
	g.Expect(primary.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	// The last transaction has another server_id, which the position that mariadb-backup records omits.
	primary.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT PRIMARY KEY)", "SET server_id = 99", "INSERT INTO app.t VALUES (1), (2)")

	dump := dumpBufferPool(t, primary)

	s, told := joinFrom(t, "c1-2", primary, 1)
	g.Expect(os.ReadFile(filepath.Join(s.Layout.Data, flavor.BufferPoolFile))).To(gomega.Equal(dump))
	g.Expect(told.last().Attempts).To(gomega.BeEquivalentTo(1))
	g.Expect(told.last().LastError).To(gomega.ContainSubstring(mariabackup.ErrIncomplete.Error()))
	g.Expect(told.names()).To(gomega.ContainElement(protocol.StepCloning))
	g.Expect(stage(t, s)).To(gomega.Equal(volume.Complete))

	s.Supervisor.Kill()
	g.Expect(s.Supervisor.Stop(t.Context())).To(gomega.Succeed())
	s.Run(t)
	g.Expect(s.Query(t, "SELECT CONCAT(@@gtid_slave_pos, ' ', @@gtid_binlog_pos)")).To(gomega.Equal("0-99-3 0-99-3"), "after a crash")
	g.Expect(read(t, s).Writable()).To(gomega.BeFalse())

	primary.Exec(t, "INSERT INTO app.t VALUES (3)")
	g.Expect(s.Follow(t.Context(), source)).To(gomega.Succeed())
	g.Eventually(func() string { return read(t, s).Executed.String() }, waitTimeout).Should(gomega.Equal(read(t, primary).Executed.String()))

	second, _ := joinFrom(t, "c1-3", s, 0)
	m := read(t, second)
	g.Expect(m.Replication).To(gomega.BeNil(), "a copy has none of its donor's replication configuration")
	g.Expect(m.Executed.String()).To(gomega.Equal(read(t, primary).Executed.String()))
	g.Expect(second.Query(t, "SELECT SUM(id) FROM app.t")).To(gomega.Equal("6"))
}
