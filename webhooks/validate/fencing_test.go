package validate_test

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

func fencedByAcknowledgements() *api.Cluster {
	c := flushing(api.FlushBackground, "")
	c.Spec.FailoverPolicy = &api.FailoverPolicy{
		Fencing: api.FencingAcknowledgements, FailureTimeout: &metav1.Duration{Duration: time.Second},
		AutoReinit: []api.AutoReinitRule{{Cause: api.ReinitDiverged, After: &metav1.Duration{}}, {Cause: api.ReinitDamaged}},
	}
	return c
}

func TestFencingByAcknowledgementsAcceptsItsBounds(t *testing.T) {
	g := NewWithT(t)
	c := fencedByAcknowledgements()
	g.Expect(validate.Cluster(c)).To(BeEmpty())
	g.Expect(validate.Advice(c)).To(BeEmpty())

	c.Spec.FailoverPolicy.FailureTimeout.Duration = api.MaxFailureTimeout
	c.Spec.MySQL.SemiSync.TimeoutMillis = api.MinFencingSemiSyncTimeout.Milliseconds()
	g.Expect(validate.Cluster(c)).To(BeEmpty())

	c.Spec.MySQL.SemiSync.TimeoutMillis--
	g.Expect(validate.Cluster(c)).To(ConsistOf(HaveField("Field", "spec.mysql.semiSync.timeoutMillis")))
}

func TestFailureTimeoutWithTheLeaseGetsAWarning(t *testing.T) {
	g := NewWithT(t)
	c := fencedByAcknowledgements()
	c.Spec.FailoverPolicy.Fencing = api.FencingLease
	g.Expect(validate.Cluster(c)).To(BeEmpty())
	g.Expect(validate.Advice(c)).To(ConsistOf(HavePrefix("spec.failoverPolicy.failureTimeout: ")))
}

func TestFencingByAcknowledgementsIsTheDefaultWhereverCommitsAlwaysWait(t *testing.T) {
	for written, want := range map[string]bool{
		`instances: 1`:                                              false,
		`instances: 2`:                                              true,
		`instances: 3, flavor: mariadb`:                             true,
		production + `instances: 3, flavor: mariadb`:                true,
		`instances: 3, failoverPolicy: {fencing: lease}`:            false,
		`instances: 3, mysql: {semiSync: {enabled: false}}`:         false,
		`instances: 3, replication: {mode: groupReplication}`:       false,
		`instances: 2, failoverPolicy: {fencing: acknowledgements}`: true,
		`instances: 3, minSyncReplicas: 1, mysql: {semiSync: {enabled: true, timeoutMillis: 120000}}`: false,
	} {
		g, c := NewWithT(t), shopWith(t, written)
		g.Expect(validate.Cluster(c)).To(BeEmpty(), written)
		g.Expect(c.Resolved().FencesByAcknowledgements()).To(Equal(want), written)
	}
	old := shopWith(t, production+`instances: 3, flavor: mariadb`)
	old.Status.CurrentPrimary = "shop-1"
	NewWithT(t).Expect(old.Resolved().FencesByAcknowledgements()).To(BeFalse(), "with managers that cannot grant")
}
