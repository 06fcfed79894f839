package suite

import (
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// claimUID returns the UID of an instance's PVC, which changes with a re-clone.
func claimUID(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) types.UID {
	t.Helper()
	claim := &corev1.PersistentVolumeClaim{}
	must(t, e.Client.Get(t.Context(), named(key, name), claim))
	return claim.UID
}

// A replica with errant transactions is out of service and untouched until the user re-clones it. It is then a copy of
// the primary with its old name, number and server_id, and no write is missing.
func divergedReplicaIsRecloned(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	before := status(t, e, key).Status
	name, primary := replica(t, e, key), before.CurrentPrimary
	volume, primarys := claimUID(t, e, key, name), claimUID(t, e, key, primary)
	serverID := asked(t, e, key, name, "SELECT @@server_id")
	g := NewWithT(t)
	whileWriting(t, e, key, func() {
		g.Eventually(func() error {
			return expected().writeOnReplica(t.Context(), e, named(key, name), key.Name, "CREATE DATABASE IF NOT EXISTS errant")
		}, "60s", "100ms").Should(Succeed())
		must(t, e.SQL(t.Context(), named(key, name), key.Name, "USE errant"))
		g.Eventually(func() []string { return status(t, e, key).Status.DivergedInstances }, readyWithin, "200ms").Should(ConsistOf(name))
		reason := status(t, e, key).Status.PhaseReason
		g.Expect(reason).To(ContainSubstring("kubectl cnmsql reinit " + key.Name + " " + name))
		for _, service := range []string{"ro", "r"} {
			g.Eventually(func() []string { return endpoints(t, e, named(key, key.Name+"-"+service)) }, "60s", "200ms").ShouldNot(ContainElement(name), "Service %s", service)
		}

		// Requests that must be refused.
		_, err := e.Plugin(t.Context(), key.Namespace, "reinit", key.Name, primary, "--yes")
		g.Expect(err).To(MatchError(ContainSubstring("promote another instance first")))
		_, err = e.Plugin(t.Context(), key.Namespace, "reinit", key.Name, name)
		g.Expect(err).To(MatchError(ContainSubstring("--yes")))
		_, err = e.Kubectl(t.Context(), "-n", key.Namespace, "annotate", "mysql", key.Name, api.AnnotationReinit+"="+primary)
		must(t, err)
		g.Eventually(func() string { return events(t, e, key) }, "60s", "200ms").Should(ContainSubstring(api.EventReinitRefused + ": " + primary + " cannot be re-cloned: it is the primary"))
		g.Eventually(func() map[string]string { return status(t, e, key).Annotations }, "60s", "200ms").ShouldNot(HaveKey(api.AnnotationReinit))

		out := plugin(t, e, key, "reinit", key.Name, name, "--yes", "--wait")
		g.Expect(out).To(And(ContainSubstring("errant transactions, which will be lost"), ContainSubstring(name+" is ready again")))
		ready(t, e, key)
	})
	c := status(t, e, key)
	after := c.Status
	if claimUID(t, e, key, name) == volume || claimUID(t, e, key, primary) != primarys {
		t.Error("the replica's volume must be new, and the primary's unchanged")
	}
	if got := asked(t, e, key, name, "SELECT @@server_id"); got != serverID {
		t.Errorf("server_id %s, before %s", got, serverID)
	}
	if err := e.SQL(t.Context(), named(key, name), key.Name, "USE errant"); err == nil || !strings.Contains(err.Error(), "Unknown database") {
		t.Errorf("the errant data is still there, or the query failed: %v", err)
	}
	if !slices.Equal(after.InstanceNames, before.InstanceNames) || after.LatestGeneratedNode != before.LatestGeneratedNode || after.CurrentPrimaryGeneration != before.CurrentPrimaryGeneration {
		t.Errorf("instances %v up to %d in generation %d, before %v up to %d in generation %d", after.InstanceNames, after.LatestGeneratedNode, after.CurrentPrimaryGeneration,
			before.InstanceNames, before.LatestGeneratedNode, before.CurrentPrimaryGeneration)
	}
	if len(after.Divergence) > 0 || len(after.Reinit) > 0 || c.Annotations[api.AnnotationReinit] != "" {
		t.Errorf("left: divergence %+v, reinit %+v, annotation %q", after.Divergence, after.Reinit, c.Annotations[api.AnnotationReinit])
	}
}

// Unreadable data does not repair itself. The status reports it once, and reinit refuses the primary.
func damagedReplicaIsRecloned(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	name, primary := replica(t, e, key), status(t, e, key).Status.CurrentPrimary
	volume := claimUID(t, e, key, name)
	_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "exec", name, "-c", "mysql", "--", "sh", "-c", "cd /var/lib/mysql/data && "+expected().damage)
	must(t, err)
	must(t, e.KillServer(t.Context(), named(key, name)))
	g := NewWithT(t)
	g.Eventually(func() string { return conditionMessage(status(t, e, key), api.ConditionReady) }, readyWithin, "200ms").Should(And(
		ContainSubstring(name+": the server does not start: "), ContainSubstring("ibdata1")))
	comesToRest(t, e, key, 20*time.Second)
	t.Log(conditionMessage(status(t, e, key), api.ConditionReady))
	_, err = e.Plugin(t.Context(), key.Namespace, "reinit", key.Name, primary, "--yes")
	g.Expect(err).To(MatchError(ContainSubstring("promote another instance first")))
	plugin(t, e, key, "reinit", key.Name, name, "--yes", "--wait")
	ready(t, e, key)
	if claimUID(t, e, key, name) == volume {
		t.Error("its volume is the same")
	}
}

// A replica that was down for longer than the primary keeps its binary logs is distinguished from one that merely lags,
// and its receiver is not retried.
func replicaBehindPurgeIsRecloned(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	name, primary := replica(t, e, key), status(t, e, key).Status.CurrentPrimary
	volume, restarts := claimUID(t, e, key, name), pod(t, e, key, name).Status.ContainerStatuses[0].RestartCount
	g := NewWithT(t)
	whileWriting(t, e, key, func() {
		plugin(t, e, key, "fence", "on", key.Name, name, "--wait")
		g.Eventually(func() bool { return halted(t, e, key, name) }, readyWithin, "200ms").Should(BeTrue(), "the server of %s has stopped", name)
		written := func() string { return asked(t, e, key, primary, "SELECT COUNT(*) FROM "+tableName(t)) }
		g.Eventually(written, readyWithin, "100ms").ShouldNot(Equal(written()), "the primary commits after the fence")
		needed := binaryLogs(t, e, key, primary)
		g.Eventually(func() []string {
			must(t, e.SQL(t.Context(), named(key, primary), key.Name, "FLUSH BINARY LOGS; PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY"))
			return binaryLogs(t, e, key, primary)
		}, readyWithin, "1s").ShouldNot(ContainElement(needed[len(needed)-1]), "the primary has purged what came after the fence")
		plugin(t, e, key, "fence", "off", key.Name, name)

		g.Eventually(func(g Gomega) {
			st := status(t, e, key).Status
			g.Expect(st.PhaseReason).To(And(ContainSubstring(name+" is too far behind"), ContainSubstring("kubectl cnmsql reinit "+key.Name+" "+name)))
			g.Expect(st.ReplicationBrokenInstances).To(ContainElement(name))
		}, readyWithin, "200ms").Should(Succeed())
		g.Eventually(func() string { return events(t, e, key) }, "60s", "200ms").Should(ContainSubstring(api.EventReplicationBroken + ": " + name + " is too far behind"))
		if more := pod(t, e, key, name).Status.ContainerStatuses[0].RestartCount - restarts; more > 0 {
			t.Errorf("its container was restarted %d more times", more)
		}
		plugin(t, e, key, "reinit", key.Name, name, "--yes", "--wait")
		ready(t, e, key)
	})
	if claimUID(t, e, key, name) == volume {
		t.Error("its volume is the same")
	}
}

// binaryLogs are the names of a server's binary log files, oldest first.
func binaryLogs(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) []string {
	t.Helper()
	words, err := asRoot(t, e, key, name, "SHOW BINARY LOGS")
	must(t, err)
	return slices.DeleteFunc(words, func(word string) bool { return !strings.Contains(word, ".") })
}
