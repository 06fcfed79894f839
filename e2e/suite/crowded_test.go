package suite

import (
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// The manager and the watchdog share the container's CPU with thousands of mysqld's threads.
func TestACrowdedPrimaryIsNeitherReplacedNorPausedForASecond(t *testing.T) {
	extended(featureFailover).require(t)
	for name, crowd := range map[string]crowd{
		"limited": {cpuLimit: "1", statement: "SELECT BENCHMARK(100, SHA2('x', 256))"},
		"slow":    {statement: "SELECT BENCHMARK(30000, SHA2('x', 256))"},
	} {
		t.Run(name, func(t *testing.T) { crowd.run(t, "crowded-"+name) })
	}
}

// crowd is a statement that 3,000 sessions repeat on a primary.
type crowd struct{ cpuLimit, statement string }

func (cr crowd) run(t *testing.T, name string) {
	const (
		sessions = 3000
		lasts    = 20 * time.Second
		// The server is paused 1.5 s after its last grant.
		longestGap = 2.5
	)
	e, g := environment(t), NewWithT(t)
	c := framework.SmallCluster(client.ObjectKey{Namespace: namespace, Name: name}, 3)
	c.Spec.MySQL.Parameters["max_connections"] = strconv.Itoa(sessions + 100)
	c.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("3Gi")}
	if cr.cpuLimit != "" {
		c.Spec.Resources.Limits[corev1.ResourceCPU] = resource.MustParse(cr.cpuLimit)
	}
	key := createReady(t, e, c)
	must(t, e.AwaitAckers(t.Context(), key, readyWithin))
	before := status(t, e, key).Status

	var running sync.WaitGroup
	var answers atomic.Int64
	db, err := e.Database(t.Context(), key)
	must(t, err)
	open, err := db.OpenSessions(t.Context(), sessions)
	must(t, err)
	end := time.Now().Add(lasts)
	for _, session := range open {
		running.Go(func() {
			for time.Now().Before(end) {
				if _, err := session.ExecContext(t.Context(), cr.statement); err != nil {
					t.Errorf("a session failed: %v", err)
					return
				}
				answers.Add(1)
			}
		})
	}
	running.Wait()

	g.Expect(status(t, e, key).Status.CurrentPrimaryGeneration).To(Equal(before.CurrentPrimaryGeneration))
	metrics := plugin(t, e, key, "metrics", key.Name)
	gap := metricValue(t, metrics, "cnmsql_instance_longest_grant_gap_seconds")
	t.Logf("%d answers; the longest gap was %.2f s, with %.0f pauses", answers.Load(), gap, metricValue(t, metrics, "cnmsql_instance_pauses_total"))
	g.Expect(gap).To(BeNumerically("<", longestGap))
}

func metricValue(t *testing.T, metrics, name string) float64 {
	t.Helper()
	found := regexp.MustCompile(`(?m)^` + name + `\S* (\S+)$`).FindStringSubmatch(metrics)
	if found == nil {
		t.Fatalf("the metrics lack %s", name)
	}
	value, err := strconv.ParseFloat(found[1], 64)
	must(t, err)
	return value
}
