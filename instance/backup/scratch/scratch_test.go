package scratch_test

import (
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/timezone"
	"cnmsql.co/operator/internal/protocol"
)

// startWith starts a Job's server for a Cluster with one parameter.
func startWith(t *testing.T, option, value string) (scratch.Workspace, *scratch.Server) {
	t.Helper()
	mysqltest.Extended(t)
	g, ctx, root := NewWithT(t), t.Context(), mysqltest.Root(t)
	space := scratch.Scratch{
		Reaper: mysqltest.Reaper(), Program: mysqltest.Programs(t), Dir: t.TempDir(), RunDir: t.TempDir(), Log: mysqltest.Log(t, "mysqld"),
		Mysqld: func(args ...string) mysqld.Command { return mysqltest.MysqldWith(root, args...) },
	}
	parameters := mysqltest.Small(t)
	parameters[option] = value
	w, err := space.Prepare(ctx, protocol.ServerSettings{Parameters: parameters})
	g.Expect(err).NotTo(HaveOccurred())
	s, err := w.StartEmpty(ctx)
	g.Expect(err).NotTo(HaveOccurred())
	t.Cleanup(s.Kill)
	return w, s
}

// From 8.4, MySQL chooses 32 on a node with 64 CPUs.
func TestAJobsServerHasFewReadThreads(t *testing.T) {
	_, s := startWith(t, "innodb_read_io_threads", "32")
	var threads int
	if err := s.Session.QueryRowContext(t.Context(), "SELECT @@innodb_read_io_threads").Scan(&threads); err != nil || threads != 4 {
		t.Errorf("%d threads, %v", threads, err)
	}
}

func TestANamedZoneIsSetOnceTheDataHasIt(t *testing.T) {
	g, ctx := NewWithT(t), t.Context()
	w, s := startWith(t, "default_time_zone", "Asia/Tokyo")
	zone := func() (name string) {
		g.Expect(w.SetTimeZone(ctx, s)).To(Succeed())
		g.Expect(s.Session.QueryRowContext(ctx, "SELECT @@global.time_zone").Scan(&name)).To(Succeed())
		return name
	}
	g.Expect(zone()).NotTo(Equal("Asia/Tokyo"))
	load, err := timezone.Statements(nil)
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(s.Exec(ctx, load...)).To(Succeed())
	g.Expect(zone()).To(Equal("Asia/Tokyo"))
}
