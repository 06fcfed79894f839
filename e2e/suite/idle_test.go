package suite

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// written matches the resources that only the operator, the instances and their helpers write in an idle lab. It
// excludes Leases, which instances and nodes renew, and events, which a kubelet emits for each late probe on a busy
// machine. It also excludes dry runs and exec.
var written = regexp.MustCompile(`^apiserver_request_total\{.*dry_run="".*resource="(clusters|pods|services|secrets|configmaps|persistentvolumeclaims|serviceaccounts|roles|rolebindings|certificates|issuers|endpointslices)".*subresource="(status)?".*verb="(POST|PUT|PATCH|APPLY|DELETE)".*\} (\S+)$`)

// leases counts the renewals.
var leases = regexp.MustCompile(`^apiserver_request_total\{.*resource="leases".*verb="(PUT|PATCH|APPLY)".*\} (\S+)$`)

// metrics returns the API server's metrics.
func metrics(t *testing.T, e *framework.Environment) string {
	t.Helper()
	set, err := kubernetes.NewForConfig(rest.CopyConfig(e.Config))
	must(t, err)
	raw, err := set.Discovery().RESTClient().Get().AbsPath("/metrics").DoRaw(t.Context())
	must(t, err)
	return string(raw)
}

// count adds up the samples of the lines that match, by their labels.
func count(text string, which *regexp.Regexp) map[string]float64 {
	out := map[string]float64{}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if m := which.FindStringSubmatch(line); m != nil {
			v, _ := strconv.ParseFloat(m[len(m)-1], 64)
			out[line[:strings.LastIndex(line, " ")]] += v
		}
	}
	return out
}

func grown(before, after map[string]float64) (total float64, what string) {
	for k, v := range after {
		if d := v - before[k]; d > 0 {
			total += d
			what += fmt.Sprintf("%v× %s\n", d, k)
		}
	}
	return total, what
}

// comesToRest waits until the Cluster has not been written for some time, and returns its version.
func comesToRest(t *testing.T, e *framework.Environment, key client.ObjectKey, quiet time.Duration) string {
	t.Helper()
	last, since := "", time.Now()
	NewWithT(t).Eventually(func() time.Duration {
		if now := status(t, e, key).ResourceVersion; now != last {
			last, since = now, time.Now()
		}
		return time.Since(since)
	}, "2m", "250ms").Should(BeNumerically(">=", quiet), "the status is written over and over")
	return last
}

// steady is how long nothing may be written. It exceeds the 30 s after which changed GTID sets are recorded again.
const steady = 35 * time.Second

// An idle Cluster causes no writes, even while it is being inspected.
func TestASteadyCluster(t *testing.T) {
	extended(featureCluster).require(t)
	e, key := shared(t)
	for name, test := range map[string]func(*testing.T, *framework.Environment, client.ObjectKey){
		"writes nothing":                             writesNothing,
		"is inspected with the plugin":               pluginInspectsCluster,
		"has a client that behaves like a local one": clientBehavesLikeLocalOne,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, e, key)
		})
	}
}

// writesNothing waits for a period in which only the lease is renewed. The effects of earlier tests (events, recorded
// GTID sets) must settle first, which takes minutes on a slow machine.
func writesNothing(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	type moment struct{ version, conditionMessage, metrics string }
	now := func() moment { return moment{status(t, e, key).ResourceVersion, events(t, e, key), metrics(t, e)} }
	start := time.Now()
	begin, since := now(), time.Now()
	NewWithT(t).Eventually(func() (string, error) {
		m := now()
		_, what := grown(count(begin.metrics, written), count(m.metrics, written))
		if m.version != begin.version {
			what += "the Cluster was written\n"
		}
		if m.conditionMessage != begin.conditionMessage {
			what += fmt.Sprintf("the Cluster has new events: %s, before: %s\n", m.conditionMessage, begin.conditionMessage)
		}
		switch still := time.Since(since); {
		case what != "":
			t.Logf("%.0f s after the beginning: %s", time.Since(start).Seconds(), what)
			begin, since = m, time.Now()
			return what, nil
		case still < steady:
			return fmt.Sprintf("nothing was written for %.0f s", still.Seconds()), nil
		}
		n, _ := grown(count(begin.metrics, leases), count(m.metrics, leases))
		t.Logf("%v lease renewals in %s, those of nodes and controllers among them", n, steady)
		return "", nil
	}, 10*time.Minute+steady, "2s").Should(BeEmpty(), "no period of that length passed without a write")
}
