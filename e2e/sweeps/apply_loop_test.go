package sweeps

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// applyLoop applies a Cluster's manifest again and again, server-side and with forced ownership, as Flux does.
type applyLoop struct {
	e   *framework.Environment
	key client.ObjectKey
	// mu is held during each apply.
	mu       sync.Mutex
	manifest string
}

// startApplyLoop creates a Cluster, and reapplies its manifest until the test ends.
func startApplyLoop(t *testing.T, e *framework.Environment, key client.ObjectKey, manifest string) *applyLoop {
	t.Helper()
	git := &applyLoop{e: e, key: key}
	must(t, git.push(t.Context(), manifest))
	var loop sync.WaitGroup
	loop.Go(func() {
		wait.UntilWithContext(t.Context(), func(ctx context.Context) {
			git.between(func() { _ = git.apply(ctx) }) // like Flux, it retries after a refusal
		}, 10*time.Second)
	})
	t.Cleanup(loop.Wait)
	return git
}

func (g *applyLoop) apply(ctx context.Context) error {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: g.key.Namespace, Name: g.key.Name}}
	return g.e.Client.Patch(ctx, c, client.RawPatch(types.ApplyPatchType, []byte(g.manifest)), client.FieldOwner("kustomize-controller"), client.ForceOwnership)
}

// push replaces the manifest, and returns the result of its first apply.
func (g *applyLoop) push(ctx context.Context, manifest string) (err error) {
	g.between(func() {
		g.manifest = manifest
		err = g.apply(ctx)
	})
	return err
}

// between runs a function between two applies, as a long interval would allow.
func (g *applyLoop) between(do func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	do()
}

// withoutLine returns a YAML document without one line and the lines nested under it.
func withoutLine(lines []string, n int) string {
	depth := func(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }
	end := n + 1
	for end < len(lines) && depth(lines[end]) > depth(lines[n]) {
		end++
	}
	return strings.Join(append(lines[:n:n], lines[end:]...), "\n")
}

func TestWithoutLineDropsNestedLines(t *testing.T) {
	g, lines := NewWithT(t), []string{"a:", "  b:", "    c: 1", "  d: 2"}
	g.Expect(withoutLine(lines, 1)).To(Equal("a:\n  d: 2"))
	g.Expect(withoutLine(lines, 3)).To(Equal("a:\n  b:\n    c: 1"))
}
