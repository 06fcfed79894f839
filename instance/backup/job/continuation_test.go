package job_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestAClusterThatWasLostBeforeItsFirstBackupKeepsItsWrites(t *testing.T) {
	mysqltest.Extended(t)
	parent := newSource(t, protocol.Store{Directory: t.TempDir(), EncryptionKey: newKey(t)}, nil)
	parent.session(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)", "INSERT INTO d.t VALUES (1)")
	parent.backup(t, "first")
	parent.session(t, "INSERT INTO d.t VALUES (2)")
	point := protocol.Target{Kind: protocol.TargetGTID, GTIDs: executed(t, parent.db)}
	parent.session(t, "INSERT INTO d.t VALUES (99)")
	parent.archive(t)

	g := newTarget(t, parent.request(point), nil)
	db, outcome := g.recover(t, 0)
	child := &source{Server: g.Server, destination: parent.destination, db: db, chunkSize: parent.chunkSize}
	d := &child.destination
	d.ArchiveID, d.Parent, d.ParentEnd, d.ParentBackup = "archive-2", outcome.ArchiveID, outcome.End.String(), outcome.BackupID
	if !mysqltest.IsMySQL(t) {
		child.timeline = format.LineTimeline{{Generation: 1, ServerID: uint32(g.Port), Handoff: outcome.End}}
		// MariaDB's log has whole seconds. A commit in the second of the parent's last write may precede that write, so the
		// archives would be refused as overlapping.
		<-time.After(time.Until(parent.index.Until.Truncate(time.Second).Add(time.Second)))
	}
	child.archived = child.timeline.History(outcome.End)
	open(t, g.Server)
	_, err := db.ExecContext(t.Context(), "INSERT INTO d.t VALUES (3)")
	check(t, err)
	child.repo, err = repository.Open(*d)
	check(t, err)
	child.archive(t)

	for _, successor := range []*protocol.Successor{{Namespace: d.Namespace, CreatedAt: time.Now()}, nil} {
		request := child.request(latest)
		request.Successor = successor
		again, outcome := newTarget(t, request, nil).recover(t, 0)
		rows := value(t, again, "SELECT GROUP_CONCAT(id ORDER BY id) FROM d.t")
		if rows != "1,2,3" || outcome.ArchiveID != d.ArchiveID || !outcome.End.Equal(executed(t, db)) {
			t.Errorf("with the successor %v: got the rows %s and %+v, want 1,2,3 and the end of %s", successor, rows, outcome, d.ArchiveID)
		}
	}
}
