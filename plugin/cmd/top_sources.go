package cmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/plugin/control"
	"cnmsql.co/operator/plugin/top"
)

// topSources connects top to a Cluster.
type topSources struct {
	client  client.Client
	dial    func() (control.Dialer, error)
	stream  streamFunc
	flags   []string
	cluster *api.Cluster
	dialect *flavor.Dialect
	// only are the instances that the user named.
	only []string
}

func topCollector(cmd *cobra.Command, o Options, args []string) (none top.Collector, err error) {
	c, namespace, err := o.Connect()
	if err != nil {
		return none, err
	}
	s := topSources{client: c, dial: sync.OnceValues(o.Dial), stream: o.stream, flags: passedOn(cmd)}
	if s.cluster, s.only, err = instancesOf(cmd.Context(), c, namespace, args); err != nil {
		return none, err
	}
	if s.dialect, err = flavor.DialectOf(flavor.Flavor(s.cluster.Spec.Flavor)); err != nil {
		return none, err
	}
	return top.Collector{Dialect: s.dialect, Initial: s.topologyOf(s.cluster), Topology: s.topology, Client: s.runClient, Scrape: s.scrape}, nil
}

func (s topSources) topology(ctx context.Context) (top.Topology, error) {
	c := &api.Cluster{}
	err := s.client.Get(ctx, client.ObjectKeyFromObject(s.cluster), c)
	return s.topologyOf(c), err
}

func (s topSources) topologyOf(c *api.Cluster) top.Topology {
	t := top.Topology{
		Namespace: c.Namespace, Cluster: c.Name, Phase: string(c.Status.Phase), Primary: c.Status.CurrentPrimary, Flavor: flavor.Flavor(c.Spec.Flavor),
		Instances: c.Status.InstanceNames, Diverged: c.Status.DivergedInstances, Lag: map[string]time.Duration{},
	}
	if len(s.only) > 0 {
		t.Instances = s.only
	}
	for name, lag := range c.Status.ReplicationLagByInstance {
		t.Lag[name] = time.Duration(lag) * time.Millisecond
	}
	return t
}

func (s topSources) runClient(ctx context.Context, instance string, in io.Reader, out io.Writer) error {
	if _, _, err := server(ctx, s.client, s.cluster.Namespace, []string{s.cluster.Name, instance}); err != nil {
		return err
	}
	// Errors join the rows inside the Pod, which keeps their order. Descriptor 3 keeps the error stream open, because the
	// container runtime closes the input when that stream ends.
	err := s.stream(ctx, in, out, slices.Concat(s.flags, []string{
		"exec", "--namespace", s.cluster.Namespace, "--quiet", "--stdin", instance, "--container", podlayout.ContainerMySQL,
		"--", "sh", "-c", "exec 3>&2 2>&1\n" + login(s.dialect), "mysql", accountRoot, "piped",
	}, activity.ClientArguments())...)
	if err != nil && s.execDenied(ctx, instance) {
		return top.ForbiddenError("create pods/exec")
	}
	return err
}

// execDenied asks the API server, since kubectl has one exit code for all errors. Every user may ask.
func (s topSources) execDenied(ctx context.Context, instance string) bool {
	review := &authorizationv1.SelfSubjectAccessReview{}
	review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{
		Namespace: s.cluster.Namespace, Verb: "create", Resource: "pods", Subresource: "exec", Name: instance,
	}
	return s.client.Create(ctx, review) == nil && !review.Status.Allowed
}

func (s topSources) scrape(ctx context.Context, instance string, out io.Writer) error {
	certificate, err := metricsCertificate(ctx, s.client, s.cluster)
	if apierrors.IsForbidden(err) {
		return top.ForbiddenError("read the Secret " + s.cluster.MetricsTLSSecretName())
	} else if err != nil {
		return err
	}
	dial, err := s.dial()
	if err != nil {
		return err
	}
	pod := &corev1.Pod{}
	pod.Namespace, pod.Name = s.cluster.Namespace, instance
	if err = control.Metrics(ctx, dial, certificate, pod, out); apierrors.IsForbidden(err) {
		return top.ForbiddenError("create pods/portforward")
	}
	return err
}

// streamFunc runs kubectl with an input that stays open.
type streamFunc func(ctx context.Context, in io.Reader, out io.Writer, args ...string) error

// streamKubectl returns when kubectl exits, even if a read of in still blocks.
func streamKubectl(ctx context.Context, in io.Reader, out io.Writer, args ...string) error {
	path, err := exec.LookPath("kubectl")
	if err != nil {
		return errors.New("kubectl is not in the PATH")
	}
	var stderr strings.Builder
	c := exec.CommandContext(ctx, path, args...) // #nosec G204 -- kubectl with the user's own rights
	stdin, err := c.StdinPipe()
	if err != nil {
		return fmt.Errorf("starting kubectl: %w", err)
	}
	// The end of its input stops the program in the Pod. Killing kubectl may not, so that comes a moment later.
	c.Stdout, c.Stderr, c.Cancel, c.WaitDelay = out, &stderr, stdin.Close, 500*time.Millisecond
	go func() { _, _ = io.Copy(stdin, in) }()
	if err := c.Run(); err != nil {
		return fmt.Errorf("kubectl exec: %s (%w)", strings.TrimSpace(stderr.String()), err)
	}
	return nil
}
