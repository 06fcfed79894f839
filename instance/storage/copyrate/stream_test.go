package copyrate_test

import (
	"database/sql"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/instance/storage/copyrate"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

const mib = 1 << 20

// slowDisk takes 8 ms for each write, which is 125 MiB/s here.
type slowDisk struct{}

func (slowDisk) Write(p []byte) (int, error) {
	time.Sleep(8 * time.Millisecond)
	return len(p), nil
}

func TestOnlyALargeStreamFromACriticalDonorIsSlowed(t *testing.T) {
	for _, tc := range []struct {
		size        int64
		critical    bool
		least, most float64
	}{{256, true, 1, 1}, {4096, false, 1, 1}, {4096, true, 5, 8}} {
		synctest.Test(t, func(t *testing.T) {
			out, stop := copyrate.Donor{
				Dialect: flavor.Default(), Critical: func() bool { return tc.critical },
				Open: func() (*sql.DB, error) { return nil, errors.New("unreachable") },
			}.LimitStream(t.Context(), slowDisk{}, tc.size*mib)
			defer stop()
			began, block := time.Now(), make([]byte, mib)
			for range tc.size {
				out.Write(block)
			}
			if factor := float64(time.Since(began).Milliseconds()) / float64(8*tc.size); factor < tc.least || factor > tc.most {
				t.Errorf("%+v: the copy took %.1f times as long as without a limit", tc, factor)
			}
		})
	}
}

func TestTheReplicationAccountReadsTheDonorsLoad(t *testing.T) {
	mysqltest.Extended(t)
	s := mysqltest.Start(t, "c1-1", mysqltest.Options{})
	d, db := copyrate.Donor{Dialect: mysqltest.Dialect(t)}, s.Replica(t, s.PKI.Issue(t, "cnmsql-replication"))
	before, _, wasWritable := d.Load(t.Context(), db)
	if err := s.SQL.OpenWrites(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Exec(t, "CREATE DATABASE a", "CREATE TABLE a.t (id INT PRIMARY KEY)", "INSERT INTO a.t VALUES (1)")
	if after, redo, writable := d.Load(t.Context(), db); after-before != 3 || redo == 0 || wasWritable || !writable {
		t.Errorf("3 commits show as %.0f, with %.0f bytes of redo log; writable went from %t to %t", after-before, redo, wasWritable, writable)
	}
}
