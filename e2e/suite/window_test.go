package suite

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func dailyWindow(opens time.Time) []api.MaintenanceWindow {
	start := opens.In(time.FixedZone("", 5*3600+1800)).Format("15:04")
	return []api.MaintenanceWindow{{Start: start, Duration: metav1.Duration{Duration: time.Hour}, TimeZone: "Asia/Kolkata"}}
}

func TestRolloutWaitsForItsWindow(t *testing.T) {
	extended(featureOperations).parallel(t)
	t.Run("async", func(t *testing.T) { rolloutWaitsForItsWindow(t, newCluster("window", 2)) })
	t.Run("group", func(t *testing.T) { rolloutWaitsForItsWindow(t, newGroup(t, "window-group", 3)) })
}

func rolloutWaitsForItsWindow(t *testing.T, c *api.Cluster) {
	e, g := environment(t), NewWithT(t)
	tonight := time.Now().Add(6 * time.Hour).Truncate(time.Minute)
	c.Spec.MinReadySeconds, c.Spec.MaintenanceWindows = new(int32(0)), dailyWindow(tonight)
	key := createReady(t, e, c)
	pods, before, preferred := podUIDs(t, e, key), status(t, e, key).Status, replica(t, e, key)
	g.Expect(before.NextMaintenanceWindow.Start.Time).To(BeTemporally("==", tonight))
	g.Expect(tryPatch(t, e, key, `{"spec":{"maintenanceWindows":[{"start":"02:00","duration":"0s","timeZone":"Europe/Atlantis"}]}}`)).To(
		MatchError(And(ContainSubstring("spec.maintenanceWindows[0].timeZone"), ContainSubstring("spec.maintenanceWindows[0].duration"))))

	t.Log("a dynamic parameter does not wait; a failback does")
	patch(`{"spec":{"mysql":{"parameters":{"wait_timeout":"12345"}},"failoverPolicy":{"preferredPrimary":["`+preferred+`"]}}}`)(t, e, key)
	rolloutReaches(t, e, key, api.RolloutComplete)
	g.Expect(asked(t, e, key, before.CurrentPrimary, "SELECT @@global.wait_timeout")).To(Equal("12345"))

	t.Log("a static parameter waits")
	patch(`{"spec":{"mysql":{"parameters":{"back_log":"123"}}}}`)(t, e, key)
	waiting := rolloutReaches(t, e, key, api.RolloutWaiting)
	g.Eventually(func() string { return conditionMessage(status(t, e, key), api.ConditionUpToDate) }, "30s", "200ms").Should(HavePrefix(api.ReasonWaitingForWindow))
	g.Expect(plugin(t, e, key, "rollout", "status", key.Name)).To(ContainSubstring(c.Spec.MaintenanceWindows[0].Start))
	t.Log(plugin(t, e, key, "status", key.Name))
	g.Consistently(func() api.ClusterStatus { return status(t, e, key).Status }, "3s", "500ms").Should(
		And(HaveField("Phase", api.PhaseReady), HaveField("CurrentPrimary", before.CurrentPrimary), HaveField("Rollout.Message", waiting.Message)))
	g.Expect(podUIDs(t, e, key)).To(Equal(pods))

	plugin(t, e, key, "rollout", "now", key.Name, "--wait", "--timeout", "4m")
	g.Expect(recreatedPods(t, e, key, pods)).To(HaveLen(len(pods)))

	t.Log("the next rollout waits again, and starts when its window opens")
	pods = podUIDs(t, e, key)
	patch(`{"spec":{"env":[{"name":"WINDOW","value":"1"}],"failoverPolicy":{"preferredPrimary":null}}}`)(t, e, key)
	rolloutReaches(t, e, key, api.RolloutWaiting)
	opens := time.Now().Add(63 * time.Second).Truncate(time.Minute)
	changeSpec(t, e, key, "/spec/maintenanceWindows", dailyWindow(opens))
	rolloutReaches(t, e, key, api.RolloutComplete)
	for name := range pods {
		g.Expect(pod(t, e, key, name).CreationTimestamp.Time).To(BeTemporally(">=", opens), name)
	}
}

// With the default limit of two, a third Cluster can get its turn before the second failure. A fourth cannot.
func TestCatalogUpdateStopsAtABadImage(t *testing.T) {
	extended(featureOperations).require(t)
	e, g := environment(t), NewWithT(t)
	_, series, _ := strings.Cut(tested.Image, ":")
	catalog := &api.ImageCatalog{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "fleet"}}
	catalog.Spec.Images = []api.CatalogImage{{Series: series, Image: tested.Image}}
	must(t, e.Client.Create(t.Context(), catalog))
	t.Cleanup(func() { must(t, e.Client.Delete(context.WithoutCancel(t.Context()), catalog)) })
	pods := map[client.ObjectKey]map[string]types.UID{}
	for n := range 4 {
		c := newCluster(fmt.Sprint("fleet", n), 1)
		c.Spec.ImageName, c.Spec.ImageCatalogRef = "", &api.ImageCatalogRef{Kind: api.KindImageCatalog, Name: catalog.Name, Series: series}
		c.Spec.MinReadySeconds, c.Spec.ImagePullPolicy = new(int32(1)), corev1.PullNever
		pods[create(t, e, c)] = nil
	}
	for key := range pods {
		explainFailure(t, e, key)
		ready(t, e, key)
		pods[key] = podUIDs(t, e, key)
	}
	// publish changes the catalog, and returns a function that checks the limit and groups the Clusters by outcome.
	publish := func(image string) func() map[string][]string {
		catalog.Spec.Images[0].Image = image
		must(t, e.Client.Update(t.Context(), catalog))
		return func() map[string][]string {
			var list api.ClusterList
			must(t, e.Client.List(t.Context(), &list, client.InNamespace(namespace)))
			by := map[string][]string{}
			for _, c := range list.Items {
				if pods[client.ObjectKeyFromObject(&c)] != nil {
					outcome := catalogOutcome(&c, image)
					by[outcome] = append(by[outcome], c.Name)
				}
			}
			g.Expect(len(by["Rolling"])).To(BeNumerically("<=", 2), "%v", by)
			return by
		}
	}

	for _, bad := range []string{"lab.local/busybox:1", "lab.local/no-such-repository/" + tested.Image} {
		outcomes := publish(bad)
		g.Eventually(outcomes, "2m", "200ms").Should(And(HaveLen(2), HaveKey("Failed"), HaveKey("Stopped")), bad)
		stopped := client.ObjectKey{Namespace: namespace, Name: outcomes()["Stopped"][0]}
		reportsCause(t, e, stopped, api.ConditionUpToDate, api.ReasonCatalogUpdateStopped)
		g.Expect(status(t, e, stopped).WantedImage()).To(Equal(tested.Image))
		t.Log(outcomes())
	}
	for key, before := range pods {
		g.Expect(podUIDs(t, e, key)).To(Equal(before))
	}

	t.Log("a corrected catalog resumes, and the limit survives a restart of the operator")
	good := "docker.io/library/" + tested.Image
	outcomes := publish(good)
	g.Eventually(outcomes, "1m", "100ms").Should(And(HaveKey("Rolling"), HaveKey("Waiting")))
	killOperator(t, e)
	g.Eventually(outcomes, "4m", "200ms").Should(HaveKeyWithValue("Updated", HaveLen(len(pods))))
	for key := range pods {
		g.Expect(pod(t, e, key, status(t, e, key).Status.CurrentPrimary).Spec.Containers[0].Image).To(Equal(good))
	}
}

func catalogOutcome(c *api.Cluster, image string) string {
	switch u := api.CatalogUpdateOf(c); {
	case c.Status.Rollout.Underway():
		return "Rolling"
	case u == nil && c.WantedImage() == image:
		return "Updated"
	case u == nil || u.Image != image:
		return "Unaware"
	case u.Failed != "":
		return "Failed"
	default:
		return string(u.State)
	}
}
