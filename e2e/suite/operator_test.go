package suite

import (
	"context"
	"regexp"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The next operator continues the work of a killed one. It becomes the leader when the old lease expires, and the
// status is stale until then.
func TestOperatorRestartDuringOperations(t *testing.T) {
	extended(featureOperator).require(t)
	// Each case starts an operation. It returns a check for its completion if ready is not enough.
	for name, begin := range map[string]func(*testing.T, *framework.Environment, client.ObjectKey) func(Gomega){
		"of a switchover": func(t *testing.T, e *framework.Environment, key client.ObjectKey) func(Gomega) {
			to := replica(t, e, key)
			plugin(t, e, key, "promote", key.Name, to)
			return func(g Gomega) { g.Expect(status(t, e, key).Status.CurrentPrimary).To(Equal(to)) }
		},
		"of a failover": func(t *testing.T, e *framework.Environment, key client.ObjectKey) func(Gomega) {
			must(t, e.KillServer(t.Context(), named(key, status(t, e, key).Status.CurrentPrimary)))
			return nil
		},
		"of a restart": func(t *testing.T, e *framework.Environment, key client.ObjectKey) func(Gomega) {
			before := podUIDs(t, e, key)
			plugin(t, e, key, "restart", key.Name, "--yes")
			NewWithT(t).Eventually(func() []string { return recreatedPods(t, e, key, before) }, readyWithin, "100ms").ShouldNot(BeEmpty())
			return func(g Gomega) { g.Expect(recreatedPods(t, e, key, before)).To(HaveLen(len(before))) }
		},
		"of nothing": func(*testing.T, *framework.Environment, client.ObjectKey) func(Gomega) { return nil },
	} {
		t.Run(name, func(t *testing.T) {
			e, key := shared(t)
			while := whileWritingWithoutDivergence
			if name == "of a failover" {
				while = whileWriting
			}
			while(t, e, key, func() {
				over := begin(t, e, key)
				killOperator(t, e)
				must(t, e.OperatorReady(t.Context()))
				if over != nil {
					NewWithT(t).Eventually(over, 2*readyWithin, "100ms").Should(Succeed())
				}
			})
		})
	}
}

// A hibernated Cluster has no Pod and is not written to, even across an operator restart. It wakes with the same
// primary, which is not its first instance, in the same generation, and with every acknowledged write.
func TestAHibernatedClusterWakesWithItsPrimaryAndEverythingWritten(t *testing.T) {
	quick(featureMaintenance).require(t)
	e, key := shared(t)
	g := NewWithT(t)
	if c := status(t, e, key); c.Status.CurrentPrimary == c.Status.InstanceNames[0] {
		plugin(t, e, key, "promote", key.Name, replica(t, e, key), "--wait")
		ready(t, e, key)
	}
	before := status(t, e, key).Status
	hibernation := func(value string) {
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "annotate", "mysql", key.Name, "--overwrite", api.AnnotationHibernation+value)
		must(t, err)
	}
	whileWriting(t, e, key, func() {
		hibernation("=on")
		g.Eventually(func() string {
			c := meta.FindStatusCondition(status(t, e, key).Status.Conditions, api.ConditionHibernated)
			if c == nil {
				return ""
			}
			return c.Reason
		}, "3m", "200ms").Should(Equal(api.ReasonHibernated))
		killOperator(t, e)
		must(t, e.OperatorReady(t.Context()))
		_, err := e.OperatorLeader(t.Context())
		must(t, err)
		version := comesToRest(t, e, key, 3*time.Second)
		pods, err := e.Pods(t.Context(), key)
		must(t, err)
		if asleep := status(t, e, key); len(pods) > 0 || asleep.Status.Phase != api.PhaseHibernated || asleep.ResourceVersion != version {
			t.Errorf("%d Pods, phase %s: %s", len(pods), asleep.Status.Phase, asleep.Status.PhaseReason)
		}
		hibernation("-")
		g.Eventually(func() string { return status(t, e, key).Status.PhaseReason }, "60s", "50ms").Should(ContainSubstring("waking up"))
		ready(t, e, key)
	})
	after := status(t, e, key).Status
	if after.CurrentPrimary != before.CurrentPrimary || after.CurrentPrimaryGeneration != before.CurrentPrimaryGeneration {
		t.Errorf("primary %s in generation %d, before %s in %d", after.CurrentPrimary, after.CurrentPrimaryGeneration, before.CurrentPrimary, before.CurrentPrimaryGeneration)
	}
	text, err := operatorMetrics(t, e)
	must(t, err)
	promoted := regexp.MustCompile(`^cnmsql_promotions_total\{.*cluster="` + key.Name + `".*\} (\S+)$`)
	if n, what := grown(nil, count(text, promoted)); n > 0 {
		t.Errorf("the operator that woke it counts promotions: %s", what)
	}
	g.Expect(events(t, e, key)).To(And(ContainSubstring(api.EventHibernating), ContainSubstring(api.EventWaking)))
}

// While the operator is down, only changes of a spec are blocked. An application connects and writes.
func TestOperatorOutageBlocksOnlySpecChanges(t *testing.T) {
	quick(featureOperator).require(t)
	e, key := shared(t)
	t.Cleanup(func() {
		if err := e.ScaleOperator(context.Background(), framework.OperatorReplicas); err != nil {
			t.Error(err)
		}
	})
	must(t, e.ScaleOperator(t.Context(), 0))
	patch := func(content string) error {
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "patch", "mysql", key.Name, "--type=merge", "--dry-run=server", "-p", content)
		return err
	}
	NewWithT(t).Eventually(func() error { return patch(`{"spec":{"logLevel":"debug"}}`) }, "30s", "200ms").
		Should(MatchError(ContainSubstring("validation.clusters.mysql.cnmsql.co")))
	// A primary whose lease depended on the operator would accept writes until that lease expired.
	_, w := startWriter(t, e, key, tableName(t))
	must(t, w.AwaitAcknowledged(t.Context(), time.Now().Add(api.PrimaryLeaseTTL), time.Minute))
	must(t, patch(`{"metadata":{"labels":{"team":"shop"}}}`))
	must(t, patch(`{"metadata":{"annotations":{"`+api.AnnotationFencing+`":"`+replica(t, e, key)+`"}}}`))
	for _, args := range [][]string{
		{"patch", "mysql", key.Name, "--subresource=status", "--type=merge", "-p", `{"status":{"targetPrimary":"` + replica(t, e, key) + `"}}`},
		{"delete", "mysql", key.Name},
	} {
		_, err := e.Kubectl(t.Context(), append([]string{"-n", key.Namespace, "--dry-run=server"}, args...)...)
		must(t, err)
	}
}

// An operator that shuts down cleanly serves the webhook until its successor does. With two replicas, one always serves
// it.
func TestSpecsCanChangeDuringOperatorRollout(t *testing.T) {
	extended(featureOperator).require(t)
	e, key := shared(t)
	t.Cleanup(func() {
		if err := e.ScaleOperator(context.Background(), framework.OperatorReplicas); err != nil {
			t.Error(err)
		}
	})
	for _, tc := range []struct {
		name      string
		operators int
		end       []string
	}{
		{"one, by a rollout", 1, []string{"rollout", "restart", "deployment/" + framework.OperatorName}},
		{"two, of which one is deleted", 2, []string{"delete", "pod"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			must(t, e.ScaleOperator(t.Context(), tc.operators))
			if tc.operators > 1 {
				name, err := e.Kubectl(t.Context(), "-n", framework.OperatorNamespace, "get", "pods", "-l", "app.kubernetes.io/component=operator", "-o", "jsonpath={.items[0].metadata.name}")
				must(t, err)
				tc.end = append(tc.end, name)
			}
			asked, refused := 0, make(chan error, 1)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			go func() {
				defer close(refused)
				for ctx.Err() == nil {
					if err := changeDry(ctx, e, key); err != nil && ctx.Err() == nil {
						refused <- err
						return
					}
					asked++
				}
			}()
			_, err := e.Kubectl(t.Context(), append([]string{"-n", framework.OperatorNamespace}, tc.end...)...)
			must(t, err)
			must(t, e.OperatorReady(t.Context()))
			stop()
			if err := <-refused; err != nil {
				t.Errorf("after %d changes that were taken: %v", asked, err)
			}
			if asked < 5 {
				t.Errorf("only %d changes were tried", asked)
			}
		})
	}
}
