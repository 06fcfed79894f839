package dump

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	. "github.com/onsi/gomega"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
	"k8s.io/apimachinery/pkg/api/resource"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

const (
	benchTables  = 8
	benchRowSize = 1024
	// benchPattern is the number of rows that are generated. The others repeat their payloads.
	benchPattern = 8192
	// benchUser has all privileges. Its name is reserved, so it is not copied.
	benchUser = "cnmsql_bench"
	// copierMemory precedes the peak memory of the copier in its output.
	copierMemory = "VmHWM:"
)

var (
	benchAccount = []string{"CREATE USER " + benchUser + "@localhost", "GRANT ALL ON *.* TO " + benchUser + "@localhost WITH GRANT OPTION"}
	// benchParameters are those of every server that is measured.
	benchParameters = map[string]string{"innodb_buffer_pool_size": "1G", "loose_innodb_redo_log_capacity": "512M", "innodb_log_buffer_size": "16M"}
)

type bench struct {
	source origin
	// rows is the number of rows in each table.
	rows int64
	// imports selects CopyOnce of a read-only source.
	imports bool
}

// cost is what a copy took. cpu covers both servers and the clients. memory is the copier's peak in MiB.
type cost struct {
	elapsed, cpu time.Duration
	memory       float64
}

// TestBenchmark is "make bench-seed".
func TestBenchmark(t *testing.T) {
	if os.Getenv("CNMSQL_BENCH_SIZE") == "" {
		t.Skip("run it with make bench-seed")
	}
	mysqltest.OnlyMySQL(t, "mysqldump")
	quantity, err := resource.ParseQuantity(os.Getenv("CNMSQL_BENCH_SIZE"))
	if err != nil || quantity.Value() < 10<<20 {
		t.Fatalf("SIZE must be at least 10MiB, such as 200MiB or 2GiB (%v)", err)
	}
	size, s := quantity.Value(), startBenchServer(t, "source")
	b := &bench{source: originOf(t, s.DB(t), s.Socket)}
	var small, ours, smallImport, imported, baseline cost
	measured := func(name string, c *cost, measure func(*testing.T) cost) {
		if !t.Run(name, func(t *testing.T) { *c = measure(t) }) {
			t.FailNow()
		}
	}
	b.load(t, size/10)
	measured("small", &small, func(t *testing.T) cost { t.Helper(); return b.seed(t, true) })
	measured("small import", &smallImport, func(t *testing.T) cost { t.Helper(); return b.importOnce(t, true) })
	b.load(t, size)
	measured("seed", &ours, func(t *testing.T) cost { t.Helper(); return b.seed(t, false) })
	measured("import", &imported, func(t *testing.T) cost { t.Helper(); return b.importOnce(t, false) })
	measured("mysqldump", &baseline, b.pipe)

	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "\nMySQL %s, %d cores, %d MiB of rows in %d tables\nmeasure\tcnmsql\tbaseline\tratio\ttarget\tbaseline is\n",
		mysqltest.Flavor(t).Version, runtime.NumCPU(), size>>20, benchTables)
	row := func(name, unit string, ours, baseline float64, target, what string) {
		fmt.Fprintf(table, "%s\t%.1f %s\t%.1f %s\t%.2f\t%s\t%s\n", name, ours, unit, baseline, unit, ours/baseline, target, what)
	}
	row("seeding", "s", ours.elapsed.Seconds(), baseline.elapsed.Seconds(), "<= 0.4", "mysqldump | mysql")
	row("  CPU of all processes", "s", ours.cpu.Seconds(), baseline.cpu.Seconds(), "", "the same")
	row("copier memory", "MiB", ours.memory, small.memory, "about 1", fmt.Sprintf("the same at %d MiB", size/10>>20))
	row("import", "s", imported.elapsed.Seconds(), baseline.elapsed.Seconds(), "<= 0.5", "mysqldump | mysql")
	row("importer memory", "MiB", imported.memory, smallImport.memory, "about 1", fmt.Sprintf("the same at %d MiB", size/10>>20))
	check(t, table.Flush())
}

func startBenchServer(t *testing.T, name string) *mysqltest.Server {
	t.Helper()
	s := mysqltest.Start(t, name, mysqltest.Options{Parameters: benchParameters})
	s.Exec(t, slices.Concat([]string{flavor.OpenForWrites, flavor.AdmitClients}, benchAccount)...)
	return s
}

func announce(format string, args ...any) {
	fmt.Fprintf(os.Stderr, time.Now().Format(time.TimeOnly)+" "+format+"\n", args...)
}

// load adds rows up to a size, without logging them.
func (b *bench) load(t *testing.T, size int64) {
	t.Helper()
	announce("loading %d MiB of rows", size>>20)
	d, total := session.DialectOf(mysqltest.Dialect(t)), size/benchRowSize/benchTables
	b.source.do(t, "SET sql_log_bin = OFF", d.DisableRedo, "CREATE DATABASE IF NOT EXISTS bench",
		"CREATE TABLE bench.pattern (id int PRIMARY KEY, k int NOT NULL, payload varchar(1016) CHARACTER SET ascii NOT NULL, KEY (k))",
		fill("bench.pattern", benchPattern, "n, 0, CONCAT(HEX(RANDOM_BYTES(220)), REPEAT(UUID(), 16))"))
	var loading errgroup.Group
	loading.SetLimit(runtime.NumCPU())
	for n := range benchTables {
		statements := []string{"SET sql_log_bin = OFF", fmt.Sprintf("CREATE TABLE IF NOT EXISTS bench.t%d LIKE bench.pattern", n)}
		for from := b.rows; from < total; from += benchPattern {
			statements = append(statements, fmt.Sprintf("INSERT INTO bench.t%d SELECT id + %d, RAND() * 1e6, payload FROM bench.pattern WHERE id <= %d", n, from, total-from))
		}
		s := serverOf(t, b.source.db)
		loading.Go(func() error {
			defer s.Close()
			return s.Exec(t.Context(), append(statements, fmt.Sprintf("ANALYZE LOCAL TABLE bench.t%d", n))...)
		})
	}
	check(t, loading.Wait())
	b.source.do(t, "DROP TABLE bench.pattern", d.EnableRedo) // which also writes all dirty pages
	b.rows = total
}

// measure runs a copy to a target, and keeps earlier writes out of its time.
func (b *bench) measure(t *testing.T, target server, run func()) cost {
	t.Helper()
	pids := []int{b.source.pid(t), target.pid(t)}
	unix.Sync()
	started, cpu := time.Now(), processorTime(t, pids)
	run()
	return cost{elapsed: time.Since(started), cpu: processorTime(t, pids) - cpu}
}

func (s server) pid(t *testing.T) int {
	t.Helper()
	text, err := os.ReadFile(s.get(t, "SELECT @@pid_file"))
	check(t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	check(t, err)
	return pid
}

// processorTime is the CPU time of all child processes that have exited, and of those of pids that still run.
func processorTime(t *testing.T, pids []int) time.Duration {
	t.Helper()
	var exited unix.Rusage
	check(t, unix.Getrusage(unix.RUSAGE_CHILDREN, &exited))
	total := exited.Utime.Nano() + exited.Stime.Nano()
	for _, pid := range pids {
		const wholeProcess = 2 // CPUCLOCK_SCHED, as clock_getcpuclockid uses it
		var used unix.Timespec
		if unix.ClockGettime(int32(^pid<<3|wholeProcess), &used) == nil {
			total += used.Nano()
		}
	}
	return time.Duration(total)
}

// seed copies the source as an instance does. The scratch server does not sync its files, so the time includes its
// shutdown and a sync. With compare, it also includes a comparison of the tables.
func (b *bench) seed(t *testing.T, compare bool) cost {
	t.Helper()
	_, running := startScratch(t, benchParameters)
	target := serverOf(t, running.DB)
	target.do(t, benchAccount...)
	var kib float64
	copier := mysqld.Command{
		Args: []string{
			"env", "CNMSQL_BENCH_FROM=" + b.source.get(t, "SELECT @@socket"), "CNMSQL_BENCH_TO=" + target.get(t, "SELECT @@socket"),
			"CNMSQL_BENCH_IMPORT=" + strconv.FormatBool(b.imports), "CNMSQL_MYSQL_ROOT=" + mysqltest.Root(t), os.Args[0], "-test.run=^TestBenchmarkCopier$",
		},
		Output: func(line string) {
			if _, err := fmt.Sscanf(line, copierMemory+" %f", &kib); err != nil {
				t.Log(line)
			}
		},
	}
	announce("%s", t.Name())
	c := b.measure(t, target, func() {
		if mysqltest.Execute(t, copier); compare {
			NewWithT(t).Expect(checksums(t, target.db)).To(Equal(checksums(t, b.source.hosted)))
		}
		target.Close()
		check(t, running.Shutdown(t.Context()))
		unix.Sync()
	})
	c.memory = kib / 1024
	return c
}

// importOnce is seed with an import's copy, which includes its search for writes.
func (b *bench) importOnce(t *testing.T, compare bool) cost {
	t.Helper()
	b.source.do(t, "SET GLOBAL super_read_only = ON")
	defer b.source.do(t, "SET GLOBAL read_only = OFF")
	return (&bench{source: b.source, imports: true}).seed(t, compare)
}

// TestBenchmarkCopier is the copier of TestBenchmark. It has its own process, so that its memory can be measured.
func TestBenchmarkCopier(t *testing.T) {
	from, to := os.Getenv("CNMSQL_BENCH_FROM"), os.Getenv("CNMSQL_BENCH_TO")
	if from == "" {
		t.Skip("TestBenchmark runs it")
	}
	o := Options{Source: mysqltest.Connect(t, from, "migrate", "secret"), Target: mysqltest.Connect(t, to, benchUser, "")}
	var err error
	if os.Getenv("CNMSQL_BENCH_IMPORT") == "true" {
		_, err = CopyOnce(t.Context(), o, false)
	} else {
		_, err = Copy(t.Context(), o)
	}
	check(t, err)
	status, err := os.ReadFile("/proc/self/status")
	check(t, err)
	_, rest, _ := strings.Cut(string(status), copierMemory)
	fmt.Println(copierMemory, strings.Fields(rest)[0])
}

// pipe copies the source into an ordinary instance. The load is not in the binary log, as with any dump that sets GTIDs.
func (b *bench) pipe(t *testing.T) cost {
	t.Helper()
	s := startBenchServer(t, "target")
	target := serverOf(t, s.DB(t))
	tool := func(name, socket string, args ...string) string {
		words := mysqltest.Command(s.Root, "usr/bin/"+name, slices.Concat([]string{"--no-defaults", "--user=" + benchUser, "--socket=" + socket}, args)...).Args
		for i, w := range words {
			words[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
		return strings.Join(words, " ")
	}
	line := tool("mysqldump", b.source.get(t, "SELECT @@socket"), "--single-transaction", "--set-gtid-purged=OFF", "--databases", "bench") +
		" | " + tool("mysql", s.Socket, "--init-command=SET sql_log_bin = OFF")
	announce("mysqldump | mysql")
	c := b.measure(t, target, func() { mysqltest.Execute(t, mysqld.Command{Args: []string{"bash", "-o", "pipefail", "-c", line}}) })
	NewWithT(t).Expect(target.get(t, fmt.Sprintf("SELECT COUNT(*) FROM bench.t%d", benchTables-1))).To(Equal(strconv.FormatInt(b.rows, 10)))
	return c
}
