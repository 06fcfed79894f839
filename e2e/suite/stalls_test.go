package suite

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// No fault here is repaired before writes have resumed. make bench-failover STALLS=1 measures how long that takes.
func TestWritesResume(t *testing.T) {
	extended(featureFailover).require(t)
	e := environment(t)
	needNodes(t, e, 3)
	three, listed := newCluster("stalls", 3), newCluster("listed", 3)
	three.Spec.Affinity.PodAntiAffinityType = "required"
	listed.Spec.FailoverPolicy, listed.Spec.MinReadySeconds = &api.FailoverPolicy{NeverPromote: []string{"listed-3"}}, new(int32(1))
	partitioned := create(t, e, three)
	run := func(t *testing.T, key client.ObjectKey, steps ...groupStep) {
		explainFailure(t, e, key)
		for _, step := range steps {
			ready(t, e, key)
			if !t.Run(step.name, func(t *testing.T) { step.test(t, e, key) }) {
				return
			}
		}
	}
	t.Run("servers", func(t *testing.T) {
		t.Run("three", func(t *testing.T) {
			t.Parallel()
			run(t, partitioned, groupStep{"FLUSH STATUS on each replica", flushOnReplicasIsNoDivergence},
				groupStep{"a hung primary", hungServerOfThePrimaryIsReplacedAndLosesNothing})
		})
		t.Run("single", func(t *testing.T) {
			t.Parallel()
			run(t, create(t, e, newCluster("hung-single", 1)), groupStep{"a hang", hungSingleInstanceIsRestarted},
				groupStep{"restart during a hang", hungSingleInstanceRestartsOnRequest})
		})
		t.Run("neverPromote", func(t *testing.T) {
			t.Parallel()
			run(t, create(t, e, listed), groupStep{"a hung last acker", hungLastAckerIsRestarted},
				groupStep{"a rollout with a delayed replica", rolloutPassesADelayedReplica})
		})
	})
	t.Run("node", func(t *testing.T) {
		run(t, partitioned, groupStep{"a primary without its peers", primaryWithoutPeersIsReplaced})
	})
}

// resumesWriting requires that writes succeed after do, and that the primary has all of them. Unlike whileWriting, it
// expects nothing of the replicas.
func resumesWriting(t *testing.T, e *framework.Environment, key client.ObjectKey, do func(*framework.Writer)) {
	t.Helper()
	db, err := e.Database(t.Context(), key)
	must(t, err)
	w, err := db.StartWriter(t.Context(), tableName(t)+"_rw")
	must(t, err)
	defer w.Stop()
	begin := time.Now()
	do(w)
	// An earlier answer may be from before the fault.
	must(t, w.AwaitAcknowledged(t.Context(), time.Now().Add(time.Second), 3*time.Minute))
	t.Logf("writes stalled for at most %s", w.Ledger.Gap(begin, time.Now()))
	w.Stop()
	missing, invented, err := w.Verdict(t.Context(), db, key.Name+"-rw", time.Minute)
	must(t, err)
	if len(missing) > 0 || len(invented) > 0 {
		t.Errorf("acknowledged writes are missing: %v; never written: %v", missing, invented)
	}
}

func flushOnReplicasIsNoDivergence(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	before := status(t, e, key).Status
	whileWritingWithoutDivergence(t, e, key, func() {
		for _, name := range before.InstanceNames {
			if name != before.CurrentPrimary {
				must(t, e.SQL(t.Context(), named(key, name), key.Name, "FLUSH STATUS"))
			}
		}
		NewWithT(t).Consistently(func() []api.Divergence { return status(t, e, key).Status.Divergence }, "15s", "200ms").Should(BeEmpty())
	})
	NewWithT(t).Expect(status(t, e, key).Status.CurrentPrimaryGeneration).To(Equal(before.CurrentPrimaryGeneration))
}

func hungSingleInstanceIsRestarted(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	resumesWriting(t, e, key, func(*framework.Writer) {
		must(t, e.HangServer(t.Context(), named(key, status(t, e, key).Status.CurrentPrimary)))
	})
}

func hungSingleInstanceRestartsOnRequest(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, old := NewWithT(t), pod(t, e, key, status(t, e, key).Status.CurrentPrimary)
	resumesWriting(t, e, key, func(w *framework.Writer) {
		must(t, e.HangServer(t.Context(), named(key, old.Name)))
		g.Eventually(func() bool { return framework.Ready(status(t, e, key)) }, readyWithin, "200ms").Should(BeFalse())
		hung := time.Now()
		plugin(t, e, key, "restart", key.Name, "--yes")
		g.Eventually(func() ([]corev1.Pod, error) { return e.Pods(t.Context(), key) }, readyWithin, "200ms").ShouldNot(ContainElement(HaveField("UID", old.UID)))
		g.Expect(w.Ledger.Acked(hung)).To(BeFalse(), "the request waited until the server was healthy again")
	})
}

// listedAndAcker returns the two replicas, once only the second acknowledges.
func listedAndAcker(t *testing.T, e *framework.Environment, key client.ObjectKey) (listed, acker string) {
	t.Helper()
	listed = status(t, e, key).Spec.FailoverPolicy.NeverPromote[0]
	NewWithT(t).Eventually(func() bool { return status(t, e, key).Status.Excluded(listed) }, readyWithin, "200ms").Should(BeTrue())
	return listed, replica(t, e, key) // the listed one has the highest number
}

func hungLastAckerIsRestarted(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	_, acker := listedAndAcker(t, e, key)
	before := rolloutServerPIDs(t, e, key)
	resumesWriting(t, e, key, func(*framework.Writer) { must(t, e.HangServer(t.Context(), named(key, acker))) })
	ready(t, e, key)
	for name, now := range rolloutServerPIDs(t, e, key) {
		NewWithT(t).Expect(now != before[name]).To(Equal(name == acker), "whether %s was restarted", name)
	}
}

func rolloutPassesADelayedReplica(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, pods := NewWithT(t), podUIDs(t, e, key)
	listed, _ := listedAndAcker(t, e, key)
	resumesWriting(t, e, key, func(*framework.Writer) {
		if tested.Name == api.FlavorMySQL {
			delayApplier(t, e, key, listed)
		} else {
			g.Eventually(func() error { // the manager may start replication in between
				return e.SQL(t.Context(), named(key, listed), key.Name, "STOP SLAVE; CHANGE MASTER TO MASTER_DELAY = 3600; START SLAVE")
			}, "1m", "1s").Should(Succeed())
		}
		patch(`{"spec":{"mysql":{"parameters":{"table_open_cache_instances":"2"}}}}`)(t, e, key)
		rolloutReaches(t, e, key, api.RolloutComplete)
	})
	g.Expect(recreatedPods(t, e, key, pods)).To(HaveLen(len(pods)))
	g.Expect(e.ReplicaStatus(t.Context(), named(key, listed), key.Name)).To(ContainSubstring("SQL_Delay: 3600\n"))
}

func primaryWithoutPeersIsReplaced(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	old := expendablePrimary(t, e, key)
	whileWriting(t, e, key, func() {
		heal := restoreOnce(t, e, "heal", old.Spec.NodeName)
		resumesWriting(t, e, key, func(*framework.Writer) { must(t, e.Lab.CutFrom(t.Context(), old.Spec.NodeName, "peers")) })
		NewWithT(t).Expect(status(t, e, key).Status.CurrentPrimary).NotTo(Equal(old.Name))
		heal()
	})
}
