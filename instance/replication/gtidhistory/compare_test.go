package gtidhistory

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// pair is a primary a and its replica b.
type pair struct {
	*gomega.WithT
	t       *testing.T
	a, b    *instance
	primary *Tracker
	// purged hides the primary's binary logs.
	purged bool
}

func newPair(t *testing.T) *pair {
	t.Helper()
	mysqltest.Extended(t)
	o := mysqltest.Options{PKI: mysqltest.NewPKI(t)}
	p := &pair{WithT: gomega.NewWithT(t), t: t, a: &instance{Server: mysqltest.Start(t, "a", o)}, b: &instance{Server: mysqltest.Start(t, "b", o)}}
	p.Expect(os.MkdirAll(p.a.Layout.State, 0o750)).To(gomega.Succeed())
	p.openWrites()
	p.a.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT AUTO_INCREMENT PRIMARY KEY)")
	return p
}

// manager starts a tracker on a state directory.
func (p *pair) manager(i *instance, dir string) *Tracker {
	return New(Options{
		Read: i.SQL.Read, StateDir: dir, LogDir: i.Layout.Binlog, Log: logr.Discard(),
		ForgetApplied: func(ctx context.Context) error { return mysql.ForgetApplied(ctx, i.SQL) },
		Role:          func() (bool, bool) { return i == p.a, true },
		Primary:       func(context.Context) *protocol.MySQL { return p.read(p.primary) },
		Fingerprints: func(ctx context.Context, want gtid.Set) (io.ReadCloser, error) {
			if p.purged {
				want = gtid.Set{}
			}
			var out bytes.Buffer
			return io.NopCloser(&out), Logs(p.a.Layout.Binlog).Export(ctx, want, &out)
		},
	})
}

// replica returns a manager of b with a record of its own, so that one server serves several cases.
func (p *pair) replica() *Tracker {
	r := p.manager(p.b, p.t.TempDir())
	p.Expect(r.BeforeClone(p.t.Context())).To(gomega.Succeed())
	return r
}

func (p *pair) read(tracker *Tracker) *protocol.MySQL {
	m, err := tracker.Read(p.t.Context())
	p.Expect(err).NotTo(gomega.HaveOccurred())
	return m
}

func (p *pair) openWrites() {
	p.primary = p.manager(p.a, p.a.Layout.State)
	p.Expect(p.primary.BeforeWrites(p.read(p.primary))).To(gomega.Succeed())
	p.Expect(p.a.SQL.OpenWrites(p.t.Context())).To(gomega.Succeed())
	p.Expect(p.primary.saveOrigins()).To(gomega.Succeed())
}

// restartCopying restarts the primary, and copies a volume meanwhile.
func (p *pair) restartCopying(from, to string) {
	p.Expect(p.b.SQL.StopReplica(p.t.Context())).To(gomega.Succeed())
	p.Expect(p.a.Supervisor.Stop(p.t.Context())).To(gomega.Succeed())
	for _, dir := range []string{p.a.Layout.State, p.a.Layout.Data, p.a.Layout.Binlog} {
		name := filepath.Base(dir)
		p.Expect(os.RemoveAll(filepath.Join(to, name))).To(gomega.Succeed())
		p.Expect(os.CopyFS(filepath.Join(to, name), os.DirFS(filepath.Join(from, name)))).To(gomega.Succeed())
	}
	p.a.Run(p.t)
	p.openWrites()
}

func (p *pair) catchUp() {
	p.Expect(p.b.Follow(p.t.Context(), p.a.Source(p.a.PKI.Issue(p.t, "cnmsql-replication")))).To(gomega.Succeed())
	p.Eventually(func() bool {
		m, err := p.b.SQL.Read(p.t.Context())
		return err == nil && m.Replication.Connected && m.Executed.Equal(p.read(p.primary).Executed)
	}).WithTimeout(waitTimeout).Should(gomega.BeTrue())
}

// diverged compares, and returns what the operator concludes after a restart of the manager.
func (p *pair) diverged(r *Tracker) bool {
	p.Expect(r.compare(p.t.Context())).To(gomega.Succeed())
	p.Expect(r.saveOrigins()).To(gomega.Succeed())
	return !p.read(p.manager(p.b, r.o.StateDir)).SameHistory(p.read(p.primary))
}

func TestAReplicaFindsThatARestoredPrimaryHasReusedItsGTIDs(t *testing.T) {
	p, snapshot := newPair(t), t.TempDir()
	current, behind, attaching, healthy := p.replica(), p.replica(), p.replica(), p.replica()
	p.restartCopying(p.a.Dir, snapshot)
	p.a.Exec(t, "SET timestamp = 1700000000", "INSERT INTO app.t VALUES (1)", "CREATE TABLE app.u (id INT PRIMARY KEY, v LONGTEXT)",
		"INSERT INTO app.u VALUES (1, REPEAT('x', 200000))", "SET binlog_row_image = MINIMAL", "UPDATE app.u SET id = 2",
		"SET binlog_format = STATEMENT", "INSERT INTO app.u VALUES (3, '')", "SET binlog_format = ROW",
		"BEGIN", "DELETE FROM app.u", "SET timestamp = 1700000009", "INSERT INTO app.t VALUES (2)", "COMMIT", "SET timestamp = DEFAULT")
	p.catchUp()

	t.Log("a restart is no divergence, and a replica logs the same times")
	all := format.LineNumbers(p.read(p.primary).Executed)
	times := func(i *instance) map[string]int64 {
		found, err := Logs(i.Layout.Binlog).fingerprints(t.Context(), all)
		p.Expect(err).NotTo(gomega.HaveOccurred())
		at := map[string]int64{}
		for _, f := range found {
			at[f.GTID.String()] = f.At.UnixMicro()
		}
		return at
	}
	p.Expect(times(p.b)).To(gomega.And(gomega.HaveLen(8), gomega.Equal(times(p.a))))
	p.Expect(healthy.BeforeAttach(t.Context(), p.read(p.primary).ServerUUID)).To(gomega.Succeed())
	p.Expect(p.diverged(current)).To(gomega.BeFalse())
	p.Expect(p.read(current).Origins.Epochs).To(gomega.HaveLen(2))

	p.restartCopying(snapshot, p.a.Dir)
	for n := range 10 {
		p.a.Exec(t, fmt.Sprintf("INSERT INTO app.t VALUES (%d)", 100+n))
	}
	for range 2 {
		p.Expect(attaching.BeforeAttach(t.Context(), p.read(p.primary).ServerUUID)).To(gomega.MatchError(ErrOtherHistory))
	}
	p.catchUp()
	p.Expect(p.b.rows(t)).To(gomega.BeNumerically("<", p.a.rows(t)), "the server skips reused GTIDs without an error")
	p.Expect(p.diverged(behind)).To(gomega.BeTrue(), "the logs show it without origins")
	p.purged = true
	p.Expect(p.diverged(current)).To(gomega.BeTrue(), "the origins show it without logs")

	t.Log("a clone keeps the history in which it began")
	clone, reset := p.replica(), "RESET MASTER"
	if mysqltest.IsMySQL(t) {
		reset = "RESET BINARY LOGS AND GTIDS"
	}
	p.restartCopying(p.a.Dir, snapshot) // MariaDB refuses a reset while a replica reads the log.
	p.a.Exec(t, reset)
	p.read(clone)
	clone.adopt(t.Context())
	p.Expect(p.diverged(clone)).To(gomega.BeTrue())
}

func TestAReplicaFindsALocalWriteUnderTheGTIDOfASkippedTransaction(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "truncated binary logs")
	p := newPair(t)
	p.a.commit(t, 2*sampleSize)
	p.catchUp()
	truncated := p.replica()
	p.Expect(p.b.SQL.StopReplica(t.Context())).To(gomega.Succeed())
	p.Expect(truncated.BeforeFollow(t.Context())).To(gomega.Succeed())
	p.a.commit(t, 1)
	p.Expect(p.b.Control(t).ExecContext(t.Context(), "SET GLOBAL read_only = OFF")).Error().NotTo(gomega.HaveOccurred())
	p.b.Exec(t, fmt.Sprintf("SET server_id = %d, timestamp = 1700000000", p.a.Port), "INSERT INTO app.t VALUES (1000)",
		"SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos")
	p.openWrites()
	forked := p.replica()
	p.Expect(forked.BeforeFollow(t.Context())).To(gomega.Succeed())
	p.a.commit(t, 1)
	p.catchUp()
	p.Expect(p.diverged(truncated)).To(gomega.BeTrue(), "the write is after the position where the replica resumed")
	p.Expect(p.diverged(forked)).To(gomega.BeTrue(), "the write is before that position")
}
