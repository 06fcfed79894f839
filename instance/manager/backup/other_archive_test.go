package backup

import (
	"testing"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
)

func TestAClusterThatStartedEmptyFindsTheRealArchive(t *testing.T) {
	g, cluster := NewWithT(t), &api.Cluster{}
	cluster.Spec.Bootstrap = &api.BootstrapConfiguration{RecoverIfExists: &api.RecoverIfExists{Enabled: true}}
	own := protocol.Destination{Cluster: "c", Namespace: "shop", ArchiveID: "uid-own", Store: protocol.Store{Directory: t.TempDir()}}
	backUp := func(id, parent string) protocol.Destination {
		d := own
		d.ArchiveID, d.Parent = id, parent
		r, err := repository.Open(d)
		g.Expect(err).NotTo(HaveOccurred())
		g.Expect(r.Init(t.Context())).To(Succeed())
		g.Expect(r.PutManifest(t.Context(), format.Manifest{ID: "b", Method: format.MethodClone})).Error().NotTo(HaveOccurred())
		return d
	}
	c, passed := newStoreChecker("", func() *api.Cluster { return cluster }, func() {}, logr.Discard()), Equal(&protocol.StoreAccess{})

	backUp(own.ArchiveID, "")
	recovered := backUp("uid-rehearsal", own.ArchiveID)
	g.Expect(c.check(t.Context(), own)).To(passed)
	g.Expect(c.check(t.Context(), recovered)).To(passed)
	backUp("uid-real", "")
	g.Expect(c.check(t.Context(), own).OtherArchive).To(ContainSubstring("uid-real"))
	cluster.Spec.Bootstrap.RecoverIfExists.ArchiveID = own.ArchiveID
	g.Expect(c.check(t.Context(), own)).To(passed)
}
