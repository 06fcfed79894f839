package suite

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestSlowQueriesAreShownAndLogFilesStayBounded(t *testing.T) {
	extended(featureOperations).parallel(t)
	t.Run("async", func(t *testing.T) { queryLogs(t, newCluster("logs", 1)) })
	t.Run("group", func(t *testing.T) { queryLogs(t, newGroup(t, "logs-group", 1)) })
}

func queryLogs(t *testing.T, c *api.Cluster) {
	e, g := environment(t), NewWithT(t)
	c.Spec.MinReadySeconds = new(int32(1))
	c.Spec.MySQL.Parameters["slow_query_log_file"] = "/var/lib/mysql/named.log"
	key := createReady(t, e, c)
	primary := status(t, e, key).Status.CurrentPrimary

	patch(`{"spec":{"mysql":{"parameters":{"slow_query_log":"ON","slow_query_log_file":null,"long_query_time":"1"}}}}`)(t, e, key)
	g.Eventually(func() string { return asked(t, e, key, primary, "SELECT @@global.slow_query_log") }, "60s", "500ms").Should(Equal("1"))
	ready(t, e, key)
	t.Log("the file is", asked(t, e, key, primary, "SELECT @@global.slow_query_log_file"))
	asked(t, e, key, primary, "SELECT\nSLEEP(1.1)")
	slow := func() string { return plugin(t, e, key, "logs", key.Name, "--slow") }
	g.Eventually(slow, "20s", "500ms").Should(MatchRegexp(primary + ` \d\.\d+s .* app@\S+ db=app: SELECT\\nSLEEP\(1\.1\)`))

	must(t, e.SQL(t.Context(), named(key, primary), key.Name, "SET GLOBAL general_log = ON"))
	sent := floodLogs(t, e, key, primary)
	g.Eventually(func() int {
		out := slow()
		return strings.Count(out, "'flood") + sumOfMatches(t, `slow queries dropped: (\d+)`, out)
	}, "30s", "1s").Should(Equal(sent), "queries that were shown or reported as dropped")
	g.Expect(pod(t, e, key, primary).Status.ContainerStatuses).To(HaveEach(HaveField("RestartCount", BeZero())))

	patch(`{"spec":{"instances":2}}`)(t, e, key)
	g.Eventually(func() []string { return status(t, e, key).Status.InstanceNames }, readyWithin, "200ms").Should(HaveLen(2))
	ready(t, e, key)
	g.Expect(growthShell(t, e, named(key, key.Name+"-2"), "ls /var/lib/mysql/data")).NotTo(ContainSubstring(primary), "a clone has no log of its donor")
}

// floodLogs writes 200 MB to each log, checks the size of the files meanwhile, and returns the number of queries.
func floodLogs(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) (sent int) {
	g := NewWithT(t)
	db, err := e.Database(t.Context(), key)
	must(t, err)
	server, err := db.Open(name)
	must(t, err)
	t.Cleanup(func() { _ = server.Close() }) // not earlier, because the disconnect is logged too
	server.SetMaxOpenConns(1)
	g.Expect(server.ExecContext(t.Context(), "SET long_query_time = 0")).Error().NotTo(HaveOccurred())
	query := "SELECT LENGTH('flood" + strings.Repeat("x", 10_000) + "') AS n"
	for ; sent <= 20_000; sent++ {
		if sent%4000 == 0 {
			// A rotation may rename a file before ls reaches it.
			out, err := growthShell(t, e, named(key, name), framework.FindManager+"cd /var/lib/mysql/data; ls -1sk "+name+"*; grep RssAnon $manager/status")
			must(t, err)
			t.Log(sent, strings.Fields(out))
			g.Expect(sumOfMatches(t, `(\d+) `+name, out)).To(And(BeNumerically(">", 0), BeNumerically("<", 160<<10)), "KiB of log files")
		}
		g.Expect(server.ExecContext(t.Context(), query)).Error().NotTo(HaveOccurred())
	}
	return sent
}

// sumOfMatches adds up the numbers that the pattern's group matches.
func sumOfMatches(t *testing.T, pattern, text string) (sum int) {
	t.Helper()
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		n, err := strconv.Atoi(match[1])
		must(t, err)
		sum += n
	}
	return sum
}
