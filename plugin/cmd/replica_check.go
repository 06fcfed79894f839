package cmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

func replicaCheckCommand(o Options) *cobra.Command {
	file, name := "", ""
	cmd := &cobra.Command{
		Use:   "check [CLUSTER]",
		Short: "Check that a Cluster can import a server, or copy it and replicate from it",
		Long: "Log in to the source with the Cluster's Secrets, and list every problem with its remedy. Nothing is changed. " +
			"With --filename, the Cluster and any Secrets come from a manifest, and need not exist. " +
			"A Kubernetes Service is reached through a port-forward, and any other host from this computer. " + namesCluster,
		Example:           "  kubectl cnmsql replica check demo",
		Args:              arguments(0, 1),
		ValidArgsFunction: completeCluster(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			k, err := newSourceCheck(cmd.Context(), o, first(args), file)
			if err != nil {
				return err
			}
			if err := k.selectSource(name); err != nil {
				return err
			}
			problems, err := k.run(cmd.Context())
			if err != nil {
				return err
			}
			return k.report(append(problems, k.unusableRootSecret(cmd.Context())...))
		},
	}
	cmd.Flags().StringVarP(&file, "filename", "f", "", "manifest with the Cluster, or - for standard input")
	cmd.Flags().StringVar(&name, "source", "", sourceUsage)
	return cmd
}

// sourceCheck is a check of the source of a Cluster, which need not exist.
type sourceCheck struct {
	*request
	subject *api.Cluster
	// given are the Secrets of the manifest. They take precedence over stored ones.
	given map[string]*corev1.Secret
}

func newSourceCheck(ctx context.Context, o Options, name, file string) (*sourceCheck, error) {
	if file != "" {
		return checkOfManifest(ctx, o, name, file)
	}
	r, c, err := newRequest(ctx, o, name)
	return &sourceCheck{request: r, subject: c}, err
}

// selectSource selects the server of a pending import, unless --source names another entry.
func (k *sourceCheck) selectSource(name string) error {
	c := k.subject
	switch e := c.Spec.ImportServer(); {
	case e == nil:
	case c.AwaitsServerImport() && (name == "" || name == e.Name):
		return nil
	case name == "" && c.Spec.Replica == nil:
		return fmt.Errorf("%s already has its data, and no longer needs %s; its condition %s has the outcome", c.Name, e.Name, api.ConditionImported)
	default:
		c.Spec.Bootstrap.InitDB.Import = nil
	}
	return selectSource(c, name)
}

func (k *sourceCheck) run(ctx context.Context) ([]protocol.SourceProblem, error) {
	c := k.subject
	if c.Spec.FollowsArchive() && !c.AwaitsServerImport() {
		return nil, fmt.Errorf("the source %s has no connectionParameters, so there is no server to check; kubectl cnmsql status %s shows problems with its store",
			c.Spec.Replica.Source, c.Name)
	}
	secrets, err := source.ReadSecrets(c, func(key client.ObjectKey, s *corev1.Secret) error { return k.c.Get(ctx, key, s) })
	if err != nil {
		return nil, permitted(err, "read the source's Secrets")
	}
	maps.Copy(secrets, k.given)
	access, problems := source.Access(c, secrets)
	if len(problems) > 0 {
		return problems, nil
	}
	way, err := routeTo(ctx, k.o, k.c, c.Namespace, access)
	if failure, is := errors.AsType[*source.Error](err); is {
		if way = standbyRoute(ctx, k.o, k.c, c, access); way == nil {
			return failure.Problems, nil
		}
	} else if err != nil {
		return nil, err
	}
	want := requirements(c)
	purpose := "replication"
	if want.Import {
		purpose = "an import"
	} else if want.Seed != "" {
		purpose = fmt.Sprintf("seeding by %s and replication", want.Seed)
	}
	k.say("Checking %s at %s for %s, %s", access.Name, net.JoinHostPort(access.Host, strconv.Itoa(access.Port)), purpose, way.how)
	problems = k.o.checkSource(ctx, access, want, way.dial)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err := way.refused(); err != nil {
		return nil, err
	}
	if len(problems) > 0 && (problems[0].Reason == api.ReasonSourceUnreachable || problems[0].Reason == api.ReasonSourceAccessDenied) {
		k.say("The instances connect from their Pods, so their network path and client address differ from this check's.")
	}
	return problems, nil
}

// unusableRootSecret returns the problem of an import whose spec.rootPasswordSecret has no password, as when it names the old
// server's Secret. A Secret that cannot be read is left to the operator.
func (k *sourceCheck) unusableRootSecret(ctx context.Context) []protocol.SourceProblem {
	c := k.subject
	if !c.AwaitsServerImport() || c.Spec.RootPasswordSecret == nil {
		return nil
	}
	secret := k.given[c.RootSecretName()]
	if secret == nil {
		secret = &corev1.Secret{}
		if k.c.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.RootSecretName()}, secret) != nil {
			return nil
		}
	}
	if len(secret.Data[api.SecretKeyPassword]) > 0 {
		return nil
	}
	return []protocol.SourceProblem{{Reason: api.ReasonSecretIncomplete, Message: fmt.Sprintf(
		"spec.rootPasswordSecret: the Secret %s lacks the key %q. Name a Secret that has root's password under that key.", c.RootSecretName(), api.SecretKeyPassword)}}
}

// requirements leaves out seeding if the Cluster has data, or does not get it from the source.
func requirements(c *api.Cluster) source.Requirements {
	c = c.Resolved()
	c.Spec.ImageName = c.WantedImage()
	want := source.RequirementsOf(c)
	if copies := want.Import || c.Spec.WantsReplica() || c.Status.ReadOnly(); c.Established() || !copies {
		want.Seed = ""
	}
	return want
}

func (k *sourceCheck) report(found []protocol.SourceProblem) error {
	var text strings.Builder
	problems := source.Blocking(found)
	for _, p := range problems {
		fmt.Fprintf(&text, "✗ %s\n  %s\n", p.Reason, p.Message)
	}
	for _, p := range found {
		if p.Warning {
			fmt.Fprintf(&text, "! Warning\n  %s\n", p.Message) // A reason names a refusal.
		}
	}
	if len(found) == 0 {
		text.WriteString("✓ No problems found\n")
	} else if len(problems) == 0 {
		fmt.Fprintf(&text, "✓ Nothing prevents the copy; warnings: %d\n", len(found))
	}
	if requirements(k.subject).Seed == api.SeedDump {
		text.WriteString("Not checked: whether the tables, views, stored programs and authentication plugins work on the Cluster's image. " +
			"That needs its server, so the first instance tries them before it copies rows.\n")
	}
	// Lines are not wrapped, so that the SQL in them can be copied.
	on := k.o.screen()
	on.Width = 0
	if _, err := fmt.Fprint(k.o.Out, on.Fit(text.String())); err != nil || len(problems) == 0 {
		return err
	}
	return fmt.Errorf("the source %s is not ready; problems found: %d", source.Entry(k.subject).Name, len(problems))
}
