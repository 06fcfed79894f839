package job_test

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/snapshot"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// snapshotDonor is a server with the part of the instance manager that pauses it.
type snapshotDonor struct {
	*mysqltest.Server
	*snapshot.Pauser
	cluster atomic.Pointer[api.Cluster]
	// entries are those of its data volume.
	entries []string
}

// newSnapshotDonor pretends that the binary logs are on another volume unless sharedVolume is set.
func newSnapshotDonor(t *testing.T, s *mysqltest.Server, role string, sharedVolume bool, limit time.Duration) *snapshotDonor {
	t.Helper()
	d := &snapshotDonor{Server: s, entries: []string{"cnmsql", "data"}}
	if sharedVolume {
		d.entries = append(d.entries, "binlog")
	}
	check(t, os.MkdirAll(s.Layout.State, 0o750))
	writeJSON(t, filepath.Join(s.Layout.State, "state.json"), volume.State{ClusterUID: "donor", Instance: s.Name, Stage: volume.Complete})
	writeJSON(t, filepath.Join(s.Layout.State, "acks.json"), struct{}{})
	facts, err := s.SQL.Read(t.Context())
	check(t, err)
	d.cluster.Store(&api.Cluster{Spec: api.ClusterSpec{Instances: 1}})
	d.Pauser = snapshot.NewPauser(snapshot.PauserOptions{
		Server: s.SQL, Volume: snapshot.Volume(s.Dir), SharedVolume: sharedVolume, Cluster: d.cluster.Load, Limit: limit,
		Report: func() protocol.Report {
			return protocol.Report{
				Instance: s.Name, Server: protocol.Server{State: protocol.ServerRunning}, Role: protocol.Role{Name: role}, MySQL: facts, Volumes: make([]protocol.Volume, 1),
			}
		},
		AwaitStep: func(context.Context) error { return nil }, Changed: func() {}, Log: mysqltest.Log(t, "pause"),
	})
	t.Cleanup(d.Interrupt)
	return d
}

func (d *snapshotDonor) begin(t *testing.T, name string) {
	t.Helper()
	NewWithT(t).Eventually(func() string { return d.Handle(t.Context(), protocol.PauseRequest{Snapshot: name}).Interrupted }, "1m").Should(BeEmpty())
}

func (d *snapshotDonor) end(t *testing.T, name string) protocol.PauseState {
	t.Helper()
	return d.Handle(t.Context(), protocol.PauseRequest{Snapshot: name, End: true})
}

// cut copies the data volume at one instant.
func (d *snapshotDonor) cut(t *testing.T) string {
	t.Helper()
	defer d.Hang(t)()
	to := t.TempDir()
	copyVolume(t, d.Dir, to, d.entries...)
	return to
}

func copyVolume(t *testing.T, from, to string, entries ...string) {
	t.Helper()
	for _, entry := range entries {
		source, err := fs.Sub(os.DirFS(from), entry)
		check(t, err)
		check(t, os.RemoveAll(filepath.Join(to, entry)))
		check(t, os.CopyFS(filepath.Join(to, entry), source))
	}
}

// runOn runs a Job whose scratch volume was created from a snapshot.
func runOn(t *testing.T, j protocol.Job, snap string) protocol.JobResult {
	t.Helper()
	dir := shortDir(t)
	check(t, os.CopyFS(dir, os.DirFS(snap)))
	return runJobOn(t.Context(), t, j, dir)
}

func (s *source) snapshotJob(name string, at time.Time) protocol.Job {
	return protocol.Job{Destination: s.destination, Backup: &protocol.BackupJob{
		ID: name, Name: name, Checksums: true, Donor: protocol.Donor{Instance: "donor"},
		Snapshot: &protocol.SnapshotBackup{Name: name, ConsistentAt: at},
	}}
}

// replicaOf starts a replica whose commits are not flushed.
func replicaOf(t *testing.T, s *source) *mysqltest.Server {
	t.Helper()
	replica := mysqltest.Start(t, "replica", mysqltest.Options{PKI: s.PKI})
	check(t, replica.SQL.Execute(t.Context(), "SET GLOBAL innodb_flush_log_at_trx_commit = 0, GLOBAL sync_binlog = 0"))
	check(t, replica.Follow(t.Context(), s.Source(s.PKI.Issue(t, "cnmsql-replication"))))
	awaitReplica(t, replica, s)
	return replica
}

func awaitReplica(t *testing.T, replica *mysqltest.Server, s *source) {
	t.Helper()
	want := executed(t, s.db)
	NewWithT(t).Eventually(replica.SQL.Read, "2m", "50ms").WithContext(t.Context()).Should(Satisfy(func(m *protocol.MySQL) bool {
		return m.Executed.Contains(want) && m.Replication.Connected && m.Replication.SQLRunning && !m.Replication.Paused
	}))
}

func TestASnapshotUnderLoadRecoversToTheLatestPoint(t *testing.T) {
	mysqltest.Extended(t)
	for name, tc := range map[string]struct {
		role                 string
		sharedVolume, paused bool
	}{
		"of a replica":                          {api.RoleReplica, true, true},
		"of a replica with a binary log volume": {api.RoleReplica, false, true},
		"of a primary that keeps running":       {api.RolePrimary, true, false},
		"of a primary with a binary log volume": {api.RolePrimary, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			g, s := NewWithT(t), newSource(t, protocol.Store{Directory: t.TempDir(), EncryptionKey: newKey(t)}, nil)
			s.createShop(t)
			s.prepareXA(t, "in the base")
			s.session(t, "CREATE DATABASE IF NOT EXISTS shop", insert("'after a transaction that InnoDB does not see'"))
			server := s.Server
			if tc.role == api.RoleReplica {
				server = replicaOf(t, s)
			}
			d := newSnapshotDonor(t, server, tc.role, tc.sharedVolume, timeout)
			if status := &d.cluster.Load().Status; !mysqltest.IsMySQL(t) {
				status.MariaDBTimeline = []api.TimelineEntry{{Generation: 1, Instance: s.Name, ServerID: int64(s.Port)}}
			}
			var snap string
			var state protocol.PauseState
			s.whileWriting(t, func() {
				d.begin(t, "snap")
				if tc.role == api.RoleReplica || !tc.paused {
					s.session(t, insert("'during the pause'"))
				}
				snap = d.cut(t)
				state = d.end(t, "snap")
			})
			g.Expect(state.Interrupted).To(BeEmpty())
			g.Expect(snapshot.Volume(d.Dir).Mark()).To(BeZero())
			mark := snapshot.Volume(snap).Mark()
			g.Expect(mark.Paused).To(Equal(tc.paused))

			result := runOn(t, s.snapshotJob("snap", state.ConsistentAt), snap)
			g.Expect(result.Failure).To(BeNil())
			g.Expect(result.Backup.GTIDs.Equal(mark.GTIDs)).To(Equal(tc.paused), "the backup has %s, the mark %s", result.Backup.GTIDs, mark.GTIDs)
			g.Expect(s.repo.Manifest(t.Context(), "snap")).To(HaveField("Timeline", HaveLen(len(s.timeline))))
			s.session(t, insert("'after the snapshot'"))
			want := s.point(t, "the end")
			s.archive(t)
			recoverFromSnapshot(t, s, d, snap, want)
			if tc.role == api.RoleReplica && tc.sharedVolume {
				verifyFromSnapshot(t, s, snap)
			}
		})
	}
}

// A parallel applier prepares a transaction before it waits for the earlier ones, and the pause does not wait for it.
func TestASnapshotWithoutABinaryLogRollsBackWhatTheApplierHadPrepared(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMariaDB(t, "pause with a running applier")
	g, s := NewWithT(t), newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	s.createShop(t)
	s.prepareXA(t, "of the application")
	replica := replicaOf(t, s)
	d, db, applied := newSnapshotDonor(t, replica, api.RoleReplica, false, timeout), replica.DB(t), executed(t, s.db)
	d.cluster.Load().Status.MariaDBTimeline = []api.TimelineEntry{{Generation: 1, Instance: s.Name, ServerID: int64(s.Port)}}

	reader, err := db.BeginTx(t.Context(), nil)
	check(t, err)
	check(t, reader.QueryRowContext(t.Context(), "SELECT n FROM shop.counters WHERE id = 0 LOCK IN SHARE MODE").Scan(new(int)))
	s.session(t, "UPDATE shop.counters SET n = 2 WHERE id = 0", insert("'prepared on the replica'"))
	g.Eventually(func() string {
		return value(t, db, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE = 'Waiting for prior transaction to commit'")
	}, "1m").Should(Equal("1"))
	d.begin(t, "snap")
	snap := d.cut(t)
	state := d.end(t, "snap")
	check(t, reader.Rollback())

	result := runOn(t, s.snapshotJob("snap", state.ConsistentAt), snap)
	g.Expect(result.Failure).To(BeNil())
	g.Expect(result.Backup.GTIDs.Equal(applied)).To(BeTrue(), "the backup has %s, not %s", result.Backup.GTIDs, applied)
	want := s.point(t, "the end")
	s.archive(t)
	recoverFromSnapshot(t, s, d, snap, want)
}

// recoverFromSnapshot plays the operator, which replaces the volume when the manager asks for that.
func recoverFromSnapshot(t *testing.T, s *source, d *snapshotDonor, snap string, want point) {
	t.Helper()
	g, target := NewWithT(t), newTarget(t, s.request(latest), nil)
	last, _ := target.ensure(t, 0)
	g.Expect(last.Cause).To(Equal(protocol.CauseSnapshotMissing))

	target.request.Snapshots = protocol.SnapshotNamesOf("snap")
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	asked, plan := "", target.plan
	plan.Progress = func(p *protocol.Provision) {
		if p != nil && p.Snapshot != "" {
			asked = p.Snapshot
			cancel()
		}
	}
	_, err := provision.Ensure(ctx, plan)
	g.Expect(err).To(HaveOccurred())
	g.Expect(asked).To(Equal("snap"))

	copyVolume(t, snap, target.Dir, d.entries...)
	target.plan.Recovery.Snapshot = func(context.Context) (string, error) { return "another", nil }
	last, _ = target.ensure(t, 0)
	g.Expect(last.Step).To(BeEquivalentTo(volume.ReasonForeignVolume))

	target.plan.Recovery.Snapshot = func(context.Context) (string, error) { return "snap", nil }
	db, outcome := target.recover(t, 0)
	requirePoint(t, db, outcome, want)
	facts, err := target.SQL.Read(t.Context())
	check(t, err)
	donor, err := d.SQL.Read(t.Context())
	check(t, err)
	g.Expect(facts.Replication).To(BeNil())
	if mysqltest.IsMySQL(t) {
		g.Expect(value(t, db, "SELECT COUNT(*) FROM mysql.slave_master_info")).To(Equal("0"), "channels with the donor's password")
	}
	g.Expect(facts.ServerUUID).NotTo(Equal(donor.ServerUUID))
	g.Expect(filepath.Join(target.Layout.State, "acks.json")).NotTo(BeAnExistingFile())
	g.Expect(strings.Count(value(t, db, "SELECT GROUP_CONCAT(User) FROM mysql.user"), "cnmsql_tmp")).To(BeZero())
}

func verifyFromSnapshot(t *testing.T, s *source, snap string) {
	t.Helper()
	g, j := NewWithT(t), protocol.Job{Destination: s.destination, Verify: &protocol.VerifyJob{}}
	g.Expect(runJob(t.Context(), t, j).Failure.Cause).To(Equal(protocol.CauseSnapshotMissing))
	j.Destination.Snapshots = protocol.SnapshotNamesOf("snap")
	g.Expect(runJob(t.Context(), t, j).Failure.Snapshot).To(Equal("snap"))
	result := runOn(t, j, snap)
	g.Expect(result.Failure).To(BeNil())
	g.Expect(result.Verify.Tables).To(BeNumerically(">", 0))
}

func TestASnapshotOfAGroupMemberRecovers(t *testing.T) {
	mysqltest.Extended(t)
	for name, sharedVolume := range map[string]bool{"that keeps running": true, "with a binary log volume": false} {
		t.Run(name, func(t *testing.T) {
			s := &source{
				Server: mysqltest.StartMember(t, "source", mysqltest.NewGroup(t)), chunkSize: 32 << 10,
				destination: protocol.Destination{Store: protocol.Store{Directory: t.TempDir()}, Cluster: "shop", Namespace: "default", ArchiveID: "archive-1"},
			}
			var err error
			s.repo, err = repository.Open(s.destination)
			check(t, err)
			s.db = s.DB(t)
			bootstrap(t, s.Server, mysqltest.Accounts.Replication)
			s.createShop(t)
			d := newSnapshotDonor(t, s.Server, api.RolePrimary, sharedVolume, timeout)
			d.begin(t, "snap")
			snap := d.cut(t)
			NewWithT(t).Expect(runOn(t, s.snapshotJob("snap", d.end(t, "snap").ConsistentAt), snap).Failure).To(BeNil())
			s.session(t, insert("'after the snapshot'"))
			want := s.point(t, "the end")
			s.archive(t)
			recoverFromSnapshot(t, s, d, snap, want)
		})
	}
}

func TestAReplicaIsNeverLeftPaused(t *testing.T) {
	mysqltest.Extended(t)
	s := newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	s.createShop(t)
	replica := replicaOf(t, s)
	for name, tc := range map[string]struct {
		limit time.Duration
		event func(*snapshotDonor)
	}{
		"the operator dies":      {3 * time.Second, func(*snapshotDonor) {}},
		"the role loop must act": {timeout, func(d *snapshotDonor) { d.Interrupt() }},
		"a switchover begins": {timeout, func(d *snapshotDonor) {
			d.cluster.Store(&api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "source", TargetPrimary: "replica"}})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			g, d := NewWithT(t), newSnapshotDonor(t, replica, api.RoleReplica, true, 0)
			c := d.cluster.Load().DeepCopy()
			c.Spec.Backup = &api.BackupConfiguration{VolumeSnapshot: &api.VolumeSnapshotConfiguration{CutTimeoutSeconds: int32(tc.limit.Seconds())}}
			d.cluster.Store(c)
			d.begin(t, "late")
			s.session(t, insert("'during the pause'"))
			if tc.limit == timeout {
				written := executed(t, s.db)
				g.Eventually(replica.SQL.Read, "1m", "20ms").WithContext(t.Context()).Should(Satisfy(func(m *protocol.MySQL) bool {
					return m.Held().Contains(written) && !m.Executed.Contains(written) && m.Replication.SQLRunning
				}), "a paused replica receives")
			}
			tc.event(d)
			awaitReplica(t, replica, s)
			g.Expect(d.end(t, "late")).To(And(HaveField("Interrupted", Not(BeEmpty())), HaveField("TimedOut", tc.limit != timeout)))
			g.Expect(snapshot.Volume(d.Dir).Mark()).To(BeZero())
		})
	}
	t.Run("a snapshot from after the pause gets no manifest", func(t *testing.T) {
		g, d := NewWithT(t), newSnapshotDonor(t, replica, api.RoleReplica, true, timeout)
		d.begin(t, "late")
		mark := snapshot.Volume(d.Dir).Mark()
		d.Interrupt()
		s.session(t, insert("'after the pause'"))
		awaitReplica(t, replica, s)
		d.begin(t, "flushed")
		snap := d.cut(t)
		job := s.snapshotJob("late", time.Now())
		g.Expect(runOn(t, job, snap).Failure.Cause).To(Equal(protocol.CauseSnapshotInconsistent))
		check(t, snapshot.Volume(snap).SetMark(mark)) // as if the manager had died before it removed the mark
		g.Expect(runOn(t, job, snap).Failure.Cause).To(Equal(protocol.CauseSnapshotInconsistent))
		_, err := s.repo.Manifest(t.Context(), "late")
		g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseObjectMissing))
	})
}
