package job_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-logr/logr/funcr"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/job"
	"cnmsql.co/operator/instance/backup/tablerestore"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// newRestoreSource returns a server with the table app.orders, and a task without a source that restores it there.
func newRestoreSource(t *testing.T, dir string) (*source, *protocol.RestoreJob) {
	t.Helper()
	s := newSource(t, protocol.Store{Directory: dir}, nil)
	s.session(t, "CREATE DATABASE app", "CREATE TABLE app.orders (id int PRIMARY KEY)", "INSERT INTO app.orders VALUES (1)",
		"CREATE USER loader IDENTIFIED BY 'secret'", "GRANT SELECT, REFERENCES, INSERT, UPDATE, DELETE, CREATE, ALTER, DROP ON *.* TO loader")
	if mysqltest.IsMySQL(t) {
		s.session(t, "GRANT SESSION_VARIABLES_ADMIN ON *.* TO loader")
	}
	return s, &protocol.RestoreJob{
		ID: "01", Name: "default/undo", UID: "uid", Tables: []protocol.TableName{{Database: "app", Name: "orders"}},
		Cluster: protocol.ClusterLogin{Instances: []string{s.Address()}, User: "loader", Password: "secret", CA: string(read(t, s.PKI.CA))},
	}
}

func TestADroppedTableIsRestoredIntoItsServer(t *testing.T) {
	mysqltest.Extended(t)
	g, dir := NewWithT(t), t.TempDir()
	s, task := newRestoreSource(t, dir)
	s.backup(t, "base")
	s.session(t, "INSERT INTO app.orders VALUES (2)")
	s.archive(t)
	before := executed(t, s.db)
	s.session(t, "DROP TABLE app.orders")
	task.Source = s.request(protocol.Target{Kind: protocol.TargetBeforeGTID, GTIDs: executed(t, s.db).Minus(before)})
	g.Expect(runJob(t.Context(), t, protocol.Job{Restore: task}).Failure).To(HaveField("Cause", protocol.CauseTargetBeyondArchive))

	// The DROP reaches the archive while the Job waits for it.
	task.ArchiveWait = timeout
	o := jobOptions(shortDir(t))
	o.Log = funcr.NewJSON(func(line string) {
		if strings.Contains(line, "the archive has not reached") {
			s.archive(t)
		}
	}, funcr.Options{})
	writeJSON(t, o.JobFile, protocol.Job{Restore: task})
	check(t, job.Run(t.Context(), o))
	g.Expect(s.Query(t, "SELECT SUM(id) FROM app.orders")).To(Equal("3"))

	parts, err := filepath.Glob(filepath.Join(dir, "shop", "*", "base", "base", "0*.part"))
	g.Expect(parts, err).NotTo(BeEmpty())
	damaged := read(t, parts[0])
	damaged[len(damaged)/2] ^= 1
	check(t, os.WriteFile(parts[0], damaged, 0o600))
	g.Expect(runJob(t.Context(), t, protocol.Job{Restore: task}).Restore).To(HaveField("Rows", int64(2)), "the ledger answers without the store")
	task.ID, task.Into = "02", "copy"
	g.Expect(runJob(t.Context(), t, protocol.Job{Restore: task}).Failure).To(HaveField("Cause", protocol.CauseObjectDamaged))
}

func TestATableIsRestoredFromALogicalBackup(t *testing.T) {
	mysqltest.Extended(t)
	g := NewWithT(t)
	s, task := newRestoreSource(t, t.TempDir())
	g.Expect(s.logicalBackup(t, "dump", "app").Failure).To(BeNil())
	s.session(t, "DROP TABLE app.orders")
	task.Source = s.request(protocol.Target{Kind: protocol.TargetLatest})
	task.Source.BackupID = "dump"
	g.Expect(runJob(t.Context(), t, protocol.Job{Restore: task}).Failure).To(HaveField("Cause", protocol.CauseInvalidTarget))
	task.Source.Target.Kind = protocol.TargetImmediate
	result := runJob(t.Context(), t, protocol.Job{Restore: task})
	g.Expect(result.Failure).To(BeNil())
	g.Expect(result.Restore.BackupID).To(Equal("dump"))
	g.Expect(s.Query(t, "SELECT id FROM app.orders")).To(Equal("1"))
}

func TestARecoveryDoesNotInheritARunningRestore(t *testing.T) {
	mysqltest.Extended(t)
	const id = "0123456789abcdef"
	s, _ := newRestoreSource(t, t.TempDir())
	s.session(t, "CREATE USER 'cnmsql-restore-"+id+"' IDENTIFIED BY 'secret'", "CREATE USER 'cnmsql-restore-team' IDENTIFIED BY 'secret'",
		"CREATE DATABASE cnmsql_restore", "CREATE DATABASE cnmsql_restore_"+id,
		"CREATE TABLE cnmsql_restore.ledger (id varchar(64) PRIMARY KEY, name text, uid text, plan blob, result blob)",
		"INSERT INTO cnmsql_restore.ledger (id, name, uid) VALUES ('"+id+"', 'default/undo', 'uid')")
	s.backup(t, "base")
	for standby, want := range map[bool][]string{false: {"1", "0"}, true: {"2", "1"}} {
		t.Run(fmt.Sprint("standby ", standby), func(t *testing.T) {
			g, to := NewWithT(t), newTarget(t, s.request(protocol.Target{Kind: protocol.TargetLatest}), nil)
			to.plan.Recovery.Seeds = func() bool { return standby }
			to.plan.Recovery.CleanUpRestores = tablerestore.CleanUpInherited
			db, outcome := to.recover(t, 0)
			g.Expect(outcome.Warning).To(BeEmpty())
			g.Expect([]string{
				value(t, db, "SELECT COUNT(*) FROM mysql.user WHERE User LIKE 'cnmsql-restore-%'"),
				value(t, db, "SELECT COUNT(*) FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'cnmsql_restore_"+id+"'"),
			}).To(Equal(want))
			open(t, to.Server)
			g.Expect(to.Client(t, "cnmsql-restore-team", "secret").PingContext(t.Context())).To(Succeed())
			g.Expect(to.Client(t, "cnmsql-restore-"+id, "secret").PingContext(t.Context())).NotTo(Succeed())
		})
	}
}
