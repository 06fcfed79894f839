package suite

import (
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestAStoreAloneSurvivesADisaster(t *testing.T) {
	extended(featureBackup).parallel(t)
	const spec = "instances: 1\n  affinity: {podAntiAffinityType: preferred}\n  "
	o, g := newGitOps(t, "git-defaults"), NewWithT(t)
	isBlocked := func(archive string) {
		t.Helper()
		g.Eventually(func() api.ClusterStatus { return status(t, o.e, o.key).Status }, readyWithin, "1s").Should(And(
			HaveField("Phase", api.PhaseBlocked), HaveField("CurrentPrimary", ""), HaveField("PhaseReason", And(
				ContainSubstring(archive), ContainSubstring("recoverIfExists.enabled: true"), ContainSubstring("recoverIfExists.enabled: false")))))
		g.Expect(status(t, o.e, o.key).Status.Conditions).To(ContainElement(HaveField("Reason", string(protocol.CauseArchiveExists))))
	}

	t.Log("the smallest manifest with a store has a backup, an archive and a schedule")
	o.profile = ""
	o.start(t, spec)
	o.write(t)
	daily := &api.ScheduledBackup{}
	must(t, o.e.Client.Get(t.Context(), named(o.key, "shop-profile-daily"), daily))
	g.Expect(daily.Spec.RetentionPolicy).To(BeEmpty())

	t.Log("after a disaster it is blocked, until the user chooses")
	first := string(status(t, o.e, o.key).UID)
	o.loseNamespace(t)
	o.profile = "profile: production"
	o.apply(t, spec)
	isBlocked(first)
	o.start(t, spec+recoverIfExists)
	o.hasRowsAndAccounts(t)

	t.Log("rows that are written after a revert of the profile are recovered")
	o.profile = ""
	o.start(t, spec+recoverIfExists)
	o.write(t)
	o.loseNamespace(t)
	o.start(t, spec+recoverIfExists)
	o.hasRowsAndAccounts(t)

	t.Log("false starts anew")
	o.loseNamespace(t)
	o.apply(t, spec)
	isBlocked(first)
	o.start(t, spec+"bootstrap: {recoverIfExists: {enabled: false}}")
	g.Expect(asRoot(t, o.e, o.key, "shop-1", "SHOW TABLES FROM app")).To(BeEmpty())
}
