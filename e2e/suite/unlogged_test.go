package suite

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/debian"
)

// By default, myloader turns sql_log_bin off.
func TestDatabaseFromMyloaderIsReportedAndSurvivesASwitchover(t *testing.T) {
	extended(featureOperations).parallel(t)
	bothFlavors(t, func(t *testing.T, e *framework.Environment, f framework.Flavor) {
		g := NewWithT(t)
		c := f.SmallCluster(client.ObjectKey{Namespace: namespace, Name: "unlogged-" + string(f.Name)}, 2)
		c.Spec.EnableSuperuserAccess = true
		framework.Asynchronous(c) // the only replica is re-cloned
		key := create(t, e, c)
		ready(t, e, key)
		other := replica(t, e, key)
		degraded := func() string {
			return meta.FindStatusCondition(status(t, e, key).Status.Conditions, api.ConditionDegraded).Reason
		}

		runMyloader(t, e, key)
		loaded := time.Now()
		g.Eventually(degraded, readyWithin, "500ms").Should(Equal(api.ReasonUnloggedChanges))
		t.Logf("after %.0f s: %s", time.Since(loaded).Seconds(), plugin(t, e, key, "status", key.Name))

		out, err := e.Plugin(t.Context(), key.Namespace, "promote", key.Name, other, "--wait")
		g.Expect(err).To(HaveOccurred(), out)
		g.Eventually(func() string { return events(t, e, key) }, "60s", "200ms").Should(ContainSubstring(api.EventSwitchoverRefused), "%v", err)

		plugin(t, e, key, "reinit", key.Name, other, "--yes", "--wait")
		g.Eventually(func() (string, error) { // the next comparison lifts the refusal
			return e.Plugin(t.Context(), key.Namespace, "promote", key.Name, other, "--wait")
		}, readyWithin, "5s").ShouldNot(BeEmpty())
		g.Expect(asRoot(t, e, key, other, "SELECT COUNT(*) FROM loaded.t")).To(Equal([]string{"2"}))
	})
}

func runMyloader(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	must(t, debian.Install(t.Context(), "mydumper"))
	dir := t.TempDir()
	for name, text := range map[string]string{
		"metadata": "", "loaded-schema-create.sql": "CREATE DATABASE loaded;\n",
		"loaded.t-schema.sql": "CREATE TABLE t (id INT PRIMARY KEY);\n", "loaded.t.sql": "INSERT INTO t VALUES (1), (2);\n",
		"client.cnf": "[client]\nssl\n",
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	NewWithT(t).Eventually(func() error { // a Service's endpoints follow the status
		conn, err := e.Dial(t.Context(), "tcp", fmt.Sprintf("%s-rw.%s.svc:%d", key.Name, key.Namespace, api.PortMySQL))
		if err != nil {
			return err
		}
		return conn.Close()
	}, time.Minute, "200ms").Should(Succeed())
	address, err := e.Expose(t.Context(), named(key, key.Name+"-rw"))
	must(t, err)
	host, port, err := net.SplitHostPort(address)
	must(t, err)
	password := secretValue(t, e, named(key, status(t, e, key).RootSecretName()), api.SecretKeyPassword)
	out, err := exec.CommandContext(t.Context(), "myloader", "--defaults-file", filepath.Join(dir, "client.cnf"),
		"--directory", dir, "--host", host, "--port", port, "--user", "root", "--password="+password).CombinedOutput()
	if err != nil {
		t.Fatalf("myloader: %v\n%s", err, out)
	}
}
