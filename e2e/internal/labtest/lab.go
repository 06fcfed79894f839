package labtest

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// awaitedLab holds the names of the top-level tests that have called awaitHealthyLab.
var awaitedLab sync.Map

// awaitHealthyLab waits until the nodes and the operator have recovered from whichever test ran before. Only the first
// call within a top-level test waits, because later faults are that test's own.
func awaitHealthyLab(t *testing.T, e *framework.Environment) {
	t.Helper()
	top, _, _ := strings.Cut(t.Name(), "/")
	if _, done := awaitedLab.LoadOrStore(top, true); done {
		return
	}
	taints := func() (all []corev1.Taint) {
		for _, node := range LabNodes(t, e) {
			all = append(all, node.Spec.Taints...)
		}
		return all
	}
	unavailable := gomega.BeElementOf(corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable, corev1.TaintNodeUnschedulable)
	gomega.NewWithT(t).Eventually(taints, ReadyWithin, "200ms").ShouldNot(gomega.ContainElement(gomega.HaveField("Key", unavailable)), "the taints of the nodes")
	Must(t, e.OperatorReady(t.Context()))
	_, err := e.OperatorLeader(t.Context())
	Must(t, err)
}

// LabNodes returns the lab's nodes.
func LabNodes(t *testing.T, e *framework.Environment) []corev1.Node {
	t.Helper()
	nodes := &corev1.NodeList{}
	Must(t, e.Client.List(t.Context(), nodes))
	return nodes.Items
}

// NeedNodes ends a test that the lab has too few nodes for. make starts three by default.
func NeedNodes(t *testing.T, e *framework.Environment, n int) {
	t.Helper()
	nodes := LabNodes(t, e)
	if len(nodes) < n {
		t.Fatalf("the lab has %d node(s); this needs %d (make lab-up NODES=%d)", len(nodes), n, n)
	}
}

// RestoreOnce returns a function that runs heal or start on a node once, at the latest when the test ends.
func RestoreOnce(t *testing.T, e *framework.Environment, verb, node string) func() {
	t.Helper()
	restore := sync.OnceValue(func() error { return e.Lab.Node(context.WithoutCancel(t.Context()), verb, node) })
	t.Cleanup(func() { Must(t, restore()) })
	return func() { Must(t, restore()) }
}

// KillOperator kills the leader's and the standby's Pod without a grace period.
func KillOperator(t *testing.T, e *framework.Environment) {
	t.Helper()
	_, err := e.Kubectl(t.Context(), "-n", framework.OperatorNamespace, "delete", "pod", "-l", "app.kubernetes.io/component=operator", "--grace-period=0", "--force")
	Must(t, err)
}

// ChangeDry changes a spec in a dry run.
func ChangeDry(ctx context.Context, e *framework.Environment, key client.ObjectKey) error {
	c := &api.Cluster{}
	c.Namespace, c.Name = key.Namespace, key.Name
	return e.Client.Patch(ctx, c, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"description":"`+time.Now().String()+`"}}`)), client.DryRunAll)
}

// OperatorMetrics returns the metrics of the leading operator.
func OperatorMetrics(t *testing.T, e *framework.Environment) (string, error) {
	leader, err := e.OperatorLeader(t.Context())
	if err != nil {
		return "", err
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+net.JoinHostPort(leader.Status.PodIP, "8443")+"/metrics", http.NoBody)
	Must(t, err)
	// The server's identity does not matter here.
	transport := &http.Transport{DialContext: e.Dial, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true} // #nosec G402
	response, err := (&http.Client{Transport: transport}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}
