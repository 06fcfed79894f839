package job_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func (s *source) differential(t *testing.T, id string) protocol.BackupResult {
	t.Helper()
	j := s.backupJob(t, id)
	j.Backup.Differential = true
	r := runJob(t.Context(), t, j)
	if r.Failure != nil {
		t.Fatalf("the backup failed: %+v", r.Failure)
	}
	return *r.Backup
}

// filler creates a table with so many rows of 1 MiB. They are not logged.
func (s *source) filler(t *testing.T, name string, rows int) {
	t.Helper()
	s.session(t, "CREATE TABLE shop."+name+" (id int AUTO_INCREMENT PRIMARY KEY, data longblob)")
	statements := []string{"SET sql_log_bin = OFF"}
	for range rows {
		statements = append(statements, "INSERT INTO shop."+name+" (data) VALUES (REPEAT(UUID(), 29000))")
	}
	s.session(t, statements...)
}

func TestDifferentialBackups(t *testing.T) {
	mysqltest.Extended(t)
	s := &scenario{source: newSource(t, protocol.Store{Directory: t.TempDir(), EncryptionKey: newKey(t)}, nil)}
	s.createShop(t)
	s.filler(t, "unchanged", 40)
	for _, name := range []string{"dropped", "renamed", "shrunk"} {
		s.filler(t, name, 1)
	}
	full := s.differential(t, "full")
	if full.BaseID != "" || full.FullBecause == "" {
		t.Errorf("the first backup reports %+v", full)
	}
	s.session(t, "DROP TABLE shop.dropped", "RENAME TABLE shop.renamed TO shop.another", "TRUNCATE TABLE shop.shrunk", "CREATE TABLE shop.added (id int PRIMARY KEY)")
	s.whileWriting(t, func() { s.base = s.differential(t, "daily") })
	t.Logf("the full backup has %d bytes, the differential one %d", full.Size, s.base.Size)
	if s.base.BaseID != "full" || s.base.FullBecause != "" || s.base.Size >= full.Size {
		t.Errorf("the differential backup reports %+v", s.base)
	}
	manifest := read(t, filepath.Join(s.destination.Store.Directory, s.destination.Cluster, s.destination.ArchiveID, format.ManifestKey("full")))
	for _, r := range []protocol.BackupResult{s.base, s.differential(t, "daily")} {
		if want := fmt.Sprintf("%x", sha256.Sum256(manifest)); r.BaseSHA256 != want {
			t.Errorf("the checksum of the full backup is reported as %s, but is %s", r.BaseSHA256, want)
		}
	}
	for range 4 {
		s.write(t, func(n int) bool { return n < 60 })
		s.session(t, "FLUSH BINARY LOGS") // Each file is a batch of the replay.
	}
	s.points = []point{s.point(t, "the end")}
	s.archive(t)

	t.Run("an interrupted recovery continues", s.resumed)
	t.Run("verification merges it with its full backup", func(t *testing.T) {
		if r := s.verify(t); r.Failure != nil || r.Verify.Tables == 0 {
			t.Errorf("got %+v, %+v", r.Verify, r.Failure)
		}
		s.replace(t, format.PartKey("full", 0), flipped)
		if r := s.verify(t); r.Failure == nil || r.Failure.Cause != protocol.CauseObjectDamaged || !strings.Contains(r.Failure.Message, "daily") {
			t.Errorf("with a damaged full backup: got %+v", r.Failure)
		}
	})
	t.Run("a large change gives a full backup", func(t *testing.T) {
		m, err := s.repo.Manifest(t.Context(), "full")
		check(t, err)
		s.filler(t, "large", int(m.DataSize>>20)/2+4)
		if r := s.differential(t, "large"); r.BaseID != "" || r.FullBecause == "" {
			t.Errorf("got %+v", r)
		}
	})
}

func flipped(b []byte) []byte { b[len(b)-20] ^= 1; return b }

// resumed interrupts the download and then the replay. What an attempt has read is damaged before the next.
func (s *scenario) resumed(t *testing.T) {
	g := newTarget(t, s.request(latest), nil)
	t.Run("download", func(t *testing.T) {
		s.replace(t, format.PartKey("full", 2), flipped)
		s.requireRefused(t, g, protocol.CauseObjectDamaged)
	})
	s.replace(t, format.PartKey("full", 1), flipped)

	ctx, stop := context.WithTimeout(t.Context(), timeout)
	defer stop()
	g.observe = func(p protocol.Provision) {
		if p.Attempts > 0 || p.Step == protocol.StepReplaying && p.Recovery.Bytes > 0 {
			stop()
		}
	}
	if _, err := provision.Ensure(ctx, g.plan); err == nil || g.reported[len(g.reported)-1].Step != protocol.StepReplaying {
		t.Fatalf("the second attempt ended with %v after %+v", err, g.reported[len(g.reported)-1])
	}
	g.observe = nil
	s.replace(t, format.PartKey("full", 2), flipped)

	db, outcome := g.recover(t, 0)
	requirePoint(t, db, outcome, s.points[0])
	const rows = "SELECT (SELECT BIT_XOR(CRC32(data)) FROM shop.unchanged) ^ (SELECT CRC32(data) FROM shop.another) ^ (SELECT COUNT(*) FROM shop.shrunk)"
	if got, want := value(t, db, rows), value(t, s.db, rows); got != want || outcome.BackupID != "daily" {
		t.Errorf("backup %s gave the rows %s, want %s", outcome.BackupID, got, want)
	}
	for _, name := range []string{"cnmsql_restore.json", "shop/dropped.ibd", "shop/renamed.ibd"} {
		if _, err := os.Stat(filepath.Join(g.Layout.Data, name)); err == nil {
			t.Errorf("%s exists", name)
		}
	}
}
