package validate_test

import (
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

func flushing(flush api.RelayLogFlush, parameter string) *api.Cluster {
	c := valid()
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true), RelayLogFlush: flush}
	if parameter != "" {
		c.Spec.MySQL.Parameters = map[string]string{"sync-relay-log": parameter}
	}
	return c
}

func TestFlushingEveryEventGetsAWarning(t *testing.T) {
	g := NewWithT(t)
	field := ConsistOf(HavePrefix("spec.mysql.semiSync.relayLogFlush: "))
	g.Expect(validate.Advice(flushing(api.FlushEveryEvent, ""))).To(field)
	g.Expect(validate.NewAdvice(valid(), flushing("", ""))).To(field)
	g.Expect(validate.Advice(flushing(api.FlushBackground, "1"))).To(ConsistOf(HavePrefix("spec.mysql: ")))
	g.Expect(validate.Advice(flushing(api.FlushBackground, ""))).To(BeEmpty())
	g.Expect(validate.Advice(flushing(api.FlushEveryEvent, "100"))).To(BeEmpty())
	g.Expect(validate.NewAdvice(flushing("", ""), flushing("", ""))).To(BeEmpty())
}

func TestChangeToRequiredWarnsOfTheStoredBackgroundFlush(t *testing.T) {
	g := NewWithT(t)
	before, after := flushing(api.FlushBackground, ""), flushing(api.FlushBackground, "")
	after.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
	g.Expect(validate.NewAdvice(before, after)).To(ConsistOf(HavePrefix("spec.mysql.semiSync.dataDurability: ")))
	g.Expect(validate.NewAdvice(after, after)).To(BeEmpty())
}
