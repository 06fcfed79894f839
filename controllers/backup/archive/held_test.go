package archive

import (
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

func heldClusterKeepsArchive(w *world) {
	pod := w.establish()
	w.settle()
	w.edit(func(c *api.Cluster) { c.Finalizers = append(c.Finalizers, "example.com/hold") })
	w.delete(w.cluster)
	w.settle()
	w.Expect(w.get(pod.Name, pod)).To(BeTrue())
	w.Expect(w.jobs("delete")).To(BeEmpty())

	w.edit(func(c *api.Cluster) { c.Finalizers = []string{api.FinalizerObjectStore} })
	w.settle()
	w.settle()
	w.Expect(w.jobs("delete")).To(HaveLen(1))
}

func heldClaimKeepsServer(w *world) {
	w.addClaim("backups")
	w.settle()
	d, claim := w.startServer(objects.BackupStoreServer), &corev1.PersistentVolumeClaim{}
	w.establish()
	w.settle()
	w.get("backups", claim)
	w.delete(claim)
	generation := d.Generation
	w.edit(func(c *api.Cluster) {
		c.Spec.InheritedMetadata = &api.EmbeddedMetadata{Labels: map[string]string{"team": "shop"}}
	})
	w.settle()
	w.Expect(w.get(d.Name, d)).To(BeTrue())
	w.Expect(d.Generation).To(Equal(generation))
	w.Expect(w.condition(api.ConditionContinuousArchiving)).To(Equal("False/StoreMisconfigured"))
	w.Expect(w.destination()).NotTo(BeNil())
}
