package suite

import (
	"context"
	"encoding/json"
	"os/exec"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The last release creates two Clusters with a store: one with the profile, and one with the smallest manifest and a NodePort. The
// checkout's operator takes them over without a restart or a deletion, and clients notice nothing.
func TestOperatorUpgrade(t *testing.T) {
	extended(featureOperator).require(t)
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	removeAllClusters(t, e)
	oldImage := installLastRelease(t, e)
	c := withProfile(newCluster("upgrade-profile", 3))
	c.Spec.MinReadySeconds = new(int32(1))
	c.Spec.Backup = framework.Archiving(newBucket(t, namespace, "upgrade").Store())
	profile := create(t, e, c)
	c = framework.Smallest(newCluster("upgrade-smallest", 2))
	c.Spec.Backup = &api.BackupConfiguration{Store: newBucket(t, namespace, "upgrade-smallest").Store()}
	must(t, json.Unmarshal([]byte(`{"services":{"additional":[{"name":"outside","selectorType":"rw","serviceTemplate":{"spec":{"type":"NodePort"}}}]}}`), &c.Spec.Managed))
	smallest := createReady(t, e, c)
	explainFailure(t, e, profile)
	ready(t, e, profile)
	becomesTrue(t, e, profile, api.ConditionRecoverable)
	objects := ownedObjects(t, e, smallest)

	undisturbed(t, e, profile, func() {
		undisturbed(t, e, smallest, func() {
			must(t, installCheckout(ctx, e))
			// Only the new operator reports this, so it is the leader then.
			g.Eventually(func() string { return conditionMessage(status(t, e, smallest), api.ConditionSemiSyncReady) }, readyWithin, "200ms").
				Should(And(HavePrefix(api.ReasonConfigurationNotApplied), ContainSubstring("kubectl cnmsql restart")))
			g.Consistently(func() []map[string]string {
				return []map[string]string{managerImages(t, e, profile), managerImages(t, e, smallest)}
			}, "10s", "500ms").Should(HaveExactElements(And(HaveLen(3), HaveEach(oldImage)), And(HaveLen(2), HaveEach(oldImage))))
			ready(t, e, profile)
			ready(t, e, smallest)
		})
	})
	g.Expect(ownedObjects(t, e, smallest)).To(ContainElements(objects))
	clearTextStillWorks(t, e, smallest)

	t.Run("the old managers fail over and are upgraded in place", func(t *testing.T) { oldManagersFailOver(t, e, profile, oldImage) })
	t.Run("the smallest manifest gets the defaults with a restart", func(t *testing.T) { defaultsAwaitARestart(t, e, smallest) })
}

// clearTextStillWorks checks that the upgrade has kept TLS optional for a Cluster that already had a NodePort Service.
func clearTextStillWorks(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	g, c := NewWithT(t), status(t, e, key)
	g.Expect(c.Spec.MySQL.Parameters).To(HaveKeyWithValue(api.ParameterSecureTransport, "OFF"))
	db, err := e.Database(t.Context(), key)
	must(t, err)
	server, err := db.WithoutTLS().Open(c.Status.CurrentPrimary)
	must(t, err)
	defer func() { must(t, server.Close()) }()
	g.Expect(server.PingContext(t.Context())).To(Succeed(), "a login in clear text")
}

// ownedObjects lists a Cluster's Pods, volumes, Secrets, ConfigMaps and Services, each with its UID.
func ownedObjects(t *testing.T, e *framework.Environment, key client.ObjectKey) []string {
	t.Helper()
	out, err := e.Kubectl(t.Context(), "-n", key.Namespace, "get", "pods,pvc,secrets,configmaps,services", "-l", api.LabelCluster+"="+key.Name,
		"-o", `jsonpath={range .items[*]}{.kind}/{.metadata.name}/{.metadata.uid} {end}`)
	must(t, err)
	NewWithT(t).Expect(out).To(And(ContainSubstring("Pod/"), ContainSubstring("PersistentVolumeClaim/"), ContainSubstring("Secret/")))
	return strings.Fields(out)
}

// The status claims neither semi-sync nor archiving while the old managers run, which provide neither.
func defaultsAwaitARestart(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, c := NewWithT(t), status(t, e, key)
	db, err := e.Database(t.Context(), key)
	must(t, err)
	g.Expect(sidesOf(t, db, c.Status.CurrentPrimary)).To(HaveField("SourceWorks", Not(Equal("ON"))))
	g.Expect(c.Status.Acknowledgements()).To(BeZero())
	for _, kind := range []string{api.ConditionSemiSyncReady, api.ConditionContinuousArchiving} {
		g.Expect(conditionMessage(c, kind)).To(ContainSubstring("kubectl cnmsql restart"), kind)
	}

	whileWritingWithoutDivergence(t, e, key, func() {
		plugin(t, e, key, "restart", key.Name, "--yes", "--wait")
		awaitProtected(t, e, key)
	})
	clearTextStillWorks(t, e, key)
	becomesTrue(t, e, key, api.ConditionContinuousArchiving)
	must(t, e.AwaitArchived(t.Context(), db, readyWithin))
	becomesTrue(t, e, key, api.ConditionRecoverable)
}

func oldManagersFailOver(t *testing.T, e *framework.Environment, key client.ObjectKey, oldImage string) {
	whileWriting(t, e, key, func() {
		promoted, err := e.ForceFailover(t.Context(), key, status(t, e, key).Status.CurrentPrimary, readyWithin)
		must(t, err)
		NewWithT(t).Expect(managerImages(t, e, key)).To(HaveKeyWithValue(promoted, oldImage))
	})
	must(t, e.AwaitAckers(t.Context(), key, readyWithin))
	comesToRest(t, e, key, 3*time.Second)

	undisturbed(t, e, key, func() {
		setInPlace(t, e, key, true)
		managersRun(t, e, key, status(t, e, key).Status.OperatorExecutableHash)
	})
}

// removeAllClusters deletes the suite's Clusters; later tests create the shared one again. It skips the test if the
// lab has other Clusters, because the old CRD would prune their newer fields.
func removeAllClusters(t *testing.T, e *framework.Environment) {
	t.Helper()
	list := &api.ClusterList{}
	must(t, e.Client.List(t.Context(), list))
	for _, c := range list.Items {
		if c.Namespace != namespace && c.DeletionTimestamp == nil {
			t.Skipf("this test downgrades the CRD and needs the lab for itself: kubectl delete mysql %s -n %s", c.Name, c.Namespace)
		}
	}
	for _, c := range list.Items {
		remove(t, e, client.ObjectKeyFromObject(&c))
	}
	NewWithT(t).Eventually(func() (int, error) {
		err := e.Client.List(t.Context(), list)
		return len(list.Items), err
	}, "3m", "200ms").Should(BeZero(), "Clusters that are still being deleted")
}

// installLastRelease replaces the operator with the last release, from its own manifests,
// and returns its image. The checkout's operator is installed again when the test ends.
func installLastRelease(t *testing.T, e *framework.Environment) (image string) {
	t.Helper()
	release, err := e.LoadRelease(t.Context(), "", t.TempDir())
	must(t, err)
	t.Cleanup(func() {
		if err := installCheckout(context.Background(), e); err != nil {
			t.Errorf("restoring the operator: %v", err)
		}
	})
	must(t, e.RemoveOperator(t.Context()))
	must(t, e.InstallRelease(t.Context(), release))
	return release.Image
}

// uninstall removes the operator and all CRDs but the Cluster's. A CRD that earlier tests
// left objects in stays, because their finalizers would block its deletion.
func uninstall(t *testing.T, e *framework.Environment) {
	t.Helper()
	ctx := t.Context()
	must(t, e.RemoveOperator(ctx))
	for _, plural := range []string{"backups", "scheduledbackups", "restores", "databases", "databaseusers", "imagecatalogs", "clusterimagecatalogs"} {
		crd := plural + ".mysql.cnmsql.co"
		left, err := e.Kubectl(ctx, "get", crd, "--all-namespaces", "-o", "name")
		must(t, err)
		if strings.TrimSpace(left) == "" {
			_, err = e.Kubectl(ctx, "delete", "crd", crd, "--timeout=1m")
			must(t, err)
		}
	}
}

// installCheckout applies the checkout's manifests, as the upgrade instructions do.
func installCheckout(ctx context.Context, e *framework.Environment) error {
	if _, err := e.Apply(ctx, "default"); err != nil {
		return err
	}
	return e.OperatorReady(ctx)
}

// managerImages maps each Pod to the image that its instance manager came from.
func managerImages(t *testing.T, e *framework.Environment, key client.ObjectKey) map[string]string {
	t.Helper()
	pods, err := e.Pods(t.Context(), key)
	must(t, err)
	images := map[string]string{}
	for i := range pods {
		images[pods[i].Name] = pods[i].Spec.InitContainers[0].Image
	}
	return images
}

// output runs a program and returns what it printed.
func output(t *testing.T, name string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	c := exec.CommandContext(t.Context(), name, args...)
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", name, err, stderr.String())
	}
	return strings.TrimSpace(string(out))
}
