package suite

import (
	"errors"
	"os/exec"
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestVerifyComparesTheInstancesUnderWrites(t *testing.T) {
	extended(featureOperations).parallel(t)
	bothFlavors(t, func(t *testing.T, e *framework.Environment, f framework.Flavor) {
		verifyInstances(t, e, f.SmallCluster(client.ObjectKey{Namespace: namespace, Name: "verify-" + string(f.Name)}, 2))
	})
	t.Run("group", func(t *testing.T) { verifyInstances(t, environment(t), newGroup(t, "verify-group", 3)) })
}

func verifyInstances(t *testing.T, e *framework.Environment, c *api.Cluster) {
	g, key := NewWithT(t), createReady(t, e, c)
	primary, other := named(key, status(t, e, key).Status.CurrentPrimary), replica(t, e, key)
	must(t, e.SQL(t.Context(), primary, key.Name, "CREATE TABLE app.drift (id int PRIMARY KEY)"))
	_, w := startWriter(t, e, key, "verified")
	writeMore(t, w)
	g.Expect(plugin(t, e, key, "verify", key.Name)).To(ContainSubstring("2 of 2 tables are equal"))

	writeMore(t, w)
	must(t, e.SQL(t.Context(), primary, key.Name, "SET sql_log_bin = 0; INSERT INTO app.drift VALUES (1)"))
	out, err := e.Plugin(t.Context(), key.Namespace, "verify", key.Name, "-o", "json")
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 3 {
		t.Fatalf("want exit code 3, got %v: %s", err, out)
	}
	g.Expect(out + err.Error()).To(And(MatchRegexp("`app`.`drift`\",\\s+\"outcome\": \"rowsDiffer\""), ContainSubstring("reinit "+key.Name+" "+other)))

	must(t, e.SQL(t.Context(), primary, key.Name, "INSERT INTO app.drift VALUES (2)"))
	g.Eventually(func() string { return asked(t, e, key, other, "SELECT COUNT(*) FROM app.drift") }, "60s", "200ms").Should(Equal("1"), "the applier runs again")
}
