package manager

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr/funcr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/archiver"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

// beArchiver makes this program the archiver of a manager.
const beArchiver = "CNMSQL_TEST_ARCHIVER"

func archiverMain() int {
	if err := archiver.RunProcess(context.Background(), funcr.NewJSON(func(line string) { fmt.Println(line) }, funcr.Options{})); err != nil {
		fmt.Println(err)
		return 1
	}
	return 0
}

func (c *cluster) destination() protocol.Destination {
	return protocol.Destination{Store: protocol.Store{Directory: filepath.Join(c.dir, "store")}, Cluster: "c", ArchiveID: "u"}
}

// archiveTo mounts the store's Secret, and returns the archive.
func (c *cluster) archiveTo() *repository.Repository {
	d := c.destination()
	c.must(os.MkdirAll(d.Store.Directory, 0o755))
	c.writeJSON(filepath.Join(c.dir, "secret"), protocol.ArchiveFile, d)
	c.writeJSON(filepath.Join(c.dir, "secret"), protocol.VacancyFile, protocol.Vacancy{Store: d.Store, Generation: 1 << 30})
	r, err := repository.Open(d)
	c.must(err)
	return r
}

func (c *cluster) setArchiving(a api.ContinuousArchiving) {
	c.api.Change(func(o *api.Cluster) {
		o.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "store"}}, ContinuousArchiving: &a}
	})
}

// commit runs statements and returns gtid_executed.
func (m *member) commit(statements ...string) gtid.Set {
	m.c.t.Helper()
	for _, q := range statements {
		if !mysqltest.IsMySQL(m.c.t) && !strings.HasPrefix(q, "FLUSH") {
			q = "SET STATEMENT sql_log_bin = 1 FOR " + q // The control account's sessions do not log.
		}
		m.c.must(m.server.Execute(m.c.t.Context(), q))
	}
	facts, err := m.server.Read(m.c.t.Context())
	m.c.must(err)
	return facts.Executed
}

func (m *member) waitsForSettings(r protocol.Report) bool {
	return r.Archive != nil && r.Archive.Failure != nil && r.Archive.Failure.Cause == protocol.CauseIncompatibleSettings && m.backup.Archiver.Running() == nil
}

func (m *member) awaitRetention(want string) {
	m.c.t.Helper()
	db, err := sql.Open("mysql", api.AccountControl+":control-secret@unix("+m.paths().Socket()+")/")
	m.c.must(err)
	defer db.Close()
	m.await("set to "+want, time.Minute, func(protocol.Report) bool {
		var got string
		return db.QueryRow("SELECT CONCAT(@@binlog_expire_logs_seconds, ' ', @@max_binlog_size)").Scan(&got) == nil && got == want
	})
}

func covering(set gtid.Set) func(protocol.Report) bool {
	return func(r protocol.Report) bool {
		return r.Archive != nil && r.Archive.Failure == nil && r.Archive.State != nil && r.Archive.State.Covered.Contains(set)
	}
}

func (c *cluster) expectRecovery(r *repository.Repository, want gtid.Set) {
	c.t.Helper()
	catalog, err := r.Catalog(c.t.Context())
	c.must(err)
	plan, err := r.Plan(c.t.Context(), catalog, "", protocol.Target{Kind: protocol.TargetLatest})
	if err != nil || !format.PlainPosition(plan.End).Equal(want) {
		c.t.Fatalf("a recovery ends at %s (%v), want %s", plan.End, err, want)
	}
}

func (c *cluster) putBase(r *repository.Repository, donor *member, set gtid.Set) {
	_, err := r.PutManifest(c.t.Context(), format.Manifest{
		Method: format.MethodClone, ID: "b", GTIDs: set, ConsistentAt: time.Now(), Server: format.ServerOf(donor.reporter.Report().Server.Version),
	})
	c.must(err)
	c.api.Change(func(o *api.Cluster) { o.Status.Backup = &api.ClusterBackupStatus{LastSuccessful: new(metav1.Now())} })
}

func TestArchivingTogglesWithoutRestartAndFlushesAtShutdown(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	c := newCluster(t, false)
	r, m := c.archiveTo(), c.bootstrap()
	cnf := func() string {
		text, err := os.ReadFile(m.configuration.Configurer.File())
		c.must(err)
		return string(text)
	}
	plain, pid := cnf(), m.supervisor.State().Pid
	if a := m.reporter.Report().Archive; a != nil || m.backup.Archiver.Running() != nil {
		t.Errorf("archiving is off: %+v", a)
	}

	// As during a manual rollout, the running server does not have the spec's format yet.
	c.must(m.server.Execute(t.Context(), "SET GLOBAL binlog_format = STATEMENT"))
	c.setArchiving(api.ContinuousArchiving{Enabled: new(true), TargetRPOSeconds: 1, MaxBinlogSizeMB: 1})
	m.awaitRetention("0 1048576")
	m.await("waiting for ROW", time.Minute, m.waitsForSettings)
	c.must(m.server.Execute(t.Context(), "SET GLOBAL binlog_format = ROW"))
	if !strings.HasSuffix(cnf(), "binlog_expire_logs_seconds = 0\nmax_binlog_size = 1048576\n") {
		t.Errorf("the next start would purge:\n%s", cnf())
	}
	c.putBase(r, m, m.commit("CREATE DATABASE d", "CREATE TABLE d.t (v LONGBLOB)"))
	// A literal fills the log file in either format: a pooled session may date from before the change to ROW.
	executed := m.commit("INSERT INTO d.t VALUES ('" + strings.Repeat("larger than a chunk", 300000) + "')")
	m.await("archived", time.Minute, covering(executed))
	m.await("recoverable", time.Minute, func(r protocol.Report) bool { return covering(executed)(r) && r.Archive.State.Recoverable })

	c.must(m.server.Execute(t.Context(), "SET GLOBAL binlog_format = MIXED"))
	m.await("pausing without ROW", time.Minute, m.waitsForSettings)
	c.must(m.server.Execute(t.Context(), "SET GLOBAL binlog_format = ROW"))
	m.await("resuming", time.Minute, covering(executed))

	c.must(m.backup.Archiver.Running().Kill())
	m.await("reporting the archiver's exit", time.Minute, func(r protocol.Report) bool { return r.Archive.Failure != nil })
	executed = m.commit("INSERT INTO d.t VALUES ('after the restart')")
	m.await("archived by a new archiver", time.Minute, covering(executed))

	// One round of a purger of the test's own: the manager's runs only twice a minute.
	c.setArchiving(api.ContinuousArchiving{Enabled: new(true), TargetRPOSeconds: 3600, BinlogExpireSeconds: new(int32(1))})
	m.awaitRetention("0 16777216")
	m.await("purging", time.Minute, func(r protocol.Report) bool {
		usage, err := archiver.VolumeUsage(m.paths().Layout().Binlog)
		c.must(err)
		c.must(m.backup.Purger.Purge(t.Context(), m.watcher.Cluster(), usage))
		return r.MySQL != nil && executed.Count()-r.MySQL.Purged.Count() == 1
	})

	c.setArchiving(api.ContinuousArchiving{Enabled: new(false)})
	m.awaitRetention("604800 1073741824")
	checked := func(cause protocol.Cause) func(protocol.Report) bool {
		return func(r protocol.Report) bool {
			a := r.Archive
			return a != nil && a.State == nil && a.Check != nil && a.Check.Done && cmp.Or(a.Check.Failure, &protocol.Failure{}).Cause == cause
		}
	}
	if m.await("only checking the store", time.Minute, checked("")); cnf() != plain {
		t.Errorf("archiving is off again:\n%s", cnf())
	}
	mount := c.destination()
	mount.Store.Path = "elsewhere"
	c.writeJSON(filepath.Join(c.dir, "secret"), protocol.ArchiveFile, mount)
	m.await("finding no backup in another store", time.Minute, checked(protocol.CauseBackupNotFound))
	c.archiveTo()
	c.api.Change(func(o *api.Cluster) { o.Spec.Backup = nil })
	m.await("without an archiver", time.Minute, func(r protocol.Report) bool { return m.backup.Archiver.Running() == nil && r.Archive == nil })

	c.setArchiving(api.ContinuousArchiving{Enabled: new(true), TargetRPOSeconds: 3600})
	report := m.await("archiving again", time.Minute, covering(executed))
	if report.Server.Outdated() || m.supervisor.State().Pid != pid {
		t.Errorf("a restart was needed: %+v", report.Server)
	}
	executed = m.commit("INSERT INTO d.t VALUES ('just before the shutdown')")
	m.stop()
	c.expectRecovery(r, executed)
}

func TestNewPrimaryArchivesFormerPrimarysLogs(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	c := newCluster(t, false)
	r, first := c.archiveTo(), c.bootstrap()
	c.putBase(r, first, first.commit("CREATE DATABASE d", "CREATE TABLE d.t (v BLOB)"))
	// 40 MB that do not compress, in one transaction. The clone has them in no binary log.
	first.commit("INSERT INTO d.t WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 200) SELECT RANDOM_BYTES(1000) FROM n a, n b")
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	second := c.start(2)
	second.await("a replica", 3*time.Minute, following("c-1"))
	first.commit("INSERT INTO d.t VALUES ('replicated')")
	c.transition(api.TransitionSwitchover, "c-1", "c-2")
	second.await("the primary", time.Minute, writable)
	c.api.Change(func(o *api.Cluster) { o.Status.PrimaryTransition = nil })

	c.setArchiving(api.ContinuousArchiving{Enabled: new(true), TargetRPOSeconds: 1})
	executed := second.commit("INSERT INTO d.t VALUES ('new primary')")
	second.await("archived", time.Minute, covering(executed))
	c.expectRecovery(r, executed)
	if a := first.reporter.Report().Archive; a == nil || a.State != nil || first.backup.Archiver.Running() != nil {
		t.Errorf("the replica reports %+v", a)
	}

	// The store fails and the volume is full: the primary purges, reports that, and later gets it back from its replica.
	c.must(os.Remove(filepath.Join(second.Paths.Store, protocol.ArchiveFile)))
	second.await("failing", time.Minute, func(r protocol.Report) bool { return r.Archive.Failure != nil })
	unarchived := second.commit("INSERT INTO d.t VALUES ('during the outage')", "FLUSH BINARY LOGS").Minus(executed)
	report := second.await("purging", time.Minute, func(r protocol.Report) bool {
		c.must(second.backup.Purger.Purge(t.Context(), second.watcher.Cluster(), archiver.Usage{Used: 1 << 40}))
		return r.MySQL != nil && r.MySQL.Purged.Contains(unarchived)
	})
	if !format.LineNumbers(report.Archive.PurgedUncovered).Equal(format.LineNumbers(unarchived).Minus(format.LineNumbers(executed))) {
		t.Errorf("purged %s, reported %s", unarchived, report.Archive.PurgedUncovered)
	}
	c.archiveTo()
	second.await("archived", time.Minute, covering(unarchived))
	c.expectRecovery(r, executed.Union(unarchived))

	// No operator writes the status here, so a crowded replica can learn what is archived only from the primary.
	c.must(first.server.Execute(t.Context(), "FLUSH LOCAL BINARY LOGS"))
	first.await("purging archived files", time.Minute, func(r protocol.Report) bool {
		c.must(first.backup.Purger.Purge(t.Context(), first.watcher.Cluster(), archiver.Usage{Used: 86 << 30, Available: 14 << 30}))
		return r.MySQL != nil && r.MySQL.Purged.Contains(unarchived)
	})
}
