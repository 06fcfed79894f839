package cmd

import (
	"context"
	"io"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/rehearsal"
)

func someDefinitions(context.Context, *api.Cluster, *corev1.Pod) (rehearsal.Definitions, error) {
	return rehearsal.Definitions{Data: []byte("data")}, nil
}

func TestUpgradeCheckReportsAndChangesNothing(t *testing.T) {
	for message, want := range map[string]struct {
		code   int
		prints string
	}{
		`{"version":"9.7.0","warnings":["table d.old"]}`:        {0, "d.old"},
		`{"version":"9.7.0","problems":["table d.hashes"]}`:     {ExitFailed, "d.hashes"},
		`{"version":"9.7.0","problems":["a"],"shortened":true}`: {ExitFailed, "the whole list"},
		`{"version":"8.0.40"}`:                                  {ExitFailed, "8.0"},
		`a crash`:                                               {ExitFailed, ""},
	} {
		g, c, primary := NewWithT(t), storedCluster(), aPod("c1-1", "x")
		primary.Labels, c.Status.ServerVersion = c.Selector(), "8.4.2"
		var out strings.Builder
		o := newWorld(t, c, primary).options(&out)
		k, namespace, _ := o.Connect()
		finishing := interceptor.NewClient(k, interceptor.Funcs{Create: func(ctx context.Context, k client.WithWatch, o client.Object, _ ...client.CreateOption) error {
			if pod, is := o.(*corev1.Pod); is {
				g.Expect(pod.Spec.Containers[0].Image).To(Equal("mysql:next"))
				pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
					Name: podlayout.ContainerMySQL, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Message: message}},
				}}
			}
			return k.Create(ctx, o)
		}})
		o.Connect = func() (client.WithWatch, string, error) { return finishing, namespace, nil }
		o.definitions = someDefinitions
		o.Logs = func(context.Context, client.ObjectKey, *corev1.PodLogOptions) (io.ReadCloser, error) {
			return io.NopCloser(strings.NewReader(rehearsal.ProgressMark + " 1 min left\nthe whole list\n")), nil
		}
		err := execute(t, o, "upgrade c1 --image mysql:next --check")
		g.Expect(ExitCode(err)).To(Equal(want.code), "%s: %v", message, err)
		g.Expect(out.String()).To(And(ContainSubstring(want.prints), Not(ContainSubstring("min left"))))
		after, pods := &api.Cluster{}, &corev1.PodList{}
		g.Expect(k.Get(t.Context(), client.ObjectKeyFromObject(c), after)).To(Succeed())
		g.Expect(after.Spec.ImageName).NotTo(Equal("mysql:next"))
		g.Expect(k.List(t.Context(), pods)).To(Succeed())
		g.Expect(pods.Items).To(HaveLen(1))
	}
}
