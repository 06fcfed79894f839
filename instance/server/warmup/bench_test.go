package warmup

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

var (
	hotMiB = flag.Int("hot-mib", 512, "the size of the table that only the primary reads")
	window = flag.Int("seconds", 60, "how long the successor is measured")
)

const (
	diskIOPS = 3000
	// The clients offer queryRate queries a second, each for rowsPerQuery random rows.
	clients, queryRate, rowsPerQuery = 64, 200, 100
)

// BenchmarkSuccessor moves a read load from one server to another that has just restarted on a throttled disk, without and
// with a warm-up. The servers bypass the page cache. It needs root, for the cgroup.
func BenchmarkSuccessor(b *testing.B) {
	if os.Geteuid() != 0 {
		b.Skip("needs root")
	}
	mysqltest.Root(b)
	throttle, rows := newThrottle(b), *hotMiB*64*2
	parameters := map[string]string{
		"innodb_buffer_pool_size": fmt.Sprintf("%dM", *hotMiB*3/2), "innodb_flush_method": "O_DIRECT",
		// A replica's own dump would not list the table.
		"innodb_buffer_pool_load_at_startup": "OFF",
	}
	primary, successor := startServer(b, "primary", parameters), startServer(b, "successor", parameters)
	for _, s := range []*mysqltest.Server{primary, successor} {
		createTable(b, s, "shop.hot", "(id INT PRIMARY KEY, pad VARCHAR(7000) CHARSET latin1)", rows, "n, REPEAT('x', 7000)")
	}
	baseline := mean(offerLoad(b, primary.DB(b), rows, 6)[1:]) // the clients connect in the first second
	for _, variant := range []string{"cold", "warmed"} {
		b.Run(variant, func(b *testing.B) {
			restart(b, successor)
			throttle(successor.Supervisor.State().Pid)
			if variant == "warmed" {
				began := time.Now()
				hot, err := serverOf(b, primary).Hot(b.Context())
				must(b, err)
				b.ReportMetric(time.Since(began).Seconds(), "list-s")
				_, err = serverOf(b, successor).Load(b.Context(), hot)
				must(b, err)
				b.ReportMetric(time.Since(began).Seconds(), "warm-up-s")
			}
			before := pagesRead(b, successor)
			rates := offerLoad(b, successor.DB(b), rows, *window)
			b.ReportMetric(float64(pagesRead(b, successor)-before), "pages-read")
			b.Logf("queries in each second, against %.0f on the primary: %v", baseline, rates)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(100*mean(rates)/baseline, "%-overall")
			b.ReportMetric(100*float64(slices.Min(rates))/baseline, "%-worst-second")
			b.ReportMetric(float64(len(slices.DeleteFunc(rates, func(n int64) bool { return float64(n) >= baseline/2 }))), "s-below-half")
		})
	}
}

// offerLoad returns the number of queries that finished in each second. A slow client does not make up for missed ones.
func offerLoad(b *testing.B, db *sql.DB, rows, seconds int) []int64 {
	b.Helper()
	defer db.Close()
	db.SetMaxIdleConns(clients)
	ctx, cancel := context.WithCancel(b.Context())
	var finished atomic.Int64
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	for range clients {
		running.Go(func() {
			<-time.After(rand.N(time.Second * clients / queryRate)) // #nosec G404 -- spreads the clients
			for turn := time.Tick(time.Second * clients / queryRate); ctx.Err() == nil; <-turn {
				ids := make([]string, rowsPerQuery)
				for n := range ids {
					ids[n] = strconv.Itoa(rand.IntN(rows)) // #nosec G404 -- a workload
				}
				if _, err := db.ExecContext(b.Context(), "SELECT COUNT(*) FROM shop.hot WHERE id IN ("+strings.Join(ids, ",")+")"); err != nil { // #nosec G202 -- numbers
					b.Error(err)
					return
				}
				finished.Add(1)
			}
		})
	}
	rates, second := make([]int64, seconds), time.Tick(time.Second)
	for n := range rates {
		<-second
		rates[n] = finished.Swap(0)
	}
	return rates
}

func mean(values []int64) (m float64) {
	for _, v := range values {
		m += float64(v) / float64(len(values))
	}
	return m
}

// newThrottle creates a cgroup that limits reads from the disk of the temporary directory, and returns a function that
// moves a process there. The cgroup is removed after the servers that are started later have stopped.
func newThrottle(b *testing.B) func(pid int) {
	b.Helper()
	var stat unix.Stat_t
	must(b, unix.Stat(os.TempDir(), &stat))
	disk, err := filepath.EvalSymlinks(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(stat.Dev), unix.Minor(stat.Dev)))
	if err != nil {
		b.Skipf("set TMPDIR to a directory on a block device: %v", err)
	}
	if _, err := os.Stat(filepath.Join(disk, "partition")); err == nil {
		disk = filepath.Dir(disk)
	}
	device, err := os.ReadFile(filepath.Join(disk, "dev"))
	must(b, err)
	root, file, limit := "/sys/fs/cgroup/blkio", "blkio.throttle.read_iops_device", "%s %d"
	if _, err := os.Stat(root); err != nil {
		root, file, limit = "/sys/fs/cgroup", "io.max", "%s riops=%d"
	}
	group, err := os.MkdirTemp(root, "cnmsql-bench")
	must(b, err)
	b.Cleanup(func() { must(b, os.Remove(group)) })
	must(b, os.WriteFile(filepath.Join(group, file), fmt.Appendf(nil, limit, strings.TrimSpace(string(device)), diskIOPS), 0o600))
	return func(pid int) {
		must(b, os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte(strconv.Itoa(pid)), 0o600))
	}
}
