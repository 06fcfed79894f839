package backup_test

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/metrics"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/internal/tablecompare/instances"
)

var tableCount = flag.Int("tables", 200, "the larger number of tables in BenchmarkTables")

// load runs the same statements on both servers at once, as cheaply as they allow.
func (c *cluster) load(b *testing.B, statements []string) {
	b.Helper()
	before, after := []string{"SET GLOBAL innodb_flush_log_at_trx_commit = 0"}, []string{}
	if mysqltest.IsMySQL(b) {
		before = append(before, "SET GLOBAL super_read_only = OFF", "ALTER INSTANCE DISABLE INNODB REDO_LOG")
		after = append(after, "ALTER INSTANCE ENABLE INNODB REDO_LOG")
	}
	var loading sync.WaitGroup
	for _, s := range []*mysqltest.Server{c.a, c.b} {
		loading.Go(func() { unlogged(b, s, before...); unlogged(b, s, statements...); unlogged(b, s, after...) })
	}
	if loading.Wait(); b.Failed() {
		b.FailNow()
	}
}

// measure compares at the plugin's default rate. The peak heap is that of both managers and the plugin together.
func (c *cluster) measure(b *testing.B) (seconds, peakMiB float64) {
	b.Helper()
	runtime.GC()
	started, done := time.Now(), make(chan struct{})
	go func() {
		defer close(done)
		c.expect(b.Context(), b, instances.DefaultBytesPerSecond, tablecompare.Same)
	}()
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	for tick := time.Tick(10 * time.Millisecond); ; {
		select {
		case <-done:
			return time.Since(started).Seconds(), peakMiB
		case <-tick:
			metrics.Read(heap)
			peakMiB = max(peakMiB, float64(heap[0].Value.Uint64())/(1<<20))
		}
	}
}

// BenchmarkRows compares eight tables with the rows of sysbench, and measures the memory also after the first.
func BenchmarkRows(b *testing.B) {
	const tables, rowBytes, seedRows = 8, 220, 1 << 13
	size := resource.MustParse(cmp.Or(os.Getenv("CNMSQL_BENCH_SIZE"), "64Mi"))
	tool := mysqltest.PerconaTool(b, "pt-table-checksum", "--databases=d", "--recursion-method=none", "--no-check-binlog-format", "--no-version-check")
	c := semiSync(b, map[string]string{"innodb_buffer_pool_size": "256M"})
	fill := func(from, to int) []string {
		list := []string{"CREATE TABLE d.seed (id int PRIMARY KEY, c char(120), pad char(60))", "INSERT INTO d.seed (id) VALUES (0)"}
		for n := 1; n < seedRows; n *= 2 {
			list = append(list, fmt.Sprintf("INSERT INTO d.seed SELECT id + %d, LEFT(SHA2(id, 512), 119), LEFT(SHA2(id, 256), 59) FROM d.seed", n))
		}
		for t := from; t < to; t++ {
			list = append(list, fmt.Sprintf("CREATE TABLE d.t%d (id int PRIMARY KEY, k int NOT NULL, c char(120) NOT NULL, pad char(60) NOT NULL)", t))
			for n := int64(0); n < size.Value()/tables/rowBytes; n += seedRows {
				list = append(list, fmt.Sprintf("INSERT INTO d.t%d SELECT id + %d, id * 7, c, pad FROM d.seed WHERE id > 0", t, n))
			}
			list = append(list, fmt.Sprintf("ANALYZE TABLE d.t%d", t))
		}
		return append(list, "DROP TABLE d.seed")
	}
	c.load(b, append([]string{"CREATE DATABASE d"}, fill(0, 1)...))
	_, smallPeak := c.measure(b)
	c.load(b, fill(1, tables))
	ours, peak := c.measure(b)

	tool.Args = append(tool.Args, "--host=localhost", "--socket="+c.a.Socket, "--user=root", "--password="+mysqltest.Accounts.Root)
	started := time.Now()
	mysqltest.Execute(b, tool)
	c.caughtUp(b) // the replica has then computed its checksums
	theirs := time.Since(started).Seconds()
	for unit, value := range map[string]float64{
		"ns/op": 0, "verify-s": ours, "pt-table-checksum-s": theirs, "ratio": ours / theirs, "peak-MiB": peak, "peak-MiB-at-an-eighth": smallPeak,
	} {
		b.ReportMetric(value, unit)
	}
}

// BenchmarkTables compares a number of empty tables, and then ten times as many.
func BenchmarkTables(b *testing.B) {
	c := semiSync(b, map[string]string{"innodb_buffer_pool_size": "512M"})
	create := func(from, to int) []string {
		list := []string{"SET GLOBAL innodb_file_per_table = OFF", "CREATE DATABASE IF NOT EXISTS d"}
		for t := from; t < to; t++ {
			list = append(list, fmt.Sprintf("CREATE TABLE d.t%d (id int PRIMARY KEY, k int NOT NULL DEFAULT 0, c varchar(120), at datetime) STATS_PERSISTENT=0", t))
		}
		return list
	}
	c.load(b, create(0, *tableCount/10))
	few, _ := c.measure(b)
	c.load(b, create(*tableCount/10, *tableCount))
	many, peak := c.measure(b)
	for unit, value := range map[string]float64{"ns/op": 0, "a-tenth-s": few, "all-s": many, "ratio": many / few, "peak-MiB": peak} {
		b.ReportMetric(value, unit)
	}
}
