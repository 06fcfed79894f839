package topology

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func (b *bench) store(o client.Object, change func()) {
	b.t.Helper()
	change()
	if err := b.Live.Update(b.t.Context(), o); err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) quota(name corev1.ResourceName, hard, used string) {
	b.t.Helper()
	q := &corev1.ResourceQuota{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "quota"}, Status: corev1.ResourceQuotaStatus{
		Hard: corev1.ResourceList{name: resource.MustParse(hard)}, Used: corev1.ResourceList{name: resource.MustParse(used)},
	}}
	if err := b.Live.Create(b.t.Context(), q); err != nil {
		b.t.Fatal(err)
	}
}

func TestARequestWaitsUntilItsReplacementIsAllowed(t *testing.T) {
	restart := func(c *api.Cluster) { c.Annotations = map[string]string{api.AnnotationRestart: "now"} }
	// mirrored has a webhook rewrite the images, and mysqld reject the spec until it changes again.
	mirrored := func(b *bench, c *api.Cluster, recorded bool) {
		restart(c)
		for name, report := range b.instances.reports {
			report.Server.ConfigError, report.Server.ConfigGeneration = "invalid sql_mode", c.Generation
			pod := b.pod(name)
			b.store(pod, func() {
				if pod.Spec.Containers[0].Image = "mirror.example.com/" + pod.Spec.Containers[0].Image; !recorded {
					delete(pod.Annotations, api.AnnotationImage)
				}
			})
		}
	}
	for name, tc := range map[string]struct {
		mistake           func(*bench, *api.Cluster)
		condition, reason string
	}{
		"a re-clone whose PVC exceeds the quota": {func(b *bench, c *api.Cluster) {
			b.quota(corev1.ResourceRequestsStorage, "2Gi", "2Gi")
			c.Spec.Storage.Size = resource.MustParse("200Gi")
		}, api.ConditionReinitFollowed, api.ReasonReinitWaits},
		"a re-clone whose storage class is gone": {func(b *bench, c *api.Cluster) {
			claim := b.claim("c1-2")
			b.store(claim, func() { claim.Annotations["volume.kubernetes.io/storage-provisioner"] = "csi" })
		}, api.ConditionReinitFollowed, api.ReasonReinitWaits},
		"a restart whose Pod exceeds the quota": {func(b *bench, c *api.Cluster) {
			b.quota(corev1.ResourceRequestsCPU, "200m", "200m")
			restart(c)
			c.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1")}
		}, api.ConditionRestartFollowed, api.ReasonRestartWaits},
		"a restart without a ConfigMap": {func(_ *bench, c *api.Cluster) {
			restart(c)
			c.Spec.EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "none"}}}}
		}, api.ConditionRestartFollowed, api.ReasonRestartWaits},
		"an invalid parameter behind a mirror":      {func(b *bench, c *api.Cluster) { mirrored(b, c, true) }, api.ConditionRestartFollowed, api.ReasonRestartWaits},
		"the same with Pods of an earlier operator": {func(b *bench, c *api.Cluster) { mirrored(b, c, false) }, api.ConditionRestartFollowed, api.ReasonRestartWaits},
	} {
		t.Run(name, func(t *testing.T) {
			b := replicated(t)
			c := b.cluster()
			before := c.Spec.DeepCopy()
			b.store(c, func() { tc.mistake(b, c) })
			deletes := func() bool { b.must(); return slices.Contains(b.Taken(), "delete *v1.Pod c1-2") }
			if deletes() {
				t.Fatal("the Pod was deleted")
			}
			c = b.cluster()
			if got := meta.FindStatusCondition(c.Status.Conditions, tc.condition); got == nil || got.Reason != tc.reason {
				t.Fatalf("%+v, want the reason %s", got, tc.reason)
			}

			claim := b.claim("c1-2")
			b.store(claim, func() { claim.Annotations = nil })
			b.store(c, func() { c.Spec, c.Generation = *before, c.Generation+1 })
			for _, report := range b.instances.reports {
				report.Server.ConfigError, report.Server.ConfigGeneration = "", c.Generation
			}
			if !deletes() {
				t.Errorf("it still waits after the correction: %s", b.cluster().Status.PhaseReason)
			}
		})
	}
}
