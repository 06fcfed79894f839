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

func TestFencingByAcknowledgementsGetsAWarningOnMariaDB(t *testing.T) {
	g := NewWithT(t)
	c := fencedByAcknowledgements()
	c.Spec.Flavor, c.Spec.ImageName = api.FlavorMariaDB, api.DefaultMariaDBImageName
	warning := ContainElement(HavePrefix("spec.failoverPolicy.fencing: "))
	g.Expect(validate.Cluster(c)).To(BeEmpty())
	g.Expect(validate.Advice(c)).To(warning)

	c.Spec.FailoverPolicy.Fencing = api.FencingLease
	g.Expect(validate.Advice(c)).NotTo(warning)
}
