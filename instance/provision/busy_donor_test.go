package provision_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestJoinersTakeTurnsWithoutAFailedAttempt(t *testing.T) {
	mysqltest.OnlyMySQL(t, "CLONE")
	mysqltest.Extended(t)
	pki := mysqltest.NewPKI(t)
	primary := mysqltest.Start(t, "c1-1", mysqltest.Options{PKI: pki})
	if err := primary.SQL.OpenWrites(t.Context()); err != nil {
		t.Fatal(err)
	}
	primary.Exec(t, "CREATE DATABASE app")
	donor := primary.Source(pki.Issue(t, "cnmsql-replication"))
	ctx, cancel := context.WithTimeout(t.Context(), 2*waitTimeout)
	defer cancel()
	both, release := context.WithCancel(ctx)
	defer release()
	var requests atomic.Int32
	var running sync.WaitGroup
	joiners := map[*mysqltest.Server]*steps{}
	for _, name := range []string{"c1-2", "c1-3"} {
		s := mysqltest.New(t, name, mysqltest.Options{PKI: pki})
		p, reported := plan(t, s)
		joiners[s] = reported
		p.Origin = func(context.Context) (provision.Origin, error) { return provision.Join, nil }
		p.Donor = func(context.Context) (flavor.Source, error) {
			if requests.Add(1) == 2 {
				release()
			}
			<-both.Done()
			return donor, nil
		}
		running.Go(func() {
			v, err := provision.Ensure(ctx, p)
			if err != nil {
				t.Error(err)
				return
			}
			t.Cleanup(v.Release)
		})
	}
	running.Wait()
	for s, reported := range joiners {
		if last := reported.last(); last.Attempts != 0 || !read(t, s).Executed.Equal(read(t, primary).Executed) {
			t.Errorf("%s has %s, and reported %+v", s.Name, read(t, s).Executed, last)
		}
	}
}
