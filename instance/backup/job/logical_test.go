package job_test

import (
	"context"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/manager/provisioning"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func (s *source) logicalBackup(t *testing.T, id string, databases ...string) protocol.JobResult {
	t.Helper()
	j := s.backupJob(t, id)
	j.Backup.Logical = &protocol.DatabaseSelection{Databases: databases}
	return runJob(t.Context(), t, j)
}

// newImporter is the first instance of a Cluster that imports.
func newImporter(t *testing.T, request protocol.Recovery, database provision.Database) *target {
	t.Helper()
	g := newTarget(t, request, nil)
	g.plan.Origin = func(context.Context) (provision.Origin, error) { return provision.Import, nil }
	g.plan.Database = func(context.Context) (provision.Database, error) { return database, nil }
	g.plan.Recovery.Expected = func() bool { return false }
	g.plan.Importing = &provision.Importing{Expected: func() bool { return true }, Request: g.plan.Recovery.Request, Load: provisioning.LoadImport}
	return g
}

func TestALogicalBackupIsImportedAfterAFailureAndAnInterruption(t *testing.T) {
	mysqltest.Extended(t)
	g, s := NewWithT(t), newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	s.session(t, "CREATE DATABASE app", "CREATE DATABASE other", "USE app", "CREATE TABLE t (id int PRIMARY KEY, v varchar(9))", "INSERT INTO t VALUES (1, 'a'), (2, NULL)",
		"CREATE TABLE several_parts (b longblob)", "INSERT INTO several_parts SELECT REPEAT(x'ff0a', id * 2000000) FROM t",
		"CREATE DEFINER = app@'%' VIEW v AS SELECT id FROM t", "CREATE DEFINER = gone@'%' PROCEDURE p() SELECT 1",
		"CREATE EVENT e ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM t")
	g.Expect(s.logicalBackup(t, "typo", "ap").Failure).To(HaveField("Cause", protocol.CauseNotDumpable))
	first := s.logicalBackup(t, "dump")
	g.Expect(first.Failure).To(BeNil())
	g.Expect(first.Backup.GTIDs.Equal(executed(t, s.db))).To(BeTrue())
	g.Expect(s.logicalBackup(t, "dump").Backup.SHA256).To(Equal(first.Backup.SHA256), "a repeated Job reports the stored backup")

	request := s.request(protocol.Target{})
	request.Import = &protocol.DatabaseSelection{Databases: []string{"ap"}}
	to := newImporter(t, request, provision.Database{
		Name: "app", Owner: provision.Account{User: "app", Password: "secret"}, PostInitSQL: []string{"INSERT INTO app.t VALUES (3, 'later')"},
	})
	last, complete := to.ensure(t, 0)
	g.Expect(complete).To(BeFalse())
	g.Expect(last.Cause).To(Equal(protocol.CauseImportFailed))
	g.Expect(string(read(t, to.Layout.State+"/state.json"))).To(ContainSubstring(`"importing"`), "an older manager refuses that stage")

	to.request.Import = &protocol.DatabaseSelection{Databases: []string{"app"}}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	to.observe = func(p protocol.Provision) {
		if p.Step == protocol.StepChecking {
			interrupt()
		}
	}
	_, err := provision.Ensure(ctx, to.plan)
	g.Expect(err).To(HaveOccurred())

	to.observe = nil
	db, outcome := to.recover(t, 0)
	g.Expect(outcome.BackupID).To(BeEmpty(), "an import is no recovery")
	g.Expect(outcome.Imported).To(And(HaveField("BackupID", "dump"), HaveField("Rows", int64(4)),
		HaveField("Warning", And(ContainSubstring("'gone'@'%'"), Not(ContainSubstring("'app'"))))))
	g.Expect(rowsOf(t, db, "SELECT id FROM app.v ORDER BY 1")).To(Equal([][]string{{"1"}, {"2"}, {"3"}}))
	g.Expect(rowsOf(t, db, "SELECT STATUS FROM information_schema.EVENTS")).To(Equal([][]string{{"ENABLED"}}))
	g.Expect(rowsOf(t, db, "SHOW DATABASES LIKE 'other'")).To(BeEmpty())
}
