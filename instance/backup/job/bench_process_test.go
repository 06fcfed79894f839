package job_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr/funcr"
	"github.com/onsi/gomega"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/backup/archiver"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/job"
	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// TestMain also runs the benchmark's backups and restores, each in a process of its own so that its memory can be measured.
func TestMain(m *testing.M) {
	if len(os.Args) != 3 || os.Args[1] != "backup" && os.Args[1] != "restore" {
		os.Exit(m.Run())
	}
	run := backupChild
	if os.Args[1] == "restore" {
		run = restoreChild
	}
	if err := run(context.Background(), os.Args[2]); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	var servers unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_CHILDREN, &servers)
	fmt.Printf("step done\nmemory %f %d\n", peakMemory(os.Getpid()), servers.Maxrss>>10)
}

func backupChild(ctx context.Context, dir string) error {
	o := jobOptions(dir)
	o.Log = funcr.NewJSON(func(line string) {
		var entry struct{ Step string }
		if json.Unmarshal([]byte(line), &entry) == nil && entry.Step != "" {
			fmt.Println("step", entry.Step)
			if entry.Step == protocol.StepRestarting {
				enlarge(dir)
			}
		}
	}, funcr.Options{})
	return job.Run(ctx, o)
}

// restoreChild restores into the directory of a mysqltest.Server.
func restoreChild(ctx context.Context, dir string) error {
	var request protocol.Recovery
	text, err := os.ReadFile(filepath.Join(dir, protocol.RecoveryFile))
	if err = errors.Join(err, json.Unmarshal(text, &request)); err != nil {
		return err
	}
	r := recovery.Restore{
		Host:    scratch.Host{Reaper: mysqltest.Reaper(), RunDir: dir, Command: mysqltest.Mysqld(os.Getenv(mysqltest.RootVariable), filepath.Join(dir, "my.cnf"))},
		DataDir: filepath.Join(dir, "data"), LogDir: filepath.Join(dir, "binlog"), Progress: func(protocol.Progress) {}, Resumable: true,
	}
	if r.Repository, r.Plan, err = repository.Resolve(ctx, request, format.Server{}); err != nil {
		return err
	}
	fmt.Println("step", protocol.StepRestoring)
	if err := errors.Join(os.Mkdir(r.DataDir, 0o750), r.Unpack(ctx)); err != nil {
		return err
	}
	unix.Sync()
	fmt.Println("step", protocol.StepRestarting)
	s, err := r.Start(ctx)
	if err != nil {
		return err
	}
	fmt.Println("step", protocol.StepReplaying)
	if err := r.Replay(ctx, s, r.Plan.End); err != nil {
		return err
	}
	fmt.Println("step", protocol.StepRestarting)
	defer unix.Sync()
	return r.Finish(ctx, s)
}

// peakMemory is a process's highest resident set size, in MiB.
func peakMemory(pid int) float64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kib float64
	_, _ = fmt.Sscan(rest, &kib)
	return kib / 1024
}

// processorTime is the CPU time that a process has used.
func processorTime(t *testing.T, pid int) time.Duration {
	t.Helper()
	const wholeProcess = 2 // CPUCLOCK_SCHED, as clock_getcpuclockid uses it
	var used unix.Timespec
	check(t, unix.ClockGettime(int32(^pid<<3|wholeProcess), &used))
	return time.Duration(used.Nano())
}

// child is what a backup or restore took. Memory is in MiB.
type child struct {
	total                time.Duration
	took                 map[string]time.Duration
	memory, serverMemory float64
}

func runChild(t *testing.T, what, dir string) child {
	t.Helper()
	c, started := child{took: map[string]time.Duration{}}, begin("%s", what)
	step, since := "", started
	self, err := os.Executable()
	check(t, err)
	execute(t, mysqld.Command{Args: []string{self, what, dir}, Output: func(line string) {
		if next, ok := strings.CutPrefix(line, "step "); ok {
			c.took[step] += time.Since(since)
			step, since = next, time.Now()
		}
		_, _ = fmt.Sscanf(line, "memory %f %f", &c.memory, &c.serverMemory)
	}})
	c.total = time.Since(started)
	return c
}

func execute(t *testing.T, c mysqld.Command) {
	t.Helper()
	var mu sync.Mutex
	var lines []string
	take := c.Output
	c.Output = func(line string) {
		mu.Lock()
		defer mu.Unlock()
		if lines = append(lines, line); take != nil {
			take(line)
		}
	}
	p, err := mysqltest.Reaper().Start(c)
	check(t, err)
	exit, err := p.Wait(t.Context())
	mu.Lock()
	defer mu.Unlock()
	if err != nil || exit.Code != 0 {
		t.Fatalf("%v: %s, %v: %s", c.Args, exit, err, strings.Join(lines, "\n"))
	}
}

func quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }

func shell(t *testing.T, line string, files ...*os.File) {
	t.Helper()
	execute(t, mysqld.Command{Args: []string{"bash", "-o", "pipefail", "-c", line}, Files: files})
}

// measureBackup takes a backup, which later restores start from. change may be nil.
func (b *bench) measureBackup(t *testing.T, id string, change func(job *protocol.BackupJob, dir string)) child {
	t.Helper()
	dir, j := shortDir(t), b.backupJob(t, id)
	defer os.RemoveAll(dir)
	if j.Backup.Checksums, b.base = false, id; change != nil {
		change(j.Backup, dir)
	}
	writeJSON(t, jobOptions(dir).JobFile, j)
	return runChild(t, "backup", dir)
}

// measureRestore counts up to the moment when the final server accepts connections.
func (b *bench) measureRestore(t *testing.T, to protocol.TargetKind) (*mysqltest.Server, child) {
	t.Helper()
	g, request := mysqltest.New(t, "restored", mysqltest.Options{Parameters: benchParameters}), b.request(protocol.Target{Kind: to})
	request.Store, request.ArchiveID, request.BackupID = b.store, b.destination.ArchiveID, b.base
	writeJSON(t, filepath.Join(g.Dir, protocol.RecoveryFile), request)
	c := runChild(t, "restore", g.Dir)
	started := time.Now()
	g.Run(t)
	c.total += time.Since(started)
	return g, c
}

// cloneTarUpload is the backup's baseline. It uploads while it compresses, four pieces at a time.
func (b *bench) cloneTarUpload(t *testing.T) (c child, stored int64) {
	t.Helper()
	s, err := store.Open(b.destination.Store)
	check(t, err)
	dir := filepath.Join(t.TempDir(), "clone")
	defer os.RemoveAll(dir)
	for o, err := range s.List(t.Context(), "baseline/", store.Shallow) { // Replacing a piece would add to the time.
		check(t, err)
		check(t, s.Delete(t.Context(), o.Key))
	}
	in, out, err := os.Pipe()
	check(t, err)
	defer in.Close()
	started := begin("CLONE LOCAL, tar | zstd -3, upload")
	b.session(t, "CLONE LOCAL DATA DIRECTORY = "+flavor.Quote(dir))
	cloned := time.Since(started)
	var uploads errgroup.Group
	uploads.SetLimit(5)
	uploads.Go(func() error {
		for n := 0; ; n++ {
			piece := make([]byte, 16<<20)
			size, err := io.ReadFull(in, piece)
			stored += int64(size)
			uploads.Go(func() error { return s.Put(t.Context(), fmt.Sprint("baseline/", n), piece[:size], store.PutOptions{}) })
			if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				return nil
			}
			if err != nil {
				return err
			}
		}
	})
	shell(t, "tar -C "+quote(dir)+" -c . | zstd -3 >&3", out)
	check(t, errors.Join(out.Close(), uploads.Wait()))
	c.total = time.Since(started)
	c.took = map[string]time.Duration{protocol.StepCloning: cloned, protocol.StepUploading: c.total - cloned}
	return c, stored
}

// archiverRun is "instance archive" with the part of the instance manager that it talks to.
type archiverRun struct {
	*source
	process *mysqld.Process
	http    *http.Server
	report  atomic.Pointer[protocol.Archive]
}

func (b *bench) startArchiver(t *testing.T) *archiverRun {
	t.Helper()
	dir, a := shortDir(t), &archiverRun{source: b.source}
	socket, destination, settings := filepath.Join(dir, "socket"), filepath.Join(dir, protocol.ArchiveFile), filepath.Join(dir, "settings")
	writeJSON(t, destination, b.destination)
	writeJSON(t, settings, map[string]string{"Socket": socket, "ClusterUID": b.destination.ArchiveID, "BinlogDir": b.Layout.Binlog, "DestinationFile": destination})
	listener, err := net.Listen("unix", socket)
	check(t, err)
	a.http = &http.Server{Handler: archiver.Handler(a)}
	go a.http.Serve(listener)
	f, err := os.Open(settings)
	check(t, err)
	defer f.Close()
	// The environment is the one that the instance manager sets.
	a.process, err = b.Reaper.Start(mysqld.Command{
		Args: []string{os.Getenv("CNMSQL_BENCH_INSTANCE"), "archive"}, Env: []string{"GOMAXPROCS=1", "GOMEMLIMIT=48MiB", "GOGC=25"}, Files: []*os.File{f},
	})
	check(t, err)
	return a
}

func (a *archiverRun) stop(t *testing.T) {
	t.Helper()
	check(t, errors.Join(a.process.Kill(), a.http.Close()))
}

func (a *archiverRun) awaitCovered(t *testing.T) {
	t.Helper()
	want := executed(t, a.db)
	gomega.NewWithT(t).Eventually(a.report.Load, 2*time.Minute, 50*time.Millisecond).Should(gomega.Satisfy(func(r *protocol.Archive) bool {
		return r != nil && r.State != nil && r.State.Covered.Contains(want)
	}))
}

func (a *archiverRun) View(ctx context.Context) (archiver.View, error) {
	at := time.Now()
	m, err := a.SQL.Read(ctx)
	if err != nil {
		return archiver.View{}, err
	}
	return archiver.View{Generation: 1, RPO: 10 * time.Second, Revision: "1", Server: &archiver.Server{UUID: m.ServerUUID, Executed: m.Executed, Purged: m.Purged, ReadAt: at}}, nil
}

func (a *archiverRun) Confirm(ctx context.Context) (archiver.View, error) { return a.View(ctx) }

func (a *archiverRun) Fetch(context.Context, string, gtid.Set) (io.ReadCloser, error) {
	return nil, errors.New("there are no peers")
}

func (a *archiverRun) Report(_ context.Context, r protocol.Archive) error {
	a.report.Store(&r)
	return nil
}
