package job_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/archiver"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/replicacluster/archivefeed"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// site is the primary of a Cluster named shop, with its archiver and its feed.
type site struct {
	*WithT
	t *testing.T
	*mysqltest.Server
	destination protocol.Destination
	archiving   *archiver.Source
	archiver    *archiver.Archiver

	mu      sync.Mutex
	cluster *api.Cluster
}

func newSite(t *testing.T, server *mysqltest.Server, bucket protocol.Store, uid string, replica *api.ReplicaStatus) *site {
	t.Helper()
	s := &site{WithT: NewWithT(t), t: t, Server: server, destination: protocol.Destination{Store: bucket, Cluster: "shop", ArchiveID: uid}}
	m, err := server.SQL.Read(t.Context())
	check(t, err)
	s.cluster = &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "shop"}}
	s.change(func(c *api.Cluster) {
		c.UID = types.UID(uid)
		c.Spec.Backup = &api.BackupConfiguration{
			Store: api.Store{VolumeStore: &api.VolumeStore{}}, ContinuousArchiving: &api.ContinuousArchiving{Enabled: new(true), TargetRPOSeconds: 1},
		}
		c.Spec.Replica, c.Spec.ExternalClusters = &api.ReplicaConfiguration{Source: "shop"}, []api.ExternalCluster{{Name: "shop"}}
		c.Status = api.ClusterStatus{CurrentPrimary: "shop-1", CurrentPrimaryGeneration: 1, CurrentPrimaryServerUUID: m.ServerUUID, Replica: replica}
	})
	s.archiving = &archiver.Source{
		ClusterName: "shop", ClusterUID: uid, Instance: "shop-1", Dialect: mysqltest.Dialect(t), Cluster: s.current,
		LiveCluster: func(context.Context) (*api.Cluster, error) { return s.current(), nil },
		FromPeer:    func(context.Context, string, gtid.Set) (io.ReadCloser, error) { return nil, errors.New("no peers") },
		Read:        server.SQL.Read, Ask: server.SQL.Ask, BinlogDir: func() string { return server.Layout.Binlog },
		ReadOnlyPrimary: func() bool { return true }, Changed: func() {},
	}
	file := filepath.Join(t.TempDir(), protocol.ArchiveFile)
	writeJSON(t, file, s.destination)
	s.archiver = archiver.New(archiver.Options{
		Manager: s.archiving, ClusterUID: uid, BinlogDir: server.Layout.Binlog, DestinationFile: file, Open: repository.Open,
		Log: mysqltest.Log(t, uid), ChunkSize: 32 << 10,
	})
	return s
}

func (s *site) current() *api.Cluster {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cluster
}

func (s *site) change(edit func(*api.Cluster)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cluster = s.cluster.DeepCopy()
	edit(s.cluster)
}

func (s *site) executed() gtid.Set {
	m, err := s.SQL.Read(s.t.Context())
	check(s.t, err)
	return m.Executed
}

// archive runs the archiver until it has stored everything, in its first history and without a dead branch.
func (s *site) archive() {
	s.t.Helper()
	s.Eventually(func(g Gomega) {
		s.archiver.Step(s.t.Context())
		r := s.archiving.Status()
		g.Expect(r.Failure).To(BeNil())
		g.Expect(r.State).NotTo(BeNil())
		g.Expect(format.LineNumbers(r.State.Covered).String()).To(Equal(format.LineNumbers(s.executed()).String()))
		g.Expect(r.State).To(And(HaveField("Forked", false), HaveField("HistoryStartedAt", BeZero())))
	}, "2m", "100ms").Should(Succeed())
}

func (s *site) backUp(id string) {
	s.t.Helper()
	j := (&source{Server: s.Server, destination: s.destination, timeline: protocol.ArchiveTimeline(&s.current().Status)}).backupJob(s.t, id)
	s.Expect(runJob(s.t.Context(), s.t, j).Failure).To(BeNil())
	s.change(func(c *api.Cluster) { c.Status.Backup = &api.ClusterBackupStatus{LastSuccessful: new(metav1.Now())} })
}

type localReader struct{ archivefeed.Reader }

func (*localReader) Close() {}

// follow starts a feed as a new manager would. stop ends the manager, and leaves the server as it is.
func (s *site) follow() (feed *archivefeed.Feed, stop func()) {
	file := filepath.Join(s.t.TempDir(), protocol.RecoveryFile)
	writeJSON(s.t, file, protocol.Recovery{Store: s.destination.Store, Cluster: "shop"})
	feed = archivefeed.NewFeed(archivefeed.Options{
		Archive: &localReader{archivefeed.Reader{Open: store.Open}}, Server: s.SQL, Cluster: s.current, Leads: func() bool { return true },
		StoreFile: file, BinlogDir: func() string { return s.Layout.Binlog }, Changed: func() {}, Log: mysqltest.Log(s.t, "feed"),
	})
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = feed.Run(ctx) })
	stop = func() {
		cancel()
		running.Wait()
	}
	s.t.Cleanup(stop)
	check(s.t, feed.Start(ctx, replicacluster.StartOptions{}))
	return feed, stop
}

// catchUp waits until the read-only server has exactly the transactions of another, and reports no lag.
func (s *site) catchUp(feed *archivefeed.Feed, with *site) {
	s.t.Helper()
	s.Eventually(func(g Gomega) {
		c, err := feed.Observe(s.t.Context())
		g.Expect(err).To(Succeed())
		g.Expect(c.Problem).To(BeNil())
		g.Expect(s.executed().String()).To(Equal(with.executed().String()))
		g.Expect(c).To(And(Satisfy((*role.Channel).Streams), HaveField("Lag", HaveValue(BeZero())), HaveField("Received", BeZero())))
	}, "2m", "100ms").Should(Succeed())
	state, problem := feed.Read(s.t.Context())
	s.Expect(problem).To(BeNil())
	s.Expect(state.Executed.String()).To(Equal(with.executed().String()))
	s.Expect(s.SQL.Read(s.t.Context())).To(Satisfy((*protocol.MySQL).Closed))
}

func (s *site) insert(from, to int) {
	for id := from; id <= to; id++ {
		s.Exec(s.t, fmt.Sprintf("INSERT INTO shop.t (id, body) VALUES (%d, REPEAT('x', %d))", id, id%10*10000))
	}
}

func ordersIn(t *testing.T, db *sql.DB) int {
	t.Helper()
	n, err := strconv.Atoi(value(t, db, "SELECT COUNT(*) FROM shop.t"))
	check(t, err)
	return n
}

// Both Clusters have the same name and the same store.
func TestAStandbyFollowsAnArchiveAndIsRecoverableByItself(t *testing.T) {
	mysqltest.Extended(t)
	bucket := protocol.Store{Directory: t.TempDir()}
	a := newSite(t, newSource(t, bucket, nil).Server, bucket, "a", nil)
	a.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.t (id INT PRIMARY KEY, body MEDIUMTEXT)")
	a.backUp("base-a")
	a.insert(1, 5)
	a.archive()

	seeded := newTarget(t, protocol.Recovery{Store: bucket, Cluster: "shop", Target: protocol.Target{Kind: protocol.TargetLatest}}, nil)
	seeded.accounts, seeded.plan.Recovery.Seeds = mysqltest.Accounts, func() bool { return true }
	seeded.plan.Seeding = &provision.Seeding{MonitorPassword: strings.ToUpper}
	seeded.recover(t, 0)
	b := newSite(t, seeded.Server, bucket, "b", &api.ReplicaStatus{State: api.ReplicaFollowing})
	check(t, b.SQL.AdmitClients(t.Context()))
	b.Expect(b.executed().String()).To(Equal(a.executed().String()))
	b.backUp("base-b")
	feed, stop := b.follow()
	a.insert(6, 20)
	a.Exec(t, "ALTER TABLE shop.t ADD COLUMN note INT", "FLUSH LOCAL BINARY LOGS")
	a.insert(21, 25)
	a.archive()
	b.catchUp(feed, a)
	b.archive()

	t.Log("the standby crashes while its applier waits for a lock")
	lock, err := b.Control(t).BeginTx(t.Context(), nil)
	check(t, err)
	_, err = lock.ExecContext(t.Context(), "SELECT id FROM shop.t WHERE id = 1 LOCK IN SHARE MODE")
	check(t, err)
	a.insert(26, 27)
	a.Exec(t, "UPDATE shop.t SET note = 1 WHERE id = 1")
	a.insert(28, 30)
	a.archive()
	b.Eventually(func() int { return ordersIn(t, b.Control(t)) }, "2m", "100ms").Should(Equal(27))
	stop()
	b.Supervisor.Kill()
	b.Eventually(func() error { return lock.QueryRowContext(t.Context(), "SELECT 1").Scan(new(int)) }, "1m").ShouldNot(Succeed())
	b.Run(t)
	feed, _ = b.follow()
	b.catchUp(feed, a)
	b.archive()
	beforePromotion := b.executed()

	t.Log("the standby is promoted, and its source is demoted to follow it")
	check(t, feed.Remove(t.Context()))
	b.Expect(feed.Observe(t.Context())).To(BeNil())
	a.change(func(c *api.Cluster) {
		c.Status.Replica = &api.ReplicaStatus{State: api.ReplicaFollowing, FinalGTIDSet: beforePromotion.String()}
	})
	check(t, a.SQL.SetReadOnly(t.Context()))
	feed, _ = a.follow()
	a.catchUp(feed, b)
	b.change(func(c *api.Cluster) {
		c.Status.Replica = &api.ReplicaStatus{State: api.ReplicaPromoted, PromotedGTIDSet: beforePromotion.String(), PromotedGeneration: 1}
	})
	open(t, b.Server)
	b.insert(31, 35)
	b.archive()
	a.catchUp(feed, b)
	a.archive()

	latest := protocol.Target{Kind: protocol.TargetLatest}
	for _, c := range []struct {
		archive string
		target  protocol.Target
		want    int
	}{{"a", latest, 35}, {"b", latest, 35}, {"b", protocol.Target{Kind: protocol.TargetGTID, GTIDs: beforePromotion}, 30}} {
		t.Run(c.archive+" to "+string(c.target.Kind), func(t *testing.T) {
			db, _ := newTarget(t, protocol.Recovery{Store: bucket, Cluster: "shop", ArchiveID: c.archive, Target: c.target}, nil).recover(t, 0)
			NewWithT(t).Expect(ordersIn(t, db)).To(Equal(c.want))
		})
	}
	verified := runJob(t.Context(), t, protocol.Job{Destination: b.destination, Verify: &protocol.VerifyJob{SQL: []string{"SELECT COUNT(*) = 35 FROM shop.t"}}})
	b.Expect(verified.Failure).To(BeNil())
}
