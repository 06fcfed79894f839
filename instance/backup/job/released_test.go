package job_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

// releasedLedger describes a store in testdata/released. record_test.go there has the history that it holds.
type releasedLedger struct {
	// Version is that of the server that wrote the store.
	Version       string
	EncryptionKey string
	// Middle is what the second primary had executed at MiddleTime, and End what it had executed at last.
	MiddleTime  time.Time
	Middle, End string
	// Base is the ID of the differential backup, and Logical that of the logical one. Older stores have neither.
	Base, Logical string
}

// Each store has a base backup and the chunks of two primaries, with one transaction that the failover lost.
func TestAStoreOfAReleaseRestores(t *testing.T) {
	tier.Slow(t)
	server := mysqltest.Flavor(t)
	files, err := filepath.Glob("testdata/released/*-" + string(server.Flavor) + ".tar.gz")
	if err != nil || len(files) == 0 {
		t.Fatalf("testdata/released has no store of %s: %v", server.Flavor, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".tar.gz"), func(t *testing.T) { restoreReleased(t, server, file) })
	}
}

func restoreReleased(t *testing.T, server flavor.Server, file string) {
	dir := untar(t, file)
	var ledger releasedLedger
	check(t, json.Unmarshal(read(t, filepath.Join(dir, "ledger.json")), &ledger))
	_, written, err := flavor.Parse(ledger.Version)
	check(t, err)
	// Only the runs on an older server skip. A later patch upgrades the data; a later series needs a store of its own.
	if server.Version.Compare(written) < 0 {
		t.Skipf("%s cannot open the data of %s", server.Version, written)
	}
	store := protocol.Store{Directory: filepath.Join(dir, "store"), EncryptionKey: ledger.EncryptionKey}
	for name, c := range map[string]struct {
		target              protocol.Target
		gtids, rows, tables string
	}{
		"to the end": {
			protocol.Target{Kind: protocol.TargetLatest}, ledger.End,
			"in the base,large,second primary,last", "counters,later,ledger,odd `name,total",
		},
		"to a point in time": {
			protocol.Target{Kind: protocol.TargetTime, Time: ledger.MiddleTime}, ledger.Middle,
			"in the base,first primary,large,second primary", "counters,ledger,odd `name,total",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if c.target.Kind != protocol.TargetLatest {
				mysqltest.Extended(t)
			}
			db, outcome := newTarget(t, protocol.Recovery{Store: store, Cluster: "shop", Target: c.target}, nil).recover(t, 0)
			if got, want := executed(t, db), parse(t, c.gtids); !got.Equal(want) || !outcome.End.Equal(want) {
				t.Errorf("executed %s, reported %s, want %s", got, outcome.End, want)
			}
			if ledger.Base != "" && outcome.BackupID != ledger.Base {
				t.Errorf("restored the backup %s, want %s", outcome.BackupID, ledger.Base)
			}
			for query, want := range map[string]string{
				"SELECT GROUP_CONCAT(IF(note = REPEAT('large', 2000000), 'large', LEFT(note, 50)) ORDER BY id) FROM shop.ledger": c.rows,
				"SELECT GROUP_CONCAT(TABLE_NAME ORDER BY TABLE_NAME) FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'shop'": c.tables,
			} {
				if got := value(t, db, query); got != want {
					t.Errorf("%s: got %q, want %q", query, got, want)
				}
			}
		})
	}
	if ledger.Logical == "" {
		return
	}
	t.Run("the logical backup", func(t *testing.T) {
		mysqltest.Extended(t)
		request := protocol.Recovery{Store: store, Cluster: "shop", Import: &protocol.DatabaseSelection{}}
		db, _ := newImporter(t, request, provision.Database{Name: "app", Owner: provision.Account{User: "app", Password: "secret"}}).recover(t, 0)
		if got := value(t, db, "SELECT GROUP_CONCAT(note) FROM shop.ledger"); got != "in the base" {
			t.Errorf("imported %q", got)
		}
	})
}

// untar unpacks a .tar.gz file into a temporary directory.
func untar(t testing.TB, file string) string {
	t.Helper()
	dir := t.TempDir()
	unzipped, err := gzip.NewReader(bytes.NewReader(read(t, file)))
	check(t, err)
	for entries := tar.NewReader(unzipped); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		check(t, err)
		path := filepath.Join(dir, header.Name)
		if header.Typeflag == tar.TypeDir {
			check(t, os.MkdirAll(path, 0o750))
			continue
		}
		body, err := io.ReadAll(entries)
		check(t, err)
		check(t, os.WriteFile(path, body, 0o600))
	}
}
