package cmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/proxy/proxypatch"
	"cnmsql.co/operator/webhooks/validate"
)

// proxyPatch holds the flags of proxy patch.
type proxyPatch struct {
	proxypatch.Sidecar
	kind    string
	secrets []string
}

func proxyCommand(o Options) *cobra.Command {
	p := &proxyPatch{}
	patch := &cobra.Command{
		Use:   "patch [CLUSTER]",
		Short: "Print a patch that adds the proxy to a workload",
		Long: "Print a patch for kubectl patch --patch-file that adds the proxy to a workload as a sidecar. The application then connects " +
			"to 127.0.0.1, and keeps its connections in a switchover. --namespace is the Cluster's; a workload in another namespace needs " +
			"copies of the Secrets that the patch lists. " + namesCluster,
		Example:           "  kubectl cnmsql proxy patch demo > proxy.yaml",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE:              onCluster(o, p.print),
	}
	f := patch.Flags()
	f.StringVar(&p.kind, "kind", "Deployment", "the workload's `kind`, such as CronJob or Pod")
	f.StringArrayVar(&p.secrets, "secret", nil, "an `account` as [USER=]SECRET[/KEY], instead of the application's; repeatable")
	f.StringVar(&p.ClientCertSecret, "client-cert", "", "TLS `secret` to present to the server")
	f.StringVar(&p.ListenCertSecret, "listen-cert", "", "TLS `secret` to present to the application")
	f.Int32Var(&p.Port, "port", api.PortMySQL, "MySQL `port`; use another for a second Cluster")
	f.Int32Var(&p.HTTPPort, "http-port", 0, "`port` for probes and metrics; 0 is --port plus 6000")
	f.StringVar(&p.Image, "image", "", "the operator's `image`, instead of the newest instance's")
	f.StringArrayVar(&p.PullSecrets, "pull-secret", nil, "image pull `secret`, instead of the Cluster's; repeatable")
	f.Int64Var(&p.RunAsUser, "run-as-user", 0, "the sidecar's `uid`, if the Pod sets runAsUser: 0")
	return group(&cobra.Command{Use: "proxy", Short: "Keep an application's connections open during switchovers"}, patch)
}

func (p *proxyPatch) print(ctx context.Context, r *request, c *api.Cluster) error {
	p.Cluster = c
	if err := p.Complete(proxypatch.Flags, p.secrets); err != nil {
		return err
	}
	user, secret := validate.ApplicationAccount(c)
	if err := p.Inherit(proxypatch.Flags, user, secret); err != nil {
		return err
	}
	if err := p.chooseImage(ctx, r); err != nil {
		return err
	}
	text, err := p.Patch(p.kind)
	if err != nil {
		return err
	}
	for _, m := range p.Mounts() {
		if err := checkProxyMount(ctx, r, m); err != nil {
			return err
		}
	}
	_, err = fmt.Fprint(r.o.Out, text)
	return err
}

// chooseImage reads the operator's image from the instances, because the user may have no rights in the operator's
// namespace.
func (p *proxyPatch) chooseImage(ctx context.Context, r *request) error {
	c := p.Cluster
	if p.Image != "" {
		return nil
	}
	pods, err := instancePods(ctx, r.c, c)
	if err != nil {
		return fmt.Errorf("finding the operator's image, which --image also sets: %w", permitted(err, "read Pods"))
	}
	if p.Image = newestPodOptions(pods).OperatorImage; p.Image == "" {
		return fmt.Errorf("the Cluster %s has no Pod that names the operator's image: wait for one, or set --image", c.Name)
	}
	return nil
}

// checkProxyMount reports a Secret that would keep the workload's Pods from starting, if the user may read it.
func checkProxyMount(ctx context.Context, r *request, m proxypatch.Mount) error {
	secret := &corev1.Secret{}
	switch err := r.c.Get(ctx, client.ObjectKey{Namespace: r.cluster.Namespace, Name: m.Secret}, secret); {
	case apierrors.IsForbidden(err):
		return nil
	case apierrors.IsNotFound(err):
		r.warn("there is no Secret %s in namespace %s: the workload's Pods start only once their namespace has it", m.Secret, r.cluster.Namespace)
		return nil
	case err != nil:
		return fmt.Errorf("reading the Secret %s: %w", m.Secret, err)
	}
	if owner := secret.Labels[api.LabelCluster]; owner != "" && owner != r.cluster.Name {
		r.warn("the Secret %s belongs to the Cluster %s: sessions move only if %s accepts it too", m.Secret, owner, r.cluster.Name)
	}
	return m.Check(proxypatch.Flags, secret)
}
