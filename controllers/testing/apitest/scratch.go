package apitest

import (
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/internal/protocol"
)

// FortyGiBUsed returns the report of a LargeClaim with 40 GiB of data.
func FortyGiBUsed() []protocol.Volume {
	return []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 1024 << 30, AvailableBytes: 984 << 30}}
}

// LargeClaim creates an instance's claim with a capacity of 1 TiB.
func (s *Server) LargeClaim(t *testing.T, namespace, instance string) {
	t.Helper()
	size := corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Ti")}
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: instance}}
	claim.Spec.AccessModes, claim.Spec.Resources.Requests = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, size
	s.Create(t, claim)
	claim.Status.Capacity = size
	if err := s.Client.Status().Update(t.Context(), claim); err != nil {
		t.Fatal(err)
	}
}

// ScratchSize returns the size of a Job's scratch volume, or "" if there is no such Job or volume.
func (s *Server) ScratchSize(t *testing.T, namespace, name string) string {
	t.Helper()
	job := &batchv1.Job{}
	if err := s.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, job); client.IgnoreNotFound(err) != nil {
		t.Fatal(err)
	}
	for _, v := range job.Spec.Template.Spec.Volumes {
		if v.Ephemeral != nil {
			return v.Ephemeral.VolumeClaimTemplate.Spec.Resources.Requests.Storage().String()
		}
	}
	return ""
}
