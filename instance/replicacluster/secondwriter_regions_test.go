package replicacluster_test

import (
	"cmp"
	"path/filepath"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/util/intstr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// region is a writable Cluster whose source is at a port of this host.
func region(name, other string, port int) *api.Cluster {
	c := &api.Cluster{}
	c.Name, c.UID, c.Status.CurrentPrimary = name, "uid", name+"-1"
	c.Spec.Replica = &api.ReplicaConfiguration{Source: other, Enabled: new(false)}
	c.Spec.ExternalClusters = []api.ExternalCluster{{Name: other, ConnectionParameters: &api.ConnectionParameters{
		Host: "127.0.0.1", Port: new(intstr.FromInt(port)), User: "regions", SSLMode: api.SSLRequired,
	}}}
	return c
}

func TestTheRecordOutlastsTheStatusButNoDemotion(t *testing.T) {
	for name, tc := range map[string]struct {
		status api.ReplicaStatus
		source *protocol.SourceState
		kept   bool
	}{
		"a lost status":      {status: api.ReplicaStatus{State: api.ReplicaPromoting}, kept: true},
		"a demotion":         {status: api.ReplicaStatus{State: api.ReplicaDemoting}},
		"a missed demotion":  {status: api.ReplicaStatus{State: api.ReplicaPromoting, FinalGTIDSet: "0-1-1"}},
		"a writable Cluster": {status: api.ReplicaStatus{State: api.ReplicaPromoting}, source: &protocol.SourceState{Managed: true}},
	} {
		g, c, path := NewWithT(t), region("east", "west", 1), filepath.Join(t.TempDir(), "writer.json")
		restart := func(source *protocol.SourceState) protocol.Writer {
			r := &replicacluster.WriterRecord{Path: path}
			g.Expect(r.Update(c, source)).To(Succeed())
			return r.Current()
		}
		g.Expect(restart(nil).Source).To(Equal("west"))
		c.Status.Replica = &tc.status
		restart(tc.source)
		c.Status = api.ClusterStatus{}
		g.Expect(restart(nil).Source != "").To(Equal(tc.kept), name)
	}
}

// One server stands for both regions. The handover lock makes it an instance of a Cluster.
func TestTwoRegions(t *testing.T) {
	mysqltest.Extended(t)
	g, s := NewWithT(t), mysqltest.Start(t, "region", mysqltest.Options{})
	g.Expect(s.SQL.OpenWrites(t.Context())).To(Succeed())
	s.Exec(t, "CREATE USER regions IDENTIFIED BY 'first'", "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO regions")
	if !mysqltest.IsMySQL(t) {
		s.Exec(t, "GRANT SLAVE MONITOR ON *.* TO regions")
	}
	holder, err := s.Control(t).Conn(t.Context())
	g.Expect(err).NotTo(HaveOccurred())
	defer holder.Close()
	execute(t, holder, "DO GET_LOCK('"+protocol.HandoverLock+"', 0), GET_LOCK('"+protocol.SuccessorLock("west")+"', 0)")
	a := protocol.SourceAccess{Version: "1", Name: "east", Host: "127.0.0.1", Port: s.Port, User: "regions", Password: "first", SSLMode: api.SSLRequired}
	t.Run("a returning region learns that it was replaced", func(t *testing.T) { returningRegion(t, s, a) })
	execute(t, holder, "SET GLOBAL read_only = ON")
	t.Run("only one standby of a name takes over", func(t *testing.T) { twinStandbys(t, s, a) })
	t.Run("a handover survives a new password", func(t *testing.T) { newPassword(t, s, a) })
	t.Run("the Cluster finds prepared transactions that a plain source hides", func(t *testing.T) {
		mysqltest.OnlyMySQL(t, "XA_RECOVER_ADMIN")
		g, read := NewWithT(t), standby(t, s, storeWith(t, t.TempDir(), a), "one", &replicacluster.Claim{})
		execute(t, holder, "DO RELEASE_ALL_LOCKS()", "CREATE DATABASE IF NOT EXISTS app", "CREATE TABLE app.t (id SERIAL PRIMARY KEY)",
			"XA START 'x'", insert, "XA END 'x'", "XA PREPARE 'x'", "SET GLOBAL super_read_only = ON")
		g.Expect(read()).To(BeEquivalentTo(api.ReasonSourceWritable))
		execute(t, holder, "SET GLOBAL super_read_only = OFF", "XA COMMIT 'x'", "SET GLOBAL super_read_only = ON")
		g.Expect(read()).To(BeEmpty())
	})
}

func returningRegion(t *testing.T, s *mysqltest.Server, a protocol.SourceAccess) {
	g, east, west := NewWithT(t), region("east", "west", s.Port), region("west", "east", s.Port)
	m, err := s.SQL.Read(t.Context())
	g.Expect(err).NotTo(HaveOccurred())
	look := func(c *api.Cluster) *protocol.Writer {
		w := &replicacluster.SecondWriterWatcher{
			Server: s.SQL, Cluster: func() *api.Cluster { return c }, Report: func() protocol.Report { return protocol.Report{MySQL: m} },
			Access: func() (protocol.SourceAccess, bool) { return a, c == east }, Clock: clock.Boot{},
			Record: &replicacluster.WriterRecord{Path: filepath.Join(t.TempDir(), "writer.json")}, Claim: &replicacluster.Claim{},
		}
		t.Cleanup(func() { _ = w.Run(t.Context()) })
		g.Expect(w.Step(t.Context())).To(Succeed())
		return w.Current()
	}
	g.Expect(look(east)).To(And(HaveField("Conflict.Reason", BeEquivalentTo(api.ReasonSourceWritable)), HaveField("Superseded", false)))
	west.Status.Replica = &api.ReplicaStatus{State: api.ReplicaPromoted, Source: "east", Forced: true}
	look(west)
	g.Expect(look(east).Superseded).To(BeTrue())
	east.Status.Replica = &api.ReplicaStatus{State: api.ReplicaPromoted, Source: "west", Forced: true, PromotedGTIDSet: m.Executed.String()}
	g.Expect(look(east).Superseded).To(BeFalse(), "east was forced later")
	a.Password = "wrong"
	g.Expect(look(east).Conflict).To(BeZero())
}

// standby returns the read of a Cluster west that is being promoted.
func standby(t *testing.T, s *mysqltest.Server, store *replicacluster.AccessStore, uid string, claim *replicacluster.Claim) func() protocol.SourceReason {
	c := replicacluster.NewConnection(replicacluster.ConnectionOptions{
		Server: s.SQL, Access: store, Passwords: store, Claim: claim, Clock: clock.Boot{}, Self: func() string { return "west" },
		Promotion: func() replicacluster.Promotion { return replicacluster.Promotion{ClusterUID: uid, Attempt: "p"} },
	})
	t.Cleanup(func() { _ = c.Close(); claim.Release() })
	return func() protocol.SourceReason {
		state, problem := c.Read(t.Context())
		return cmp.Or(problem, state.Obstacle, &protocol.SourceProblem{}).Reason
	}
}

func storeWith(t *testing.T, dir string, a protocol.SourceAccess) *replicacluster.AccessStore {
	store := replicacluster.NewAccessStore(replicacluster.AccessOptions{Dir: dir, Cluster: func() *api.Cluster { return region("west", "east", a.Port) }, Changed: func() {}})
	NewWithT(t).Expect(store.SetSourceAccess(a)).To(Succeed())
	return store
}

func twinStandbys(t *testing.T, s *mysqltest.Server, a protocol.SourceAccess) {
	g, store, claim := NewWithT(t), storeWith(t, t.TempDir(), a), &replicacluster.Claim{}
	g.Expect(standby(t, s, store, "one", claim)()).To(BeEmpty())
	g.Expect(standby(t, s, store, "one", &replicacluster.Claim{})()).To(BeEmpty(), "the next primary of the same Cluster")
	twin := standby(t, s, store, "two", &replicacluster.Claim{})
	g.Expect(twin()).To(BeEquivalentTo(api.ReasonSourceNotDemoted))
	claim.Release()
	g.Expect(twin()).To(BeEquivalentTo(api.ReasonSourceNotDemoted))
}

func newPassword(t *testing.T, s *mysqltest.Server, a protocol.SourceAccess) {
	g, dir := NewWithT(t), t.TempDir()
	storeWith(t, dir, a)
	a.Version, a.Password = "2", "second"
	storeWith(t, dir, a)
	store := storeWith(t, dir, a)
	read := standby(t, s, store, "one", &replicacluster.Claim{})
	g.Eventually(read, time.Minute).Should(BeEmpty())
	g.Expect(store.Version()).To(Equal(a.Version), "the reported version")
	g.Expect(s.SQL.OpenWrites(t.Context())).To(Succeed())
	read()
	current, _ := store.Current()
	g.Expect(current).To(Equal(a), "a writable source can apply the new password")
}
