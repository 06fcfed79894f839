package suite

import (
	"context"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// No storage driver of the lab expands volumes. The data volumes have a copy of the default class that allows expansion,
// and the test plays the driver by writing the PVCs' status. The binary log volumes have the default class, which refuses.
func TestVolumesGrow(t *testing.T) {
	extended(featureOperations).parallel(t)
	e := environment(t)
	c := newCluster("grow", 2)
	c.Spec.Storage.StorageClass = new(storageExpandableClass(t, e))
	c.Spec.BinlogStorage = &api.StorageConfiguration{Size: resource.MustParse("1Gi"), StorageClass: new(framework.LocalStorageClass)}
	key := create(t, e, c)
	ready(t, e, key)
	_ = t.Run("online", func(t *testing.T) { storageGrowsOnline(t, e, key) }) &&
		t.Run("offline", func(t *testing.T) { storageGrowsOffline(t, e, key) }) &&
		t.Run("refused", func(t *testing.T) { storageGrowthIsRefused(t, e, key) })
}

func storageGrowsOnline(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, pods, instances := NewWithT(t), storagePods(t, e, key), status(t, e, key).Status.InstanceNames
	whileWritingWithoutDivergence(t, e, key, func() {
		changeSpec(t, e, key, "/spec/storage/size", "2Gi")
		g.Eventually(func() []string { return status(t, e, key).Status.ResizingPVC }, readyWithin, "200ms").Should(Equal(instances))
		for _, name := range instances {
			g.Expect(storageClaim(t, e, key, name).Spec.Resources.Requests.Storage().String()).To(Equal("2Gi"))
			storageFinishResize(t, e, key, name)
		}
		storageAwaitReason(t, e, key, api.ConditionVolumesReady, api.ReasonReconciled)
	})
	g.Expect(status(t, e, key).Status.ResizingPVC).To(BeEmpty())
	g.Expect(storagePods(t, e, key)).To(Equal(pods), "an instance was restarted")
}

// The file system is expanded only once a Pod mounts the volume, so the Pod must return before the resize ends.
func storageGrowsOffline(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, before := NewWithT(t), status(t, e, key).Status
	order := []string{replica(t, e, key), before.CurrentPrimary}
	whileWritingWithoutDivergence(t, e, key, func() {
		must(t, tryPatch(t, e, key, `{"spec":{"storage":{"size":"3Gi","resizeInUseVolumes":false}}}`))
		for _, name := range order {
			stopped := func() bool { return storagePods(t, e, key)[name] == "" }
			g.Eventually(func() string { return status(t, e, key).Status.PhaseReason }, readyWithin, "200ms").Should(ContainSubstring(name + " stays stopped"))
			g.Consistently(stopped, "2s", "200ms").Should(BeTrue())
			g.Expect(storagePods(t, e, key)).To(HaveLen(1))
			g.Expect(status(t, e, key).Status.CurrentPrimary).NotTo(Equal(name))
			storagePatchStatus(t, e, key, name, `{"conditions":[{"type":"FileSystemResizePending","status":"True"}]}`)
			g.Eventually(stopped, readyWithin, "200ms").Should(BeFalse())
			g.Expect(status(t, e, key).Status.ResizingPVC).To(ContainElement(name))
			storageFinishResize(t, e, key, name)
		}
		storageAwaitReason(t, e, key, api.ConditionVolumesReady, api.ReasonReconciled)
	})
	g.Expect(status(t, e, key).Status.CurrentPrimaryGeneration).To(Equal(before.CurrentPrimaryGeneration+1), "there must be one switchover")
}

func storageGrowthIsRefused(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, pods := NewWithT(t), storagePods(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		changeSpec(t, e, key, "/spec/binlogStorage/size", "2Gi")
		refused := storageAwaitReason(t, e, key, api.ConditionVolumesReady, api.ReasonResizeRefused)
		g.Expect(refused.Status).To(Equal(metav1.ConditionFalse))
		g.Expect(refused.Message).To(ContainSubstring(key.Name + "-1-binlog to 2Gi"))
	})
	g.Expect(storageClaim(t, e, key, key.Name+"-1-binlog").Spec.Resources.Requests.Storage().String()).To(Equal("1Gi"))
	g.Expect(status(t, e, key).Status.ResizingPVC).To(BeEmpty())
	g.Expect(storagePods(t, e, key)).To(Equal(pods), "an instance was restarted")
	g.Expect(tryPatch(t, e, key, `{"spec":{"storage":{"maxSize":"2Gi"}}}`)).To(MatchError(ContainSubstring("spec.storage.maxSize")))
	must(t, tryPatch(t, e, key, `{"spec":{"binlogStorage":{"size":"1Gi"}}}`))
	storageAwaitReason(t, e, key, api.ConditionVolumesReady, api.ReasonReconciled)
}

// Each subtest deletes the Cluster under writes, and a new Cluster must have every acknowledged one.
func TestVolumesAreAdopted(t *testing.T) {
	extended(featureOperations).parallel(t)
	e := environment(t)
	c := newCluster("adopt", 2)
	t.Cleanup(func() {
		_, err := e.Kubectl(context.Background(), "-n", c.Namespace, "delete", "pods,pvc,secrets", "-l", api.LabelCluster+"="+c.Name, "--wait=false")
		must(t, err)
	})
	key := create(t, e, c)
	ready(t, e, key)
	// The primary is not the first instance, and the history has two authors.
	whileWritingWithoutDivergence(t, e, key, func() {
		plugin(t, e, key, "promote", key.Name, key.Name+"-2")
		_, err := e.AwaitPrimary(t.Context(), key, key.Name+"-1", readyWithin)
		must(t, err)
	})
	changeSpec(t, e, key, "/spec/volumeRetention", api.VolumesRetain)
	_ = t.Run("after a deletion", func(t *testing.T) { storageAdoptedAfterRefusals(t, e, key) }) &&
		t.Run("after a restore without owners or status", func(t *testing.T) { storageAdoptedAfterRestore(t, e, key) }) &&
		t.Run("without UIDs and internal passwords", func(t *testing.T) { storageAdoptedUnmarked(t, e, key) }) &&
		t.Run("and deleted with the Cluster again", func(t *testing.T) {
			changeSpec(t, e, key, "/spec/volumeRetention", api.VolumesDelete)
			storageAwaitReason(t, e, key, api.ConditionVolumesReady, api.ReasonReconciled)
			remove(t, e, key)
			NewWithT(t).Eventually(func() (string, error) {
				return e.Kubectl(t.Context(), "-n", key.Namespace, "get", "pvc,secrets", "-l", api.LabelCluster+"="+key.Name, "-o", "name")
			}, readyWithin, "500ms").Should(BeEmpty())
		})
}

func storageAdoptedAfterRefusals(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	storageAcrossDeletion(t, e, key, metav1.DeletePropagationForeground, func(next *api.Cluster, former types.UID) {
		annotate := func(uid types.UID) {
			_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "annotate", "--overwrite", "pvc", key.Name+"-1", api.AnnotationClusterUID+"="+string(uid))
			must(t, err)
		}
		annotate("another-cluster")
		versions := func() []string {
			return []string{storageClaim(t, e, key, key.Name+"-1").ResourceVersion, storageClaim(t, e, key, key.Name+"-2").ResourceVersion}
		}
		untouched, reason := versions(), func() string { return status(t, e, key).Status.PhaseReason }
		next.Spec.VolumeRetention = api.VolumesDelete
		must(t, e.Client.Create(t.Context(), next))
		g.Eventually(reason, readyWithin, "200ms").Should(ContainSubstring("set spec.volumeRetention to retain"))
		changeSpec(t, e, key, "/spec/volumeRetention", api.VolumesRetain)
		g.Eventually(reason, readyWithin, "200ms").Should(ContainSubstring("belong to different Clusters"))
		storageAwaitReason(t, e, key, api.ConditionReady, api.ReasonBootstrapRefused)
		g.Consistently(versions, "3s", "500ms").Should(Equal(untouched))
		g.Expect(storagePods(t, e, key)).To(BeEmpty())
		annotate(former)
	})
}

// An orphaning deletion leaves what Velero restores: every object, the Pods and the held Lease included, without an owner.
func storageAdoptedAfterRestore(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	storageAcrossDeletion(t, e, key, metav1.DeletePropagationOrphan, func(next *api.Cluster, _ types.UID) {
		must(t, e.Client.Create(t.Context(), next))
	})
	for _, kind := range []string{api.ConditionServicesReady, api.ConditionLeaseReady, api.ConditionCertificatesReady} {
		NewWithT(t).Expect(meta.IsStatusConditionTrue(status(t, e, key).Status.Conditions, kind)).To(BeTrue(), kind)
	}
}

// The managers identify the volumes, and set the internal accounts from the Secrets that are generated again.
func storageAdoptedUnmarked(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	storageAcrossDeletion(t, e, key, metav1.DeletePropagationBackground, func(next *api.Cluster, _ types.UID) {
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "annotate", "pvc", key.Name+"-1", key.Name+"-2", api.AnnotationClusterUID+"-")
		must(t, err)
		_, err = e.Kubectl(t.Context(), "-n", key.Namespace, "delete", "secret", next.ControlSecretName(), next.ReplicationSecretName())
		must(t, err)
		must(t, e.Client.Create(t.Context(), next))
	})
}

// storageAcrossDeletion deletes a Cluster under writes. recreate gets its manifest and UID. The new Cluster must have the
// same primary, application password and acknowledged writes, and must accept more.
func storageAcrossDeletion(t *testing.T, e *framework.Environment, key client.ObjectKey, policy metav1.DeletionPropagation, recreate func(*api.Cluster, types.UID)) {
	ctx, g := t.Context(), NewWithT(t)
	storageAwaitReason(t, e, key, api.ConditionVolumesReady, api.ReasonReconciled)
	former := status(t, e, key)
	password := func() string {
		s := &corev1.Secret{}
		must(t, e.Client.Get(ctx, named(key, former.AppSecretName()), s))
		return string(s.Data[api.SecretKeyPassword])
	}
	before := password()
	db, err := e.Database(ctx, key)
	must(t, err)
	w, err := db.StartWriter(ctx, tableName(t)+"_old")
	must(t, err)
	stop := sync.OnceFunc(w.Stop)
	defer stop()
	storageDelete(t, e, former, policy)
	recreate(&api.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name, Annotations: former.Annotations}, Spec: *former.Spec.DeepCopy(),
	}, former.UID)
	ready(t, e, key)
	stop()
	c := status(t, e, key)
	g.Expect(c.Status.AdoptedFrom).To(BeEquivalentTo(former.UID))
	g.Expect(c.Status.CurrentPrimary).To(Equal(former.Status.CurrentPrimary))
	g.Expect(c.Status.InstanceNames).To(Equal(former.Status.InstanceNames))
	g.Expect(password() == before).To(BeTrue(), "the application's password changed")
	whileWritingWithoutDivergence(t, e, key, func() {})
	db, err = e.Database(ctx, key)
	must(t, err)
	for _, name := range c.Status.InstanceNames {
		g.Expect(storageClaim(t, e, key, name).Annotations).To(HaveKeyWithValue(api.AnnotationClusterUID, string(c.UID)))
		missing, invented, err := w.Verdict(ctx, db, name, readyWithin)
		must(t, err)
		g.Expect(missing).To(BeEmpty(), "%s lacks acknowledged writes", name)
		g.Expect(invented).To(BeEmpty(), "%s has rows that were never written", name)
	}
	t.Logf("all %d writes that the deleted Cluster acknowledged are present", w.Ledger.Count())
}

// storageDelete deletes a Cluster and waits until it is gone, with its Pods unless they are orphaned.
func storageDelete(t *testing.T, e *framework.Environment, c *api.Cluster, policy metav1.DeletionPropagation) {
	key := client.ObjectKeyFromObject(c)
	noteDiscarded(key.Name, time.Now())
	must(t, e.Client.Delete(t.Context(), c.DeepCopy(), client.PropagationPolicy(policy)))
	NewWithT(t).Eventually(func() bool {
		gone := apierrors.IsNotFound(e.Client.Get(t.Context(), key, &api.Cluster{}))
		return gone && (policy == metav1.DeletePropagationOrphan || len(storagePods(t, e, key)) == 0)
	}, readyWithin, "200ms").Should(BeTrue())
}

// storageExpandableClass creates a copy of the default storage class that allows expansion.
func storageExpandableClass(t *testing.T, e *framework.Environment) string {
	list := &storagev1.StorageClassList{}
	must(t, e.Client.List(t.Context(), list))
	for _, class := range list.Items {
		if class.Annotations["storageclass.kubernetes.io/is-default-class"] == "true" {
			class.ObjectMeta, class.AllowVolumeExpansion = metav1.ObjectMeta{GenerateName: "expandable-"}, new(true)
			must(t, e.Client.Create(t.Context(), &class))
			t.Cleanup(func() { must(t, e.Client.Delete(context.Background(), &class)) })
			return class.Name
		}
	}
	t.Fatal("there is no default storage class")
	return ""
}

func storagePatchStatus(t *testing.T, e *framework.Environment, key client.ObjectKey, name, status string) {
	t.Helper()
	must(t, e.Client.Status().Patch(t.Context(), storageClaim(t, e, key, name), client.RawPatch(types.MergePatchType, []byte(`{"status":`+status+`}`))))
}

func storageFinishResize(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) {
	t.Helper()
	size := storageClaim(t, e, key, name).Spec.Resources.Requests.Storage().String()
	storagePatchStatus(t, e, key, name, `{"conditions":null,"capacity":{"storage":"`+size+`"}}`)
}

// storagePods returns the UIDs of a Cluster's Pods by name.
func storagePods(t *testing.T, e *framework.Environment, key client.ObjectKey) map[string]types.UID {
	t.Helper()
	pods, err := e.Pods(t.Context(), key)
	must(t, err)
	uids := map[string]types.UID{}
	for i := range pods {
		uids[pods[i].Name] = pods[i].UID
	}
	return uids
}

// storageAwaitReason waits for a condition of the present generation.
func storageAwaitReason(t *testing.T, e *framework.Environment, key client.ObjectKey, kind, reason string) (found *metav1.Condition) {
	t.Helper()
	NewWithT(t).Eventually(func(g Gomega) {
		c := status(t, e, key)
		found = meta.FindStatusCondition(c.Status.Conditions, kind)
		g.Expect(found).To(And(Not(BeNil()), HaveField("Reason", reason), HaveField("ObservedGeneration", c.Generation)))
	}, readyWithin, "200ms").Should(Succeed())
	return found
}
