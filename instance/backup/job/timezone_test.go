package job_test

import (
	"context"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/mysql/timezone"
	"cnmsql.co/operator/internal/protocol"
)

// Neither the Job's empty server nor the base backup has time zone tables.
func TestBackupAndRecoveryWithANamedTimeZone(t *testing.T) {
	mysqltest.Extended(t)
	parameters := map[string]string{"default_time_zone": "Europe/Berlin"}
	s := newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	s.createShop(t)
	j := s.backupJob(t, "first")
	j.Backup.Server.Parameters = parameters
	if r := runJob(t.Context(), t, j); r.Failure != nil {
		t.Fatalf("the backup failed: %+v", r.Failure)
	}
	before := s.point(t, "before the tables")
	statements, err := timezone.Statements(nil)
	check(t, err)
	s.session(t, append(statements, "SET time_zone = 'Asia/Tokyo', binlog_format = STATEMENT", insert("NOW()"))...)
	after := s.point(t, "after a statement in a named zone")
	s.archive(t)
	for _, p := range []point{before, after} {
		g := newTarget(t, s.request(protocol.Target{Kind: protocol.TargetGTID, GTIDs: p.gtids}), nil)
		in, err := g.plan.Recovery.Server(t.Context())
		check(t, err)
		in.Parameters = parameters
		g.plan.Recovery.Server = func(context.Context) (mycnf.Input, error) { return in, nil }
		db, outcome := g.recover(t, 0)
		requirePoint(t, db, outcome, p)
		if value(t, db, "SELECT "+timezone.IsLoaded("Europe/Berlin")) != "1" {
			t.Errorf("%s: the recovered server lacks its default time zone", p.name)
		}
	}
}
