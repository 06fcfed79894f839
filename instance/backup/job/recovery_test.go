package job_test

import (
	"crypto/sha256"
	"database/sql"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

var latest = protocol.Target{Kind: protocol.TargetLatest}

func parse(t testing.TB, text string) gtid.Set {
	t.Helper()
	set, err := gtid.ParseAny(text)
	check(t, err)
	return set
}

func newKey(t testing.TB) string {
	t.Helper()
	identity, err := age.GenerateX25519Identity()
	check(t, err)
	return identity.String()
}

// scenario is an encrypted archive with a base backup that was taken under load, and a varied history after it.
type scenario struct {
	*source
	before point
	base   protocol.BackupResult
	points []point
}

func TestBackupAndRecovery(t *testing.T) {
	s := &scenario{source: newSource(t, protocol.Store{Directory: t.TempDir(), EncryptionKey: newKey(t)}, nil)}
	s.createShop(t)
	s.prepareXA(t, "in the base")
	s.before = s.point(t, "before the backup")
	s.session(t, insert("'in the base too'"))
	s.whileWriting(t, func() { s.base = s.backup(t, "first") })
	if !s.base.GTIDs.Contains(s.before.gtids) || s.base.Size == 0 || s.base.EndBinlog == "" || s.base.Warning != "" {
		t.Errorf("the backup reports %+v", s.base)
	}
	s.points = s.history(t)
	s.archive(t)

	t.Run("a second run of the Job reports the stored backup", s.repeatedJob)
	t.Run("the latest point is recovered without writing to the store and becomes a working primary", s.latestPoint)
	t.Run("a refused request leaves no data and names the cause", s.refusals)
	t.Run("a damaged or missing object is an error and never data", s.damage)
	t.Run("a corrected target restarts the recovery and yields exactly that point", s.corrected)
	t.Run("verification restores a single base and runs the queries", s.verifySingle)
	t.Run("with a second base", func(t *testing.T) {
		mysqltest.Extended(t)
		s.session(t, "XA COMMIT 'at the end'")
		// A donor's manager would have repaired its account.
		s.session(t, "GRANT SUPER ON *.* TO "+mysqltest.Accounts.Control.User+"@localhost")
		s.backup(t, "second")
		s.session(t, insert("'after the second backup'"))
		s.points = append(s.points, s.point(t, "after the second backup"))
		s.archive(t)
		t.Run("random targets yield exactly the ledger's points from the newest base before them", s.randomTargets)
		t.Run("verification replays from the previous base and finds unlogged writes", s.verifyReplay)
	})
}

func (s *scenario) repeatedJob(t *testing.T) {
	j := s.backupJob(t, "first")
	j.Backup.Donor.Password = "the donor is not needed"
	r := runJob(t.Context(), t, j)
	if r.Backup == nil || r.Backup.SHA256 != s.base.SHA256 || !r.Backup.GTIDs.Equal(s.base.GTIDs) {
		t.Errorf("got %+v, %+v; want %+v", r.Backup, r.Failure, s.base)
	}
}

// fingerprint changes with any write to the store.
func (s *scenario) fingerprint(t *testing.T) string {
	t.Helper()
	h := sha256.New()
	check(t, filepath.WalkDir(s.destination.Store.Directory, func(path string, d fs.DirEntry, err error) error {
		check(t, err)
		info, err := d.Info()
		check(t, err)
		fmt.Fprintln(h, path, info.Size(), info.ModTime())
		return nil
	}))
	return fmt.Sprintf("%x", h.Sum(nil))
}

func requirePoint(t *testing.T, db *sql.DB, outcome protocol.Recovered, want point) {
	t.Helper()
	if got := executed(t, db); !got.Equal(want.gtids) || !outcome.End.Equal(want.gtids) {
		t.Errorf("%s: executed %s, reported %s, want %s", want.name, got, outcome.End, want.gtids)
	}
	if got := content(t, db); got != want.content {
		t.Errorf("%s:\n got %s\nwant %s", want.name, got, want.content)
	}
}

func value(t testing.TB, db *sql.DB, query string) string {
	t.Helper()
	var v sql.NullString
	check(t, db.QueryRow(query).Scan(&v))
	return v.String
}

// Neither a client, a replica nor the manager can connect before the data is complete.
func (s *scenario) latestPoint(t *testing.T) {
	stored := s.fingerprint(t)
	g := newTarget(t, s.request(latest), nil)
	g.owner = provision.Account{User: "ap", Password: "new"}
	replaying := false
	g.observe = func(p protocol.Provision) {
		if p.Step != protocol.StepReplaying {
			return
		}
		replaying = true
		for network, address := range map[string]string{"tcp": fmt.Sprintf("127.0.0.1:%d", g.Port), "unix": g.Socket} {
			if conn, err := net.Dial(network, address); err == nil {
				conn.Close()
				t.Errorf("%s accepts connections during replay", address)
			}
		}
		if outcome, err := provision.ReadRecovered(g.Layout.State); outcome != nil || err != nil {
			t.Errorf("during replay the outcome is %v, %v", outcome, err)
		}
		if p.Attempts > 0 {
			g.owner.User = "app" // the user corrects the name
		}
	}
	db, outcome := g.recover(t, 1)
	requirePoint(t, db, outcome, s.points[len(s.points)-1])
	if !replaying || outcome.BackupID != "first" || outcome.ArchiveID != "archive-1" || s.fingerprint(t) != stored {
		t.Errorf("replaying %t, outcome %+v, store changed %t", replaying, outcome, s.fingerprint(t) != stored)
	}
	if mysqltest.IsMySQL(t) {
		s.requireNewMySQLPrimary(t, g, db)
	} else {
		requireNewMariaDBPrimary(t, g, db, outcome.End)
	}
	check(t, g.Client(t, "app", "new").Ping())
	if g.Client(t, "app", "old").Ping() == nil || g.Client(t, "root", "old").Ping() == nil {
		t.Error("a password of the source still works")
	}
	client := g.PKI.Issue(t, "cnmsql-replication")
	t.Run("and a donor", func(t *testing.T) {
		mysqltest.Extended(t)
		mysqltest.OnlyMySQL(t, "CLONE") // Package provision tests joining by a copy.
		replica := mysqltest.New(t, "replica", mysqltest.Options{PKI: g.PKI})
		plan, donor := g.plan, g.Source(client)
		donor.Password = g.accounts.Replication.Password
		joinFrom(t, plan, replica, donor)
		if got, want := content(t, replica.Local(t, "root", g.accounts.Root)), content(t, db); got != want {
			t.Errorf("the replica has %s, want %s", got, want)
		}
	})
}

func (s *scenario) requireNewMySQLPrimary(t *testing.T, g *target, db *sql.DB) {
	t.Helper()
	for query, want := range map[string]string{
		"SELECT COUNT(*) FROM heartbeat.heartbeat":                                  "0",
		"SELECT COUNT(*) FROM mysql.user WHERE User LIKE 'cnmsql%'":                 "2",
		"SELECT account_locked FROM mysql.user WHERE User = 'root' AND Host = '%'":  "Y",
		"SELECT n > 0 FROM shop.total":                                              "1",
		"SELECT COUNT(*) FROM performance_schema.replication_applier_configuration": "0",
		"SELECT @@super_read_only AND @@offline_mode":                               "1",
		"SELECT @@server_uuid = '" + value(t, s.db, "SELECT @@server_uuid") + "'":   "0",
	} {
		if got := value(t, db, query); got != want {
			t.Errorf("%s: got %s, want %s", query, got, want)
		}
	}
	check(t, g.SQL.Execute(t.Context(), flavor.OpenForWrites))
	check(t, g.SQL.Execute(t.Context(), flavor.AdmitClients))
	check(t, g.SQL.Stamp(t.Context(), 1))
	if got := value(t, db, "SELECT generation FROM heartbeat.heartbeat"); got != "1" {
		t.Errorf("the heartbeat's generation is %s", got)
	}
}

func (s *scenario) requireRefused(t *testing.T, g *target, want protocol.Cause) protocol.Provision {
	t.Helper()
	last, complete := g.ensure(t, 0)
	state, err := volume.ReadState(g.Layout.State)
	check(t, err)
	if complete || last.Cause != want || last.LastError == "" || state.Stage == volume.Complete || g.Supervisor.State().Pid != 0 {
		t.Errorf("complete %t, state %s, report %+v; want the cause %s", complete, state.Stage, last, want)
	}
	return last
}

func (s *scenario) refusals(t *testing.T) {
	foreign, otherFlavor := parse(t, "11111111-1111-1111-1111-111111111111:1"), parse(t, "0-9-99999999")
	if !mysqltest.IsMySQL(t) {
		foreign, otherFlavor = otherFlavor, foreign
	}
	other := s.request(latest)
	other.Cluster = "other"
	for name, c := range map[string]struct {
		request    protocol.Recovery
		parameters map[string]string
		want       protocol.Cause
	}{
		"future":       {request: s.request(protocol.Target{Kind: protocol.TargetTime, Time: time.Now().Add(time.Hour)}), want: protocol.CauseTargetBeyondArchive},
		"too early":    {request: s.request(protocol.Target{Kind: protocol.TargetTime, Time: s.before.at}), want: protocol.CauseTargetBeforeBackup},
		"foreign":      {request: s.request(protocol.Target{Kind: protocol.TargetGTID, GTIDs: foreign}), want: protocol.CauseTargetBeyondArchive},
		"other flavor": {request: s.request(protocol.Target{Kind: protocol.TargetGTID, GTIDs: otherFlavor}), want: protocol.CauseIncompatibleServer},
		"no source":    {request: other, want: protocol.CauseBackupNotFound},
		"other names":  {request: s.request(latest), parameters: map[string]string{"lower_case_table_names": "1"}, want: protocol.CauseIncompatibleServer},
	} {
		t.Run(name, func(t *testing.T) {
			g := newTarget(t, c.request, c.parameters)
			last := s.requireRefused(t, g, c.want)
			if entries, _ := os.ReadDir(g.Layout.Data); len(entries) > 0 || last.Step != protocol.StepPlanning {
				t.Errorf("refused in the step %s with %d files", last.Step, len(entries))
			}
		})
	}
}

// replace changes an object until the test ends; nil content deletes it.
func (s *scenario) replace(t *testing.T, pattern string, change func([]byte) []byte) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(s.destination.Store.Directory, "shop/archive-1", pattern))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no object matches %s: %v", pattern, err)
	}
	path := paths[len(paths)-1]
	original := read(t, path)
	t.Cleanup(func() { check(t, os.WriteFile(path, original, 0o600)) })
	if changed := change(slices.Clone(original)); changed != nil {
		check(t, os.WriteFile(path, changed, 0o600))
	} else {
		check(t, os.Remove(path))
	}
}

func (s *scenario) damage(t *testing.T) {
	flip := func(b []byte) []byte { b[len(b)-20] ^= 1; return b }
	remove := func([]byte) []byte { return nil }
	future := func(b []byte) []byte { return []byte(strings.Replace(string(b), `"format":1`, `"format":99`, 1)) }
	for _, c := range []struct {
		name, pattern string
		change        func([]byte) []byte
		want          protocol.Cause
	}{
		{"damaged part", "base/first/0*0.part", flip, protocol.CauseObjectDamaged},
		{"missing part", "base/first/0*0.part", remove, protocol.CauseObjectMissing},
		{"parts without a manifest", "base/first/manifest.json", remove, protocol.CauseBackupNotFound},
		{"manifest of a later version", "base/first/manifest.json", future, protocol.CauseUnknownFormat},
		{"damaged chunk", "binlog/*/*.chunk", flip, protocol.CauseObjectDamaged},
	} {
		t.Run(c.name, func(t *testing.T) {
			s.replace(t, c.pattern, c.change)
			s.requireRefused(t, newTarget(t, s.request(latest), nil), c.want)
		})
	}
	t.Run("wrong key", func(t *testing.T) {
		request := s.request(latest)
		request.Store.EncryptionKey = newKey(t)
		s.requireRefused(t, newTarget(t, request, nil), protocol.CauseWrongEncryptionKey)
	})
}

// The first request is refused, the second is replaced while it runs.
func (s *scenario) corrected(t *testing.T) {
	want := s.points[slices.IndexFunc(s.points, func(p point) bool { return p.name == "prepared XA" })]
	g := newTarget(t, s.request(protocol.Target{Kind: protocol.TargetTime, Time: s.before.at}), nil)
	g.accounts.RootEverywhere = true
	g.observe = func(p protocol.Provision) {
		switch {
		case p.Step == protocol.StepRestoring:
			g.request.Target = protocol.Target{Kind: protocol.TargetTime, Time: want.at}
			if p.Cause != "" {
				t.Errorf("the corrected failure is still reported: %+v", p)
			}
		case p.Cause == protocol.CauseTargetBeforeBackup:
			g.request.Target = latest
		}
	}
	db, outcome := g.recover(t, 1)
	requirePoint(t, db, outcome, want)
	check(t, g.Client(t, "root", g.accounts.Root).Ping())
}

func (s *scenario) verify(t *testing.T, queries ...string) protocol.JobResult {
	t.Helper()
	return runJob(t.Context(), t, protocol.Job{Destination: s.destination, Verify: &protocol.VerifyJob{SQL: queries}})
}

func (s *scenario) verifySingle(t *testing.T) {
	r := s.verify(t, "SELECT COUNT(*), 0 FROM shop.ledger WHERE note = 'lastlastlast'", "SELECT 'text'", "SELECT COUNT(*) FROM shop.ledger WHERE id < 0")
	if r.Failure == nil || r.Failure.Cause != protocol.CauseCheckFailed || !strings.Contains(r.Failure.Message, "sql[2]") {
		t.Errorf("got %+v, want only the last query to fail", r.Failure)
	}
}

func (s *scenario) randomTargets(t *testing.T) {
	for _, i := range append(rand.Perm(len(s.points) - 1)[:3], len(s.points)-1) {
		p := s.points[i]
		targets := []protocol.Target{{Kind: protocol.TargetTime, Time: p.at}, {Kind: protocol.TargetGTID, GTIDs: p.gtids}}
		base := "second"
		if i < len(s.points)-1 {
			base = "first"
			if next := s.points[i+1].gtids.Minus(p.gtids); s.points[i+1].gtids.Count()-p.gtids.Count() == 1 {
				targets = append(targets, protocol.Target{Kind: protocol.TargetBeforeGTID, GTIDs: next})
			}
		}
		to := targets[rand.IntN(len(targets))]
		t.Run(fmt.Sprintf("%s by %s", p.name, to.Kind), func(t *testing.T) {
			db, outcome := newTarget(t, s.request(to), nil).recover(t, 0)
			requirePoint(t, db, outcome, p)
			if outcome.BackupID != base {
				t.Errorf("recovered from %s, want %s", outcome.BackupID, base)
			}
		})
	}
}

func (s *scenario) verifyReplay(t *testing.T) {
	r := s.verify(t, "SELECT COUNT(*) FROM shop.ledger WHERE note = 'after the second backup'")
	if v := r.Verify; v == nil || v.BackupID != "first" || v.Tables != 2 || v.RecoveryTime <= 0 {
		t.Errorf("got %+v, %+v", r.Verify, r.Failure)
	}
	s.session(t, "SET sql_log_bin = OFF", "INSERT INTO shop.counters VALUES (9, 9)")
	s.backup(t, "third")
	s.archive(t)
	r = s.verify(t)
	if r.Failure == nil || r.Failure.Cause != protocol.CauseChecksumMismatch || !strings.Contains(r.Failure.Message, "`shop`.`counters`") {
		t.Errorf("got %+v, want a mismatch in shop.counters", r.Failure)
	}
	// The unlogged row is not in the second base, so its update cannot be replayed.
	s.session(t, "UPDATE shop.counters SET n = 10 WHERE id = 9")
	s.archive(t)
	request := s.request(latest)
	request.BackupID = "second"
	s.requireRefused(t, newTarget(t, request, nil), protocol.CauseReplayFailed)
}
