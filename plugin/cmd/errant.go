package cmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/errant"
)

func errantCommand(o Options) *cobra.Command {
	output, limit := format(""), 0
	cmd := &cobra.Command{
		Use:   "errant [CLUSTER] [INSTANCE]",
		Short: "Show the transactions that a replica has and the primary lacks",
		Long: "Show the statements and rows of the errant transactions of INSTANCE, or of every diverged instance. " +
			"They are read from its binary logs, even if mysqld is stopped. " +
			"Requires kubectl in the PATH and permission to create pods/exec. " + namesInstance + " " + namesCluster,
		Example: "  kubectl cnmsql errant demo\n" +
			"  kubectl cnmsql errant demo 3 --limit 10000 -o json",
		Args:              arguments(0, 2),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			if limit < 1 {
				return fmt.Errorf("--limit %d: must be at least 1", limit)
			}
			c, namespace, err := o.Connect()
			if err != nil {
				return err
			}
			cluster, names, err := instancesOf(cmd.Context(), c, namespace, args)
			if err != nil {
				return err
			}
			report, err := readErrant(cmd, o, cluster, first(names), limit)
			if cmd.Context().Err() != nil {
				return cmd.Context().Err()
			}
			return errors.Join(show(o, report, output), err)
		},
	}
	output.flag(cmd)
	cmd.Flags().IntVar(&limit, "limit", 20, "maximum number of transactions, and of changes in each")
	return cmd
}

// readErrant reads one instance, or all diverged ones. The report is valid even with an error.
func readErrant(cmd *cobra.Command, o Options, c *api.Cluster, only string, limit int) (errant.Report, error) {
	report := errant.Report{Cluster: c.Name, Instances: []errant.Instance{}}
	var errs []error
	for _, d := range c.Status.Divergence {
		if only != "" && d.Instance != only {
			continue
		}
		i := errant.Of(d)
		export, err := exportErrant(cmd, o, c, d)
		if err == nil {
			err = i.Decode(export, c.Spec.Flavor, limit)
		}
		if err != nil {
			i.Error, errs = err.Error(), append(errs, fmt.Errorf("reading the binary logs of %s: %w", d.Instance, err))
		}
		report.Instances = append(report.Instances, i)
	}
	if only != "" && len(report.Instances) == 0 {
		report.Instances = append(report.Instances, errant.Of(api.Divergence{Instance: only}))
	}
	return report, errors.Join(errs...)
}

func exportErrant(cmd *cobra.Command, o Options, c *api.Cluster, d api.Divergence) ([]byte, error) {
	out, err := o.Exec(cmd.Context(), strings.NewReader(d.GTIDSet), slices.Concat(passedOn(cmd), []string{
		"exec", "--namespace", c.Namespace, "--quiet", "--stdin", d.Instance, "--container", podlayout.ContainerMySQL,
		"--", podlayout.PathController + "/instance", protocol.ErrantLogCommand,
	})...)
	if err != nil && c.Hibernated() {
		return nil, fmt.Errorf("the Cluster is hibernated; wake it with kubectl cnmsql hibernate off %s -n %s", c.Name, c.Namespace)
	} else if err != nil {
		return nil, fmt.Errorf("%w; this needs permission to create pods/exec, and a running Pod that this version of the operator created", err)
	}
	return out, nil
}
