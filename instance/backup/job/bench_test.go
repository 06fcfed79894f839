package job_test

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"text/tabwriter"
	"time"

	"golang.org/x/sys/unix"
	"k8s.io/apimachinery/pkg/api/resource"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

const (
	benchWriters = 16
	benchRowSize = 1024
	commitRounds = 6
	benchAccount = "CREATE USER bench@localhost"
	benchGrant   = "GRANT ALL ON *.* TO bench@localhost"
)

// benchParameters are those of every server that is measured.
var benchParameters = map[string]string{"innodb_buffer_pool_size": "1G", "loose_innodb_redo_log_capacity": "512M", "innodb_log_buffer_size": "16M"}

type bench struct {
	*source
	table *tabwriter.Writer
	rows  int
	// transactions is the length of the log that is replayed, window that of one measurement of the commit rate.
	transactions int64
	window       time.Duration
	// base is the backup that restores start from, and store the way to it.
	base  string
	store protocol.Store
}

// newBench starts the servers, with empty tables. It also returns the size of the rows to load.
func newBench(t *testing.T) (*bench, int64) {
	t.Helper()
	mysqltest.OnlyMySQL(t, "CLONE")
	if os.Getenv("CNMSQL_BENCH_SIZE") == "" {
		t.Skip("run it with make bench-backup")
	}
	quantity, err := resource.ParseQuantity(os.Getenv("CNMSQL_BENCH_SIZE"))
	if err != nil || quantity.Value() < 10<<20 {
		t.Fatalf("SIZE must be at least 10MiB, such as 200MiB or 2GiB (%v)", err)
	}
	size := quantity.Value()
	b := &bench{source: newSource(t, storetest.MinIO(t), benchParameters), table: tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0), transactions: 20_000, window: 5 * time.Second}
	if size < 1<<30 {
		b.transactions, b.window = 2000, 2*time.Second
	}
	b.store = b.destination.Store
	t.Cleanup(func() { b.table.Flush() })
	fmt.Fprintf(b.table, "\nMySQL %s and MinIO on loopback, %d cores, %d MiB of rows\nmeasure\tcnmsql\tbaseline\tratio\ttarget\tbaseline is\n",
		mysqltest.Flavor(t).Version, runtime.NumCPU(), size>>20)
	b.session(t, benchAccount, benchGrant, "CREATE DATABASE bench",
		"CREATE TABLE bench.items (id int PRIMARY KEY, k int NOT NULL, payload varchar(1016) CHARACTER SET ascii NOT NULL, KEY (k))",
		"CREATE TABLE bench.orders (id bigint AUTO_INCREMENT PRIMARY KEY, item int NOT NULL, note char(36) NOT NULL)")
	return b, size
}

// TestBenchmark is "make bench-backup".
func TestBenchmark(t *testing.T) {
	b, size := newBench(t)
	b.load(t, size/10)
	b.destination.ArchiveID = "small"
	smallBackup := b.measureBackup(t, "base", nil)
	var smallRestore child
	t.Run("small", func(t *testing.T) { _, smallRestore = b.measureRestore(t, protocol.TargetImmediate) })

	b.load(t, size)
	b.destination.ArchiveID = "full"
	backup := b.compareBackup(t)
	t.Run("authentication", b.measureAuthentication)
	t.Run("differential", b.compareDifferential)
	t.Run("large", func(t *testing.T) { b.compareLarge(t, backup) })
	var loaded time.Duration
	t.Run("dump", func(t *testing.T) { loaded = b.loadDump(t) })
	logs := b.writeLog(t)
	var restore child
	t.Run("mysqlbinlog", func(t *testing.T) {
		g, immediate := b.measureRestore(t, protocol.TargetImmediate)
		restore = immediate
		b.row("restore", "s", restore.total.Seconds(), loaded.Seconds(), "<= 0.2", "loading a mysqldump")
		b.compareReplay(t, g, logs)
	})
	t.Run("latency", b.compareLatency)
	b.compareCommitRate(t)
	tenth := fmt.Sprintf("the same at %d MiB", size/10>>20)
	b.row("backup memory", "MiB", backup.memory, smallBackup.memory, "about 1", tenth)
	b.row("  of its mysqld", "MiB", backup.serverMemory, smallBackup.serverMemory, "about 1", tenth)
	b.row("restore memory", "MiB", restore.memory, smallRestore.memory, "about 1", tenth)
}

func (b *bench) row(name, unit string, ours, baseline float64, target, what string) {
	fmt.Fprintf(b.table, "%s\t%.1f %s\t%.1f %s\t%.3f\t%s\t%s\n", name, ours, unit, baseline, unit, ours/baseline, target, what)
}

// begin announces a step, and keeps earlier writes out of its time.
func begin(format string, args ...any) time.Time {
	fmt.Fprintf(os.Stderr, time.Now().Format(time.TimeOnly)+" "+format+"\n", args...)
	unix.Sync()
	return time.Now()
}

// load adds rows up to a size, without logging them. They compress to about a quarter.
func (b *bench) load(t *testing.T, size int64) {
	t.Helper()
	begin("loading %d MiB of rows", size>>20)
	for total := int(size / benchRowSize); b.rows < total; {
		n := min(total-b.rows, 20_000)
		b.session(t, "SET sql_log_bin = OFF, cte_max_recursion_depth = 100000", fmt.Sprintf(
			"INSERT INTO bench.items WITH RECURSIVE s (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s WHERE n < %d)"+
				" SELECT %d + n, RAND() * 1e6, CONCAT(HEX(RANDOM_BYTES(220)), REPEAT(UUID(), 16)) FROM s", n-1, b.rows))
		b.rows += n
	}
	// Otherwise the next backup rebuilds these pages from the redo log, and their bytes differ from the donor's for good.
	b.session(t, "FLUSH TABLES bench.items FOR EXPORT", "UNLOCK TABLES")
}

// transact runs small transactions in 16 sessions while more is true, and returns their rate.
func (b *bench) transact(t *testing.T, more func(n int64) bool) float64 {
	t.Helper()
	var begun, committed atomic.Int64
	var writers sync.WaitGroup
	started := time.Now()
	for range benchWriters {
		writers.Go(func() {
			for more(begun.Add(1)) {
				if err := order(b.db, rand.IntN(min(b.rows, 100_000))); err != nil {
					t.Error(err)
					return
				}
				committed.Add(1)
			}
		})
	}
	writers.Wait()
	return float64(committed.Load()) / time.Since(started).Seconds()
}

func order(db *sql.DB, item int) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	for _, q := range []string{"UPDATE bench.items SET k = k + 1 WHERE id = %d", "INSERT INTO bench.orders (item, note) VALUES (%d, UUID())"} {
		if _, err := tx.Exec(fmt.Sprintf(q, item)); err != nil {
			return err
		}
	}
	return tx.Commit()
}

// writeLog writes and archives the transactions that are replayed, and returns their binary log files.
func (b *bench) writeLog(t *testing.T) []string {
	t.Helper()
	begin("writing and archiving %d transactions", b.transactions)
	a := b.startArchiver(t)
	defer a.stop(t)
	b.session(t, "FLUSH BINARY LOGS")
	first := len(b.binlogs(t)) - 1
	b.transact(t, func(n int64) bool { return n <= b.transactions })
	logs := b.binlogs(t)[first:]
	b.session(t, "FLUSH BINARY LOGS")
	a.awaitCovered(t)
	return logs
}

// compareReplay replays the log in three ways, each on a restored base backup. g is the first of them.
func (b *bench) compareReplay(t *testing.T, g *mysqltest.Server, logs []string) {
	t.Helper()
	const summary = "SELECT CONCAT(COUNT(*), '/', BIT_XOR(CRC32(CONCAT(id, item, note))), '/', (SELECT SUM(k) FROM bench.items WHERE id < 100000)) FROM bench.orders"
	rate := func(g *mysqltest.Server, took time.Duration) float64 {
		if got, want := g.Query(t, summary), b.Query(t, summary); got != want {
			t.Errorf("the replayed rows are %s, want %s", got, want)
		}
		discard(t, g)
		return float64(b.transactions) / took.Seconds()
	}
	pipe := func(g *mysqltest.Server, init string) float64 {
		g.Exec(t, flavor.OpenForWrites)
		started := begin("mysqlbinlog | mysql (%s)", init)
		shell(t, b.tool("mysqlbinlog", logs...)+" | "+b.tool("mysql", "-ubench", "--socket="+g.Socket, "--init-command="+init))
		return rate(g, time.Since(started))
	}
	durable := pipe(g, "SET sql_log_bin = ON")
	g, _ = b.measureRestore(t, protocol.TargetImmediate)
	g.Exec(t, "SET GLOBAL innodb_flush_log_at_trx_commit = 0")
	relaxed := pipe(g, "SET sql_log_bin = OFF")
	g, recovery := b.measureRestore(t, protocol.TargetLatest)
	ours := rate(g, recovery.took[protocol.StepReplaying])
	b.row("replay", "tx/s", ours, durable, ">= 6", "mysqlbinlog | mysql")
	b.row("  equal flush settings", "tx/s", ours, relaxed, ">= 4", "the same without binary log and flush")
}

// discard frees a server's memory and disk space before the test ends.
func discard(t *testing.T, g *mysqltest.Server) {
	t.Helper()
	g.Supervisor.Kill()
	check(t, g.Supervisor.Stop(t.Context()))
	check(t, os.RemoveAll(g.Layout.Data))
}

// compareCommitRate alternates windows in the order off, on, on, off. Single windows differ by more than the effect
// that is measured, and the order cancels a drift of the machine.
func (b *bench) compareCommitRate(t *testing.T) {
	t.Helper()
	measure := func(what string) float64 {
		started := begin("commit rate %s archiving", what)
		rate := b.transact(t, func(int64) bool { return time.Since(started) < b.window })
		fmt.Fprintf(os.Stderr, "  %.0f tx/s\n", rate)
		return rate
	}
	measure("to warm up, without")
	var off, on, memory float64
	var busy time.Duration
	for range commitRounds {
		off += measure("without")
		a := b.startArchiver(t)
		a.awaitCovered(t)
		before := processorTime(t, a.process.Pid())
		on += measure("with") + measure("with")
		busy += processorTime(t, a.process.Pid()) - before
		a.awaitCovered(t)
		memory = max(memory, peakMemory(a.process.Pid()))
		a.stop(t)
		off += measure("without")
	}
	const windows = 2 * commitRounds
	b.row("commit rate", "tx/s", on/windows, off/windows, ">= 0.97", "archiving off")
	b.row("  archiver CPU", "s", busy.Seconds(), windows*b.window.Seconds()*float64(runtime.NumCPU()), "", "all cores in that time")
	b.row("archiver memory", "MiB", memory, 64, "<= 1", "its budget")
}

func (b *bench) loadDump(t *testing.T) time.Duration {
	t.Helper()
	begin("mysqldump")
	dump := quote(filepath.Join(t.TempDir(), "dump.sql"))
	shell(t, b.tool("mysqldump", "-ubench", "--socket="+b.Socket, "--single-transaction", "--set-gtid-purged=OFF", "--databases", "bench")+" > "+dump)
	g := mysqltest.Start(t, "dump", mysqltest.Options{Parameters: benchParameters})
	g.Exec(t, flavor.OpenForWrites, benchAccount, benchGrant)
	started := begin("loading the dump")
	shell(t, b.tool("mysql", "-ubench", "--socket="+g.Socket)+" < "+dump)
	return time.Since(started)
}

// tool is a shell command that runs a client program of the server's version.
func (b *bench) tool(name string, args ...string) string {
	line := ""
	for _, word := range mysqltest.Command(b.Root, "usr/bin/"+name, slices.Concat([]string{"--no-defaults"}, args)...).Args {
		line += quote(word) + " "
	}
	return line
}
