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

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// written are resources that only the operator, the instances and their helpers write in a quiet lab. Leases
// are not among them: they are renewed, those of nodes too; nor are events: a kubelet tells of each probe that a busy
// machine answers late; nor what is only tried (dry_run) or is a command in a Pod (exec).
var written = regexp.MustCompile(`^apiserver_request_total\{.*dry_run="".*resource="(clusters|pods|services|secrets|configmaps|persistentvolumeclaims|serviceaccounts|roles|rolebindings|certificates|issuers|endpointslices)".*subresource="(status)?".*verb="(POST|PUT|PATCH|APPLY|DELETE)".*\} (\S+)$`)

// leases counts the renewals.
var leases = regexp.MustCompile(`^apiserver_request_total\{.*resource="leases".*verb="(PUT|PATCH|APPLY)".*\} (\S+)$`)

// metrics are the API server's.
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

// steady is for how long nothing may happen: longer than the 30 s after which what instances have executed is
// recorded again, if it has changed.
const steady = 35 * time.Second

// A Cluster to which nothing happens causes no writes, whoever looks at it. The file's name lets this come before the tests that
// restart the operator.
func TestASteadyCluster(t *testing.T) {
	extended(featureCluster).require(t)
	e, key := shared(t)
	for name, test := range map[string]func(*testing.T, *framework.Environment, client.ObjectKey){
		"writes nothing":                        writesNothing,
		"is looked at with the plugin":          isLookedAtWithThePlugin,
		"has a client that is like one at hand": hasAClientThatIsLikeOneAtHand,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, e, key)
		})
	}
}

// writesNothing finds a time in which nothing but the lease was renewed, and little taken from the nodes. What earlier tests caused
// (events, recorded sets) comes to rest first, on a slow machine after minutes.
func writesNothing(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	type moment struct{ version, told, metrics string }
	now := func() moment { return moment{status(t, e, key).ResourceVersion, events(t, e, key), metrics(t, e)} }
	start, taken := time.Now(), processes(t, e, key)
	begin, since := now(), time.Now()
	NewWithT(t).Eventually(func() (string, error) {
		m := now()
		_, what := grown(count(begin.metrics, written), count(m.metrics, written))
		if m.version != begin.version {
			what += "the Cluster was written\n"
		}
		if m.told != begin.told {
			what += fmt.Sprintf("something was told of the Cluster: %s, before: %s\n", m.told, begin.told)
		}
		switch still := time.Since(since); {
		case what != "":
			t.Logf("%.0f s after the beginning: %s", time.Since(start).Seconds(), what)
			taken, begin, since = processes(t, e, key), m, time.Now()
			return what, nil
		case still < steady:
			return fmt.Sprintf("nothing was written for %.0f s", still.Seconds()), nil
		}
		n, _ := grown(count(begin.metrics, leases), count(m.metrics, leases))
		t.Logf("%v lease renewals in %s, those of nodes and controllers among them", n, steady)
		return "", nil
	}, 10*time.Minute+steady, "2s").Should(BeEmpty(), "no such time went by without a write")
	clusters := &api.ClusterList{}
	must(t, e.Client.List(t.Context(), clusters))
	littleIsTaken(t, taken, processes(t, e, key), time.Since(since), len(clusters.Items))
}

// process is what a program of ours has taken from its node.
type process struct{ seconds, resident float64 }

var (
	processSeconds  = regexp.MustCompile(`^process_cpu_seconds_total (\S+)$`)
	processResident = regexp.MustCompile(`^process_resident_memory_bytes (\S+)$`)
)

// processes are the operator and a Cluster's instance managers, by name.
func processes(t *testing.T, e *framework.Environment, key client.ObjectKey) map[string]process {
	t.Helper()
	text, err := operatorMetrics(t, e)
	must(t, err)
	texts, out := map[string]string{framework.OperatorName: text}, map[string]process{}
	for _, name := range status(t, e, key).Status.InstanceNames {
		texts[name] = ask(t, e, key, name, api.PortMetrics, "/metrics")
	}
	for name, text := range texts {
		seconds, _ := grown(nil, count(text, processSeconds))
		resident, _ := grown(nil, count(text, processResident))
		out[name] = process{seconds, resident}
	}
	return out
}

// What a process of ours may keep in memory at rest: twice of what is aimed at. And how many percent of a core the operator may take for
// each Cluster: four times of what is aimed at, since a slow or busy machine takes longer for the same work. A loop that spins takes far
// more, also one that writes nothing.
const (
	operatorAtRest = 70 << 20
	managerAtRest  = 40 << 20
	operatorShare  = 2.0
)

func littleIsTaken(t *testing.T, before, after map[string]process, between time.Duration, clusters int) {
	t.Helper()
	for name, p := range after {
		share := (p.seconds - before[name].seconds) / between.Seconds() * 100
		t.Logf("%s: %.1f MiB resident, %.2f %% of a core", name, p.resident/(1<<20), share)
		if most := operatorShare * float64(clusters); name == framework.OperatorName && (p.seconds == 0 || share > most) {
			t.Errorf("%s takes %.2f %% of a core for %d Clusters at rest, at most %.1f are enough", name, share, clusters, most)
		}
		most := managerAtRest
		if name == framework.OperatorName {
			most = operatorAtRest
		}
		if p.resident == 0 || p.resident > float64(most) {
			t.Errorf("%s keeps %.1f MiB in memory, at most %d are enough", name, p.resident/(1<<20), most>>20)
		}
	}
}
