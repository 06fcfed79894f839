package manager

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// awaitTimeZones waits for the last zone in the alphabet, then checks conversions.
func (m *member) awaitTimeZones() {
	m.c.t.Helper()
	g := NewWithT(m.c.t)
	g.Eventually(m.column, time.Minute, 100*time.Millisecond).WithArguments("SELECT Name FROM mysql.time_zone_name WHERE Name = 'WET'").Should(HaveLen(1))
	for arguments, want := range map[string]string{
		"'2030-03-31 00:59:59', 'UTC', 'Europe/Berlin'":          "2030-03-31 01:59:59",
		"'2030-03-31 01:00:00', 'UTC', 'Europe/Berlin'":          "2030-03-31 03:00:00",
		"'1970-01-02 12:00:00', 'America/New_York', 'UTC'":       "1970-01-02 17:00:00",
		"'2026-01-15 12:00:00', 'Europe/Dublin', 'Asia/Kolkata'": "2026-01-15 17:30:00",
	} {
		g.Expect(m.column("SELECT CONVERT_TZ("+arguments+")")).To(ConsistOf(want), "%s: %s", m.Instance, arguments)
	}
}

func (c *cluster) addReplica() *member {
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	replica := c.start(2)
	replica.await("following", 2*time.Minute, following("c-1"))
	return replica
}

func TestANewClusterHasItsNamedTimeZoneFromTheFirstStatement(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	c.api.Change(func(o *api.Cluster) {
		setParameter(o, "default_time_zone", "Europe/Berlin")
		if mysqltest.IsMySQL(t) {
			o.Spec.MySQL.Components = []string{"component_log_sink_json"} // They share the init file.
		}
		o.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{PostInitSQL: []string{
			"CREATE TABLE app.t (at DATETIME PRIMARY KEY); INSERT INTO app.t VALUES (FROM_UNIXTIME(86400))",
		}}}
	})
	primary := c.bootstrap()
	for _, m := range []*member{primary, c.addReplica()} {
		g.Expect(m.variable("time_zone")).To(Equal("Europe/Berlin"), m.Instance)
		g.Expect(m.column("SELECT at FROM app.t")).To(ConsistOf("1970-01-02 01:00:00"))
		g.Expect(m.readSettings()).To(And(
			HaveField("Deviations", BeEmpty()), HaveField("Components", HaveLen(len(m.watcher.Cluster().Spec.MySQL.Components)))))
		m.awaitTimeZones()
	}
}

func TestANewClusterConvertsTimeZonesByDefault(t *testing.T) {
	t.Parallel()
	primary := newCluster(t, false).bootstrap()
	NewWithT(t).Expect(primary.column("SELECT CONVERT_TZ('2026-07-01 12:00:00', 'UTC', 'Europe/Berlin')")).To(ConsistOf("2026-07-01 14:00:00"))
}

func TestTheDefaultAddsTimeZonesOnceAndKeepsTheUsers(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	c.api.Change(func(o *api.Cluster) { o.Spec.MySQL.LoadTimeZones = new(false) })
	primary := c.bootstrap()
	replica := c.addReplica()
	pid := primary.supervisor.State().Pid
	primary.asRoot("INSERT INTO mysql.time_zone VALUES (1, 'N')")
	primary.asRoot("INSERT INTO mysql.time_zone_transition_type VALUES (1, 0, 60, 0, 'OWN')")
	primary.asRoot("INSERT INTO mysql.time_zone_name VALUES ('Africa/Lome', 1)")

	c.api.Change(func(o *api.Cluster) { o.Spec.MySQL.LoadTimeZones = nil })
	for _, m := range []*member{primary, replica} {
		m.awaitTimeZones()
		g.Expect(m.column("SELECT CONVERT_TZ('2026-07-01 12:00:00', '+00:00', 'Africa/Lome')")).To(ConsistOf("2026-07-01 12:01:00"), m.Instance)
	}
	g.Expect(primary.supervisor.State().Pid).To(Equal(pid))

	// The output of mysql_tzinfo_to_sql begins like this.
	primary.asRoot("TRUNCATE mysql.time_zone_name")
	g.Consistently(primary.column, 5*time.Second, 200*time.Millisecond).WithArguments("SELECT Name FROM mysql.time_zone_name").Should(BeEmpty())
}

func TestTimeZonesAreLoadedIntoARunningCluster(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	c.api.Change(func(o *api.Cluster) {
		o.Spec.PrimaryUpdateStrategy, o.Spec.MySQL.LoadTimeZones = api.UpdateUnsupervised, new(false)
	})
	primary := c.bootstrap()
	replica := c.addReplica()
	pids := []int{primary.supervisor.State().Pid, replica.supervisor.State().Pid}
	g.Expect(primary.column("SELECT Name FROM mysql.time_zone_name")).To(BeEmpty())

	// The parameter waits for the tables instead of asking for a restart.
	primary.reloaded(protocol.ReloadApplied, func(o *api.Cluster) { setParameter(o, "default_time_zone", "Asia/Tokyo") })
	for i, m := range []*member{primary, replica} {
		g.Eventually(m.variable, time.Minute, 100*time.Millisecond).WithArguments("time_zone").Should(Equal("Asia/Tokyo"))
		m.awaitTimeZones()
		g.Expect(m.supervisor.State().Pid).To(Equal(pids[i]))
	}
	primary.reloaded(protocol.ReloadApplied, func(o *api.Cluster) { setParameter(o, "default_time_zone", "SYSTEM") })
	g.Expect(primary.variable("time_zone")).To(Equal("SYSTEM"))

	// Emptying the names is how the manual updates the rules.
	primary.asRoot("TRUNCATE mysql.time_zone_name")
	c.api.Change(func(o *api.Cluster) { o.Spec.MySQL.LoadTimeZones = new(true) })
	primary.awaitTimeZones()

	// A server that starts before it has its zone reports that, and applies the zone when it arrives.
	c.api.Change(func(o *api.Cluster) { o.Spec.MySQL.LoadTimeZones = new(false) })
	g.Eventually(primary.configuration.TimeZoneIntent).Should(HaveField("Load", BeFalse()))
	primary.asRoot("TRUNCATE mysql.time_zone_name")
	executed := primary.commit()
	replica.await("caught up", time.Minute, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Executed.Contains(executed) })
	primary.stop()
	c.api.Change(func(o *api.Cluster) { setParameter(o, "default_time_zone", "Europe/Paris") })
	replica = replica.inNewPod(2)
	r := replica.await("reporting the missing zone", time.Minute, func(r protocol.Report) bool {
		return r.Settings != nil && len(r.Settings.Deviations) > 0
	})
	g.Expect(r.Settings.Deviations).To(ConsistOf(HaveField("Kind", protocol.DeviationTimeZonesMissing)))
	c.start(1)
	g.Eventually(replica.variable, 2*time.Minute, 100*time.Millisecond).WithArguments("time_zone").Should(Equal("Europe/Paris"))
	replica.await("without deviations", time.Minute, func(r protocol.Report) bool {
		return r.Settings != nil && len(r.Settings.Deviations) == 0 && following("c-1")(r) && r.MySQL.Strays(gtid.Timeline{}).IsEmpty()
	})
}
