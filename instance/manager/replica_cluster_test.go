package manager

import (
	"cmp"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	replicaWait    = time.Minute
	sourcePassword = "follow-secret"
)

// write commits a transaction as a client, and returns the executed set afterwards.
func (m *member) write() gtid.Set {
	m.c.t.Helper()
	m.asRoot("INSERT INTO ledger.t VALUES ()")
	state, err := m.server.Read(m.c.t.Context())
	m.c.must(err)
	return state.Executed
}

// writeUntilRefused commits transactions until the server refuses one. The channel then gets the number that succeeded.
func (m *member) writeUntilRefused() <-chan int {
	db, done := m.rootDB(), make(chan int, 1)
	go func() {
		defer db.Close()
		for n := 0; ; n++ {
			if _, err := db.ExecContext(m.c.t.Context(), "INSERT INTO ledger.t VALUES ()"); err != nil {
				done <- n
				return
			}
		}
	}()
	m.awaitExecuted(m.write())
	return done
}

func (m *member) rows() (n int) {
	m.c.t.Helper()
	db := m.rootDB()
	defer db.Close()
	m.c.must(db.QueryRowContext(m.c.t.Context(), "SELECT COUNT(*) FROM ledger.t").Scan(&n))
	return n
}

// copyVolume gives c's first instance the data of the stopped first instance of another Cluster.
func (c *cluster) copyVolume(from *cluster) {
	c.t.Helper()
	target := filepath.Join(c.dir, "c-1", "data")
	c.must(os.CopyFS(target, os.DirFS(filepath.Join(from.dir, "c-1", "data"))))
	c.must(filepath.WalkDir(target, func(path string, _ fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case filepath.Base(path) == "auto.cnf":
			return os.Remove(path)
		case filepath.Ext(path) != ".index":
			return nil
		}
		text, err := os.ReadFile(path)
		c.write(filepath.Dir(path), filepath.Base(path), strings.ReplaceAll(string(text), from.dir, c.dir))
		return err
	}))
}

// useSource names an instance of another Cluster as the source, and sends the access to the members.
func (c *cluster) useSource(source *member, members ...*member) {
	c.t.Helper()
	host := api.InstanceHost(source.Namespace, source.Instance)
	c.api.Change(func(o *api.Cluster) {
		o.Spec.Replica = &api.ReplicaConfiguration{Source: "other", Self: "other"}
		o.Spec.ExternalClusters = []api.ExternalCluster{{Name: "other", ConnectionParameters: &api.ConnectionParameters{Host: host, User: "follow"}}}
	})
	for _, m := range members {
		c.must(m.replicaCluster.SourceAccess.SetSourceAccess(protocol.SourceAccess{
			Version: protocol.SourceAccessVersion(host), Name: "other", Host: host, Port: api.PortMySQL,
			User: "follow", Password: sourcePassword, SSLMode: api.SSLVerifyIdentity, CA: string(source.c.authority.Certificate),
		}))
		m.await("aware of its source", replicaWait, func(protocol.Report) bool {
			_, known := m.replicaCluster.SourceAccess.Current()
			return known
		})
	}
}

func (c *cluster) setReplica(s api.ReplicaStatus) {
	s.Since, s.Source = new(metav1.NowMicro()), cmp.Or(s.Source, "other")
	c.api.Change(func(o *api.Cluster) {
		if s.State == api.ReplicaPromoted {
			s.PromotedGeneration = o.Status.CurrentPrimaryGeneration
		}
		o.Status.Replica = &s
	})
}

func (m *member) awaitExecuted(set gtid.Set) {
	m.c.t.Helper()
	m.await("at "+set.String(), replicaWait, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Executed.Contains(set) })
}

func streaming(r protocol.Report) bool { return r.Following != nil && r.Following.Streaming }

func (m *member) awaitCompleted(attempt api.ReplicaAttempt) string {
	m.c.t.Helper()
	return m.await("done with "+string(attempt), replicaWait, func(r protocol.Report) bool {
		return r.Following != nil && r.Following.Completed == attempt
	}).MySQL.Executed.String()
}

// cutOver promotes one Cluster and then demotes the other, as the operators of both would.
func cutOver(from, to *member) {
	t := to.c.t
	t.Helper()
	promotion, demotion := api.ReplicaAttempt(uuid.NewString()), api.ReplicaAttempt(uuid.NewString())
	to.c.setReplica(api.ReplicaStatus{State: api.ReplicaPromoting, Attempt: promotion, FinalGTIDSet: to.c.api.Status().Replica.FinalGTIDSet})
	to.awaitProblem(api.ReasonSourceWritable)
	before := from.rows()
	written := from.writeUntilRefused()
	began := time.Now()
	from.c.setReplica(api.ReplicaStatus{State: api.ReplicaDemoting, Attempt: demotion})
	from.c.setReplica(api.ReplicaStatus{State: api.ReplicaFollowing, Handover: true, FinalGTIDSet: from.awaitCompleted(demotion)})
	to.c.setReplica(api.ReplicaStatus{State: api.ReplicaPromoted, PromotedGTIDSet: to.awaitCompleted(promotion)})
	to.await("writable", replicaWait, writable)
	last := to.write()
	t.Logf("cutover: first commit after %s", time.Since(began).Round(time.Millisecond))
	if got, want := to.rows(), before+<-written+2; got < want || writable(from.reporter.Report()) {
		t.Fatalf("%d rows of %d; the other Cluster is %+v", got, want, from.reporter.Report().Role)
	}
	from.awaitExecuted(last)
}

// awaitProblem waits for a ready primary that reports a problem with its source.
func (m *member) awaitProblem(reason protocol.SourceReason) protocol.Report {
	m.c.t.Helper()
	began := time.Now()
	r := m.await("reporting "+string(reason), replicaWait, func(r protocol.Report) bool {
		return r.Following != nil && slices.ContainsFunc(r.Following.Problems, func(p protocol.SourceProblem) bool { return p.Reason == reason })
	})
	m.c.t.Logf("after %s: %+v", time.Since(began).Round(time.Millisecond), r.Following.Problems)
	if why := control.Ready(r, m.Instance, 0, time.Now()); why != "" || r.MySQL.Writable() {
		m.c.t.Errorf("%s with %s: not ready because %q, server %+v", m.Instance, reason, why, r.MySQL)
	}
	if text, err := json.Marshal(r); err != nil || strings.Contains(string(text), sourcePassword) {
		m.c.t.Errorf("the report has the password: %s %v", text, err)
	}
	return r
}

// sourceAndFollower returns the primaries of a writable Cluster and of a replica cluster that follows it.
func sourceAndFollower(t *testing.T) (a1, b1 *member) {
	t.Helper()
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	a, b := newCluster(t, false), newCluster(t, true)
	a1 = a.bootstrap()
	monitor := "REPLICATION CLIENT"
	if !mysqltest.IsMySQL(t) {
		monitor = "SLAVE MONITOR"
	}
	a1.asRoot("CREATE USER follow IDENTIFIED BY '"+sourcePassword+"'", "GRANT REPLICATION SLAVE, "+monitor+" ON *.* TO follow",
		"CREATE DATABASE ledger", "CREATE TABLE ledger.t (id BIGINT AUTO_INCREMENT PRIMARY KEY)")
	a1.stop()
	b.copyVolume(a)
	a1 = a.start(1)

	b.api.Change(func(o *api.Cluster) {
		o.Spec.Replication.ServerIDBase, o.Status.InstanceNames = 100, []string{"c-1"}
	})
	b.setReplica(api.ReplicaStatus{State: api.ReplicaFollowing})
	b1 = b.start(1)
	b.useSource(a1, b1)
	b.transition(api.TransitionBootstrap, "", "c-1")
	a1.await("writable", replicaWait, writable)
	b1.await("streaming", replicaWait, streaming)
	b.api.Change(func(o *api.Cluster) { o.Status.PrimaryTransition, o.Status.EstablishedAt = nil, new(metav1.Now()) })
	return a1, b1
}

// addSecond starts c-2 as a replica of c-1.
func (c *cluster) addSecond() *member {
	c.t.Helper()
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	m := c.start(2)
	m.await("a replica", 2*replicaWait, following("c-1"))
	return m
}

// switchOver waits until the new primary leads and the old one follows it.
func switchOver(from, to *member) {
	c := to.c
	c.t.Helper()
	began := time.Now()
	c.transition(api.TransitionSwitchover, from.Instance, to.Instance)
	if r := to.await("the primary", replicaWait, func(r protocol.Report) bool { return r.Leads() }); r.MySQL.Writable() {
		to.write()
	}
	c.t.Logf("switchover: done after %s", time.Since(began).Round(time.Millisecond))
	from.await("a replica", replicaWait, following(to.Instance))
	c.api.Change(func(o *api.Cluster) { o.Status.PrimaryTransition = nil })
}

func (m *member) hasSourceChannel() bool {
	m.c.t.Helper()
	c, err := replicacluster.NewConnection(replicacluster.ConnectionOptions{Server: m.server, Access: m.replicaCluster.SourceAccess, Clock: clock.Boot{}}).Observe(m.c.t.Context())
	m.c.must(err)
	return c != nil
}

func TestTwoClustersSwapRoles(t *testing.T) {
	a1, b1 := sourceAndFollower(t)
	a, b := a1.c, b1.c

	// The clone of a read-only primary has its source channel, and must not keep it.
	b2 := b.addSecond()
	b.useSource(a1, b2)
	b2.await("a replica", replicaWait, acknowledging("c-1"))
	b2.awaitExecuted(a1.write())
	if b2.hasSourceChannel() {
		t.Error("the clone has the source channel")
	}
	b2.await("ready with a known lag", replicaWait, func(r protocol.Report) bool { return control.Ready(r, "c-1", time.Minute, time.Now()) == "" })
	if r := b1.reporter.Report(); control.Ready(r, "c-1", 0, time.Now()) != "" || r.MySQL.Writable() || a1.reporter.Report().MySQL.SemiSync.Clients != 0 {
		t.Errorf("the primary of the replica cluster: %+v, %+v", r.Role, r.MySQL)
	}

	switchOver(b1, b2)
	b1.awaitExecuted(a1.write())
	if b1.hasSourceChannel() {
		t.Error("the former primary has the source channel")
	}

	a.useSource(b2, a1)
	cutOver(a1, b2)
	if !b2.reporter.Report().MySQL.SemiSync.SourceEnabled {
		t.Error("the promoted primary does not wait for acknowledgements")
	}
	if mysqltest.IsMySQL(t) {
		b1.await("measuring its lag by heartbeats", replicaWait, func(r protocol.Report) bool {
			own, err := b1.server.Stamps(t.Context())
			return err == nil && !r.Heartbeat.Passive && len(own) == 2
		})
	}
	switchOver(b2, b1)
	written := b1.writeUntilRefused()
	switchOver(b1, b2)
	<-written
	cutOver(b2, a1)
	b1.awaitExecuted(a1.write())

	// A stopping primary gives up its role, and no replica is promoted here.
	b2.signals <- os.Interrupt
	b2.stop()
	if holder := b.api.Lease().Spec.HolderIdentity; holder != nil {
		t.Errorf("held by %q", *holder)
	}
}
