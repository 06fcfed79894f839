package manager

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/job"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// beArchiveReader makes this program the archive reader of a manager.
const beArchiveReader = "CNMSQL_TEST_ARCHIVE_READER"

func archiveReaderMain() int {
	if err := RunArchiveReader(context.Background(), logr.Discard()); err != nil {
		fmt.Println(err)
		return 1
	}
	return 0
}

const (
	standbyWait = 5 * time.Minute
	standbyRPO  = 2
)

// region is a Cluster that archives. All regions of a test have the same name and the same store.
type region struct {
	*cluster
	destination protocol.Destination
}

func newRegion(c *cluster, store string) *region {
	r := &region{c, protocol.Destination{Store: protocol.Store{Directory: store}, Cluster: "c", ArchiveID: c.uid}}
	c.writeJSON(filepath.Join(c.dir, "secret"), protocol.ArchiveFile, r.destination)
	c.writeJSON(filepath.Join(c.dir, "secret"), protocol.VacancyFile, protocol.Vacancy{Continues: true, Generation: 1 << 30})
	c.setArchiving(api.ContinuousArchiving{Enabled: new(true), TargetRPOSeconds: standbyRPO})
	return r
}

func (r *region) run(name string, j protocol.Job) {
	r.t.Helper()
	dir := filepath.Join(r.dir, name)
	j.Destination = r.destination
	r.writeJSON(dir, "job.json", j)
	r.must(job.Run(r.t.Context(), job.Options{
		Mysqld: func(args ...string) mysqld.Command { return mysqltest.MysqldWith(r.root, args...) }, Program: mysqltest.Programs(r.t),
		Reaper: mysqltest.Reaper(), Address: "127.0.0.1:0", Log: mysqltest.Log(r.t, "job"),
		JobFile: filepath.Join(dir, "job.json"), ResultFile: filepath.Join(dir, "result"), ScratchDir: dir, RunDir: dir,
	}))
}

func (r *region) backUp(id string, donor *member) {
	r.t.Helper()
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(donor.Paths.Replication, name))
		r.must(err)
		return string(text)
	}
	d := protocol.Donor{
		Instance: donor.Instance, Host: api.InstanceHost(r.namespace(), donor.Instance), Port: api.PortMySQL,
		User: api.AccountReplication, Password: "replication-secret", CA: read("ca.crt"), Certificate: read("tls.crt"), Key: read("tls.key"),
	}
	if !mysqltest.IsMySQL(r.t) {
		d.ControlPort = api.PortControl
	}
	r.run(id, protocol.Job{Backup: &protocol.BackupJob{ID: id, Name: id, Donor: d, Timeline: protocol.ArchiveTimeline(new(r.api.Status()))}})
	r.api.Change(func(o *api.Cluster) { o.Status.Backup = &api.ClusterBackupStatus{LastSuccessful: new(metav1.Now())} })
}

// settle records what the operator does at the end of a transition.
func (r *region) settle() {
	r.api.Change(func(o *api.Cluster) {
		o.Status.MariaDBTimeline, o.Status.PrimaryTransition = protocol.TimelineEntries(&o.Status), nil
	})
}

func (r *region) addReplica() *member {
	r.t.Helper()
	r.settle()
	r.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	m := r.start(2)
	m.await("a replica", standbyWait, following("c-1"))
	return m
}

// failOver kills the primary's server, and waits until it is a replica of the new primary.
func (r *region) failOver(from, to *member) {
	r.t.Helper()
	from.supervisor.Kill()
	r.transition(api.TransitionFailover, from.Instance, to.Instance)
	to.await("the primary", standbyWait, func(r protocol.Report) bool { return r.Leads() })
	r.settle()
	from.await("a replica", standbyWait, following(to.Instance))
}

// seed restores the first instance from the only archive in a store, and lets it follow that archive.
func (r *region) seed(store string) *member {
	r.t.Helper()
	r.writeJSON(filepath.Join(r.dir, "secret"), protocol.RecoveryFile, protocol.Recovery{
		Store: protocol.Store{Directory: store}, Cluster: "c", Generation: 1 << 20, Target: protocol.Target{Kind: protocol.TargetLatest},
	})
	r.api.Change(func(o *api.Cluster) {
		o.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "c"}}
		o.Spec.Replica, o.Spec.ExternalClusters = &api.ReplicaConfiguration{Source: "c"}, []api.ExternalCluster{{Name: "c"}}
		o.Spec.Replication.ServerIDBase, o.Status.InstanceNames = 100, []string{"c-1"}
		o.Status.Replica = &api.ReplicaStatus{State: api.ReplicaSeeding}
	})
	r.transition(api.TransitionBootstrap, "", "c-1")
	m := r.start(1)
	m.await("the primary", standbyWait, func(r protocol.Report) bool { return r.Leads() })
	recovered := m.reporter.Report().Recovered
	r.api.Change(func(o *api.Cluster) {
		o.Status.EstablishedAt, o.Status.Replica.State = new(metav1.Now()), api.ReplicaFollowing
		o.Status.Recovery = &api.RecoveryStatus{ArchiveID: recovered.ArchiveID, EndTime: new(metav1.NewMicroTime(recovered.EndTime))}
	})
	return m
}

// expectLatest checks where a recovery from the region's own archive ends.
func (r *region) expectLatest(primary *member, want gtid.Set) {
	r.t.Helper()
	primary.await("recoverable", standbyWait, func(r protocol.Report) bool { return archived(want)(r) && r.Archive.State.Recoverable })
	archive, err := repository.Open(r.destination)
	r.must(err)
	catalog, err := archive.Catalog(r.t.Context())
	r.must(err)
	plan, err := archive.Plan(r.t.Context(), catalog, "", protocol.Target{Kind: protocol.TargetLatest})
	if err != nil || !format.LineNumbers(plan.End).Equal(format.LineNumbers(want)) || catalog.Forked() || catalog.Index.Version() != 1 {
		r.t.Fatalf("a recovery ends at %s (%v), want %s; the index is %+v", plan.End, err, want, catalog.Index)
	}
}

func archived(set gtid.Set) func(protocol.Report) bool {
	return func(r protocol.Report) bool {
		return r.Archive != nil && r.Archive.Failure == nil && r.Archive.State != nil && format.LineNumbers(r.Archive.State.Covered).Contains(format.LineNumbers(set))
	}
}

func applied(set gtid.Set) func(protocol.Report) bool {
	return func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Executed.Contains(set) }
}

func followsArchive(r protocol.Report) bool {
	f := r.Following
	return f != nil && f.Streaming && len(f.Problems) == 0 && f.Source != nil && f.Source.Archive && f.LagMillis != nil && r.MySQL.Closed()
}

func blockedBy(reason protocol.SourceReason) func(protocol.Report) bool {
	return func(r protocol.Report) bool {
		return r.Leads() && r.Following != nil && len(r.Following.Problems) > 0 && r.Following.Problems[0].Reason == reason
	}
}

func (c *cluster) digests(dir string) map[string][sha256.Size]byte {
	c.t.Helper()
	all := map[string][sha256.Size]byte{}
	c.must(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		all[path] = sha256.Sum256(content)
		return err
	}))
	return all
}

// standbyWorld is a source and a standby with two instances each. The standby reads the store through the symbolic link.
type standbyWorld struct {
	a, b            *region
	source, standby [2]*member // the primary is first
	store, link     string
}

func (w *standbyWorld) insert() gtid.Set { return w.source[0].commit("INSERT INTO d.t VALUES ()") }

func (w *standbyWorld) catchUp(set gtid.Set) {
	w.b.t.Helper()
	for _, m := range w.standby {
		m.await("at "+set.String(), standbyWait, applied(set))
	}
	w.standby[0].await("following the archive", standbyWait, followsArchive)
}

// newStandbyWorld has a source of one instance with a backup.
func newStandbyWorld(t *testing.T) *standbyWorld {
	t.Helper()
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	w := &standbyWorld{store: t.TempDir(), link: filepath.Join(t.TempDir(), "store")}
	w.a = newRegion(newCluster(t, false), w.store)
	w.a.must(os.Symlink(w.store, w.link))
	w.source[0] = w.a.bootstrap()
	w.source[0].commit("CREATE DATABASE d", "CREATE TABLE d.t (id INT AUTO_INCREMENT PRIMARY KEY, v INT)")
	w.a.settle()
	w.a.backUp("base-a", w.source[0])
	w.a.expectLatest(w.source[0], w.insert())
	return w
}

func (w *standbyWorld) createStandby() {
	c := newCluster(w.a.t, true)
	c.uid = "v"
	c.api.Change(func(o *api.Cluster) { o.UID = "v" })
	w.b = newRegion(c, w.store)
	w.standby[0] = w.b.seed(w.link)
	w.standby[0].await("following the archive", standbyWait, followsArchive)
	w.standby[1] = w.b.addReplica()
}

// On MySQL the source has purged heartbeat writes by then, which are in no archive.
func TestAStandbySeededFromABackupConnectsToItsSource(t *testing.T) {
	w := newStandbyWorld(t)
	source, monitor := w.source[0], "REPLICATION CLIENT"
	if !mysqltest.IsMySQL(t) {
		monitor = "SLAVE MONITOR"
	}
	source.asRoot("CREATE USER follow IDENTIFIED BY 'follow-secret'", "GRANT REPLICATION SLAVE, "+monitor+" ON *.* TO follow")
	last := w.insert()
	w.createStandby()
	w.catchUp(last)
	source.commit("FLUSH LOCAL BINARY LOGS")
	if mysqltest.IsMySQL(t) {
		w.a.must(source.server.Execute(t.Context(), "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY"))
		source.await("without its binary logs", standbyWait, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Purged.Contains(last) })
	}

	w.b.useSource(source, w.standby[:]...)
	w.standby[0].await("connected", standbyWait, func(r protocol.Report) bool {
		return streaming(r) && r.Following.Source != nil && !r.Following.Source.Archive
	})
	last = w.insert()
	w.standby[1].await("at "+last.String(), standbyWait, applied(last))
	w.standby[1].supervisor.Kill()
	last = w.insert()
	w.standby[1].await("at "+last.String(), standbyWait, applied(last))
}

func TestAStandbyFollowsAnArchiveThroughFailuresAndIsPromoted(t *testing.T) {
	w := newStandbyWorld(t)
	w.source[1] = w.a.addReplica()
	w.createStandby()
	w.b.backUp("base-b", w.standby[0])
	var slowest time.Duration
	for range 5 {
		set, committed := w.insert(), time.Now()
		w.catchUp(set)
		slowest = max(slowest, time.Since(committed))
	}
	t.Logf("with targetRPOSeconds %d, a commit reached both instances of the standby within %s", standbyRPO, slowest.Round(time.Millisecond))

	for _, step := range []func(){w.changeRootOfSource, w.failOverSourceDuringOutage, w.failOverStandby, w.forcePromotion} {
		step()
	}
}

func (w *standbyWorld) changeRootOfSource() {
	accounts := w.source[0].Dialect.Accounts
	session, err := mysql.Session(w.a.t.Context(), w.source[0].server)
	w.a.must(err)
	defer session.Close()
	// As in a password rotation.
	for _, statement := range append(accounts.MarkLocal(), "ALTER USER root@localhost IDENTIFIED BY 'rotated'") {
		_, err := session.ExecContext(w.a.t.Context(), statement)
		w.a.must(err)
	}
	_, err = session.ExecContext(w.a.t.Context(), "USE mysql")
	w.a.must(err)
	w.catchUp(w.insert())
	for _, m := range w.standby {
		db, err := sql.Open("mysql", "root:root-secret@unix("+m.paths().Socket()+")/")
		w.b.must(err)
		w.b.must(errors.Join(db.PingContext(w.b.t.Context()), db.Close()))
	}
}

// The store returns without the former primary's chunks at first.
func (w *standbyWorld) failOverSourceDuringOutage() {
	w.b.must(os.Remove(w.link))
	w.standby[0].await("without the store", standbyWait, blockedBy(api.ReasonSourceUnreachable))
	before := w.standby[0].reporter.Report().MySQL.Executed
	last := w.insert()
	w.source[0].await("archived", standbyWait, archived(last))
	w.source[1].await("caught up", standbyWait, applied(last))
	chunks, err := filepath.Glob(filepath.Join(w.store, "c", w.a.uid, "binlog", "*", "*"))
	w.a.must(err)
	w.a.failOver(w.source[0], w.source[1])
	slices.Reverse(w.source[:])
	last = w.insert()
	w.source[0].await("archived", standbyWait, archived(last))

	lost, aside := slices.Max(chunks), filepath.Join(w.a.dir, "lost")
	w.a.must(errors.Join(os.Rename(lost, aside), os.Symlink(w.store, w.link)))
	if r := w.standby[0].await("at a gap", standbyWait, blockedBy(api.ReasonSourcePurged)); !r.MySQL.Executed.Equal(before) {
		w.b.t.Fatalf("applied %s beyond a gap after %s", r.MySQL.Executed, before)
	}
	w.a.must(os.Rename(aside, lost))
	w.catchUp(last)
	w.b.expectLatest(w.standby[0], last)
}

// The primary dies while it has a channel, whose applier waits for a client's lock.
func (w *standbyWorld) failOverStandby() {
	blocked, _ := w.blockApplier()
	w.b.failOver(w.standby[0], w.standby[1])
	slices.Reverse(w.standby[:])
	w.catchUp(blocked)
	w.b.expectLatest(w.standby[0], blocked)

	blocked, lock := w.blockApplier()
	w.b.transition(api.TransitionSwitchover, w.standby[0].Instance, w.standby[1].Instance)
	slices.Reverse(w.standby[:])
	w.standby[0].await("following the archive", standbyWait, followsArchive)
	w.b.settle()
	_ = lock.Rollback() // The switchover may have disconnected the client.
	w.catchUp(blocked)
	w.b.expectLatest(w.standby[0], blocked)
}

// blockApplier returns the source's set with a transaction that the standby's primary has begun and cannot finish, and
// the client that blocks it.
func (w *standbyWorld) blockApplier() (gtid.Set, *sql.Tx) {
	t, primary := w.b.t, w.standby[0]
	db, err := sql.Open("mysql", "root:root-secret@unix("+primary.paths().Socket()+")/")
	w.b.must(err)
	t.Cleanup(func() { _ = db.Close() })
	lock, err := db.BeginTx(t.Context(), nil)
	w.b.must(err)
	w.b.must(lock.QueryRowContext(t.Context(), "SELECT id FROM d.t WHERE id = 1 LOCK IN SHARE MODE").Scan(new(int)))
	before := w.insert()
	blocked := w.source[0].commit("UPDATE d.t SET v = COALESCE(v, 0) + 1 WHERE id = 1")
	w.standby[1].await("at "+before.String(), standbyWait, applied(before))
	primary.await("applying "+blocked.String(), standbyWait, func(protocol.Report) bool {
		c, err := primary.replicaCluster.ArchiveFeed.Observe(t.Context())
		return err == nil && c != nil && before.Union(c.Received).Contains(blocked)
	})
	return blocked, lock
}

func (w *standbyWorld) forcePromotion() {
	t, primary := w.b.t, w.standby[0]
	w.b.api.Change(func(o *api.Cluster) { o.Status.Replica = &api.ReplicaStatus{State: api.ReplicaPromoting, Attempt: "1"} })
	primary.await("waiting for the user", standbyWait, blockedBy(api.ReasonSourceUnverifiable))
	last := w.insert()
	w.source[1].stop()
	w.source[0].stop()
	sourceArchive := filepath.Join(w.store, "c", w.a.uid)
	before := w.a.digests(sourceArchive)

	w.b.api.Change(func(o *api.Cluster) { o.Status.Replica.Forced = true })
	r := primary.await("done", standbyWait, func(r protocol.Report) bool { return r.Following != nil && r.Following.Completed == "1" })
	if !r.MySQL.Executed.Equal(last) {
		t.Fatalf("promoted at %s; the archive ends at %s", r.MySQL.Executed, last)
	}
	w.b.api.Change(func(o *api.Cluster) {
		o.Status.Replica = &api.ReplicaStatus{State: api.ReplicaPromoted, PromotedGTIDSet: last.String(), PromotedGeneration: o.Status.CurrentPrimaryGeneration}
	})
	primary.await("writable", standbyWait, waitingForAcknowledgements)
	w.b.settle()
	w.b.expectLatest(primary, primary.commit("INSERT INTO d.t VALUES ()"))
	w.b.run("verify", protocol.Job{Verify: &protocol.VerifyJob{SQL: []string{"SELECT COUNT(*) = 13 AND SUM(v) = 2 FROM d.t"}}})
	w.b.run("prune", protocol.Job{Prune: &protocol.PruneJob{Retention: time.Nanosecond}})
	w.standby[1].stop()
	primary.stop()
	w.b.run("delete", protocol.Job{Delete: &protocol.DeleteJob{}})
	if !maps.Equal(w.a.digests(sourceArchive), before) {
		t.Error("the promoted standby has changed its source's archive")
	}
}
