package volumes

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/volumes/claims"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// retain applies spec.volumeRetention to the Cluster's PVCs and password Secrets, and to those that it adopts. During a
// deletion it only protects them: an owner reference added then would defeat --cascade=orphan.
func (p *plan) retain(f *facts) {
	c := f.cluster
	if c.DeletionTimestamp != nil && !c.RetainsVolumes() {
		return
	}
	record := claims.RecordOf(c)
	for i := range f.claims {
		claim := &f.claims[i]
		if _, ok := claims.InstanceOf(c, claim); !ok || !objects.BelongsTo(claim, c) && !claims.Adopted(c, claim) {
			continue
		}
		after := claim.DeepCopy()
		objects.SetRetention(c, after)
		if c.RetainsVolumes() && record != "" {
			after.Annotations[api.AnnotationClusterRecord] = record
		}
		p.change(claim, after)
	}
	for i := range f.secrets {
		if secret := &f.secrets[i]; generatedPassword(secret) && (objects.BelongsTo(secret, c) || inherits(c, secret)) {
			after := secret.DeepCopy()
			objects.SetRetention(c, after)
			p.change(secret, after)
		}
	}
}

func (p *plan) change(before, after client.Object) {
	same := equality.Semantic.DeepEqual(before.GetOwnerReferences(), after.GetOwnerReferences()) &&
		equality.Semantic.DeepEqual(before.GetAnnotations(), after.GetAnnotations())
	if !same && before.GetDeletionTimestamp() == nil {
		p.changes = append(p.changes, change{before, after})
	}
}

// generatedPassword reports whether a Secret is an account's generated one, or its replacement, which may have any type.
func generatedPassword(s *corev1.Secret) bool {
	login := len(s.Data[api.SecretKeyUsername]) > 0 && len(s.Data[api.SecretKeyPassword]) > 0
	return (s.Type == corev1.SecretTypeBasicAuth || login) && s.Labels[objects.LabelManagedBy] == objects.ManagedBy
}

// inherits reports whether a Secret of an earlier Cluster now holds a password of this one.
func inherits(c *api.Cluster, s *corev1.Secret) bool {
	retained := s.Annotations[api.AnnotationClusterUID] != ""
	inUse := c.Status.AdoptedFrom != "" || retained && c.Established()
	return c.RetainsVolumes() && inUse && metav1.GetControllerOfNoCopy(s) == nil
}

// removeStrayPods deletes the instance Pods of the earlier Cluster that have no owner. A restore tool may fill the volumes
// from an init container that it adds to such a Pod, so that must have finished.
func (p *plan) removeStrayPods(f *facts) {
	if !f.cluster.Status.Adopting() {
		return
	}
	for i := range f.pods {
		pod := &f.pods[i]
		_, instance := f.cluster.InstanceOrdinal(pod.Name)
		if !instance || pod.Labels[objects.LabelManagedBy] != objects.ManagedBy || len(pod.OwnerReferences) > 0 || pod.DeletionTimestamp != nil {
			continue
		}
		if name := unfinishedInit(pod); name != "" {
			p.adopting = append(p.adopting, "waiting for the init container "+name+" of the restored Pod "+pod.Name+
				", which may be filling its volume; if it is not, delete the Pod")
			continue
		}
		if len(f.keptBy(pod)) == 0 {
			p.strayPods = append(p.strayPods, pod)
		}
	}
}

// unfinishedInit names an init container of another tool that has not succeeded yet.
func unfinishedInit(pod *corev1.Pod) string {
	for _, container := range pod.Spec.InitContainers {
		succeeded := slices.ContainsFunc(pod.Status.InitContainerStatuses, func(s corev1.ContainerStatus) bool {
			return s.Name == container.Name && s.State.Terminated != nil && s.State.Terminated.ExitCode == 0
		})
		if sidecar := container.RestartPolicy != nil; container.Name != podlayout.ContainerBootstrap && !sidecar && !succeeded {
			return container.Name
		}
	}
	return ""
}
