package suite

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// largeDump has 600 rows of 200 kB and one of 30 MB.
func largeDump() string {
	var dump strings.Builder
	dump.WriteString("CREATE TABLE app.large (id int PRIMARY KEY, data longblob);\n")
	for id := range 601 {
		size := 200_000
		if id == 400 {
			size = 30_000_000
		}
		data := make([]byte, base64.StdEncoding.DecodedLen(size))
		rand.Read(data)
		fmt.Fprintf(&dump, "INSERT INTO app.large VALUES (%d, '%s');\n", id, base64.StdEncoding.EncodeToString(data))
	}
	return dump.String()
}

func TestALoadNearTheMemoryLimit(t *testing.T) {
	extended(featureOperations).parallel(t)
	e, g, c := environment(t), NewWithT(t), newCluster("tight", 1)
	c.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("768Mi")}
	// Those of the sample, which need more memory than the other tests' parameters.
	c.Spec.MySQL.Parameters = map[string]string{
		"innodb_buffer_pool_size": "64M", "max_connections": "100", "table_open_cache": "200", "max_allowed_packet": "64M",
		"performance_schema_digests_size": "100", "performance_schema_max_table_instances": "400", "performance_schema_max_thread_instances": "300",
	}
	c.Spec.Backup = framework.Archiving(newBucket(t, c.Namespace, c.Name).Store())
	// On a lab in memory, the files of a local-path volume would count towards the limit.
	framework.InstallCSI(t)
	key := create(t, e, framework.OnCSI(c, 2))
	explainFailure(t, e, key)
	ready(t, e, key)
	becomesTrue(t, e, key, api.ConditionRecoverable)
	shell, err := e.Shell(t.Context(), key.Namespace, t.TempDir())
	must(t, err)
	dump, instance := largeDump(), key.Name+"-1"
	load := func(script string) (printed string, code int) {
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
		defer cancel()
		_, printed, err := shell.Piped(ctx, "kubectl cnmsql mysql "+key.Name, script)
		g.Expect(ctx.Err()).NotTo(HaveOccurred(), "the plugin did not exit: %s", printed)
		return printed, framework.ExitCode(err)
	}

	printed, code := load(dump)
	g.Expect(code).To(BeZero(), printed)
	g.Expect(asRoot(t, e, key, instance, "SELECT COUNT(*), SUM(LENGTH(data)) FROM app.large")).To(Equal([]string{"601", "150000000"}))
	resultsOfAnySize(t, shell, "kubectl cnmsql mysql "+key.Name)
	db, err := e.Database(t.Context(), key)
	must(t, err)
	must(t, e.AwaitArchived(t.Context(), db, readyWithin))
	g.Expect(pod(t, e, key, instance).Status.ContainerStatuses).To(HaveEach(HaveField("RestartCount", BeZero())))

	// The pause lets the input fill every buffer on its way before the client fails.
	printed, code = load("DO SLEEP(3);\nKILL CONNECTION_ID();\n" + dump)
	g.Expect(code).To(Equal(1))
	g.Expect(printed).To(ContainSubstring("ERROR"))
}

func resultsOfAnySize(t *testing.T, shell *framework.Shell, client string) {
	t.Helper()
	const gigabyte = `"SELECT REPEAT('x', 3000) FROM app.large a, app.large b"`
	for _, tc := range []struct{ command, out, errs string }{
		{command: client + " -- -e " + gigabyte + " | wc -l", out: "361202\n"},
		{command: client + " -- -e 'SELECT id FROM app.large WHERE id < 0'"},
		{command: client + " -- -e 'SELECT id FROM app.large WHERE id = 1'", out: "id\n1\n"},
		{command: client + " -- -se 'SELECT id FROM app.large WHERE id = 1'", out: "1\n"},
		{command: client + " -- -e 'SELECT nonsense'", errs: "ERROR 1054"},
		{command: "echo " + gigabyte + " | " + client, errs: "ERROR 2008"},
		{command: `printf "DO '%0200000000d';" 0 | ` + client, errs: "spec.resources.limits.memory"},
	} {
		out, errs, err := shell.Piped(t.Context(), tc.command, "")
		if out != tc.out || !strings.Contains(errs, tc.errs) || (err == nil) != (tc.errs == "") {
			t.Errorf("%s printed %.100q and %.300q: %v", tc.command, out, errs, err)
		}
	}
}
