package validate_test

import (
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

const (
	production = `profile: production, resources: {limits: {memory: 4Gi}}, `
	inAStore   = `backup: {volumeStore: {claimName: b}}`
)

func shopWith(t *testing.T, spec string) *api.Cluster {
	t.Helper()
	c := &api.Cluster{}
	if err := yaml.UnmarshalStrict([]byte(`{metadata: {name: shop}, spec: {storage: {size: 20Gi}, `+spec+`}}`), c); err != nil {
		t.Fatal(err)
	}
	return c
}

// The meaning of a released profile must never change.
func TestWhatTheProductionProfileMeans(t *testing.T) {
	const (
		always = `profile: production, resources: {limits: {memory: 4Gi}, requests: {memory: 4Gi}}, passwordGracePeriod: 15m,
			affinity: {podAntiAffinityType: required}, topologySpreadConstraints: [{maxSkew: 1, topologyKey: topology.kubernetes.io/zone,
			whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {mysql.cnmsql.co/cluster: shop}}}], `
		plain    = `mysql: {loadTimeZones: true}, `
		semiSync = `minSyncReplicas: 1, mysql: {loadTimeZones: true, semiSync: {enabled: true, dataDurability: required, relayLogFlush: background}}, `
		repairs  = `autoReinit: [{cause: diverged, after: 1m}, {cause: binlogsPurged, after: 1m}, {cause: damaged, after: 5m}, {cause: nodeDeleted, after: 5m}]`
	)
	for written, added := range map[string]string{
		`instances: 1`:                  plain,
		`instances: 2`:                  `mysql: {loadTimeZones: true, semiSync: {relayLogFlush: background}}, `,
		`instances: 3`:                  semiSync + `failoverPolicy: {fencing: acknowledgements, ` + repairs + `}, `,
		`instances: 5, flavor: mariadb`: semiSync + `failoverPolicy: {` + repairs + `}, `,
		`instances: 3, replication: {mode: groupReplication}`:            plain + `failoverPolicy: {` + repairs + `}, `,
		`instances: 3, failoverPolicy: {fencing: lease, autoReinit: []}`: semiSync,
	} {
		g, c := NewWithT(t), shopWith(t, production+written)
		g.Expect(c.WithImplied()).To(Equal(shopWith(t, always+added+written)), written)
		g.Expect(validate.Cluster(c)).To(BeEmpty(), written)
		g.Expect(c).To(Equal(shopWith(t, production+written)), "the written spec changed")
	}
	b := shopWith(t, production+inAStore).WithImplied().Spec.Backup
	NewWithT(t).Expect(b).To(And(HaveField("RetentionPolicy", api.Period("30d")), HaveField("ContinuousArchiving.Enabled", HaveValue(BeTrue())),
		HaveField("Verification.Schedule", HaveSuffix("* * SUN"))))
}

func TestTheProfileReachesPodsOnlyThroughARollout(t *testing.T) {
	g, before, after := NewWithT(t), shopWith(t, `instances: 3, resources: {limits: {memory: 4Gi}}`), shopWith(t, production+`instances: 3`)
	g.Expect(after.PodRevision()).NotTo(Equal(before.PodRevision()), "older managers must be replaced")
	g.Expect(shopWith(t, production+`instances: 1`).Revision()).To(Equal(after.Revision()), "scaling must restart nothing")
	waiting, _ := after.WithInputs(before.RevisionInputs())
	waiting.Default()
	g.Expect(waiting.Revision()).To(Equal(before.Revision()))
	g.Expect(waiting.SemiSyncEnabled()).To(BeTrue())
}

func TestWhatTheProfileRefuses(t *testing.T) {
	for _, tc := range []struct{ before, after, field string }{
		{``, `profile: prod`, "spec.profile"},
		{``, `profile: production`, "spec.resources.limits.memory"},
		{inAStore, production + inAStore, "spec.backup.retentionPolicy"},
		{inAStore, production + `backup: {retentionPolicy: 90d, volumeStore: {claimName: b}}`, ""},
		{``, production + inAStore, ""},
	} {
		want := BeEmpty()
		if tc.field != "" {
			want = ConsistOf(HaveField("Field", tc.field))
		}
		NewWithT(t).Expect(validate.Update(shopWith(t, tc.before), shopWith(t, tc.after))).To(want, tc.after)
	}
}

func TestTheProfileWarnsOfWhatItCannotGive(t *testing.T) {
	g, whole := NewWithT(t), shopWith(t, production+`instances: 3, `+inAStore)
	g.Expect(validate.Advice(whole)).To(BeEmpty())
	for spec, field := range map[string]string{
		`instances: 1, ` + inAStore: "spec.instances:",
		`instances: 3`:              "spec.backup:",
	} {
		g.Expect(validate.NewAdvice(whole, shopWith(t, production+spec))).To(ConsistOf(HavePrefix(field)), spec)
	}
}
