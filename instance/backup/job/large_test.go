package job_test

import (
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/job"
	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestABackupThatExceedsTheScratchVolumeIsNotDownloaded(t *testing.T) {
	r := recovery.Restore{Host: scratch.Host{VolumeGrows: true}, DataDir: t.TempDir(), Plan: format.Plan{Base: format.Manifest{DataSize: 1 << 60}}}
	NewWithT(t).Expect(protocol.CauseOf(r.Unpack(t.Context()))).To(Equal(protocol.CauseVolumeFull))
}

func TestAJobsServerUsesItsMemoryAndChecksumsInParallel(t *testing.T) {
	mysqltest.Extended(t)
	g, ctx, dir := NewWithT(t), t.Context(), shortDir(t)
	space := scratch.Scratch{Reaper: mysqltest.Reaper(), Mysqld: mysqldIn(mysqltest.Root(t)), Dir: dir, RunDir: dir, Memory: 2 << 30, Log: mysqltest.Log(t, "mysqld")}
	w, err := space.Prepare(ctx, protocol.ServerSettings{})
	check(t, err)
	s, err := w.StartEmpty(ctx)
	check(t, err)
	defer s.Kill()
	value := func(query string) (text string) {
		check(t, s.DB.QueryRowContext(ctx, query).Scan(new(string), &text))
		return text
	}
	g.Expect(value("SELECT '', @@innodb_buffer_pool_size >> 20")).To(Equal("640"))

	before := job.BytesMoved()
	check(t, s.Exec(ctx, "CREATE DATABASE d", "CREATE TABLE d.a (id INT PRIMARY KEY, c CHAR(9), b LONGBLOB)", "CREATE TABLE d.`b.é` LIKE d.a",
		"INSERT INTO d.a VALUES (1, 'a', REPEAT('x', 8 << 20))", "INSERT INTO d.`b.é` VALUES (2, 'b', '')", "ANALYZE TABLE d.a"))
	g.Eventually(job.BytesMoved, timeout).Should(BeNumerically(">", before+8<<20), "the stall watch sees the server's work")
	want := recovery.Checksums{"`d`.`a`": value("CHECKSUM TABLE d.a"), "`d`.`b.é`": value("CHECKSUM TABLE d.`b.é`")}

	// This mode changes the checksum of a CHAR column.
	check(t, s.Exec(ctx, "SET GLOBAL sql_mode = 'PAD_CHAR_TO_FULL_LENGTH'"))
	locker, err := s.DB.Conn(ctx)
	check(t, err)
	defer locker.Close()
	_, err = locker.ExecContext(ctx, "LOCK TABLES d.a WRITE, d.`b.é` WRITE")
	check(t, err)
	var got recovery.Checksums
	var last protocol.Progress
	done := make(chan error, 1)
	go func() {
		var err error
		got, err = recovery.ReadChecksums(ctx, s, func(p protocol.Progress) { last = p })
		done <- err
	}()
	g.Eventually(value, "1m").WithArguments("SELECT '', COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'CHECKSUM%'").Should(Equal("2"))
	_, err = locker.ExecContext(ctx, "UNLOCK TABLES")
	check(t, err)
	check(t, <-done)
	g.Expect(got).To(Equal(want))
	g.Expect(last).To(And(HaveField("Percent", int32(100)), HaveField("TotalBytes", BeNumerically(">=", 8<<20))))
	g.Expect(value("SELECT '', @@sql_mode")).NotTo(BeEmpty(), "the user's queries keep the server's mode")
}
