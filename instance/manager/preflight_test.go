package manager

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/internal/testing/mysqltest"
)

func TestASourceSeesTheProgressOfItsStandby(t *testing.T) {
	mysqltest.Extended(t)
	a, b := sourceAndFollower(t)
	g, written := gomega.NewWithT(t), a.write()
	g.Eventually(func() (bool, error) {
		set, err := a.server.StandbyProgress(t.Context(), b.mode.(*async).replicaSelf())
		return set != nil && set.Contains(written.Position()), err
	}).WithTimeout(replicaWait).Should(gomega.BeTrue())
	g.Expect(a.server.StandbyProgress(t.Context(), "another")).To(gomega.BeNil())
	g.Expect((&preflight{m: a.manager}).Read(t.Context())).NotTo(gomega.BeNil())
	g.Expect((&preflight{m: b.manager}).Read(t.Context())).To(gomega.BeNil())
}
