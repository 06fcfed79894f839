package unlogged

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"testing"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func start(t testing.TB, name string, pki *mysqltest.PKI) (*mysqltest.Server, Server) {
	t.Helper()
	s := mysqltest.Start(t, name, mysqltest.Options{PKI: pki, Parameters: map[string]string{
		"performance_schema": "ON", "performance_schema_max_digest_length": "1024", "performance_schema_digests_size": "10000",
	}})
	return s, Server{Dialect: mysqltest.Dialect(t), Open: func() *sql.DB { return mysql.OpenPool(s.SQL) }}
}

func makeWritable(t testing.TB, s *mysqltest.Server) {
	t.Helper()
	if err := errors.Join(s.SQL.OpenWrites(t.Context()), s.SQL.AdmitClients(t.Context())); err != nil {
		t.Fatal(err)
	}
}

func TestUnloggedChangesAreFoundAndLoggedOnesAreNot(t *testing.T) {
	mysqltest.Extended(t)
	pki := mysqltest.NewPKI(t)
	primary, own := start(t, "primary", pki)
	follower, other := start(t, "replica", pki)
	makeWritable(t, primary)
	if err := follower.Follow(t.Context(), primary.Source(pki.Issue(t, "cnmsql-replication"))); err != nil {
		t.Fatal(err)
	}
	mysqltest.KeepAwkward(t, primary.DB(t))
	started, answers := time.Now(), 0
	w := &Watcher{
		Server: own, Changed: func() {}, Log: mysqltest.Log(t, "unlogged"),
		Role: func() Role { return Role{Primary: true, Started: started, Replicas: []string{"replica"}} },
		Ask: func(ctx context.Context, _ string, q Request) (Catalog, error) {
			c, err := other.Catalog(ctx, q)
			if err == nil {
				answers++
			}
			return c, err
		},
	}
	await := func(what string, met func() bool) {
		t.Helper()
		for deadline := time.Now().Add(2 * time.Minute); !met(); {
			if time.Now().After(deadline) {
				t.Fatalf("%s: after %d answers, the report is %+v", what, answers, w.Report())
			}
			w.names.due, w.definitions.due, w.clientsDue = time.Time{}, time.Time{}, time.Time{}
			w.pass(t.Context(), time.Now())
		}
	}
	primary.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.a (id INT PRIMARY KEY)", "CREATE TABLE app.b (id INT PRIMARY KEY)",
		"CREATE VIEW app.v AS SELECT id FROM app.a", "SET sql_log_bin = ON")
	if !mysqltest.IsMySQL(t) {
		primary.Exec(t, "SET STATEMENT sql_log_bin = 1 FOR CREATE DATABASE initdb")
	}

	db := primary.DB(t)
	churning, stop := context.WithCancel(t.Context())
	var churn sync.WaitGroup
	churn.Go(func() {
		for churning.Err() == nil {
			for _, statement := range []string{"CREATE TABLE app.c (id INT PRIMARY KEY)", "DO SLEEP(0.03)", "DROP TABLE app.c", "DO SLEEP(0.03)"} {
				if _, err := db.ExecContext(t.Context(), statement); err != nil {
					t.Error(err)
					return
				}
			}
		}
	})
	await("comparisons under DDL", func() bool { return answers >= 4*confirmations || w.Report() != nil })
	stop()
	if churn.Wait(); w.Report() != nil {
		t.Fatalf("logged DDL is reported: %+v", w.Report())
	}

	primary.Exec(t, "SET SQL_LOG_BIN=0", "CREATE DATABASE Sys", "CREATE USER loader", "ALTER TABLE app.a ADD KEY second (id)", "DROP TABLE app.b")
	loss, _ := summarize("", findings{"database `Sys`": {missing, confirmations}}, nil)
	want := &protocol.Schemas{Unlogged: true, Differences: []protocol.SchemaDifference{{
		Instance: "replica", Missing: "account `loader`@`%`, database `Sys`", Extra: "table `app`.`b`", Changed: "table `app`.`a`", LossID: loss.LossID,
	}}}
	w.names.due, w.names.earliest = time.Now().Add(time.Hour), time.Time{}
	if err := w.refresh(t.Context(), time.Now()); err != nil || time.Until(w.names.due) > interval {
		t.Fatalf("a refresh after DDL did not compare the names: %v", err)
	}
	await("the differences", func() bool { return reflect.DeepEqual(w.Report(), want) })

	primary.Exec(t, "SET SQL_LOG_BIN=0", "DROP DATABASE Sys", "DROP USER loader", "ALTER TABLE app.a DROP KEY second", "CREATE TABLE app.b (id INT PRIMARY KEY)")
	await("their repair", func() bool { return reflect.DeepEqual(w.Report(), &protocol.Schemas{Unlogged: true}) })
}

func TestPerconasTelemetryAccountIsNoDifference(t *testing.T) {
	for host, want := range map[string]int{"localhost": 0, "%": 1} {
		with, without := listing{catalog: Catalog{}}, listing{}
		with.catalog.add([]sql.RawBytes{[]byte("account"), []byte("percona.telemetry"), []byte(host)})
		var none findings
		if lacks, adds := none.next(with, without.catalog, with), none.next(without, with.catalog, without); len(lacks) != want || len(adds) != want {
			t.Errorf("at %s: %v and %v", host, lacks, adds)
		}
	}
}

func TestTheDefinitionsOfAHugeCatalogAreNotListed(t *testing.T) {
	w := &Watcher{names: comparison{objects: 200_000}, Server: Server{Open: func() *sql.DB {
		t.Fatal("the watcher lists the columns of 200,000 tables")
		return nil
	}}}
	if err := w.compare(t.Context(), Definitions, &w.definitions, []string{"replica"}, time.Now()); err != nil {
		t.Fatal(err)
	}
}

// BenchmarkStandingCheck reports the CPU time of each listing, and the pause that follows it.
func BenchmarkStandingCheck(b *testing.B) {
	s, server := start(b, "server", nil)
	makeWritable(b, s)
	statements := []string{"SET sql_log_bin = 0", "SET GLOBAL innodb_file_per_table = OFF, innodb_flush_log_at_trx_commit = 0, innodb_stats_persistent = OFF", "CREATE DATABASE app"}
	for n := range 10_000 {
		statements = append(statements, fmt.Sprintf("CREATE TABLE app.t%d (id INT PRIMARY KEY, k INT, c VARCHAR(120), at DATETIME, KEY (k))", n))
	}
	s.Exec(b, statements...)
	for _, part := range []Part{Names, Definitions} {
		b.Run(string(part), func(b *testing.B) {
			var l listing
			mysqltest.Measure(b, func() {
				var err error
				if l, err = server.list(b.Context(), part, gtid.Set{}); err != nil {
					b.Fatal(err)
				}
			}, s)
			b.ReportMetric(float64(part.pause(&l).Milliseconds()), "pause-ms")
		})
	}
	b.Run("clients", func(b *testing.B) {
		mysqltest.Measure(b, func() {
			if _, _, err := server.lastSet(b.Context()); err != nil {
				b.Fatal(err)
			}
		}, s)
		b.ReportMetric(float64(clientsInterval.Milliseconds()), "pause-ms")
	})
}
