package sweeps

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

// brokenPair returns the containers of a Cluster of two.
func brokenPair(t *testing.T, r *sweepRun) (primary, other framework.Container) {
	t.Helper()
	c := status(t, r.e, r.cluster)
	return groupContainer(t, r.e, r.cluster, c.Status.CurrentPrimary), groupContainer(t, r.e, r.cluster, replicasOf(c)[0])
}

func brokenJobContainer(t *testing.T, r *sweepRun, job string) framework.Container {
	t.Helper()
	pods := &corev1.PodList{}
	must(t, r.e.Client.List(t.Context(), pods, client.InNamespace(r.cluster.Namespace), client.MatchingLabels{batchv1.JobNameLabel: job}))
	NewWithT(t).Expect(pods.Items).To(HaveLen(1))
	p := pods.Items[0]
	return framework.Container{Node: p.Spec.NodeName, Namespace: p.Namespace, Pod: p.Name, Name: p.Spec.Containers[0].Name}
}

// stallCopy starts a copy from a donor, and returns once it has stalled after its first megabytes.
func stallCopy(t *testing.T, r *sweepRun, donor framework.Container, command string) (release func()) {
	t.Helper()
	must(t, r.e.Lab.Drop(t.Context(), donor, "tcp dport 8443 ct reply bytes > 5000000"))
	r.types(t, command)
	awaitDroppedPacket(t, r, donor)
	return func() { must(t, r.e.Lab.Reconnect(t.Context(), donor)) }
}

// holdReadLock keeps writes and DDL from a table on one instance.
func holdReadLock(t *testing.T, r *sweepRun, instance, table string) (release func()) {
	t.Helper()
	db, err := r.db.Open(instance)
	must(t, err)
	session, err := db.Conn(t.Context())
	must(t, err)
	release = func() { _, _ = session.Close(), db.Close() }
	t.Cleanup(release)
	_, err = session.ExecContext(t.Context(), "LOCK TABLES "+table+" READ")
	must(t, err)
	return release
}

func holdClone(t *testing.T, r *sweepRun, _ stepVictim) heldStep {
	becomesTrue(t, r.e, r.cluster, api.ConditionRecoverable) // the first backup is a copy too
	primary, _ := brokenPair(t, r)
	release := stallCopy(t, r, primary, "kubectl scale mysql demo --replicas=3")
	names := status(t, r.e, r.cluster).Status.InstanceNames
	joiner := names[len(names)-1]
	r.reports(t, joiner, "clon")
	return heldStep{worker: groupContainer(t, r.e, r.cluster, joiner), peer: primary, release: release, finishes: func() {
		r.settles(t)
		r.types(t, "kubectl cnmsql verify demo", "kubectl scale mysql demo --replicas=2")
	}}
}

func holdBackup(t *testing.T, r *sweepRun, victim stepVictim) heldStep {
	becomesTrue(t, r.e, r.cluster, api.ConditionRecoverable)
	g, name := NewWithT(t), "without-"+string(victim)
	read := func() api.BackupStatus {
		b := &api.Backup{}
		must(t, r.e.Client.Get(t.Context(), r.key(name), b))
		g.Expect(b.Status.Error).To(BeEmpty())
		return b.Status
	}
	_, donor := brokenPair(t, r)
	release := stallCopy(t, r, donor, "kubectl cnmsql backup demo --name "+name)
	g.Eventually(read, sweepWithin, "200ms").Should(HaveField("Progress", And(Not(BeNil()), HaveField("Step", protocol.StepCloning))))
	return heldStep{worker: brokenJobContainer(t, r, read().JobName), peer: donor, release: release, finishes: func() {
		g.Eventually(read, sweepWithin, "500ms").Should(HaveField("Phase", api.BackupCompleted))
	}}
}

// holdRestore stops a Restore between its load and the swap of the tables.
func holdRestore(t *testing.T, r *sweepRun, victim stepVictim) heldStep {
	becomesTrue(t, r.e, r.cluster, api.ConditionRecoverable)
	g, table := NewWithT(t), string(victim)
	r.query(t, "demo", "USE app; CREATE TABLE "+table+" (id int PRIMARY KEY) SELECT seq AS id FROM seq_1_to_1000")
	target := r.query(t, "demo", "DELETE FROM app."+table+"; SELECT @@last_gtid")[0]
	primary, _ := brokenPair(t, r)
	release := holdReadLock(t, r, primary.Pod, table)
	must(t, r.e.Client.Create(t.Context(), &api.Restore{
		ObjectMeta: metav1.ObjectMeta{Namespace: r.cluster.Namespace, Name: table},
		Spec: api.RestoreSpec{
			Cluster: corev1.LocalObjectReference{Name: "demo"}, Tables: []api.TableName{{Database: "app", Name: table}},
			RecoveryTarget: &api.RecoveryTarget{TargetBeforeGTID: target}, Replace: true,
		},
	}))
	read := func() api.RestoreStatus {
		now := &api.Restore{}
		must(t, r.e.Client.Get(t.Context(), r.key(table), now))
		g.Expect(now.Status.Error).To(BeEmpty())
		return now.Status
	}
	const swaps = "SELECT COUNT(*) FROM information_schema.processlist WHERE info LIKE '%RENAME TABLE%' AND id <> CONNECTION_ID()"
	g.Eventually(func() []string { return r.query(t, "demo", swaps) }, sweepWithin, "200ms").Should(Equal([]string{"1"}), "the swap waits for the lock")
	g.Eventually(read, sweepWithin, "500ms").Should(HaveField("Progress", And(Not(BeNil()), HaveField("Step", HavePrefix(protocol.StepWaiting)))))
	return heldStep{worker: brokenJobContainer(t, r, read().JobName), peer: primary, release: release, finishes: func() {
		g.Eventually(read, sweepWithin, "500ms").Should(HaveField("Phase", api.RestoreCompleted))
		r.types(t, "kubectl wait myrestore/"+table+" --for=condition=CleanedUp --timeout=2m")
		const leftovers = `SELECT User FROM mysql.user WHERE User LIKE 'cnmsql-restore-%'; SHOW DATABASES LIKE 'cnmsql\_restore\_%'`
		g.Expect(r.query(t, "demo", "SELECT COUNT(*) FROM app."+table+"; "+leftovers)).To(Equal([]string{"1000"}))
	}}
}

// holdRecovery delays a recovery in its replay, at a statement that is slow only there.
func holdRecovery(t *testing.T, r *sweepRun, _ stepVictim) heldStep {
	becomesTrue(t, r.e, r.cluster, api.ConditionRecoverable)
	g := NewWithT(t)
	r.query(t, "demo", "USE app; CREATE TABLE replayed (n int); SET binlog_format = STATEMENT; INSERT INTO replayed VALUES (1); "+
		"INSERT INTO replayed VALUES (2 + SLEEP(IF(@@hostname LIKE 'copy%', 15, 0))); INSERT INTO replayed VALUES (3)")
	must(t, r.e.AwaitArchived(t.Context(), r.db, sweepWithin))
	key, store := r.key("copy"), status(t, r.e, r.cluster).Spec.Backup.Store
	must(t, r.e.Client.Create(t.Context(), r.flavor.RecoveredCluster(key, "demo", store, api.RecoveryTarget{})))
	must(t, framework.Await(t.Context(), "the replay", sweepWithin, func(context.Context) (bool, string, error) {
		reason := status(t, r.e, key).Status.PhaseReason
		return strings.Contains(reason, protocol.StepReplaying), reason, nil
	}))
	return heldStep{
		worker:  groupContainer(t, r.e, key, "copy-1"),
		release: func() { g.Expect(status(t, r.e, key).Status.CurrentPrimary).To(BeEmpty(), "the kill came too late") },
		finishes: func() {
			ready(t, r.e, key)
			g.Expect(r.query(t, "copy", "SELECT n FROM app.replayed ORDER BY n")).To(Equal([]string{"1", "2", "3"}))
			must(t, discard(t.Context(), r.e, key))
		},
	}
}

// holdRotation stops a rotation when the primary has new passwords that the replica has not applied.
func holdRotation(t *testing.T, r *sweepRun, _ stepVictim) heldStep {
	accounts := []string{api.BuiltinRoot, api.BuiltinControl, api.BuiltinReplication}
	awaitRotation(t, r.e, r.cluster, api.RotationApplied, accounts...)
	primary, other := brokenPair(t, r)
	release := holdReadLock(t, r, other.Pod, "ledger")
	must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now(), judgeWithin))
	for _, account := range accounts {
		password, _ := newPassword()
		writePassword(t, r.e, r.cluster, account, password)
	}
	must(t, r.await(t, "the rotation to wait for "+other.Pod, sweepWithin, func(c *api.Cluster) bool {
		return slices.ContainsFunc(c.Status.Passwords, func(b api.BuiltinPassword) bool {
			return (b.State == api.RotationChanging || b.State == api.RotationRetiring) && strings.Contains(b.Message, other.Pod)
		})
	}))
	t.Logf("%+v", status(t, r.e, r.cluster).Status.Passwords)
	return heldStep{worker: primary, peer: other, release: release, finishes: func() {
		awaitRotation(t, r.e, r.cluster, api.RotationApplied, accounts...)
		r.settles(t)
		r.types(t, "kubectl cnmsql mysql demo "+primary.Pod+" -- -e 'DO 1'", "kubectl cnmsql mysql demo "+other.Pod+" -- -e 'DO 1'")
	}}
}

// holdRollout stops a rollout when the replica has the change and the primary does not.
func holdRollout(t *testing.T, r *sweepRun, victim stepVictim) heldStep {
	patch(fmt.Sprintf(`{"spec":{"minReadySeconds":600,"env":[{"name":"KILLED","value":%q}]}}`, victim))(t, r.e, r.cluster)
	must(t, r.await(t, "the replica to be updated", sweepWithin, func(c *api.Cluster) bool {
		return c.Status.Rollout != nil && c.Status.Rollout.Step != nil && c.Status.Rollout.Step.ReadySince != nil
	}))
	primary, updated := brokenPair(t, r)
	return heldStep{worker: updated, peer: primary, finishes: func() { r.settles(t) }, release: func() {
		if victim == workerDies {
			// The change may have caused the crash, so the user decides.
			t.Log(rolloutReaches(t, r.e, r.cluster, api.RolloutHalted).Message)
			r.types(t, "kubectl cnmsql rollout retry demo")
		}
		patch(`{"spec":{"minReadySeconds":1}}`)(t, r.e, r.cluster)
	}}
}
