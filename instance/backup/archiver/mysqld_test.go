package archiver

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
)

func TestACommitThatWaitsForAnAcknowledgementIsNotArchived(t *testing.T) {
	s := mysqltest.Start(t, "primary", mysqltest.Options{})
	check(t, s.SQL.Execute(t.Context(), "SET GLOBAL read_only = OFF"))
	s.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)")
	log, buffer := Log{Dir: s.Layout.Binlog}, make([]byte, chunkSize)
	var archived gtid.Set
	var last format.Chunk
	archiveAll := func() *walk {
		server := Server{ReadAt: time.Now()}
		m, err := s.SQL.Read(t.Context())
		check(t, err)
		server.Executed, server.Purged = m.Executed, m.Purged
		server, err = log.Complete(t.Context(), server, mysqltest.Dialect(t), format.LineTimeline{{Generation: 1, ServerID: uint32(s.Port)}}, s.SQL.Ask)
		check(t, err)
		w, err := log.cut(server, server.Executed.Minus(archived), buffer, func(c format.Chunk, _ []byte) error {
			archived, last = archived.Union(c.GTIDs), c
			return nil
		})
		check(t, err)
		// MariaDB's position includes the commit that waits.
		if waits := server.MariaDB != nil && m.SemiSync.Waiting > 0; !waits && !last.Before.Union(last.GTIDs).Equal(server.Executed) {
			t.Fatalf("the last chunk ends at %s + %s, the server at %s", last.Before, last.GTIDs, m.Executed)
		}
		return w
	}
	archiveAll()
	before := archived

	check(t, s.SQL.SetSemiSync(t.Context(), true, false, 1))
	db, committed := s.DB(t), make(chan error, 1)
	go func() {
		_, err := db.ExecContext(t.Context(), "INSERT INTO d.t VALUES (1)")
		committed <- err
	}()
	NewWithT(t).Eventually(func() (int, error) {
		m, err := s.SQL.Read(t.Context())
		if err != nil {
			return 0, err
		}
		return int(m.SemiSync.Waiting), nil
	}, time.Minute).Should(Equal(1))
	w := archiveAll()
	if w.waiting.IsZero() || !archived.Equal(before) {
		t.Fatalf("archived %s after %s; the commit is in the file since %v", archived, before, w.waiting)
	}

	s.Exec(t, "SET GLOBAL "+mysqltest.Flavor(t).SemiSync.SourceEnabled+" = OFF")
	check(t, <-committed)
	if archiveAll(); archived.Minus(before).Count() != 1 || !w.until().Before(last.FirstCommit) {
		t.Errorf("archived %s after %s; committed at %s, though complete until %s", archived, before, last.FirstCommit, w.until())
	}
}
