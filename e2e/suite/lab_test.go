package suite

import (
	"strings"
	"sync"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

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
		for _, node := range labNodes(t, e) {
			all = append(all, node.Spec.Taints...)
		}
		return all
	}
	unavailable := BeElementOf(corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable, corev1.TaintNodeUnschedulable)
	NewWithT(t).Eventually(taints, readyWithin, "200ms").ShouldNot(ContainElement(HaveField("Key", unavailable)), "the taints of the nodes")
	must(t, e.OperatorReady(t.Context()))
	_, err := e.OperatorLeader(t.Context())
	must(t, err)
}

func labNodes(t *testing.T, e *framework.Environment) []corev1.Node {
	t.Helper()
	nodes := &corev1.NodeList{}
	must(t, e.Client.List(t.Context(), nodes))
	return nodes.Items
}
