package job_test

// record.sh copies this file into instance/backup/job of a released commit. It uses that commit's test helpers.

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

var recordInto = flag.String("record", "", "the directory that takes the store and its ledger")

// Two primaries archive in turn with the real archiver. The first archives a row that the second never receives.
// The store is encrypted. The latest base is a differential backup (format 3). On MySQL, the second primary reuses
// the lost GTID (format 2).
func TestRecordStore(t *testing.T) {
	store := protocol.Store{Directory: filepath.Join(*recordInto, "store")}
	check(t, os.MkdirAll(store.Directory, 0o750))
	store.EncryptionKey = newKey(t)
	a := newSource(t, store, nil)
	b := a.sibling(t, "second")
	a.createShop(t)
	a.session(t, insert("'in the full backup'"))
	a.backup(t, "first")
	a.session(t, "UPDATE shop.ledger SET note = 'in the base'")
	if r := a.differential(t, "daily"); r.BaseID != "first" {
		t.Fatalf("the differential backup reports %+v", r)
	}
	if r := a.logicalBackup(t, "dump"); r.Failure != nil {
		t.Fatal(r.Failure)
	}
	first := format.LineTimeline{{Generation: 1, ServerID: uint32(a.Port)}}
	a.session(t, insert("'first primary'"))
	a.archiveAll(t, first, nil)
	if mysqltest.IsMySQL(t) {
		check(t, a.SQL.Stamp(t.Context(), 1))
	}
	a.session(t, "FLUSH BINARY LOGS", insert("REPEAT('large', 2000000)"))

	check(t, b.Follow(t.Context(), a.Source(a.PKI.Issue(t, "cnmsql-replication"))))
	gomega.NewWithT(t).Eventually(func() string { return executed(t, b.db).String() }, time.Minute).Should(gomega.Equal(executed(t, a.db).String()))
	check(t, b.SQL.Execute(t.Context(), "STOP REPLICA"))
	a.session(t, insert("'lost in the failover'"))
	a.archiveAll(t, first, nil)

	open(t, b.Server)
	second := append(slices.Clip(first), gtid.TimelineEntry{Generation: 2, ServerID: uint32(b.Port), Handoff: executed(t, b.db)})
	b.session(t, insert("'second primary'"))
	b.archiveAll(t, second, nil)
	middle := b.point(t, "middle")
	b.session(t, "DELETE FROM shop.ledger WHERE note = 'first primary'", "CREATE TABLE shop.later (id int PRIMARY KEY)", insert("'last'"))
	state := b.archiveAll(t, second, nil)
	if !state.Recoverable || state.Disowned.Count() != 1 {
		t.Fatalf("the archive reports %+v", state)
	}
	if mysqltest.IsMySQL(t) {
		b.session(t, "SET gtid_next = '"+state.Disowned.String()+"'", "BEGIN", "COMMIT", "SET gtid_next = AUTOMATIC")
	}
	end := b.point(t, "end")
	b.archiveAll(t, second, nil)
	writeJSON(t, filepath.Join(*recordInto, "ledger.json"), map[string]any{
		"version": mysqltest.Flavor(t).Version.String(), "encryptionKey": store.EncryptionKey,
		"middleTime": middle.at, "middle": middle.gtids.String(), "end": end.gtids.String(), "base": "daily", "logical": "dump",
	})
}
