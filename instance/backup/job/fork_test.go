package job_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/archiver"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/search"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// managed is the archiver.Manager of a real primary with at most one peer.
type managed struct {
	primary, peer *source
	dialect       *flavor.Dialect
	timeline      format.LineTimeline

	mu    sync.Mutex
	state protocol.Archive
}

func (m *managed) read(ctx context.Context, s *source) (archiver.Server, error) {
	started := time.Now()
	facts, err := s.SQL.Read(ctx)
	if err != nil {
		return archiver.Server{}, err
	}
	server := archiver.Server{UUID: facts.ServerUUID, Executed: facts.Executed, ReadAt: started, Defaults: archiver.ReadDefaults(ctx, s.SQL.Ask)}
	return (&archiver.Log{Dir: s.Layout.Binlog}).Complete(ctx, server, m.dialect, m.timeline, s.SQL.Ask)
}

func (m *managed) View(ctx context.Context) (archiver.View, error) {
	server, err := m.read(ctx, m.primary)
	generation := int64(1)
	if n := len(m.timeline); n > 0 {
		generation = m.timeline[n-1].Generation
	}
	return archiver.View{Generation: generation, Server: &server, RPO: time.Millisecond, Revision: "1", Peers: []string{"peer"}}, err
}

func (m *managed) Confirm(ctx context.Context) (archiver.View, error) { return m.View(ctx) }

func (m *managed) Fetch(ctx context.Context, _ string, want gtid.Set) (io.ReadCloser, error) {
	if m.peer == nil {
		return nil, errors.New("no answer")
	}
	server, err := m.read(ctx, m.peer)
	var answer bytes.Buffer
	if err == nil {
		err = archiver.Export(&answer, m.peer.Layout.Binlog, server, want)
	}
	return io.NopCloser(&answer), err
}

func (m *managed) Report(_ context.Context, a protocol.Archive) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state = a
	return nil
}

// archiveAll runs the real archiver until it covers what the server has executed.
func (s *source) archiveAll(t *testing.T, timeline format.LineTimeline, peer *source) protocol.ArchiveState {
	t.Helper()
	m, stop := s.startArchiver(t, timeline, peer)
	defer stop()
	return m.awaitCovered(t)
}

// startArchiver runs the real archiver until stop is called.
func (s *source) startArchiver(t *testing.T, timeline format.LineTimeline, peer *source) (m *managed, stop func()) {
	t.Helper()
	m = &managed{primary: s, peer: peer, dialect: mysqltest.Dialect(t), timeline: timeline}
	file := filepath.Join(t.TempDir(), "archive.json")
	writeJSON(t, file, s.destination)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		archiver.New(archiver.Options{
			Manager: m, ClusterUID: s.destination.ArchiveID, BinlogDir: s.Layout.Binlog, DestinationFile: file,
			Open: repository.Open, Log: mysqltest.Log(t, "archiver"),
		}).Run(ctx)
	})
	return m, func() { cancel(); running.Wait() }
}

// awaitCovered waits until the archive covers what the primary has executed.
func (m *managed) awaitCovered(t *testing.T) protocol.ArchiveState {
	t.Helper()
	var state protocol.ArchiveState
	gomega.NewWithT(t).Eventually(func() string {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.state.State == nil || m.state.Failure != nil {
			return fmt.Sprintf("%+v", m.state.Failure)
		}
		state = *m.state.State
		return state.Covered.String()
	}, time.Minute, 50*time.Millisecond).Should(gomega.Equal(executed(t, m.primary.db).String()))
	return state
}

// catchUp replicates from another server until nothing is left, and detaches.
func (s *source) catchUp(t *testing.T, from *source) {
	t.Helper()
	check(t, s.Follow(t.Context(), from.Source(from.PKI.Issue(t, "cnmsql-replication"))))
	if got := value(t, s.db, "SELECT MASTER_GTID_WAIT('"+executed(t, from.db).String()+"', 60)"); got != "0" {
		t.Fatalf("%s did not catch up with %s", s.Name, from.Name)
	}
	check(t, s.SQL.Execute(t.Context(), "STOP SLAVE"))
}

func (s *source) sibling(t *testing.T, name string) *source {
	t.Helper()
	other := *s
	other.Server = mysqltest.Start(t, name, mysqltest.Options{PKI: s.PKI})
	other.db = other.DB(t)
	return &other
}

// promote appends the server's entry to a timeline.
func (s *source) promote(t *testing.T, before format.LineTimeline) format.LineTimeline {
	t.Helper()
	open(t, s.Server)
	s.timeline = append(slices.Clip(before), gtid.TimelineEntry{Generation: int64(len(before) + 1), ServerID: uint32(s.Port), Handoff: executed(t, s.db)})
	return s.timeline
}

// The first primary archives transactions that its successor lacks. The successor reuses their numbers. Then the first
// is re-cloned and promoted again, and so reuses whole GTIDs.
func TestAForkedMariaDBArchive(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "timeline")
	a := newSource(t, storetest.MinIO(t), nil)
	b := a.sibling(t, "second")
	a.createShop(t)
	b.catchUp(t, a)
	b.backup(t, "replica")
	a.session(t, insert("'shared'"), insert("REPEAT(UUID(), 130000)"))
	b.catchUp(t, a)
	fork := executed(t, b.db).Count()
	a.session(t, slices.Repeat([]string{insert("'dead'")}, 6)...)
	a.backup(t, "dead")
	if state := a.archiveAll(t, a.timeline, nil); state.Forked || !state.Recoverable || state.Bases != 2 {
		t.Fatalf("before the failover: %+v", state)
	}

	timeline := b.promote(t, a.timeline)
	b.session(t, insert("'live'"))
	state := b.archiveAll(t, timeline, nil)
	dead := fmt.Sprintf("0-%d-%d..%d", a.Port, fork+1, fork+6)
	if !state.Forked || state.Disowned.String() != dead || !state.Recoverable || state.Bases != 1 || state.Oldest.IsEmpty() {
		t.Fatalf("after the failover: %+v; want %s disowned", state, dead)
	}

	// The new primary's own files lack one unarchived transaction, and the Cluster has pruned its first entry.
	b.session(t, insert("'only on the peer'"))
	again := a.sibling(t, "first-again")
	check(t, again.SQL.Execute(t.Context(), fmt.Sprintf("SET GLOBAL server_id = %d", a.Port+50000)))
	again.catchUp(t, b)
	for _, q := range append([]string{"RESET SLAVE ALL", fmt.Sprintf("SET GLOBAL server_id = %d", a.Port)},
		mysqltest.Dialect(t).DataTools().SetPosition(executed(t, b.db).String())...) {
		check(t, again.SQL.Execute(t.Context(), q))
	}
	again.db = again.DB(t)
	timeline = again.promote(t, timeline)
	timeline[2].ServerID = uint32(a.Port)
	again.session(t, insert("'same GTID as a dead one'"))
	want := again.point(t, "before the drop")
	again.session(t, "CREATE TABLE shop.later (id int PRIMARY KEY)", "DROP TABLE shop.counters")
	if state := again.archiveAll(t, timeline[1:], b); !state.Recoverable || !state.Missing.IsEmpty() || state.Disowned.String() != dead {
		t.Fatalf("after the second failover: %+v", state)
	}

	find := func(match string) []protocol.Match {
		own, err := search.Open(t.Context(), a.destination)
		check(t, err)
		answer, err := search.Find(t.Context(), own, protocol.FindQuery{Match: match, Limit: 10})
		check(t, err)
		return answer.Matches
	}
	created := find("create table shop.later")
	if len(find("'dead'")) > 0 || len(find("only on the peer")) != 1 || len(created) != 1 || created[0].GTID.String() != fmt.Sprintf("0-%d-%d", a.Port, fork+4) {
		t.Fatalf("found %+v, and of the dead branch %+v", created, find("'dead'"))
	}
	g := newTarget(t, a.request(protocol.Target{Kind: protocol.TargetBeforeGTID, GTIDs: created[0].GTID}), nil)
	db, outcome := g.recover(t, 0)
	requirePoint(t, db, outcome, want)
	requireNewMariaDBPrimary(t, g, db, outcome.End)

	_, _, err := repository.Resolve(t.Context(), a.request(protocol.Target{Kind: protocol.TargetGTID, GTIDs: parse(t, fmt.Sprintf("0-%d-%d", a.Port, fork+1))}), format.Server{})
	if protocol.CauseOf(err) != protocol.CauseTargetDisowned {
		t.Errorf("a target on the dead branch: %v", err)
	}
}

func TestABackupCountsIfThePrimaryMovedAwayAndBackBeforeItsCopy(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "timeline")
	a := newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	b := a.sibling(t, "second")
	a.createShop(t)
	b.catchUp(t, a)
	job := a.backupJob(t, "late")

	timeline := b.promote(t, a.timeline)
	b.session(t, insert("'on the second'"))
	for _, q := range mysqltest.Dialect(t).DataTools().SetPosition(executed(t, a.db).String()) {
		check(t, a.SQL.Execute(t.Context(), q))
	}
	a.catchUp(t, b)
	check(t, a.SQL.Execute(t.Context(), "RESET SLAVE ALL"))
	a.db = a.DB(t)
	timeline = a.promote(t, timeline)
	a.session(t, insert("'on the first again'"))

	donor := donorOf(t, a.Server)
	donor.Timeline = func() format.LineTimeline { return timeline }
	job.Backup.Donor.ControlPort = serve(t, a.Server, donor)
	if r := runJob(t.Context(), t, job); r.Failure != nil {
		t.Fatalf("the backup failed: %+v", r.Failure)
	}
	a.session(t, insert("'after the backup'"))
	want := a.point(t, "at the end")
	if state := a.archiveAll(t, timeline, nil); state.Forked || !state.Recoverable || state.Bases != 1 {
		t.Fatalf("the archive is %+v, want one usable backup and no fork", state)
	}
	db, outcome := newTarget(t, a.request(protocol.Target{Kind: protocol.TargetLatest}), nil).recover(t, 0)
	requirePoint(t, db, outcome, want)
}
