package mysql_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/mysqltest"
	"cnmsql.co/operator/instance/mysql"
)

func dialectWith(c flavor.Capabilities) *flavor.Dialect {
	d := *flavor.Default()
	d.Capabilities = c
	return &d
}

func TestAStepThatNeedsAMissingCapabilitySendsNothing(t *testing.T) {
	s := mysql.Open(mysql.Options{Dialect: dialectWith(flavor.Capabilities{}), Socket: filepath.Join(t.TempDir(), "no.sock")})
	defer s.Close()
	if err := s.Stamp(t.Context(), 1); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("Stamp: %v", err)
	}
	if n, err := s.FillStamps(t.Context()); n != 0 || err != nil {
		t.Errorf("FillStamps: %d, %v", n, err)
	}
	if err := s.ApplyAtOnce(t.Context()); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("ApplyAtOnce: %v", err)
	}
}

func TestWhereAKillEndsTheAckWaitNoClientIsKilledOnAWritableServer(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	s := mysqltest.Start(t, "alone", mysqltest.Options{MySQL: mysql.Options{Dialect: dialectWith(flavor.Capabilities{KillEndsAckWait: true})}})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT PRIMARY KEY)", "CREATE USER client@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO client@'%'")
	holder := client(t, s)
	must(t, <-later(holder, "LOCK TABLES app.t WRITE"))

	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := s.SQL.Demote(ctx, demoteNow); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("Demote behind a table lock: %v", err)
	}
	must(t, <-later(holder, "UNLOCK TABLES"))

	must(t, s.SQL.Demote(t.Context(), demoteNow))
	if err := <-later(holder, "DO 1"); err == nil {
		t.Error("the client is still connected to the read-only server")
	}
}
