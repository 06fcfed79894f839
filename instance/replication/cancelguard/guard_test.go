package cancelguard

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/liveness"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// fixture is the Guard of the primary c-1, whose server is simulated.
type fixture struct {
	*Guard
	*WithT
	t        *testing.T
	cluster  api.Cluster
	counters mysql.AckCounters
	running  bool
	limited  bool
	// disconnects has, for each disconnection of the clients, whether logins were limited.
	disconnects []bool
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{WithT: NewWithT(t), t: t, running: true, counters: mysql.AckCounters{Active: true, Replicas: 1}}
	f.cluster.Status.CurrentPrimary = "c-1"
	dialect, err := flavor.DialectOf(flavor.MariaDB)
	f.Expect(err).NotTo(HaveOccurred())
	unused := mysql.Open(mysql.Options{Dialect: dialect})
	t.Cleanup(unused.Close)
	f.Guard = New(Options{
		Server: unused, Running: func() bool { return f.running }, StateDir: t.TempDir(), Changed: func() {}, Log: logr.Discard(),
		Contact: liveness.ProbeOptions{Instance: "c-1", Cluster: func() *api.Cluster { return &f.cluster }},
	})
	f.server.counters = func(context.Context) (mysql.AckCounters, error) { return f.counters, nil }
	f.server.streamPorts = func(context.Context) ([]uint16, error) { return nil, nil }
	f.server.position = func(context.Context) (string, error) { return "0-1-7", nil }
	f.server.limitLogins = func(_ context.Context, limit bool) error { f.limited = limit; return nil }
	f.server.disconnect = func(context.Context) error { f.disconnects = append(f.disconnects, f.limited); return nil }
	return f
}

func (f *fixture) read(times int) {
	f.t.Helper()
	for range times {
		f.Expect(f.check(f.t.Context())).To(Succeed())
	}
}

func TestNoManagerInheritsALimitOrLeavesOneBehind(t *testing.T) {
	f := newFixture(t)
	f.limited = true
	f.read(1)
	f.Expect(f.limited).To(BeFalse(), "a limit of the previous manager")

	f.counters.Waiting = 1
	f.read(5)
	f.Expect(f.limited).To(BeTrue())
	f.Expect(f.Freeze()).Error().To(HaveOccurred())

	f.counters.Acknowledged++
	f.read(1)
	f.Expect(f.limited).To(BeFalse(), "after an acknowledgement")
	f.Expect(f.Freeze()).NotTo(BeNil())
}

func TestALapseIsReportedUnlessTheNextCommitEndsIt(t *testing.T) {
	for name, tc := range map[string]struct {
		then     func(*fixture)
		reported bool
	}{
		"nothing yet":              {func(*fixture) {}, false},
		"a commit is acknowledged": {func(f *fixture) { f.counters.Acknowledged++; f.read(reportAfter) }, false},
		"none is acknowledged":     {func(f *fixture) { f.read(reportAfter) }, true},
		"the replica disconnects":  {func(f *fixture) { f.counters.Replicas = 0; f.read(1) }, true},
		"the server crashes":       {func(f *fixture) { f.running = false }, true},
	} {
		f := newFixture(t)
		f.counters.Unacknowledged++
		f.read(1)
		f.Expect(f.uncovered).To(Receive(), "a request for an acknowledgement")
		tc.then(f)
		f.Expect(f.Lapse() != nil).To(Equal(tc.reported), name)
	}
}

func TestCancelsFromBeforeAnExecAreNoLapse(t *testing.T) {
	f := newFixture(t)
	f.counters.Unacknowledged = 3
	f.Resume()
	f.read(1)
	f.Expect(f.Lapsed()).To(BeFalse())
}

func TestAFormerPrimaryKeepsItsLapseUntilItReplicates(t *testing.T) {
	f := newFixture(t)
	f.Expect(os.WriteFile(filepath.Join(f.o.StateDir, lapseFile), []byte("damaged"), 0o600)).To(Succeed())
	f.Load()
	f.cluster.Status.CurrentPrimary = "c-2"
	m := &protocol.MySQL{ReadOnly: true, SuperReadOnly: true, Replication: &protocol.Replication{SourceHost: "c-2.ns.svc"}}
	f.Observe(m)
	f.Expect(f.Lapse()).NotTo(BeNil())

	m.Replication.Connected = true
	f.Observe(m)
	f.Expect(f.Lapse()).To(BeNil())
	f.Expect(f.store()).To(Succeed())
	f.Expect(filepath.Join(f.o.StateDir, lapseFile)).NotTo(BeAnExistingFile())
}

func TestOpenClientsAreDisconnectedOnceForEachLimit(t *testing.T) {
	f := newFixture(t)
	f.counters.Waiting = 1
	f.read(4)
	f.Expect(f.disconnects).To(BeEmpty(), "before the probe has timed out")
	f.read(10)
	f.Expect(f.disconnects).To(Equal([]bool{true}))
	f.counters.Acknowledged++
	f.read(10)
	f.Expect(f.disconnects).To(Equal([]bool{true, true}), "after an acknowledgement and another stall")
}
