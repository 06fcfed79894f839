package topology

import (
	"context"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// slowAdmission answers each dry run after a pass has stopped waiting.
type slowAdmission struct{ client.Client }

func (s slowAdmission) Create(ctx context.Context, o client.Object, opts ...client.CreateOption) error {
	if len((&client.CreateOptions{}).ApplyOptions(opts).DryRun) > 0 {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(3 * optionalTimeout / 2):
		}
	}
	return s.Client.Create(ctx, o, opts...)
}

func TestSlowAdmissionOnlyDelaysAReinit(t *testing.T) {
	b, g := replicated(t), gomega.NewWithT(t)
	b.r.Client = slowAdmission{b.r.Client}
	pass := func() []api.ReinitStatus { b.must(); return b.cluster().Status.Reinit }
	g.Expect(pass()).To(gomega.BeEmpty(), "the first pass does not wait for the check")
	g.Eventually(pass, "20s", "200ms").ShouldNot(gomega.BeEmpty())
}
