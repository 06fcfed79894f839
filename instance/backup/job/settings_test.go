package job_test

import (
	"database/sql"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// byFlavor returns one of two values.
func byFlavor[T any](t testing.TB, mysql, mariadb T) T {
	t.Helper()
	if mysqltest.IsMySQL(t) {
		return mysql
	}
	return mariadb
}

// allEngines are the parameters of a Cluster that allows as many storage engines as it can.
func allEngines(t testing.TB) map[string]string {
	t.Helper()
	return byFlavor(t, map[string]string{"disabled_storage_engines": "MyISAM,ARCHIVE,CSV"}, map[string]string{"enforce_storage_engine": ""})
}

// backupWith takes a backup of a source with these parameters.
func (s *source) backupWith(t testing.TB, id string, parameters map[string]string) protocol.BackupResult {
	t.Helper()
	j := s.backupJob(t, id)
	maps.Copy(j.Backup.Server.Parameters, parameters)
	r := runJob(t.Context(), t, j)
	if r.Failure != nil {
		t.Fatalf("the backup failed: %+v", r.Failure)
	}
	return *r.Backup
}

// The recovering Cluster differs from the source in every setting that the statements depend on.
func TestReplayFollowsTheSettingsOfTheSourceAndHoldsItsEvents(t *testing.T) {
	mysqltest.Extended(t)
	parameters := map[string]string{"innodb_default_row_format": "compact", "div_precision_increment": "7"}
	s := newSource(t, protocol.Store{Directory: t.TempDir()}, parameters)
	const never = " ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' "
	s.session(t, "CREATE DATABASE d", "CREATE TABLE d.t (i int PRIMARY KEY)", "INSERT INTO d.t VALUES (1)",
		"CREATE USER owner IDENTIFIED BY 'x'", "GRANT ALL ON d.* TO owner",
		"CREATE EVENT d.off"+never+"DISABLE DO DELETE FROM d.t",
		"SET NAMES latin1", "CREATE DEFINER = owner EVENT d.`in base`"+never+"DO DELETE FROM d.t")
	s.backupWith(t, "base", parameters)
	s.session(t, "SET sql_mode = ''",
		"CREATE TABLE d.memory (i int PRIMARY KEY) ENGINE=MEMORY", "INSERT INTO d.memory VALUES (1), (2)",
		"CREATE TABLE d.myisam (i int PRIMARY KEY) ENGINE=MyISAM", "INSERT INTO d.myisam VALUES (1), (2)",
		"SET innodb_strict_mode = OFF", "CREATE TABLE d.lax (i int PRIMARY KEY) KEY_BLOCK_SIZE=3",
		"CREATE TABLE d.keyless (i int, n decimal(20, 10), KEY (i))", "CREATE USER weak IDENTIFIED BY 'x'",
		"SET binlog_format = STATEMENT", "INSERT INTO d.keyless VALUES (1, ROUND(1 / 3, 10)), (2, LENGTH(CONCAT(1 / 3)))")
	s.session(t, byFlavor(t, []string{
		"SET foreign_key_checks = ON /*!80400 , restrict_fk_on_non_standard_key = OFF */",
		"CREATE TABLE d.child (i int PRIMARY KEY, FOREIGN KEY (i) REFERENCES d.keyless (i))",
		"SET GLOBAL partial_revokes = ON", "GRANT SELECT ON *.* TO weak", "REVOKE SELECT ON d.* FROM weak",
	}, []string{
		"SET system_versioning_alter_history = KEEP", "CREATE TABLE d.versioned (i int PRIMARY KEY) WITH SYSTEM VERSIONING",
		"ALTER TABLE d.versioned ADD j int",
		"SET enforce_storage_engine = NULL", "CREATE TABLE d.aria (i int PRIMARY KEY) ENGINE=Aria", "INSERT INTO d.aria VALUES (1)",
		"SET enforce_storage_engine = InnoDB, sql_mode = ''", "CREATE TABLE d.enforced (i int PRIMARY KEY) ENGINE=MEMORY",
	})...)
	s.session(t, "CREATE DEFINER = owner EVENT d.accident ON SCHEDULE AT '2037-01-01' DO DELETE FROM d.t",
		"CREATE EVENT d.paused"+never+"DO DELETE FROM d.t", "ALTER EVENT d.paused DISABLE")
	check(t, s.SQL.KeepEvents(t.Context()))
	want, _ := dumpOf(t, s.db)
	events, end := eventsOf(t, s.db), executed(t, s.db)
	s.session(t, "DELETE FROM d.t")
	s.archive(t)

	other := allEngines(t)
	other[byFlavor(t, "sql_require_primary_key", "innodb_force_primary_key")] = "ON"
	g := newTarget(t, s.request(protocol.Target{Kind: protocol.TargetGTID, GTIDs: end}), other)
	db, outcome := g.recover(t, 0)
	requireDump(t, db, want)
	requireWarning(t, outcome, []string{"d.accident", "d.in base"}, []string{"d.off", "d.paused", "d.memory", "d.myisam"})

	// A restart makes a MariaDB server a new primary, as a failover does. To MySQL, the record is another server's already.
	check(t, g.Supervisor.Stop(t.Context()))
	g.Run(t)
	open(t, g.Server)
	check(t, g.SQL.KeepEvents(t.Context()))
	db = g.Local(t, "root", g.accounts.Root)
	if got := sortedRows(t, db, "SELECT EVENT_NAME FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'"); got != "" {
		t.Errorf("these events run: %s", got)
	}
	db.SetMaxOpenConns(1)
	for _, row := range rowsOf(t, db, "SELECT resume FROM heartbeat.held_events") {
		for statement := range strings.SplitSeq(strings.TrimSuffix(row[0], ";"), ";") {
			_, err := db.Exec(statement)
			check(t, err)
		}
	}
	if got := eventsOf(t, db); got != events {
		t.Errorf("the resumed events are\n%s\nwant\n%s", got, events)
	}

	t.Run("the latest point keeps its events running", func(t *testing.T) {
		g := newTarget(t, s.request(latest), nil)
		db, outcome := g.recover(t, 0)
		open(t, g.Server)
		check(t, g.SQL.KeepEvents(t.Context()))
		if got := eventsOf(t, db); got != events || outcome.Warning != "" {
			t.Errorf("the warning is %q and the events are\n%s\nwant\n%s", outcome.Warning, got, events)
		}
	})
}

func TestARecoveryNamesTablesCreatedUnderAChangedDefault(t *testing.T) {
	mysqltest.Extended(t)
	s := newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	s.session(t, "CREATE DATABASE d", "CREATE TABLE d.old (i int PRIMARY KEY)")
	s.backup(t, "base")
	s.session(t, "SET GLOBAL innodb_default_row_format = compact", "INSERT INTO d.old VALUES (1)",
		"CREATE TABLE d.implied (i int PRIMARY KEY)", "CREATE TABLE d.stated (i int PRIMARY KEY) ROW_FORMAT=REDUNDANT")
	s.archiveAll(t, s.timeline, nil)
	_, outcome := newTarget(t, s.request(latest), nil).recover(t, 0)
	requireWarning(t, outcome, []string{"d.implied"}, []string{"d.old", "d.stated"})
	if outcome.Incomplete {
		t.Error("the recovery counts as incomplete")
	}
}

func eventsOf(t testing.TB, db *sql.DB) string {
	t.Helper()
	return sortedRows(t, db, "SELECT EVENT_NAME, STATUS = 'ENABLED', DEFINER, SQL_MODE, CHARACTER_SET_CLIENT, COLLATION_CONNECTION,"+
		" EXECUTE_AT, STARTS, ON_COMPLETION, EVENT_DEFINITION FROM information_schema.EVENTS")
}

func TestTablesThatABackupDoesNotCopyDoNotStopTheReplay(t *testing.T) {
	mysqltest.Extended(t)
	s := newSource(t, protocol.Store{Directory: t.TempDir()}, allEngines(t))
	s.session(t, "CREATE DATABASE d")
	create := func(name, engine string) {
		s.session(t, "CREATE TABLE d."+name+" (i int NOT NULL, n int NOT NULL) ENGINE="+engine, "INSERT INTO d."+name+" VALUES (1, 1), (2, 2)")
	}
	for name, engine := range map[string]string{"kept": "InnoDB", "cache": "MEMORY", "converted": "MEMORY", "replaced": "MEMORY", "old": byFlavor(t, "MEMORY", "MyISAM")} {
		create(name, engine)
	}
	if r := s.backupWith(t, "base", allEngines(t)); !strings.Contains(r.Warning, "d.cache") {
		t.Errorf("the backup's warning is %q", r.Warning)
	}
	update := func(names ...string) {
		for _, name := range names {
			s.session(t, "UPDATE d.kept SET n = n * 3 + i", "UPDATE d."+name+" SET n = n + 1")
		}
	}
	s.session(t, "INSERT INTO d.cache VALUES (3, 3)")
	update("cache", "replaced", "old", "cache")
	s.session(t, "RENAME TABLE d.cache TO d.renamed", "ALTER TABLE d.converted ENGINE=InnoDB", "DROP TABLE d.replaced")
	create("replaced", "InnoDB")
	create("imported", "MEMORY")
	create("later", "MEMORY")
	s.session(t, "ALTER TABLE d.imported ENGINE=InnoDB")
	update("renamed", "converted", "replaced", "imported", "later")
	want, _ := dumpOf(t, s.db)
	want["rows of d.converted"] = ""
	s.archive(t)

	// The recovering Cluster allows none of these engines.
	db, outcome := newTarget(t, s.request(latest), nil).recover(t, 0)
	requireDump(t, db, want)
	requireWarning(t, outcome, []string{"d.cache", "d.converted", "d.later"}, []string{"d.kept", "d.imported"})
	if !outcome.Incomplete {
		t.Error("the recovery counts as complete")
	}

	t.Run("verification replays to the next backup and compares the other tables", func(t *testing.T) {
		s.backupWith(t, "next", allEngines(t))
		s.archive(t)
		r := runJob(t.Context(), t, protocol.Job{Destination: s.destination, Verify: &protocol.VerifyJob{}})
		if r.Verify == nil || r.Verify.BackupID != "base" || r.Verify.Tables != 2 {
			t.Errorf("got %+v, %+v", r.Verify, r.Failure)
		}
	})
}

// overlay fills a directory with links to the entries of another, and makes real directories along these paths.
func overlay(t *testing.T, from, to string, paths ...string) {
	t.Helper()
	check(t, os.MkdirAll(to, 0o755))
	entries, err := os.ReadDir(from)
	check(t, err)
	for _, e := range entries {
		var below []string
		for _, p := range paths {
			if rest, found := strings.CutPrefix(p, e.Name()+"/"); found {
				below = append(below, rest)
			}
		}
		if source, target := filepath.Join(from, e.Name()), filepath.Join(to, e.Name()); below != nil {
			overlay(t, source, target, below...)
		} else {
			check(t, os.Symlink(source, target))
		}
	}
}

// useKeyring switches the test to an image with a keyring file.
func useKeyring(t *testing.T) {
	t.Helper()
	image, root := mysqltest.Root(t), t.TempDir()
	if _, err := os.Stat(filepath.Join(image, "usr/lib/mysql/plugin/component_keyring_file.so")); err != nil {
		t.Skip("the server has no component_keyring_file")
	}
	overlay(t, image, root, "usr/sbin/", "usr/lib/mysql/plugin/")
	// The server and the component look for their settings beside their real files.
	for _, path := range []string{"usr/sbin/mysqld", "usr/lib/mysql/plugin/component_keyring_file.so"} {
		check(t, os.Remove(filepath.Join(root, path)))
		check(t, os.WriteFile(filepath.Join(root, path), read(t, filepath.Join(image, path)), 0o700))
	}
	writeJSON(t, filepath.Join(root, "usr/sbin/mysqld.my"), map[string]string{"components": "file://component_keyring_file"})
	writeJSON(t, filepath.Join(root, "usr/lib/mysql/plugin/component_keyring_file.cnf"), map[string]any{"path": filepath.Join(root, "keyring"), "read_only": false})
	t.Setenv(mysqltest.RootVariable, root)
}

func TestABackupOfTablesThatNeedAKeyringFileFails(t *testing.T) {
	mysqltest.OnlyMySQL(t, "clone that encrypts with a new key")
	mysqltest.Extended(t)
	useKeyring(t)
	s := newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	s.session(t, "CREATE DATABASE d", "CREATE TABLE d.secret (i int PRIMARY KEY) ENCRYPTION='Y'")
	r := runJob(t.Context(), t, s.backupJob(t, "encrypted"))
	if r.Failure == nil || r.Failure.Cause != protocol.CauseKeyringNotCopied || !strings.Contains(r.Failure.Message, "d/secret") {
		t.Fatalf("got %+v, %+v", r.Backup, r.Failure)
	}
	s.session(t, "ALTER TABLE d.secret ENCRYPTION='N'")
	s.backup(t, "decrypted")
}

func TestEncryptedMariaDBTablesRestoreOnlyWithTheirKeyFile(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "file_key_management")
	mysqltest.Extended(t)
	keys := filepath.Join(t.TempDir(), "keys")
	check(t, os.WriteFile(keys, []byte("1;"+strings.Repeat("ab", 32)+"\n"), 0o600))
	o := mysqltest.Options{Plugins: []string{"file_key_management"}, Parameters: map[string]string{"loose_file_key_management_filename": keys}}
	s := newSourceWith(t, protocol.Store{Directory: t.TempDir()}, o)
	s.session(t, "CREATE DATABASE d", "CREATE TABLE d.secret (i int PRIMARY KEY) ENCRYPTED=YES", "INSERT INTO d.secret VALUES (1)")
	j := s.backupJob(t, "base")
	j.Backup.Server = protocol.ServerSettings{Parameters: o.Parameters, Plugins: o.Plugins}
	if r := runJob(t.Context(), t, j); r.Failure != nil {
		t.Fatalf("the backup failed: %+v", r.Failure)
	}
	want, _ := dumpOf(t, s.db)
	db, _ := newTargetWith(t, s.request(latest), o).recover(t, 0)
	requireDump(t, db, want)

	if last, complete := newTarget(t, s.request(latest), nil).ensure(t, 0); complete || last.Cause != protocol.CauseKeyringNotCopied {
		t.Errorf("without the key: complete %t, report %+v", complete, last)
	}
	if r := runJob(t.Context(), t, s.backupJob(t, "keyless")); r.Failure == nil || r.Failure.Cause != protocol.CauseKeyringNotCopied {
		t.Errorf("a backup without the key: %+v, %+v", r.Backup, r.Failure)
	}
}

// The options are those of docs/topics/encryption-at-rest.md. A Job's Pod lacks the directory of the audit log.
func TestMariaDBWithEncryptedLogsAndAuditIsBackedUpAndRecovered(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "file_key_management")
	mysqltest.Extended(t)
	keys := filepath.Join(t.TempDir(), "keys")
	check(t, os.WriteFile(keys, []byte("1;"+strings.Repeat("ab", 32)+"\n"), 0o600))
	o := mysqltest.Options{Plugins: []string{"file_key_management", "server_audit"}, Parameters: map[string]string{
		"loose_file_key_management_filename": keys, "innodb_encrypt_tables": "ON", "innodb_encrypt_log": "ON",
		"innodb_encrypt_temporary_tables": "ON", "encrypt_tmp_files": "ON", "encrypt_tmp_disk_tables": "ON",
		"loose_server_audit_logging": "ON", "loose_server_audit_file_path": filepath.Join(t.TempDir(), "missing", "audit.log"),
	}}
	s := newSourceWith(t, protocol.Store{Directory: t.TempDir()}, o)
	s.session(t, "CREATE DATABASE d", "CREATE TABLE d.secret (i int PRIMARY KEY)", "INSERT INTO d.secret VALUES (1)")
	j := s.backupJob(t, "base")
	j.Backup.Server = protocol.ServerSettings{Parameters: o.Parameters, Plugins: o.Plugins}
	if r := runJob(t.Context(), t, j); r.Failure != nil {
		t.Fatalf("the backup failed: %+v", r.Failure)
	}
	want, _ := dumpOf(t, s.db)
	db, _ := newTargetWith(t, s.request(latest), o).recover(t, 0)
	requireDump(t, db, want)
}
