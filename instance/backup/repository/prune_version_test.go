package repository_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/protocol"
)

func TestAHalfDoneUpgradeKeepsTheBackupThatThePrimaryOpens(t *testing.T) {
	for _, v := range []struct{ flavor, old, next, suffix string }{
		{"mysql", "8.4.2", "9.7.0", ""}, {"mysql", "8.4.2", "8.4.6", ""}, {"mariadb", "10.11.6", "11.8.2", "-MariaDB-log"},
	} {
		f := newFixture(t)
		for _, b := range [][2]string{{"old", v.old}, {"replica", v.next}, {"later", v.next}} {
			part, err := f.PutPart(t.Context(), b[0], 0, []byte(b[0]))
			must(t, err)
			_, err = f.PutManifest(t.Context(), format.Manifest{
				ID: b[0], Method: format.MethodClone, GTIDs: numbers(1, f.executed), ConsistentAt: f.now, Parts: []format.Part{part},
				Server: format.Server{Flavor: v.flavor, Version: b[1]},
			})
			must(t, err)
			f.commit(1, 10*day)
			f.flush()
		}
		prune := func(primary string) {
			for range 2 {
				f.now = f.now.Add(format.Grace + time.Hour)
				_, err := f.Prune(t.Context(), protocol.PruneJob{Retention: 7 * day, ServerVersion: primary + v.suffix}, f.now)
				must(t, err)
			}
		}
		prune(v.old)
		_, err := f.Delete(t.Context(), protocol.DeleteJob{BackupID: "old", Live: true, Retention: 7 * day, ServerVersion: v.old + v.suffix}, f.now)
		must(t, err)
		f.expect(protocol.Recovery{BackupID: "old", Target: latest}, "old<1><2><3>")
		if prune(v.next); f.catalog().Has("old") || !f.catalog().Has("later") {
			t.Errorf("after the upgrade to %s: %+v", v.next, f.catalog().Bases)
		}
	}
}
