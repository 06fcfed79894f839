package manager

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestTheOwnerKeepsItsDatabaseWhenTheSpecChangesPartialRevokes(t *testing.T) {
	mysqltest.OnlyMySQL(t, "partial revokes")
	mysqltest.Extended(t)
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	c.api.Change(func(o *api.Cluster) {
		o.Spec.PrimaryUpdateStrategy = api.UpdateUnsupervised
		o.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Database: "shop_prod"}}
		o.Status.Rollout = &api.RolloutStatus{State: api.RolloutComplete, Stable: o.RevisionInputs()}
	})
	m := c.bootstrap()
	m.asRoot("CREATE DATABASE shopxprod")
	use := func(schema string) error {
		owner := m.server.As("app", "app-secret")
		defer owner.Close()
		return owner.Execute(t.Context(), "USE "+schema)
	}
	for _, value := range []string{"ON", "OFF"} {
		m.reloaded(protocol.ReloadApplied, func(o *api.Cluster) {
			setParameter(o, "partial_revokes", value)
			r := o.Status.Rollout
			r.State, r.Target, r.TargetInputs, r.Instances = api.RolloutProgressing, o.Revision(), o.RevisionInputs(), []string{"c-1"}
		})
		m.await("reporting partial_revokes="+value, time.Minute, func(r protocol.Report) bool {
			return r.Settings != nil && r.Settings.AccountVariables["partial_revokes"] == value
		})
		g.Eventually(use, time.Minute).WithArguments("shopxprod").ShouldNot(Succeed(), value)
		g.Eventually(use, time.Minute).WithArguments("shop_prod").Should(Succeed(), value)
	}
}
