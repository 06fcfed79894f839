package job_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/pack"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
)

const (
	storeLatency = 100 * time.Millisecond
	// largeFile in a Job's directory has the size that enlarge gives to the copy.
	largeFile = "large"
)

// manifest reads that of a backup in the present archive.
func (b *bench) manifest(t *testing.T, id string) format.Manifest {
	t.Helper()
	repo, err := repository.Open(b.destination)
	check(t, err)
	m, err := repo.Manifest(t.Context(), id)
	check(t, err)
	return m
}

// remove deletes the last backup, so that restores start from the first again.
func (b *bench) remove(t *testing.T) {
	t.Helper()
	repo, err := repository.Open(b.destination)
	check(t, err)
	_, err = repo.Delete(t.Context(), protocol.DeleteJob{BackupID: b.base}, time.Now())
	check(t, err)
	b.base = "base"
}

// restoreOnce is measureRestore without the server.
func (b *bench) restoreOnce(t *testing.T, to protocol.TargetKind) child {
	t.Helper()
	g, c := b.measureRestore(t, to)
	discard(t, g)
	return c
}

// alternate restores in the order baseline, ours, ours, baseline, which cancels a drift of the machine. It returns the
// mean times.
func (b *bench) alternate(t *testing.T, to protocol.TargetKind, choose func(ours bool)) (ours, baseline child) {
	t.Helper()
	means := map[bool]*child{true: {took: map[string]time.Duration{}}, false: {took: map[string]time.Duration{}}}
	for _, side := range []bool{false, true, true, false} {
		choose(side)
		c := b.restoreOnce(t, to)
		means[side].total += c.total / 2
		for step, took := range c.took {
			means[side].took[step] += took / 2
		}
	}
	return *means[true], *means[false]
}

// compareDifferential changes one row each in 1 % of the pages, evenly spread.
func (b *bench) compareDifferential(t *testing.T) {
	full := b.manifest(t, "base")
	pages := int(full.DataSize / pack.PageSize / 100)
	begin("changing %d pages", pages)
	b.session(t, "SET sql_log_bin = OFF, cte_max_recursion_depth = 1000000", fmt.Sprintf(
		"WITH RECURSIVE s (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s WHERE n < %d)"+
			" UPDATE s STRAIGHT_JOIN bench.items ON id = n * %d SET payload = CONCAT(HEX(RANDOM_BYTES(220)), REPEAT(UUID(), 16))", pages-1, b.rows/pages))
	b.measureBackup(t, "differential", func(j *protocol.BackupJob, _ string) { j.Differential = true })
	m := b.manifest(t, "differential")
	if m.Base == nil {
		t.Fatalf("the backup is full, because %s", m.FullBecause)
	}
	b.row("differential size", "MiB", float64(m.Size)/(1<<20), float64(full.Size)/(1<<20), "<= 0.03", "the full backup, 1 % of the pages earlier")
	ours, baseline := b.alternate(t, protocol.TargetImmediate, func(ours bool) { b.base = map[bool]string{true: m.ID, false: full.ID}[ours] })
	b.row("differential restore", "s", ours.total.Seconds(), baseline.total.Seconds(), "<= 1.2", "restoring the full backup")
	b.base = m.ID
	b.remove(t)
}

// compareLatency reads through a proxy in both cases, so that only the delay differs.
func (b *bench) compareLatency(t *testing.T) {
	direct := b.store
	defer func() { b.store = direct }()
	endpoint, err := url.Parse(direct.S3.Endpoint)
	check(t, err)
	stores, proxy := map[bool]protocol.Store{}, httputil.NewSingleHostReverseProxy(endpoint)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(direct.S3.CA))
	proxy.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, MaxIdleConnsPerHost: 32}
	for slow, delay := range map[bool]time.Duration{false: 0, true: storeLatency} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			<-time.After(delay)
			proxy.ServeHTTP(w, r)
		}))
		defer server.Close()
		s := direct
		s.S3 = new(*direct.S3)
		s.S3.Endpoint = server.URL
		stores[slow] = s
	}
	ours, baseline := b.alternate(t, protocol.TargetLatest, func(ours bool) { b.store = stores[ours] })
	replay := func(c child) float64 { return c.took[protocol.StepReplaying].Seconds() }
	b.row("restore, 100 ms latency", "s", ours.total.Seconds()-replay(ours), baseline.total.Seconds()-replay(baseline), "<= 1.3", "no latency")
	b.row("replay, 100 ms latency", "s", replay(ours), replay(baseline), "<= 1.3", "no latency")
}

// enlarge adds hard links of the table's file to a Job's copy, if compareLarge has asked for that. The server ignores
// them, and the backup stores each as a file of its own.
func enlarge(dir string) {
	text, err := os.ReadFile(filepath.Join(dir, largeFile))
	if err != nil {
		return
	}
	table := filepath.Join(dir, "job/copy/bench/items.ibd")
	size, _ := strconv.ParseInt(string(text), 10, 64)
	info, err := os.Stat(table)
	for n := int64(1); err == nil && n*info.Size() < size; n++ {
		err = os.Link(table, filepath.Join(filepath.Dir(table), fmt.Sprint("filler", n)))
	}
	if err != nil {
		panic(err)
	}
}

// compareLarge measures the steps whose time grows with the data and that are ours: upload and download. A real donor of
// that size and its clone would need three times the disk space.
func (b *bench) compareLarge(t *testing.T, backup child) {
	text := os.Getenv("CNMSQL_BENCH_LARGE")
	if text == "" {
		t.Skip("LARGE is not set")
	}
	size, err := resource.ParseQuantity(text)
	if err != nil {
		t.Fatalf("LARGE must be a size such as 20GiB: %v", err)
	}
	gib := func() float64 { return float64(b.manifest(t, b.base).DataSize) / (1 << 30) }
	usual, restore := gib(), b.restoreOnce(t, protocol.TargetImmediate)
	largeBackup := b.measureBackup(t, "large", func(_ *protocol.BackupJob, dir string) {
		check(t, os.WriteFile(filepath.Join(dir, largeFile), []byte(strconv.FormatInt(size.Value(), 10)), 0o600))
	})
	defer b.remove(t)
	large, largeRestore := gib(), b.restoreOnce(t, protocol.TargetImmediate)
	at, same := fmt.Sprintf(" at %.1f GiB", large), fmt.Sprintf("the same at %.1f GiB", usual)
	const up, down = protocol.StepUploading, protocol.StepRestoring
	b.row("upload"+at, "s/GiB", largeBackup.took[up].Seconds()/large, backup.took[up].Seconds()/usual, "<= 1.15", same)
	b.row("download and sync"+at, "s/GiB", largeRestore.took[down].Seconds()/large, restore.took[down].Seconds()/usual, "<= 1.15", same)
	b.row("backup memory"+at, "MiB", largeBackup.memory, backup.memory, "<= 1.1", same)
	b.row("restore memory"+at, "MiB", largeRestore.memory, restore.memory, "<= 1.1", same)
}
