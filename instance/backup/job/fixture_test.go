package job_test

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/job"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

const timeout = 10 * time.Minute

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t testing.TB, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	check(t, err)
	return b
}

// shortDir is short enough for a socket's path.
func shortDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "job")
	check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func mysqldIn(root string) func(args ...string) mysqld.Command {
	return func(args ...string) mysqld.Command {
		if cnf, ok := strings.CutPrefix(args[0], "--defaults-file="); ok {
			return mysqltest.Mysqld(root, cnf)
		}
		return mysqltest.Command(root, "usr/sbin/mysqld", args...)
	}
}

func jobOptions(dir string) job.Options {
	return job.Options{
		Mysqld: mysqldIn(os.Getenv(mysqltest.RootVariable)), Reaper: mysqltest.Reaper(), Address: "127.0.0.1:0",
		JobFile: filepath.Join(dir, "job.json"), ResultFile: filepath.Join(dir, "result"), ScratchDir: dir, RunDir: dir,
	}
}

func writeJSON(t testing.TB, path string, v any) {
	t.Helper()
	b, err := json.Marshal(v)
	check(t, err)
	check(t, os.WriteFile(path, b, 0o600))
}

// runJob runs a Job as its container would, and returns the termination message.
func runJob(ctx context.Context, t testing.TB, j protocol.Job) protocol.JobResult {
	t.Helper()
	return runJobOn(ctx, t, j, shortDir(t))
}

// runJobOn is runJob with a scratch volume, which it deletes.
func runJobOn(ctx context.Context, t testing.TB, j protocol.Job, dir string) protocol.JobResult {
	t.Helper()
	defer os.RemoveAll(dir)
	o := jobOptions(dir)
	o.Log = mysqltest.Log(t, "job")
	if j.Backup != nil && j.Backup.Donor.ControlPort != 0 {
		o.Program = mysqltest.Programs(t)
	}
	writeJSON(t, o.JobFile, j)
	err := job.Run(ctx, o)
	requireEmptyScratch(t, o)
	var result protocol.JobResult
	check(t, json.Unmarshal(read(t, o.ResultFile), &result))
	if (err != nil) != (result.Failure != nil) {
		t.Fatalf("Run returned %v and reported %+v", err, result.Failure)
	}
	return result
}

func requireEmptyScratch(t testing.TB, o job.Options) {
	t.Helper()
	if left, err := os.ReadDir(filepath.Join(o.ScratchDir, "job")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the Job left %v on its scratch volume: %v", left, err)
	}
}

// source is a primary with an archive.
type source struct {
	*mysqltest.Server
	destination protocol.Destination
	repo        *repository.Repository
	db          *sql.DB
	index       *format.Index
	archived    gtid.Set
	chunks      int64
	// chunkSize is where archive cuts chunks.
	chunkSize int
	// timeline is empty on MySQL.
	timeline format.LineTimeline
}

func newSource(t testing.TB, store protocol.Store, parameters map[string]string) *source {
	t.Helper()
	return newSourceWith(t, store, mysqltest.Options{Parameters: parameters})
}

func newSourceWith(t testing.TB, store protocol.Store, o mysqltest.Options) *source {
	t.Helper()
	s := &source{
		Server:      mysqltest.Start(t, "source", o),
		destination: protocol.Destination{Store: store, Cluster: "shop", Namespace: "default", ArchiveID: "archive-1"},
		chunkSize:   32 << 10,
	}
	var err error
	s.repo, err = repository.Open(s.destination)
	check(t, err)
	open(t, s.Server)
	if mysqltest.IsMySQL(t) {
		s.Exec(t, flavor.CreateHeartbeatDatabase, flavor.CreateHeartbeatTable)
	} else {
		s.timeline = format.LineTimeline{{Generation: 1, ServerID: uint32(s.Port)}}
	}
	s.db = s.DB(t)
	s.db.SetMaxIdleConns(32)
	return s
}

// open makes a server writable and admits clients.
func open(t testing.TB, s *mysqltest.Server) {
	t.Helper()
	statements := []string{flavor.OpenForWrites, flavor.AdmitClients}
	if !mysqltest.IsMySQL(t) {
		statements = []string{"SET GLOBAL read_only = OFF", "SET GLOBAL max_user_connections = 0"}
	}
	for _, q := range statements {
		check(t, s.SQL.Execute(t.Context(), q))
	}
}

// session runs statements in a session of their own.
func (s *source) session(t testing.TB, statements ...string) {
	t.Helper()
	db := s.DB(t)
	defer db.Close()
	db.SetMaxOpenConns(1)
	for _, q := range statements {
		if _, err := db.ExecContext(t.Context(), q); err != nil {
			t.Fatalf("%.100s: %v", q, err)
		}
	}
}

func executed(t testing.TB, db *sql.DB) gtid.Set {
	t.Helper()
	text, query := "", "SELECT @@global.gtid_executed"
	if !mysqltest.IsMySQL(t) {
		query = "SELECT @@global.gtid_binlog_pos"
	}
	check(t, db.QueryRow(query).Scan(&text))
	set, err := gtid.ParseAny(text)
	check(t, err)
	return set.WithoutSource(flavor.HeartbeatSource)
}

func (s *source) backupJob(t testing.TB, id string) protocol.Job {
	t.Helper()
	client := s.Source(s.PKI.Issue(t, "cnmsql-replication"))
	return protocol.Job{Destination: s.destination, Backup: &protocol.BackupJob{
		ID: id, Name: id, Checksums: true, Timeline: s.timeline,
		// The Job must not take this much memory.
		Server: protocol.ServerSettings{Parameters: map[string]string{"innodb_buffer_pool_size": "900G"}},
		Donor: protocol.Donor{
			Instance: s.Name, Host: client.Host, Port: client.Port, User: client.User, Password: client.Password,
			CA: string(read(t, client.CA)), Certificate: string(read(t, client.Cert)), Key: string(read(t, client.Key)),
			ControlPort: serveCopies(t, s.Server),
		},
	}}
}

func (s *source) backup(t testing.TB, id string) protocol.BackupResult {
	t.Helper()
	r := runJob(t.Context(), t, s.backupJob(t, id))
	if r.Failure != nil {
		t.Fatalf("the backup failed: %+v", r.Failure)
	}
	return *r.Backup
}

func (s *source) binlogs(t testing.TB) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(s.Layout.Binlog, "binlog.0*[0-9]"))
	check(t, err)
	return files
}

// archive stores what an idle server has logged, in chunks that are small enough for transactions to span them.
func (s *source) archive(t testing.TB) {
	t.Helper()
	check(t, s.repo.Init(t.Context()))
	first := s.index == nil
	if first {
		s.index = new(format.Catalog{}.Takeover(1, gtid.Set{}, ""))
		s.index.Timeline = s.timeline
	}
	for _, file := range s.binlogs(t) {
		s.archiveFile(t, file)
	}
	s.index.Until, s.index.Final = time.Now(), true
	check(t, s.repo.PutIndex(t.Context(), *s.index, first))
}

func (s *source) archiveFile(t testing.TB, file string) {
	t.Helper()
	in := bytes.NewReader(read(t, file))
	preamble, err := binlog.ReadPreamble(in)
	check(t, err)
	scanner, err := binlog.NewScanner(in, preamble.Description)
	check(t, err)
	line := format.LineOf(s.timeline.Primary(executed(t, s.db)))
	var c format.Chunk
	var body []byte
	put := func() {
		if len(body) > 0 {
			s.chunks++
			c.Writer, c.Number, c.Before, c.Source, c.Description = s.index.Writer, s.chunks, s.archived, file, preamble.Description
			sealed, err := s.repo.Seal(c, body)
			check(t, err)
			check(t, s.repo.PutChunk(t.Context(), sealed))
			s.index.Append(sealed.Chunk)
		}
		s.archived, c, body = s.archived.Union(c.GTIDs), format.Chunk{}, nil
	}
	defer put()
	for {
		tx, err := scanner.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		check(t, err)
		if tx.GTID = line.Last(tx.GTID); s.archived.Contains(tx.GTID.WithoutSource(flavor.HeartbeatSource)) {
			continue
		}
		var events bytes.Buffer
		_, err = scanner.WriteTo(&events)
		check(t, err)
		if len(body)+events.Len() > s.chunkSize {
			put()
		}
		for events.Len() > s.chunkSize {
			c.Partial, c.FirstCommit, c.LastCommit, body = tx.GTID, tx.Commit, tx.Commit, events.Next(s.chunkSize)
			put()
			c.Continued = true
		}
		if c.FirstCommit.IsZero() {
			c.FirstCommit = tx.Commit
		}
		c.GTIDs, c.LastCommit, body = c.GTIDs.Union(tx.GTID), tx.Commit, append(body, events.Bytes()...)
		if c.Continued {
			put()
		}
	}
}

// target is the first instance of a Cluster that recovers.
type target struct {
	*mysqltest.Server
	plan     provision.Plan
	accounts provision.Accounts

	mu       sync.Mutex
	request  protocol.Recovery
	owner    provision.Account
	reported []protocol.Provision
	// observe is called with each report and may change the fields above.
	observe func(protocol.Provision)
}

func newTarget(t testing.TB, request protocol.Recovery, parameters map[string]string) *target {
	t.Helper()
	return newTargetWith(t, request, mysqltest.Options{Parameters: parameters})
}

func newTargetWith(t testing.TB, request protocol.Recovery, o mysqltest.Options) *target {
	t.Helper()
	g := &target{Server: mysqltest.New(t, "target", o), request: request, accounts: mysqltest.Accounts}
	g.accounts.Group = o.Group != nil
	g.accounts.Root, g.accounts.Replication.Password = `new 'root' \`, "new replication"
	in := mycnf.Input{Server: mysqltest.Flavor(t), Parameters: o.Parameters}
	if o.Group != nil {
		in.Mode = mycnf.GroupReplication
	}
	g.plan = provision.Plan{
		Dialect: mysqltest.Dialect(t), ClusterUID: "uid", Instance: g.Name, Layout: g.Layout, Reaper: g.Reaper, Supervisor: g.Supervisor, Server: g.SQL,
		Log: mysqltest.Log(t, "provision"), FirstBackoff: 10 * time.Millisecond,
		Origin:   func(context.Context) (provision.Origin, error) { return provision.Recover, nil },
		Accounts: func(context.Context) (provision.Accounts, error) { return g.accounts, nil },
		Command:  func(context.Context) (mysqld.Command, error) { return g.Command(), nil },
		Progress: func(p *protocol.Provision) {
			g.mu.Lock()
			defer g.mu.Unlock()
			if p != nil {
				g.reported = append(g.reported, *p)
				if g.observe != nil {
					g.observe(*p)
				}
			}
		},
		Recovery: &provision.Recovery{
			RunDir: g.Dir, Expected: func() bool { return true },
			Server: func(context.Context) (mycnf.Input, error) { return in, nil },
			Request: func(context.Context) (protocol.Recovery, error) {
				g.mu.Lock()
				defer g.mu.Unlock()
				return g.request, nil
			},
			Owner: func(context.Context) (provision.Account, error) {
				g.mu.Lock()
				defer g.mu.Unlock()
				return g.owner, nil
			},
		},
	}
	return g
}

func (s *source) request(to protocol.Target) protocol.Recovery {
	return protocol.Recovery{Store: s.destination.Store, Cluster: s.destination.Cluster, Target: to}
}

// ensure provisions until the data is complete or more than tolerated attempts have failed. It returns the last report.
func (g *target) ensure(t testing.TB, tolerated int32) (last protocol.Provision, complete bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	plan := g.plan
	plan.Progress = func(p *protocol.Provision) {
		g.plan.Progress(p)
		if p != nil && p.Attempts > tolerated {
			cancel()
		}
	}
	volume, err := provision.Ensure(ctx, plan)
	if err == nil {
		volume.Release()
	}
	return g.reported[len(g.reported)-1], err == nil
}

// recover requires success, and returns root's connections.
func (g *target) recover(t testing.TB, tolerated int32) (*sql.DB, protocol.Recovered) {
	t.Helper()
	if last, complete := g.ensure(t, tolerated); !complete {
		t.Fatalf("the recovery failed: %+v", last)
	}
	outcome, err := provision.ReadRecovered(g.Layout.State)
	if err != nil || outcome == nil {
		t.Fatalf("the outcome is %v: %v", outcome, err)
	}
	return g.Local(t, "root", g.accounts.Root), *outcome
}

// joinFrom provisions a replica as a clone of the donor, with the accounts of the plan.
func joinFrom(t testing.TB, plan provision.Plan, replica *mysqltest.Server, donor flavor.Source) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	plan.Layout, plan.Supervisor, plan.Server, plan.Recovery = replica.Layout, replica.Supervisor, replica.SQL, nil
	plan.Progress = func(*protocol.Provision) {}
	plan.Origin = func(context.Context) (provision.Origin, error) { return provision.Join, nil }
	plan.Command = func(context.Context) (mysqld.Command, error) { return replica.Command(), nil }
	plan.Donor = func(context.Context) (flavor.Source, error) { return donor, nil }
	volume, err := provision.Ensure(ctx, plan)
	check(t, err)
	volume.Release()
}
