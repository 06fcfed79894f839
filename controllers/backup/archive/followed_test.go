package archive

import (
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

func followsArchive(w *world) {
	w.establish()
	w.settle()
	w.Expect(w.recovery()).To(BeNil())
	w.emitted()

	w.edit(func(c *api.Cluster) { c.Spec.Replica = &api.ReplicaConfiguration{Source: "c1"} })
	w.settle()
	w.Expect(w.emitted()).To(ConsistOf("Warning " + api.ReasonSourceSecretInvalid))
	w.addClaim("backups")
	w.settle()
	w.startServer(objects.SourceStoreServer)
	w.settle()
	w.Expect(w.recovery()).To(And(HaveField("Cluster", "c1"), HaveField("Store.Server", Not(BeNil())), HaveField("Generation", BeZero())))
	w.Expect(w.destination().ArchiveID).To(BeEquivalentTo(w.cluster.UID))

	w.editStatus(func(s *api.ClusterStatus) { s.Replica = &api.ReplicaStatus{State: api.ReplicaPromoting} })
	w.edit(func(c *api.Cluster) { c.Spec.Replica.Enabled = new(false) })
	w.settle()
	w.Expect(w.recovery()).NotTo(BeNil())

	w.editStatus(func(s *api.ClusterStatus) { s.Replica.State = api.ReplicaPromoted })
	w.settle()
	w.Expect(w.recovery()).To(BeNil())
	w.Expect(w.get(objects.SourceStoreServer.Name(w.cluster), &appsv1.Deployment{})).To(BeFalse())
}
