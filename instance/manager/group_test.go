package manager

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/job"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// The steps share one group, because forming it takes most of the time.
func TestGroupLifecycle(t *testing.T) {
	mysqltest.OnlyMySQL(t, "Group Replication")
	mysqltest.Extended(t)
	t.Parallel()
	g := newTestGroup(t)
	for _, step := range []struct {
		name string
		run  func()
	}{
		{"forms", g.forms},
		{"applies accounts, events and parameters", g.appliesDeclarations},
		{"runs a migration that adds its primary key later", g.migratesItsSchema},
		{"is backed up while it switches over", g.switchesOver},
		{"survives a killed primary", g.survivesAKilledPrimary},
		{"rotates its passwords", g.rotatesPasswords},
		{"restarts after a complete outage", g.survivesAnOutage},
		{"is recovered without its last transactions", g.losesTransactions},
		{"is restored into a new group", g.isRestored},
	} {
		started := time.Now()
		step.run()
		t.Logf("STEP the group %s: %s", step.name, time.Since(started).Round(time.Millisecond))
	}
	for _, call := range []string{"GET lease", "WATCH lease", "PUT lease", "PATCH cluster"} {
		if n := g.api.Calls(call); n > 0 {
			t.Errorf("%d calls of %s", n, call)
		}
	}
}

func (g *testGroup) forms() {
	expect := NewWithT(g.t).Expect
	g.archiveTo()
	g.setArchiving(api.ContinuousArchiving{Enabled: new(true), TargetRPOSeconds: 1})
	g.first()
	g.primary.commit("CREATE TABLE app.ledger (id BIGINT PRIMARY KEY)")
	g.add(2)
	g.add(3)
	g.awaitWhole()
	for _, m := range g.members {
		for _, path := range []string{"/livez", "/startupz", "/readyz"} {
			code, body := m.probe(path)
			expect(code).To(Equal(http.StatusOK), "%s of %s: %s", path, m.Instance, body)
		}
		metrics := httptest.NewRecorder()
		m.monitoring.Metrics().Listener.Handler.ServeHTTP(metrics, httptest.NewRequest(http.MethodGet, "/metrics", nil))
		expect(strings.Split(metrics.Body.String(), "\n")).To(And(
			ContainElements("mysql_up 1", `cnmsql_instance_gr_member_state{state="ONLINE"} 1`),
			Not(ContainElement(MatchRegexp(`^mysql_exporter_collector_success.* 0$|^mysql_slave_status`)))))
		r := m.reporter.Report()
		expect(r.Role.Name == api.RolePrimary).To(Equal(m == g.primary))
		expect(r.Heartbeat).To(BeNil())
		expect(r.MySQL.Executed.WithoutSource(r.Group().Name).WithoutSource(g.primary.reporter.Report().MySQL.ServerUUID).String()).To(BeEmpty())
	}
}

func (g *testGroup) appliesDeclarations() {
	expect := NewWithT(g.t).Expect
	result, err := g.primary.accounts.Declared.Apply(g.t.Context(), protocol.Declaration{
		Generation: g.api.Status().CurrentPrimaryGeneration, Owner: protocol.Owner{Kind: "Database", Name: "shop"},
		Schema: &protocol.DeclaredSchema{Name: "shop"}, Accounts: []protocol.DeclaredAccount{{Name: "clerk", Password: "clerk-secret"}},
	})
	g.must(err)
	expect([]protocol.ItemResult{*result.Schema, result.Accounts[0]}).To(HaveEach(HaveField("Outcome", protocol.ItemApplied)))
	g.primary.commit("CREATE EVENT app.nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DO 1")
	other := g.secondary()
	NewWithT(g.t).Eventually(func() []string {
		return other.column("SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_NAME = 'disabled_events'")
	}, groupTimeout).ShouldNot(BeEmpty())
	NewWithT(g.t).Eventually(func() []string { return other.column("SELECT events FROM heartbeat.disabled_events") }, groupTimeout).Should(HaveLen(1))
	expect(other.column("SELECT User FROM mysql.user")).To(ContainElement("clerk"))

	g.api.Change(func(o *api.Cluster) {
		setParameter(o, "wait_timeout", "600")
		setParameter(o, "group_replication_member_expel_timeout", "1")
	})
	for _, m := range g.members {
		r := m.await("reloaded", groupTimeout, func(r protocol.Report) bool {
			return r.Server.Reload != nil && r.Server.Reload.Revision == m.watcher.Cluster().Revision() &&
				m.watcher.Cluster().Spec.MySQL.Parameters["wait_timeout"] != "" && r.Server.Reload.Outcome != protocol.ReloadPending
		})
		expect(r.Server.Reload.Outcome).To(Equal(protocol.ReloadApplied), "%+v", r.Server.Reload)
		expect(m.variable("group_replication_member_expel_timeout")).To(Equal("1"))
		m.configuration.Settings.Refresh()
		expect(m.readSettings().Deviations).To(BeEmpty())
	}
}

func (g *testGroup) switchesOver() {
	old, target := g.primary, g.secondary()
	g.whileWriting(func() {
		g.backUp("first", target, "replication-secret")
		g.transition(api.TransitionSwitchover, old.Instance, target.Instance)
		g.mirror(old)
	})
	NewWithT(g.t).Expect(g.primary.Instance).To(Equal(target.Instance))
	NewWithT(g.t).Eventually(func() []string { return target.column("SELECT STATUS FROM information_schema.EVENTS") }, groupTimeout).
		Should(ConsistOf("ENABLED"))
	g.expectLedger()
	g.awaitArchived()
}

func (g *testGroup) survivesAKilledPrimary() {
	old := g.primary
	g.whileWriting(func() {
		old.supervisor.Kill()
		old.await("out of the group", groupTimeout, func(r protocol.Report) bool { return !online(r) })
		ready, _ := old.probe("/readyz")
		alive, _ := old.probe("/livez")
		NewWithT(g.t).Expect([]int{ready, alive}).To(Equal([]int{http.StatusServiceUnavailable, http.StatusOK}))
		g.mirror(old)
	})
	g.expectLedger()
	g.awaitArchived()
}

func (g *testGroup) sendReplicationPassword(phase protocol.RotationPhase, want func(protocol.PasswordReport) bool) {
	request := g.rotationRequest(phase)
	request.Accounts = map[string]protocol.BuiltinAccount{api.BuiltinReplication: request.Accounts[api.BuiltinReplication]}
	sendPasswords(request, want, g.members["c-1"], g.members["c-2"], g.members["c-3"])
}

func (g *testGroup) rotatesPasswords() {
	g.sendReplicationPassword(protocol.PhaseAdd, hasBothPasswords)
	g.sendReplicationPassword(protocol.PhaseUse, func(p protocol.PasswordReport) bool { return p.InUse })
	g.sendReplicationPassword(protocol.PhaseDiscard, func(p protocol.PasswordReport) bool { return p.Accepted && !p.HasPrevious })
	g.sendReplicationPassword(protocol.PhaseStable, nil)
	// The others must log in to the member that rejoins.
	m := g.secondary()
	m.supervisor.Restart(time.Minute)
	m.await("out of the group", groupTimeout, func(r protocol.Report) bool { return !online(r) })
	g.awaitWhole()
}

func (g *testGroup) survivesAnOutage() {
	g.whileWriting(func() {
		for _, m := range g.members {
			m.supervisor.Kill()
		}
		for _, m := range g.members {
			m.await("restarted", groupTimeout, func(r protocol.Report) bool { return r.Group() != nil && !r.Group().Joined() })
		}
		g.restart(func(*api.GroupReplicationStatus, gtid.Set) {})
	})
	g.expectLedger()
	g.awaitArchived()
}

// losesTransactions restarts the group from a member that had left before the last, archived transactions.
func (g *testGroup) losesTransactions() {
	survivor := g.secondary()
	fence := func(names ...string) { g.api.Change(func(o *api.Cluster) { o.Status.FencedInstances = names }) }
	fence(survivor.Instance)
	survivor.await("fenced", groupTimeout, func(r protocol.Report) bool { return r.Server.State == protocol.ServerFenced })
	g.primary.commit("INSERT INTO app.ledger VALUES (-1)", "INSERT INTO app.ledger VALUES (-2)")
	g.backUp("lost", g.primary, rotatedAccounts[api.BuiltinReplication].Current)
	g.awaitArchived()
	for name, m := range g.members {
		if m != survivor {
			m.signals <- os.Interrupt // with the next signal, it does not wait for a switchover
			m.stop()
			delete(g.members, name)
		}
	}
	fence()
	g.restart(func(s *api.GroupReplicationStatus, held gtid.Set) {
		s.Admitted = []string{survivor.Instance}
		s.RecordRecovery(metav1.NewTime(time.Now().Add(time.Second)), held.String())
		// Archiving waits until the group has reused all of the lost GTIDs.
		g.must(os.Remove(filepath.Join(g.dir, "secret", protocol.ArchiveFile)))
	})
	survivor.commit("INSERT INTO app.ledger VALUES (-11)", "INSERT INTO app.ledger VALUES (-12)", "INSERT INTO app.ledger VALUES (-13)")
	g.archiveTo()
	g.awaitArchived()
}

func (g *testGroup) isRestored() {
	want := g.primary.ledger()
	NewWithT(g.t).Expect(want).NotTo(ContainElement("-1"))
	g.primary.stop()
	// The subquery fails if the backup has kept a channel of the group, and with it the replication password.
	g.runJob("verify", protocol.Job{Verify: &protocol.VerifyJob{SQL: []string{
		"SELECT (SELECT 'none' UNION SELECT Channel_name FROM mysql.slave_master_info WHERE Channel_name LIKE 'group%')",
	}}})
	restored := newTestGroup(g.t)
	restored.api.Change(func(o *api.Cluster) {
		o.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "c"}}
	})
	restored.writeJSON(filepath.Join(restored.dir, "secret"), protocol.RecoveryFile, protocol.Recovery{
		Store: g.destination().Store, Cluster: "c", Target: protocol.Target{Kind: protocol.TargetLatest}, Generation: 1 << 20,
	})
	restored.first()
	NewWithT(g.t).Expect(restored.primary.reporter.Report().Recovered.BackupID).To(Equal("first"))
	NewWithT(g.t).Expect(restored.add(2).ledger()).To(Equal(want))
}

func (g *testGroup) awaitArchived() {
	g.t.Helper()
	executed, generation := g.primary.commit(), g.api.Status().CurrentPrimaryGeneration
	r := g.primary.await("archived", groupTimeout, func(r protocol.Report) bool {
		return covering(executed)(r) && r.Archive.State.Generation == generation && r.Archive.State.Recoverable
	})
	if s := r.Archive.State; !s.Disowned.IsEmpty() || !s.Missing.IsEmpty() {
		g.t.Errorf("the archive has disowned %q and misses %q", s.Disowned, s.Missing)
	}
	g.expectRecovery(g.archiveTo(), executed)
}

func (c *cluster) writeJSON(dir, name string, value any) {
	text, err := json.Marshal(value)
	c.must(err)
	c.write(dir, name, string(text))
}

// backUp runs a backup Job.
func (g *testGroup) backUp(id string, donor *member, password string) {
	g.t.Helper()
	read := func(path ...string) string {
		text, err := os.ReadFile(filepath.Join(path...))
		g.must(err)
		return string(text)
	}
	tls := donor.Paths.Replication
	g.runJob(id, protocol.Job{Backup: &protocol.BackupJob{
		ID: id, Name: id, DonorChosenAt: time.Now(), Donor: protocol.Donor{
			Instance: donor.Instance, Host: api.InstanceHost(g.namespace(), donor.Instance), Port: donor.port(donor.Instance),
			User: api.AccountReplication, Password: password, CA: read(tls, "ca.crt"), Certificate: read(tls, "tls.crt"), Key: read(tls, "tls.key"),
		},
	}})
	g.api.Change(func(o *api.Cluster) { o.Status.Backup = &api.ClusterBackupStatus{LastSuccessful: new(metav1.Now())} })
}

func (g *testGroup) runJob(name string, j protocol.Job) {
	g.t.Helper()
	dir := filepath.Join(g.dir, name)
	j.Destination = g.destination()
	g.writeJSON(dir, "job.json", j)
	g.must(job.Run(g.t.Context(), job.Options{
		Mysqld: func(args ...string) mysqld.Command { return mysqltest.MysqldWith(g.root, args...) },
		Reaper: mysqltest.Reaper(), Address: "127.0.0.1:0", Log: mysqltest.Log(g.t, "job"),
		JobFile: filepath.Join(dir, "job.json"), ResultFile: filepath.Join(dir, "result"), ScratchDir: dir, RunDir: dir,
	}))
}
