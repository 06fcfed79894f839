package cmd

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/plugin/control"
	"cnmsql.co/operator/plugin/top"
)

// noClient is a client that exits at once.
func noClient(context.Context, io.Reader, io.Writer, ...string) error { return nil }

func TestTopDistinguishesAMissingPermissionFromAFailure(t *testing.T) {
	for _, allowed := range []bool{false, true} {
		c, pod := cluster("a", "c1"), aPod("c1-2", "y")
		c.Status.ReplicationLagByInstance, pod.Status.Phase = map[string]int64{"c1-2": 4500}, corev1.PodRunning
		w, g := newWorld(t, c, pod), NewWithT(t)
		w.funcs.Create = func(_ context.Context, _ client.WithWatch, o client.Object, _ ...client.CreateOption) error {
			o.(*authorizationv1.SelfSubjectAccessReview).Status.Allowed = allowed
			return nil
		}
		var out strings.Builder
		o := w.options(&out)
		o.stream = func(context.Context, io.Reader, io.Writer, ...string) error { return io.ErrClosedPipe }
		o.Dial = func() (control.Dialer, error) {
			return func(context.Context, string, string, int) (net.Conn, error) { return nil, errForbidden }, nil
		}
		root := New(o)
		root.SetArgs([]string{"top", "c1", "2", "-o", "json"})
		g.Expect(root.ExecuteContext(t.Context())).To(Succeed())
		var got top.Report
		g.Expect(json.Unmarshal([]byte(out.String()), &got)).To(Succeed())
		g.Expect(got.Instances).To(HaveLen(1))
		g.Expect(got.Instances[0].LagSeconds).To(HaveValue(Equal(4.5)))
		g.Expect(got.Instances[0].Problem.Is(top.Unavailable)).To(Equal(allowed))
	}
}

func TestTopRefusesABadIntervalOrInstance(t *testing.T) {
	for _, line := range []string{"top --interval 0", "top --interval 2h", "top c1 9"} {
		if _, err := newWorld(t, cluster("a", "c1")).call(strings.Fields(line)...); err == nil {
			t.Errorf("%s was accepted", line)
		}
	}
}

func TestASuggestedCommandKeepsTheContextButNoCredential(t *testing.T) {
	root, g := New(Options{}), NewWithT(t)
	g.Expect(root.ParseFlags([]string{"--context", "ann's", "--token", "secret"})).To(Succeed())
	g.Expect(contextFlags(root)).To(Equal(`--context='ann'\''s'`))
}
