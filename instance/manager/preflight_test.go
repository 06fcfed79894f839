package manager

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestASourceSeesTheProgressOfItsStandby(t *testing.T) {
	mysqltest.Extended(t)
	a, b := sourceAndFollower(t)
	g, written := gomega.NewWithT(t), a.write()
	g.Eventually(func() (bool, error) {
		set, err := a.server.StandbyProgress(t.Context(), b.watcher.Cluster().Spec.ReplicaSelf(b.Cluster))
		return set != nil && set.Contains(written.Position()), err
	}).WithTimeout(replicaWait).Should(gomega.BeTrue())
	g.Expect(a.server.StandbyProgress(t.Context(), "another")).To(gomega.BeNil())
	g.Expect(a.routes().Preflight.Read(t.Context())).NotTo(gomega.BeNil())
	g.Expect(b.routes().Preflight.Read(t.Context())).To(gomega.BeNil())
}

func (m *member) routes() *control.Control {
	c := &control.Control{}
	m.subsystems.Routes(c)
	return c
}
