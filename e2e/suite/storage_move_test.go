package suite

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

// The tests kill the operator and compare write pauses, so they run alone.
func TestVolumesMoveToAnotherClass(t *testing.T) {
	extended(featureOperations).require(t)
	e := environment(t)
	framework.InstallCSI(t)
	t.Run("one", func(t *testing.T) {
		// The second instance is there for the switchovers to compare with.
		c := newCluster("move-one", 2)
		framework.Smallest(c)
		c.Spec.BinlogStorage = new(growthStorage(framework.CSIStorageClass, "1Gi", ""))
		c.Spec.Backup = framework.Archiving(newBucket(t, namespace, "move").Store())
		volumesMove(t, e, c, 1)
		db, err := e.Database(t.Context(), client.ObjectKeyFromObject(c))
		must(t, err)
		must(t, e.AwaitArchived(t.Context(), db, readyWithin))
		becomesTrue(t, e, client.ObjectKeyFromObject(c), api.ConditionRecoverable)
	})
	t.Run("three", func(t *testing.T) {
		// On three nodes, the profile leaves none for a fourth instance.
		c := newCluster("move-three", 3)
		c.Spec.Profile, c.Spec.Affinity.PodAntiAffinityType = api.ProfileProduction, api.AntiAffinityRequired
		c.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1Gi")}
		volumesMove(t, e, c, 3)
	})
	t.Run("group", func(t *testing.T) {
		volumesMove(t, e, framework.MySQL().SmallGroup(client.ObjectKey{Namespace: namespace, Name: "move-group"}, 3), 3)
	})
}

// volumeMove follows a Cluster's Pods and PVCs through a move.
type volumeMove struct {
	e   *framework.Environment
	key client.ObjectKey
	// instances is their number in the spec, and least how many of them must run at any time.
	instances, least int
	// served are the instances that were Ready, and still have their data PVC.
	served map[string]bool
}

func volumesMove(t *testing.T, e *framework.Environment, c *api.Cluster, instances int) {
	t.Helper()
	c.Spec.Storage = growthStorage(framework.CSIStorageClass, "1Gi", "2Gi")
	c.Spec.MinReadySeconds = new(int32(10))
	key := createReady(t, e, c)
	explainFailure(t, e, key)
	m := &volumeMove{e: e, key: key, instances: instances, least: instances, served: map[string]bool{}}
	if c.Spec.Profile != "" {
		m.least--
	}
	var switchovers []time.Duration
	for n := range 3 {
		t.Run(fmt.Sprint("switchover ", n), func(t *testing.T) {
			switchovers = append(switchovers, whileWritingWithoutDivergence(t, e, key, func() {
				_, err := e.Plugin(t.Context(), key.Namespace, "promote", key.Name, replica(t, e, key), "--wait")
				must(t, err)
			}))
		})
	}
	if instances == 1 {
		removed := replica(t, e, key)
		must(t, tryPatch(t, e, key, `{"spec":{"instances":1}}`))
		NewWithT(t).Eventually(func() int { return len(storagePods(t, e, key)) }, readyWithin, "500ms").Should(Equal(1))
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "delete", "pvc", removed, api.BinlogPVCName(removed))
		must(t, err)
	}
	t.Run("refused", func(t *testing.T) {
		pods := storagePods(t, e, key)
		for class, size := range map[string]string{"absent": "1Gi", framework.CSIExt4StorageClass: "100Mi"} {
			m.edit(t, class, size)
			t.Log(storageAwaitReason(t, e, key, api.ConditionUpToDate, api.ReasonRolloutBlocked).Message)
		}
		m.edit(t, framework.CSIStorageClass, "1Gi")
		m.finishes(t, framework.CSIStorageClass, "1Gi")
		NewWithT(t).Expect(storagePods(t, e, key)).To(Equal(pods))
	})
	t.Run("reverted", func(t *testing.T) {
		m.underWrites(t, 0, func() {
			m.edit(t, framework.CSIExt4StorageClass, "800Mi")
			m.joiner(t)
			m.edit(t, framework.CSIStorageClass, "1Gi")
			m.finishes(t, framework.CSIStorageClass, "1Gi")
		})
	})
	t.Run("killed", func(t *testing.T) {
		m.underWrites(t, 1, func() {
			m.edit(t, framework.CSIExt4StorageClass, "800Mi")
			NewWithT(t).Eventually(e.KillContainer, "1m", "100ms").WithArguments(t.Context(), named(key, m.joiner(t))).Should(Succeed())
			leader, err := e.OperatorLeader(t.Context())
			must(t, err)
			must(t, e.Client.Delete(t.Context(), leader, client.GracePeriodSeconds(0)))
			m.finishes(t, framework.CSIExt4StorageClass, "800Mi")
		})
	})
	t.Run("pause", func(t *testing.T) {
		class := framework.CSIStorageClass
		if *status(t, e, key).Spec.Storage.StorageClass == class {
			class = framework.CSIExt4StorageClass
		}
		pause := m.underWrites(t, 1, func() {
			m.edit(t, class, "800Mi")
			m.finishes(t, class, "800Mi")
		})
		slices.Sort(switchovers)
		t.Logf("writes stopped for %v; in switchovers for %v; the target is 1.2 times their median", pause, switchovers)
	})
}

func (m *volumeMove) underWrites(t *testing.T, switchovers int64, do func()) time.Duration {
	t.Helper()
	before := status(t, m.e, m.key).Status.CurrentPrimaryGeneration
	pause := whileWritingWithoutDivergence(t, m.e, m.key, do)
	NewWithT(t).Expect(status(t, m.e, m.key).Status.CurrentPrimaryGeneration-before).To(Equal(switchovers), "changes of primary")
	return pause
}

func (m *volumeMove) edit(t *testing.T, class, size string) {
	t.Helper()
	volume := fmt.Sprintf(`{"storageClass":%q,"size":%q}`, class, size)
	if status(t, m.e, m.key).Spec.BinlogStorage != nil {
		volume += `,"binlogStorage":` + volume
	}
	must(t, tryPatch(t, m.e, m.key, `{"spec":{"storage":`+volume+`}}`))
}

// joiner waits for an instance that is being cloned.
func (m *volumeMove) joiner(t *testing.T) (name string) {
	t.Helper()
	m.until(t, func(c *api.Cluster, _ []corev1.PersistentVolumeClaim) bool {
		for _, p := range c.Status.Provisioning {
			if p.Step != protocol.StepInitialising {
				name = p.Instance
			}
		}
		return name != ""
	})
	return name
}

// finishes waits until the Cluster has only PVCs of this class and size.
func (m *volumeMove) finishes(t *testing.T, class, size string) {
	t.Helper()
	m.until(t, func(c *api.Cluster, claims []corev1.PersistentVolumeClaim) bool {
		other := slices.ContainsFunc(claims, func(claim corev1.PersistentVolumeClaim) bool {
			return *claim.Spec.StorageClassName != class || claim.Status.Capacity.Storage().String() != size
		})
		return !other && len(m.served) == m.instances && framework.Ready(c) && meta.IsStatusConditionTrue(c.Status.Conditions, api.ConditionUpToDate)
	})
}

// until checks meanwhile that no Pod is stopped and no PVC deleted before another has taken its place.
func (m *volumeMove) until(t *testing.T, done func(*api.Cluster, []corev1.PersistentVolumeClaim) bool) {
	t.Helper()
	last := ""
	must(t, framework.Await(t.Context(), "the move", 4*readyWithin, func(ctx context.Context) (bool, string, error) {
		c, claims := status(t, m.e, m.key), &corev1.PersistentVolumeClaimList{}
		must(t, m.e.Client.List(ctx, claims, client.InNamespace(c.Namespace), client.MatchingLabels(c.Selector())))
		pods, err := m.e.Pods(ctx, m.key)
		must(t, err)
		running := 0
		for i := range pods {
			m.skipAutoscalerWait(ctx, &pods[i])
			if p := &pods[i]; p.DeletionTimestamp == nil && (framework.PodReady(p) || m.served[p.Name]) {
				m.served[p.Name] = true
				running++
			}
		}
		for name := range m.served {
			if !slices.ContainsFunc(claims.Items, func(claim corev1.PersistentVolumeClaim) bool {
				return claim.Name == name && claim.DeletionTimestamp == nil
			}) {
				delete(m.served, name)
			}
		}
		if now := framework.Describe(c); now != last {
			last = now
			t.Log(time.Now().Format(time.TimeOnly), now)
		}
		if running < m.least || len(m.served) < m.instances {
			t.Fatalf("%d instances run, and only %v have a volume with data", running, m.served)
		}
		return done(c, claims.Items), last, nil
	}))
}

// skipAutoscalerWait backdates a Pod that has had no node for 10 s, which saves five minutes in each step.
func (m *volumeMove) skipAutoscalerWait(ctx context.Context, pod *corev1.Pod) {
	for n, c := range pod.Status.Conditions {
		if age := time.Since(c.LastTransitionTime.Time); c.Reason == corev1.PodReasonUnschedulable && age > 10*time.Second && age < time.Hour {
			backdated := pod.DeepCopy()
			backdated.Status.Conditions[n].LastTransitionTime.Time = time.Now().Add(-time.Hour)
			_ = m.e.Client.Status().Update(ctx, backdated) // The next poll repeats it.
		}
	}
}
