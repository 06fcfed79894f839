package cmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol/ask"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/internal/tablecompare/instances"
	"cnmsql.co/operator/plugin/view"
)

func verifyCommand(o Options) *cobra.Command {
	var as format
	var maxRate string
	cmd := &cobra.Command{
		Use:   "verify [CLUSTER]",
		Short: "Compare the data of a Cluster's instances",
		Long: "Compare the schema, accounts and rows of each replica with the primary's, at one GTID set and while writes continue. " +
			"The replicas stop applying until the primary has a snapshot, but keep acknowledging commits. " +
			"With Group Replication, commits wait for up to 2 s instead. No data is changed. " +
			"The exit code is 3 if anything differs, or else 1 if anything could not be compared. " + namesCluster,
		Example:           "  kubectl cnmsql verify demo\n  kubectl cnmsql verify demo --max-rate 20Mi -o json",
		Args:              arguments(0, 1),
		ValidArgsFunction: completeCluster(o),
		RunE: onCluster(o, func(ctx context.Context, r *request, c *api.Cluster) error {
			rate, err := podlayout.ParseQuantity(maxRate)
			if err != nil || !rate.IsZero() && rate.Value() < 1e6 {
				return fmt.Errorf("--max-rate is %q; use at least 1Mi, or 0 for no limit", maxRate)
			}
			v, err := r.verifyInstances(ctx, c, rate.Value())
			if err != nil {
				return err
			}
			return cmp.Or(show(o, v, as), v.err())
		}),
	}
	as.flag(cmd)
	cmd.Flags().StringVar(&maxRate, "max-rate", resource.NewQuantity(instances.DefaultBytesPerSecond, resource.BinarySI).String(),
		"bytes of rows that each instance reads per second; 0 for no limit")
	return cmd
}

type compareFunc func(context.Context, pki.Identity, ask.Dialer, instances.Options) ([]instances.Outcome, error)

func compareInstances(ctx context.Context, identity pki.Identity, dial ask.Dialer, o instances.Options) (_ []instances.Outcome, err error) {
	if o.Client, err = ask.NewClient(identity, dial); err != nil {
		return nil, err
	}
	return instances.Compare(ctx, o), nil
}

// verification is the output of verify.
type verification struct {
	Cluster   string               `json:"cluster"`
	Primary   string               `json:"primary"`
	Verdict   tablecompare.Verdict `json:"verdict"`
	Instances []instances.Outcome  `json:"instances"`
}

func (r *request) verifyInstances(ctx context.Context, c *api.Cluster, rate int64) (verification, error) {
	v := verification{Cluster: c.Name, Primary: c.Status.CurrentPrimary, Verdict: tablecompare.Same}
	switch {
	case v.Primary == "":
		return v, fmt.Errorf("%s has no primary; see kubectl cnmsql status %s", c.Name, c.Name)
	case len(c.Status.InstanceNames) < 2:
		return v, fmt.Errorf("%s has only one instance, so there is nothing to compare", c.Name)
	}
	o := instances.Options{Primary: v.Primary, BytesPerSecond: rate, Progress: comparisonProgress(r.o.Err)}
	for _, name := range c.Status.InstanceNames {
		switch {
		case name == v.Primary:
		case slices.Contains(c.Status.FencedInstances, name):
			v.Instances = append(v.Instances, instances.NotCompared(name, "it is fenced"))
		default:
			o.Replicas = append(o.Replicas, name)
		}
	}
	identity, err := (&observer{c: r.c}).identity(ctx, c)
	if err != nil {
		return v, permitted(fmt.Errorf("reading the client certificate: %w", err), "read the Secret "+c.ClientTLSSecretName())
	}
	dial, err := r.o.Dial()
	if err != nil {
		return v, err
	}
	outcomes, err := r.o.compare(ctx, identity, func(ctx context.Context, instance string) (net.Conn, error) {
		conn, err := dial(ctx, c.Namespace, instance, api.PortControl)
		return conn, permitted(err, "forward ports of Pods")
	}, o)
	if ctx.Err() != nil {
		return v, interruption{errors.New("interrupted: the comparison stops, and replication resumes")}
	}
	v.Instances = slices.Concat(outcomes, v.Instances)
	for _, i := range v.Instances {
		v.Verdict = v.Verdict.With(i.Verdict)
	}
	return v, err
}

// Text implements answer.
func (v verification) Text(on view.Screen) string {
	var text strings.Builder
	var findings []tablecompare.Finding
	for _, i := range v.Instances {
		if i.Result == nil {
			fmt.Fprintf(&text, "✗ %s was not compared: %s\n", i.Instance, i.Reason)
			continue
		}
		findings = append(findings, i.Result.Findings...)
		fmt.Fprintf(&text, "%s and the primary %s:\n%s", i.Instance, v.Primary, comparisonText(*i.Result, v.Primary, i.Instance))
	}
	return unwrapped(on, leftOutText(findings)+text.String())
}

func (v verification) err() error {
	var remedies []string
	for _, i := range v.Instances {
		if i.Verdict == tablecompare.Different {
			remedies = append(remedies, "kubectl cnmsql reinit "+v.Cluster+" "+i.Instance)
		}
	}
	switch {
	case remedies != nil:
		return tablesDiffer{fmt.Errorf("the instances differ, so do not switch over. Save any data that only a replica has, and re-clone it: %s. "+
			"Backups and the binary log archive may lack the data too, so take a new backup afterwards", strings.Join(remedies, ", then "))}
	case v.Verdict == tablecompare.Incomplete:
		return errors.New("some instances or objects could not be compared")
	}
	return nil
}
