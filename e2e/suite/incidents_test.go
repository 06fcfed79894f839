package suite

import (
	"fmt"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/labtest"
	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/view"
)

// Each incident is diagnosed from the plugin alone, and the log has what the user would see.
func TestIncidents(t *testing.T) {
	extended(featureOperations).parallel(t)
	e := environment(t)
	framework.InstallCSI(t)
	c := newCluster("incidents", 3)
	delete(c.Spec.MySQL.Parameters, "performance_schema_max_sql_text_length") // top reads an idle session's last statement
	c.Spec.Storage = growthStorage(framework.CSIStorageClass, "640Mi", "")
	key := growthCluster(t, e, c)
	explainFailure(t, e, key)
	incidentSession(t, e, key, status(t, e, key).Status.CurrentPrimary,
		"CREATE TABLE orders (id INT PRIMARY KEY, note VARCHAR(40))", "INSERT INTO orders VALUES (1, 'first')")
	for _, step := range []groupStep{
		{"a lock on a replica", incidentLock},
		{"a long transaction", incidentLongTransaction},
		{"a filling volume", incidentFillingVolume},
		{"a hung server and crashes", incidentHangAndCrashes},
		{"hibernation", incidentHibernation},
		{"an errant write", incidentErrantWrite}, // last, because it leaves the Cluster degraded
	} {
		ready(t, e, key)
		t.Run(step.name, func(t *testing.T) { step.test(t, e, key) })
	}
}

func incidentLock(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	name := replica(t, e, key)
	asked(t, e, key, name, "SELECT note FROM orders")
	reader := incidentSession(t, e, key, name, "BEGIN", "SELECT * FROM orders")
	incidentSession(t, e, key, status(t, e, key).Status.CurrentPrimary, "ALTER TABLE orders ADD paid BOOL")
	statusShows(t, e, key, name, HaveField("Lag", Not(BeNil())),
		HaveField("Lag.Cause", BeEquivalentTo("Locked")), HaveField("Lag.Blockers", ConsistOf(reader)))
	_, err := e.Kubectl(t.Context(), "cnmsql", "mysql", key.Name, name, "-n", key.Namespace, "--", "-e", fmt.Sprint("KILL ", reader))
	must(t, err)
	statusShows(t, e, key, name, HaveField("Lag", BeNil()))
}

func incidentLongTransaction(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	type report struct {
		Instances []struct {
			Sessions         []activity.Session
			SessionsRead     bool
			CommitsPerSecond *float64
		}
	}
	primary := status(t, e, key).Status.CurrentPrimary
	id := incidentSession(t, e, key, primary, "BEGIN", "UPDATE orders SET note = 'forgotten'")
	NewWithT(t).Eventually(func() []activity.Session {
		return labtest.PluginJSON[report](t, e, key, "top", key.Name, primary).Instances[0].Sessions
	}, "60s", "1s").Should(ContainElement(And(
		HaveField("ID", id), HaveField("Idle", true), HaveField("Statement", ContainSubstring("forgotten")), HaveField("Transaction", Not(BeNil())),
		HaveField("Transaction.RowsModified", int64(1)), HaveField("Transaction.Seconds", BeNumerically(">=", 3)))))
	NewWithT(t).Expect(labtest.PluginJSON[report](t, e, key, "top", key.Name).Instances).To(HaveEach(And(
		HaveField("SessionsRead", true), HaveField("CommitsPerSecond", Not(BeNil())))))
	t.Log(plugin(t, e, key, "top", key.Name))
}

func incidentFillingVolume(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	const ballast = growthDataPath + "/ballast"
	name := replica(t, e, key)
	space := growthUsage(t, e, named(key, name), growthDataPath)[0]
	defer func() {
		_, err := growthShell(t, e, named(key, name), "rm -f "+ballast)
		must(t, err)
	}()
	_, err := growthShell(t, e, named(key, name), fmt.Sprintf("dd if=/dev/zero of=%s bs=1M count=%.0f conv=fsync", ballast, 0.89*space.size-space.used))
	must(t, err)
	statusShows(t, e, key, name, HaveField("Live", Not(BeNil())),
		HaveField("Live.Volumes", ConsistOf(HaveField("Percent", BeNumerically(">=", 85)))), HaveField("Live.Problems", HaveLen(1)),
		HaveField("Live.Binlogs", Not(BeNil())), HaveField("Live.Binlogs.Bytes", BeNumerically(">", 0)))
}

func incidentHangAndCrashes(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, name := NewWithT(t), replica(t, e, key)
	crashes := func() int { return strings.Count(events(t, e, key), api.EventServerCrashed+": ") }
	before := crashes()
	must(t, e.HangServer(t.Context(), named(key, name)))
	statusShows(t, e, key, name, HaveField("Live", Not(BeNil())), HaveField("Live.Hang", protocol.HangStopped))
	// Its manager would kill it after 30 seconds.
	must(t, e.KillServer(t.Context(), named(key, name)))
	g.Eventually(crashes, "60s", "500ms").Should(Equal(before + 1))
	statusShows(t, e, key, name, HaveField("Live", Not(BeNil())), HaveField("Live.Crashes", 1))

	must(t, e.KillContainer(t.Context(), named(key, name)))
	statusShows(t, e, key, name, HaveField("Restarts", int32(1)), HaveField("Ready", HaveValue(BeTrue())))
	g.Eventually(crashes, "60s", "500ms").Should(Equal(before + 2))
	t.Log(events(t, e, key))
}

func incidentHibernation(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, before := NewWithT(t), strings.Count(events(t, e, key), api.EventServerCrashed)
	t.Log(plugin(t, e, key, "hibernate", "on", key.Name, "--yes", "--wait", "--timeout=3m"))
	g.Expect(e.Pods(t.Context(), key)).To(BeEmpty())
	t.Log(plugin(t, e, key, "hibernate", "off", key.Name, "--wait", "--timeout=3m"))
	g.Expect(status(t, e, key).Status.ReadyInstances).To(BeEquivalentTo(3))
	g.Expect(strings.Count(events(t, e, key), api.EventServerCrashed)).To(Equal(before), "a requested stop is no crash")
}

func incidentErrantWrite(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, name := NewWithT(t), replica(t, e, key)
	g.Eventually(func() error {
		return expected().writeOnReplica(t.Context(), e, named(key, name), key.Name, "INSERT IGNORE INTO app.orders (id, note) VALUES (2, 'stray')")
	}, "60s", "100ms").Should(Succeed())
	statusShows(t, e, key, name, HaveField("Trouble", ContainElement(ContainSubstring("kubectl cnmsql errant"))))
	out := plugin(t, e, key, "errant", key.Name)
	t.Log(out)
	g.Expect(out).To(And(ContainSubstring("INSERT INTO app.orders SET @1=2, @2='stray'"), Not(ContainSubstring("'first'"))))
	g.Expect(labtest.PluginJSON[view.Overview](t, e, key, "status", "-A").Clusters).To(ContainElement(And(
		HaveField("Cluster", key.Name), HaveField("Attention", Not(BeEmpty())))))
}
