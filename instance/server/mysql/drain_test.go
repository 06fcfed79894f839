package mysql_test

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestDrainEndsWhenClientsAndTheStepDownWaitForEachOther(t *testing.T) {
	t.Parallel()
	g := gomega.NewWithT(t)
	s := mysqltest.Start(t, "alone", mysqltest.Options{Parameters: map[string]string{"innodb_lock_wait_timeout": "3600"}})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT PRIMARY KEY, v INT)", "INSERT INTO app.t VALUES (1, 0), (2, 0)",
		"CREATE USER client@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO client@'%'")
	count := func(from string) func() string {
		return func() string { return s.Query(t, "SELECT COUNT(*) FROM information_schema."+from) }
	}
	holder := client(t, s)
	must(t, <-later(holder, "BEGIN", "UPDATE app.t SET v = 1 WHERE id = 1"))
	// The waiter gets the lock if the holder is killed first, and could then commit before its own kill.
	waiter := later(client(t, s), "BEGIN", "UPDATE app.t SET v = 2 WHERE id = 1", "DO SLEEP(3600)", "COMMIT")
	g.Eventually(count("innodb_trx WHERE trx_state = 'LOCK WAIT'"), waitTimeout, "200ms").Should(gomega.Equal("1"))

	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	demoted := make(chan error, 1)
	go func() { demoted <- s.SQL.Demote(ctx, mysql.DemoteOptions{DrainAfter: time.Hour}) }()
	g.Eventually(count("processlist WHERE STATE LIKE 'Waiting for % lock'"), waitTimeout).Should(gomega.Equal("1"))
	blocked := later(holder, "UPDATE app.t SET v = 1 WHERE id = 2", "COMMIT")

	g.Eventually(demoted, waitTimeout).Should(gomega.Receive(gomega.Succeed()))
	g.Expect(<-blocked).To(gomega.HaveOccurred())
	g.Expect(<-waiter).To(gomega.HaveOccurred())
	g.Expect(s.Query(t, "SELECT SUM(v) FROM app.t")).To(gomega.Equal("0"))
}

func TestOnlyAFullDiskAndNoLockBlocksTheBinaryLog(t *testing.T) {
	mysqltest.Extended(t) // mysqld retries after a minute
	t.Parallel()
	g := gomega.NewWithT(t)
	s := mysqltest.New(t, "alone", mysqltest.Options{})
	s.FromTemplate(t)
	if err := syscall.Mount("tmpfs", s.Layout.Binlog, "tmpfs", 0, "size=4m"); err != nil {
		t.Skipf("cannot mount a small file system: %v", err)
	}
	t.Cleanup(func() { must(t, syscall.Unmount(s.Layout.Binlog, syscall.MNT_DETACH)) })
	s.Run(t)
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (v TEXT, id INT AUTO_INCREMENT PRIMARY KEY)",
		"CREATE USER client@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO client@'%'")
	const insert = "INSERT INTO app.t (v) VALUES (REPEAT('x', 16000))"
	await := func(limit time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		return mysql.AwaitBinaryLog(ctx, s.SQL)
	}

	locks := [][]string{{"FLUSH TABLES WITH READ LOCK", "UNLOCK TABLES"}, {"LOCK TABLES app.t WRITE", "UNLOCK TABLES"}}
	if !mysqltest.IsMySQL(t) {
		locks = append(locks, []string{"BACKUP STAGE START", "BACKUP STAGE BLOCK_COMMIT", "BACKUP STAGE END"})
	}
	admin, err := s.DB(t).Conn(t.Context())
	must(t, err)
	for _, lock := range locks {
		must(t, <-later(admin, lock[:len(lock)-1]...))
		commit := later(client(t, s), insert)
		g.Eventually(func() string {
			return s.Query(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE USER = 'client' AND STATE LIKE 'Waiting for % lock'")
		}, waitTimeout).Should(gomega.Equal("1"))
		g.Expect(await(waitTimeout)).To(gomega.Succeed(), lock[0])
		must(t, <-later(admin, lock[len(lock)-1]))
		must(t, <-commit)
	}

	filler := filepath.Join(s.Layout.Binlog, "filler")
	g.Expect(os.WriteFile(filler, make([]byte, 4<<20), 0o600)).To(gomega.MatchError(syscall.ENOSPC))
	commit := later(client(t, s), insert)
	g.Eventually(await, waitTimeout).WithArguments(2 * time.Second).Should(gomega.MatchError(context.DeadlineExceeded))
	must(t, os.Remove(filler))
	g.Expect(await(2 * time.Second)).To(gomega.MatchError(context.DeadlineExceeded))
	g.Expect(read(t, s).Writable()).To(gomega.BeTrue(), "the stalled server can be read")
	g.Expect(commit).NotTo(gomega.Receive())
	g.Expect(await(2 * time.Minute)).To(gomega.Succeed())
	g.Expect(<-commit).To(gomega.Succeed())
}
