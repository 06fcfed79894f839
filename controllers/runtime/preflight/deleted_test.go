package preflight

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestADeletedPVCOfTheUserKeepsThePod(t *testing.T) {
	c, pod, claim := &api.Cluster{}, &corev1.Pod{}, &corev1.PersistentVolumeClaim{}
	claim.Name, claim.DeletionTimestamp, claim.Finalizers = "audit", new(metav1.Now()), []string{"kubernetes.io/pvc-protection"}
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	c.Spec.VolumeMounts = []corev1.VolumeMount{{Name: "v"}}
	c.Spec.Volumes = []corev1.Volume{{Name: "v"}}
	c.Spec.Volumes[0].PersistentVolumeClaim = &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim.Name}
	refusal, err := Checker{Live: fake.NewFakeClient(claim)}.Resolved(t.Context(), c, pod)
	if err != nil || refusal == nil || !strings.Contains(refusal.Message, "spec.volumes") {
		t.Errorf("%+v, %v", refusal, err)
	}
}
