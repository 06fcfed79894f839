package suite

import (
	"context"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The neighbours are Pods with CPU requests, so the kernel weighs each instance's request against theirs.
func TestTheReadmeManifestRunsBesideBusyNeighbours(t *testing.T) {
	extended(featureFailover).require(t)
	onlyMySQL(t, "the README creates a MySQL Cluster")
	e, g := environment(t), NewWithT(t)
	needNodes(t, e, 3)
	c := readmeCluster(t)
	c.Namespace, c.Spec.Backup.Store = namespace, newBucket(t, namespace, "readme").Store()
	// Below 2Gi the default CPU request is the smallest. On a lab in memory, the volume counts against the limit too.
	c.Spec.Resources.Limits[corev1.ResourceMemory] = resource.MustParse("2000Mi")
	key := createReady(t, e, c)
	becomesTrue(t, e, key, api.ConditionRecoverable)
	keepTheirPrimaries(t, e, []client.ObjectKey{key}, func(unchanged func() bool) {
		neighbours := startNeighbours(t, e)
		g.Consistently(unchanged, saturationTime(t), "1s").Should(BeTrue(), "no change of primary starts")
		for _, name := range neighbours {
			g.Expect(pod(t, e, client.ObjectKey{Namespace: neighbourNamespace}, name).Status.Phase).To(Equal(corev1.PodRunning), name)
		}
	})
}

// readmeCluster returns the README's manifest.
func readmeCluster(t *testing.T) *api.Cluster {
	t.Helper()
	text, err := os.ReadFile("../../README.md")
	must(t, err)
	blocks, c := codeBlocks(string(text)), &api.Cluster{}
	n := slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, "kind: Cluster\n") })
	if n < 0 {
		t.Fatal("README.md has no Cluster")
	}
	must(t, yaml.UnmarshalStrict([]byte(blocks[n]), c))
	return c
}

const neighbourNamespace = "neighbours"

// startNeighbours starts a Pod on each node that would use all cores, and returns their names.
func startNeighbours(t *testing.T, e *framework.Environment) (names []string) {
	t.Helper()
	must(t, e.FreshNamespace(t.Context(), neighbourNamespace, nil))
	t.Cleanup(func() { must(t, e.DeleteNamespace(context.Background(), neighbourNamespace)) })
	for _, node := range labNodes(t, e) {
		must(t, e.Client.Create(t.Context(), &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: neighbourNamespace, Name: node.Name},
			Spec: corev1.PodSpec{NodeName: node.Name, RestartPolicy: corev1.RestartPolicyNever, TerminationGracePeriodSeconds: new(int64(0)), Containers: []corev1.Container{{
				Name: "busy", Image: "lab.local/busybox:1", ImagePullPolicy: corev1.PullNever,
				Command:   []string{"sh", "-c", strings.Repeat("while :; do :; done & ", runtime.NumCPU()) + "wait"},
				Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("500m")}},
			}}},
		}))
		names = append(names, node.Name)
	}
	_, err := e.Kubectl(t.Context(), "-n", neighbourNamespace, "wait", "pods", "--all", "--for=condition=Ready", "--timeout=2m")
	must(t, err)
	return names
}
