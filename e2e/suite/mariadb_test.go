package suite

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// newMariaDB is a small Cluster in the namespace of the suite, whose image is in the lab.
func newMariaDB(t *testing.T, e *framework.Environment, series, name string, instances int32) *api.Cluster {
	t.Helper()
	f := framework.MariaDB(series)
	must(t, loadServer(e, f))
	return f.SmallCluster(client.ObjectKey{Namespace: namespace, Name: name}, instances)
}

// The main path. whileWriting checks the ledger on every instance, and both sides of semi-sync.
func mariadbSwitchesOverAndFailsOver(t *testing.T) {
	e, g := environment(t), NewWithT(t)
	key := createReady(t, e, newMariaDB(t, e, framework.NewestMariaDB, "maria", 3))
	g.Expect(status(t, e, key).Status.Flavor).To(Equal(api.FlavorMariaDB))
	timelineEndsWithThePrimary(t, e, key)
	whileWriting(t, e, key, func() {
		plugin(t, e, key, "promote", key.Name, replica(t, e, key), "--wait")
		must(t, e.AwaitUnharmed(t.Context(), key, readyWithin, nil))
		timelineEndsWithThePrimary(t, e, key)
		failOver(t, e, key)
	})
	g.Expect(status(t, e, key).Status).To(And(HaveField("CurrentPrimaryGeneration", int64(3)), HaveField("SemiSync.Effective", int32(1))))
}

// failOver kills the primary's server once every replica acknowledges.
func failOver(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	NewWithT(t).Eventually(func() []string { return notAcknowledging(t, e, key) }, "60s", "100ms").Should(BeEmpty(), "replicas that do not acknowledge")
	_, err := e.ForceFailover(t.Context(), key, status(t, e, key).Status.CurrentPrimary, readyWithin)
	must(t, err)
	timelineEndsWithThePrimary(t, e, key)
}

// timelineEndsWithThePrimary looks only at the newest entry, because older ones may be pruned.
func timelineEndsWithThePrimary(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	NewWithT(t).Eventually(func(g Gomega) {
		c := status(t, e, key)
		entries := c.Status.MariaDBTimeline
		g.Expect(entries).NotTo(BeEmpty())
		ordinal, _ := c.InstanceOrdinal(c.Status.CurrentPrimary)
		newest := entries[len(entries)-1]
		g.Expect(newest).To(And(HaveField("Generation", c.Status.CurrentPrimaryGeneration), HaveField("Instance", c.Status.CurrentPrimary),
			HaveField("ServerID", BeEquivalentTo(ordinal))))
		if newest.Generation > 1 {
			g.Expect(newest.Handoff).To(HavePrefix("0-"))
		}
	}, "30s", "100ms").Should(Succeed())
}

func theOldestMariaDBFailsOverAndIsUpgraded(t *testing.T) {
	e, g := environment(t), NewWithT(t)
	c := newMariaDB(t, e, framework.OldestMariaDB, "maria-old", 3)
	c.Spec.MinReadySeconds = new(int32(1))
	key := createReady(t, e, c)
	serverUpgradeSQL(t, e, key, serverUpgradeData)
	allRun := serverUpgradeCheck(t, e, key)
	whileWriting(t, e, key, func() { failOver(t, e, key) })
	allRun(t, framework.OldestMariaDB)

	t.Log("upgrading")
	newest := framework.MariaDB(framework.NewestMariaDB)
	must(t, loadServer(e, newest))
	before := status(t, e, key).Status.CurrentPrimaryGeneration
	whileWritingWithoutDivergence(t, e, key, func() {
		changeSpec(t, e, key, "/spec/imageName", newest.Image)
		serverUpgradeBlocked(t, e, key, api.ReasonBackupRequired)
		changeSpec(t, e, key, "/spec/upgrade", api.UpgradeConfiguration{BackupBeforeUpgrade: new(false)})
		rolloutReaches(t, e, key, api.RolloutComplete)
	})
	allRun(t, framework.NewestMariaDB)
	g.Expect(status(t, e, key).Status.CurrentPrimaryGeneration).To(Equal(before+1), "exactly one switchover")
	g.Expect(tryPatch(t, e, key, `{"spec":{"imageName":"`+c.Spec.ImageName+`"}}`)).To(MatchError(ContainSubstring("cannot downgrade")))
}

// By sequence numbers alone, the former primary looks like a replica that lags. Replication is asynchronous, so that
// crash recovery truncates nothing.
func aForkedMariaDBPrimaryIsDivergedAlthoughItIsBehind(t *testing.T) {
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	c := newMariaDB(t, e, framework.NewestMariaDB, "maria-fork", 2)
	framework.Asynchronous(c)
	c.Spec.Affinity.PodAntiAffinityType = "required"
	key := createReady(t, e, c)
	old, successor := status(t, e, key).Status.CurrentPrimary, replica(t, e, key)
	on := func(instance, statements string) { must(t, e.SQL(ctx, named(key, instance), key.Name, statements)) }
	insert := func(instance string, ids ...int) {
		statements := ""
		for _, id := range ids {
			statements += fmt.Sprintf("INSERT INTO app.history VALUES (%d);", id)
		}
		on(instance, statements)
	}
	rows := func(instance string) func() ([]string, error) {
		return func() ([]string, error) {
			return asRoot(t, e, key, instance, "SELECT id FROM app.history ORDER BY id")
		}
	}
	on(old, "CREATE TABLE app.history (id BIGINT PRIMARY KEY)")
	insert(old, 1)
	g.Eventually(rows(successor), "60s", "200ms").Should(ConsistOf("1"))

	var forkedAt int
	func() {
		part(t, e, key, old, successor)
		defer join(t, e, key, successor)
		insert(old, 101, 102)
		forkedAt = sequenceNumber(t, e, key, old)
		plugin(t, e, key, "fence", "on", key.Name, old, "--wait", "--yes")
		promoteDespiteLoss(t, e, key, successor)
	}()
	insert(successor, 2, 3, 4, 5)
	g.Expect(sequenceNumber(t, e, key, successor)).To(BeNumerically(">", forkedAt))
	timelineEndsWithThePrimary(t, e, key)

	plugin(t, e, key, "fence", "off", key.Name, old)
	g.Eventually(func() []string { return status(t, e, key).Status.DivergedInstances }, readyWithin, "200ms").Should(ConsistOf(old))
	g.Eventually(rows(old), "60s", "200ms").Should(ConsistOf("1", "101", "102"), "it keeps its rows and has replicated none")
	g.Expect(asRoot(t, e, key, old, "SHOW SLAVE STATUS")).To(BeEmpty(), "the timeline decides before it is given a source")
	g.Expect(endpoints(t, e, named(key, key.Name+"-r"))).NotTo(ContainElement(old))

	t.Log("it is not elected even as the only running instance")
	plugin(t, e, key, "fence", "on", key.Name, successor, "--wait", "--yes")
	g.Eventually(func() api.Phase { return status(t, e, key).Status.Phase }, readyWithin, "200ms").Should(Equal(api.PhaseBlocked))
	g.Consistently(func() string { return status(t, e, key).Status.CurrentPrimary }, "5s", "200ms").ShouldNot(Equal(old))
	plugin(t, e, key, "fence", "off", key.Name, successor)
	g.Eventually(func() []string { return endpoints(t, e, named(key, key.Name+"-rw")) }, readyWithin, "200ms").Should(ConsistOf(successor))

	plugin(t, e, key, "reinit", key.Name, old, "--yes", "--wait")
	ready(t, e, key)
	g.Eventually(rows(old), "60s", "200ms").Should(ConsistOf("1", "2", "3", "4", "5"))
	g.Expect(status(t, e, key).Status.Divergence).To(BeEmpty())
}

// sequenceNumber is that of the last transaction in a primary's binary log.
func sequenceNumber(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) int {
	t.Helper()
	position := asked(t, e, key, name, "SELECT @@GLOBAL.gtid_binlog_pos")
	n, err := strconv.Atoi(position[strings.LastIndex(position, "-")+1:])
	must(t, err)
	return n
}

// mariadbKeepsItsGuards runs its tests in turn on one Cluster of two.
func mariadbKeepsItsGuards(t *testing.T) {
	e := environment(t)
	key := createReady(t, e, newMariaDB(t, e, framework.NewestMariaDB, "maria-guards", 2))
	for _, d := range []disturbance{
		{name: "an account that bypasses read_only is reported", test: anAccountThatBypassesReadOnlyIsReported},
		{name: "a renewed certificate leaves the position unchanged", test: aRenewedCertificateLeavesThePositionUnchanged},
		{name: "a MySQL image under a neutral tag does not touch the data", test: aMySQLImageDoesNotTouchMariaDBData},
	} {
		if !t.Run(d.name, func(t *testing.T) { d.test(t, e, key) }) {
			return
		}
	}
}

func anAccountThatBypassesReadOnlyIsReported(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, ctx := NewWithT(t), t.Context()
	primary := named(key, status(t, e, key).Status.CurrentPrimary)
	degraded := func() string {
		c := meta.FindStatusCondition(status(t, e, key).Status.Conditions, api.ConditionDegraded)
		if c == nil || c.Status != metav1.ConditionTrue {
			return ""
		}
		return c.Reason + ": " + c.Message
	}
	g.Expect(e.SQL(ctx, named(key, replica(t, e, key)), key.Name, "CREATE DATABASE errant")).To(MatchError(ContainSubstring("ERROR 1290")), "root on a replica")
	const grant = "GRANT READ_ONLY ADMIN ON *.* TO night_job@localhost"
	must(t, e.SQL(ctx, primary, key.Name, "CREATE USER night_job@localhost ACCOUNT LOCK"))
	g.Expect(e.SQL(ctx, primary, key.Name, grant)).To(MatchError(ContainSubstring("Access denied")), "root cannot grant it")

	must(t, e.ControlSQL(ctx, primary, key.Name, grant+"; ALTER USER night_job@localhost IDENTIFIED BY 'correct-horse-1A!' ACCOUNT UNLOCK"))
	g.Eventually(degraded, "2m", "200ms").Should(And(HavePrefix(api.ReasonReadOnlyBypassed+": "), ContainSubstring("night_job")))
	must(t, e.SQL(ctx, primary, key.Name, "DROP USER night_job@localhost"))
	g.Eventually(degraded, "2m", "200ms").Should(BeEmpty())
	ready(t, e, key)
}

// A plain FLUSH SSL would be logged, and be an errant transaction on a replica.
func aRenewedCertificateLeavesThePositionUnchanged(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	primary, name := status(t, e, key).Status.CurrentPrimary, replica(t, e, key)
	position := func() string { return asked(t, e, key, name, "SELECT @@GLOBAL.gtid_binlog_pos") }
	must(t, e.SQL(t.Context(), named(key, primary), key.Name, "CREATE TABLE app.before_renewal (id INT PRIMARY KEY)"))
	before := asked(t, e, key, primary, "SELECT @@GLOBAL.gtid_binlog_pos")
	g.Eventually(position, "60s", "100ms").Should(Equal(before))
	certificate := func() string {
		_, number := shown(t, e, key, name)
		return number
	}
	old := certificate()
	renew(t, e, key, api.ServerTLSSecretName(name))
	g.Eventually(certificate, "5m", "1s").ShouldNot(Equal(old), "the server uses its new certificate")
	g.Expect(position()).To(Equal(before))
	whileWritingWithoutDivergence(t, e, key, func() {})
}

// The tag reveals no flavor, so admission accepts it. The restart stops at the replica.
func aMySQLImageDoesNotTouchMariaDBData(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	const neutral = "lab.local/database:stable"
	rolloutIsManual(t, e, key)
	g := NewWithT(t)
	c, name := status(t, e, key), replica(t, e, key)
	for _, instance := range c.Status.InstanceNames {
		_, err := e.Lab.Exec(t.Context(), pod(t, e, key, instance).Spec.NodeName, "ctr", "-n", "k8s.io", "images", "tag", "--force", "lab.local/"+framework.ServerImage, neutral)
		must(t, err)
	}
	g.Expect(tryPatch(t, e, key, `{"spec":{"imageName":"`+framework.ServerImage+`"}}`)).To(MatchError(ContainSubstring("spec.imageName")), "its own name is refused")
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: name}}
	volume, primaryPod := claimUID(t, e, key, name), pod(t, e, key, c.Status.CurrentPrimary).UID

	changeSpec(t, e, key, "/spec/imageName", neutral)
	plugin(t, e, key, "restart", key.Name, "--yes")
	g.Eventually(func() string { return conditionMessage(status(t, e, key), api.ConditionReady) }, readyWithin, "200ms").Should(And(
		ContainSubstring(name), ContainSubstring("spec.imageName")))
	t.Log(conditionMessage(status(t, e, key), api.ConditionReady))
	g.Expect(filesOn(t, e, claim)).To(And(ContainSubstring("/ibdata1"), Not(MatchRegexp(`auto\.cnf|mysql\.ibd|#innodb_redo|\.dblwr`))), "files of MySQL")
	g.Expect(pod(t, e, key, c.Status.CurrentPrimary).UID).To(Equal(primaryPod), "the primary is not restarted")

	changeSpec(t, e, key, "/spec/imageName", c.Spec.ImageName)
	ready(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {})
	g.Expect(claimUID(t, e, key, name)).To(Equal(volume), "the replica runs on the same data")
}
