package sweeps

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// Each case stages one fault, and then changes only the setting. They share an asynchronous Cluster of two, and each
// continues where the last one ended. It lacks the profile, whose semi-sync would leave no loss to limit.
func TestFailoverSettingsChangeTheOutcome(t *testing.T) {
	extended(featureFailover).Parallel(t)
	r := startWithWriter(t, "failover-settings", tested, func(s *api.ClusterSpec) {
		s.Instances, s.MySQL.SemiSync = 2, &api.SemiSyncConfiguration{Enabled: new(false)}
	})
	for _, k := range []struct {
		name string
		run  func(*testing.T, *sweepRun)
	}{
		{"the re-assert", reassertIsRateLimited},
		{"maxSwitchoverDelay", switchoverIsBounded},
		{"minTimeBetweenFailovers and primaryStabilityWindow", cooldownBlocksFailover},
		{"maxTransactionsBehind and maxReplicationLag", lossLimitsBlockFailover},
		{"every candidate has diverged", divergenceBlocksFailover},
	} {
		if !t.Run(k.name, func(t *testing.T) { k.run(t, r) }) {
			return
		}
	}
}

// startWithWriter creates a Cluster of one, as changed, in its own namespace. Unlike a sweep, it has no twin or store.
func startWithWriter(t *testing.T, namespace string, flavor framework.Flavor, change func(*api.ClusterSpec)) *sweepRun {
	t.Helper()
	e := environment(t)
	must(t, loadServer(e, flavor))
	r := &sweepRun{user: newUser(t, e, namespace), flavor: flavor}
	r.cluster = r.key("demo")
	c := flavor.SmallCluster(r.cluster, 1)
	c.Spec.MinReadySeconds, c.Spec.SmartShutdownTimeout = new(int32(1)), new(int32(2))
	change(&c.Spec)
	must(t, e.Client.Create(t.Context(), c))
	explainFailure(t, e, r.cluster)
	r.settles(t)
	r.db, r.writer = startWriter(t, e, r.cluster, "ledger")
	return r
}

// sets merges JSON into the spec, and waits until the status is based on it.
func (r *sweepRun) sets(t *testing.T, spec string) {
	t.Helper()
	r.typesSpec(t, spec)
	must(t, r.await(t, "the operator to see "+spec, reportedWithin, func(c *api.Cluster) bool {
		return c.Status.ObservedGeneration == c.Generation
	}))
}

// writesOn checks that the application's writes succeed, and on which instance.
func (r *sweepRun) writesOn(t *testing.T, instance string) {
	t.Helper()
	must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now(), 2*judgeWithin))
	NewWithT(t).Expect(asked(t, r.e, r.cluster, "demo-rw", "SELECT @@hostname")).To(Equal(instance))
}

// staysBlocked checks that no write succeeds and no instance is elected.
func (r *sweepRun) staysBlocked(t *testing.T, reason, primary string) {
	t.Helper()
	r.showsSymptom(t, reason)
	since := time.Now()
	NewWithT(t).Consistently(func() api.ClusterStatus { return status(t, r.e, r.cluster).Status }, "3s", "500ms").
		Should(And(HaveField("TargetPrimary", primary), HaveField("Phase", api.PhaseBlocked)))
	NewWithT(t).Expect(r.writer.Ledger.Acked(since)).To(BeFalse(), "a write succeeded")
}

func reassertIsRateLimited(t *testing.T, r *sweepRun) {
	makeReadOnly := "SET " + r.flavor.ReadOnly + " = ON"
	must(t, r.e.ControlSQL(t.Context(), r.key("demo-1"), "demo", makeReadOnly))
	r.alertSees(t, "demo-1", "cnmsql_primary_reasserts_total", "1")
	r.writesOn(t, "demo-1")

	must(t, r.e.ControlSQL(t.Context(), r.key("demo-1"), "demo", makeReadOnly))
	NewWithT(t).Consistently(func() []string { return r.typesSQL(t, "demo-1", "SELECT "+r.flavor.ReadOnly) }, "4s", "1s").Should(ConsistOf("1"))
	r.sets(t, `{"failoverPolicy":{"minTimeBetweenFailovers":"1s"}}`)
	r.alertSees(t, "demo-1", "cnmsql_primary_reasserts_total", "2")
	r.writesOn(t, "demo-1")
	r.sets(t, `{"failoverPolicy":{"minTimeBetweenFailovers":null}}`)
	r.settles(t)
}

// The target's manager ends the lock 10 s after the request, which only the default is long enough for.
func switchoverIsBounded(t *testing.T, r *sweepRun) {
	r.sets(t, `{"maxSwitchoverDelay":2}`)
	incidentSession(t, r.e, r.cluster, "demo-2", "LOCK TABLES ledger READ")
	writeMore(t, r.writer)
	const request = `kubectl patch mysql demo --subresource=status --type=merge -p '{"status":{"targetPrimary":"demo-2"}}'`
	r.types(t, request)
	must(t, r.await(t, "the request to be withdrawn", reportedWithin, func(c *api.Cluster) bool { return c.Status.TargetPrimary == "demo-1" }))
	r.typesAndReads(t, "kubectl events --for mysql/demo --types Warning", "maxSwitchoverDelay")
	r.writesOn(t, "demo-1")

	r.sets(t, `{"maxSwitchoverDelay":null}`)
	r.types(t, request)
	awaitSuccessor(t, r.e, r.cluster, "demo-1")
	r.writesOn(t, "demo-2")
	r.settles(t)
}

// downReplicatedPrimary is downPrimary without semi-sync: it first lets the replica apply every write.
func downReplicatedPrimary(t *testing.T, r *sweepRun) (repair func()) {
	t.Helper()
	primary, other := status(t, r.e, r.cluster).Status.CurrentPrimary, replica(t, r.e, r.cluster)
	repair = preventStart(t, r, primary)
	r.writer.BetweenWrites(func() {
		must(t, r.db.AwaitEqualChecksums(t.Context(), []string{primary, other}, "ledger", "id", judgeWithin))
		must(t, r.e.KillServer(t.Context(), r.key(primary)))
	})
	return repair
}

func cooldownBlocksFailover(t *testing.T, r *sweepRun) {
	// The switchover has started no cooldown.
	r.sets(t, `{"failoverPolicy":{"minTimeBetweenFailovers":"1h"}}`)
	repair := downReplicatedPrimary(t, r)
	r.writesOn(t, "demo-1")
	repair()
	r.settles(t)

	repair = downReplicatedPrimary(t, r)
	r.staysBlocked(t, api.ReasonFailoverBraked, "demo-1")
	r.sets(t, `{"failoverPolicy":{"minTimeBetweenFailovers":"1s","primaryStabilityWindow":"1h"}}`)
	r.staysBlocked(t, api.ReasonFailoverBraked, "demo-1")
	r.sets(t, `{"failoverPolicy":{"primaryStabilityWindow":null}}`)
	r.writesOn(t, "demo-2")
	repair()
	r.sets(t, `{"failoverPolicy":{"minTimeBetweenFailovers":null}}`)
	r.settles(t)
}

func lossLimitsBlockFailover(t *testing.T, r *sweepRun) {
	g := NewWithT(t)
	current := func() api.ClusterStatus { return status(t, r.e, r.cluster).Status }
	old, late := current().CurrentPrimary, replica(t, r.e, r.cluster)
	r.sets(t, `{"failoverPolicy":{"maxTransactionsBehind":5}}`)
	r.types(t, "kubectl cnmsql fence on demo --wait --yes "+late)
	writeMore(t, r.writer)
	must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now().Add(3*time.Second), judgeWithin))
	// The loss is measured against the primary's recorded position.
	recorded := func() string { return current().GTIDExecutedByInstance[old] }
	g.Eventually(recorded, reportedWithin, "500ms").ShouldNot(Equal(recorded()))
	_, repair := downPrimary(t, r)
	r.types(t, "kubectl cnmsql fence off demo "+late)

	g.Eventually(current, sweepWithin, "500ms").Should(HaveField("LastElection", HaveValue(
		HaveField("Candidates", ConsistOf(HaveField("Missing", HaveValue(BeNumerically(">=", 20))))))))
	r.reports(t, "maxTransactionsBehind")
	r.staysBlocked(t, api.ReasonNoSafeCandidate, old)

	r.sets(t, `{"failoverPolicy":{"maxTransactionsBehind":null,"maxReplicationLag":"2s"}}`)
	r.reports(t, "maxReplicationLag")
	// An unknown lag would block the failover too.
	g.Eventually(current, reportedWithin, "500ms").Should(HaveField("LastElection.Candidates", ConsistOf(HaveField("Lag", Not(BeNil())))))
	r.staysBlocked(t, api.ReasonNoSafeCandidate, old)

	r.sets(t, `{"failoverPolicy":{"maxReplicationLag":null}}`)
	r.writesOn(t, late)
	repair()
	// It holds the writes that the limits protected.
	g.Eventually(current, 2*reportedWithin, "500ms").Should(HaveField("DivergedInstances", ConsistOf(old)))
}

// The same fault promoted a replica that had not diverged.
func divergenceBlocksFailover(t *testing.T, r *sweepRun) {
	old, repair := downPrimary(t, r)
	r.staysBlocked(t, api.ReasonNoSafeCandidate, old)
	r.reports(t, "manual recovery required")
	repair()
	r.writesOn(t, old)
}
