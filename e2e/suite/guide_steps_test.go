package suite

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func guideSubstitutions() []pageSubstitution {
	return slices.Concat(storeSubstitutions, readerSubstitutions, []pageSubstitution{
		// The lab may have the Clusters of other tests.
		{`cnmsql status -A`, "cnmsql status -A | grep -E '^(NAMESPACE|prod) '"},
		// All nodes of the lab share one machine, and its default class can neither fill nor grow.
		{`memory: 4Gi`, "memory: 1Gi"},
		{`size: 20Gi`, "size: 20Gi, storageClass: " + framework.CSIStorageClass},
	})
}

// readerSubstitutions apply to both variants of the guide.
var readerSubstitutions = []pageSubstitution{
	// Otherwise each rollout watches every instance for 30 s.
	{`instances: 3`, "instances: 3\n  minReadySeconds: 1"},
	{`--target-time \S+`, "--target-time <time>"},
	{`--target-before-gtid \S+`, "--target-before-gtid <gtid>"},
	{`--gtid \S+`, "--gtid <gtid>"},
}

func guidePages() []guidePage {
	const installed = "the suite installs the operator, which other tests share"
	var unchanged map[string]podLife
	return []guidePage{
		{file: "install.md", steps: []pageStep{{starts: "make up", notRun: installed}, {starts: "make up REGISTRY", notRun: installed}}},
		{file: "create.md", steps: []pageStep{{starts: "kubectl label namespace", after: expectDeletionsRefused}}},
		{file: "connect.md", steps: []pageStep{
			{starts: "kubectl rollout status", after: awaitWebReaches("shop-1")},
			{starts: "kubectl cnmsql promote", after: awaitWebReaches("shop-2")},
			{starts: "kubectl logs", prints: "shop-1\nshop-2\n"},
		}},
		{file: "databases.md", steps: []pageStep{{starts: "kubectl cnmsql password rotate", prints: "which is 15m0s"}}},
		{file: "backup.md"},
		{file: "restore.md", steps: []pageStep{
			{starts: "kubectl cnmsql backup find", before: awaitShopArchived, after: noteFoundGTID},
			{starts: "kubectl cnmsql undo", after: expectOrders("shop", "tea", "coffee")},
			{starts: "kubectl cnmsql mysql shop", before: func(t *testing.T, r *pageRun) { r.values["time"] = targetNow(t).TargetTime }},
			{starts: "kubectl cnmsql backup find", before: awaitShopArchived, after: noteFoundGTID},
			{starts: "kubectl cnmsql restore", after: expectOrders("shop", "tea", "coffee", "cocoa")},
			{starts: "kubectl cnmsql recover", after: expectOrders("shop-recovered", "tea", "coffee")},
		}},
		{file: "change.md", anyPrimary: true, steps: []pageStep{
			{starts: "kubectl patch mysql", before: func(t *testing.T, r *pageRun) { unchanged = shopPods(t, r) }},
			{starts: "kubectl cnmsql mysql", prints: "25", after: func(t *testing.T, r *pageRun) {
				NewWithT(t).Expect(shopPods(t, r)).To(And(HaveLen(3), Equal(unchanged)), "a dynamic setting restarts nothing")
			}},
			{starts: "kubectl cnmsql mysql", prints: "9.7.", after: expectOrders("shop", "tea", "coffee", "cocoa")},
			{starts: "make up", notRun: "TestOperatorUpgrade upgrades the operator"},
		}},
		{file: "monitor.md", anyPrimary: true, steps: []pageStep{
			{starts: "kubectl apply -k config/monitoring", notRun: "the lab has no Prometheus operator"},
			{starts: "kubectl cnmsql status", before: func(t *testing.T, r *pageRun) { becomesTrue(t, r.e, r.key("shop"), api.ConditionRecoverable) }},
		}},
		{file: "on-call.md", anyPrimary: true, steps: []pageStep{
			{starts: "kubectl cnmsql status", before: crashShopPrimary},
			{starts: "kubectl cnmsql status", before: fillShopVolumes},
			{starts: "kubectl cnmsql mysql", after: func(t *testing.T, r *pageRun) {
				expectOrders("shop", "tea", "coffee", "cocoa", "milk")(t, r)
				NewWithT(t).Expect(shopServers(t, r)).To(Equal(r.values["servers"]), "growing the volumes must restart nothing")
			}},
		}},
	}
}

// podLife changes when a Pod is recreated, or one of its containers restarts.
type podLife struct {
	UID      types.UID
	Restarts int32
}

// shopPods returns the life of each instance's Pod.
func shopPods(t *testing.T, r *pageRun) map[string]podLife {
	t.Helper()
	key, lives := r.key("shop"), map[string]podLife{}
	for _, name := range status(t, r.e, key).Status.InstanceNames {
		p := pod(t, r.e, key, name)
		life := podLife{UID: p.UID}
		for _, container := range p.Status.ContainerStatuses {
			life.Restarts += container.RestartCount
		}
		lives[p.Name] = life
	}
	return lives
}

func expectDeletionsRefused(t *testing.T, r *pageRun) {
	defer func(ofTheStep string) { r.output = ofTheStep }(r.output) // which is compared with the page next
	for _, object := range []string{"mysql shop", "namespace prod"} {
		if err := r.run(t, "kubectl delete --dry-run=server "+object); err == nil || !strings.Contains(r.output, "cnmsql-deletion-protection") {
			t.Errorf("deleting %s: got %v and %q, want the policy's refusal", object, err, r.output)
		}
	}
}

func awaitWebReaches(instance string) func(*testing.T, *pageRun) {
	return func(t *testing.T, r *pageRun) {
		NewWithT(t).Eventually(func() (string, error) {
			return r.e.Kubectl(t.Context(), "-n", r.page.namespace, "logs", "deployment/web")
		}, "1m", "500ms").Should(ContainSubstring(instance))
	}
}

// awaitShopArchived stands for the seconds that a reader takes between two commands.
func awaitShopArchived(t *testing.T, r *pageRun) {
	db, err := r.e.Database(t.Context(), r.key("shop"))
	must(t, err)
	must(t, r.e.AwaitArchived(t.Context(), db, readyWithin))
}

// crashShopPrimary returns once the Cluster has healed, which is how the person on call finds it.
func crashShopPrimary(t *testing.T, r *pageRun) {
	key := r.key("shop")
	must(t, r.e.AwaitAckers(t.Context(), key, readyWithin))
	old := status(t, r.e, key).Status.CurrentPrimary
	must(t, r.e.KillServer(t.Context(), r.key(old)))
	_, err := r.e.AwaitPrimary(t.Context(), key, old, readyWithin)
	must(t, err)
	must(t, r.e.AwaitSelfHealed(t.Context(), key, readyWithin))
}

// fillShopVolumes fills all volumes, as growing data would, so a failover cannot help.
func fillShopVolumes(t *testing.T, r *pageRun) {
	key := r.key("shop")
	r.values["servers"] = shopServers(t, r)
	for _, name := range status(t, r.e, key).Status.InstanceNames {
		volume, err := r.e.DataVolume(t.Context(), r.key(name))
		must(t, err)
		must(t, r.e.Lab.OccupyVolume(t.Context(), volume))
	}
	NewWithT(t).Eventually(func() *api.Cluster { return status(t, r.e, key) }, "2m", "500ms").
		Should(HaveField("Status.Conditions", ContainElement(HaveField("Reason", "VolumeNotWritable"))))
}

// shopServers returns a text that changes with the primary, and with any instance's Pod or mysqld process.
func shopServers(t *testing.T, r *pageRun) string {
	key := r.key("shop")
	s := status(t, r.e, key).Status
	return fmt.Sprintf("primary %s of generation %d, Pods %v, servers %v",
		s.CurrentPrimary, s.CurrentPrimaryGeneration, podUIDs(t, r.e, key), rolloutServerPIDs(t, r.e, key))
}
