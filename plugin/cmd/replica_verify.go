package cmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/replicacluster/comparison"
)

func replicaVerifyCommand(o Options) *cobra.Command {
	return &cobra.Command{
		Use:   "verify [CLUSTER]",
		Short: "Compare a replica cluster's tables with its source's",
		Long: "Compare the columns and a checksum of the rows of every table with the source's, at one GTID set and while writes continue. " +
			"Replication pauses until both servers have a snapshot, for at most 5 minutes. No data is changed. " +
			"The exit code is 3 if a table differs. " + namesCluster,
		Example:           "  kubectl cnmsql replica verify demo",
		Args:              arguments(0, 1),
		ValidArgsFunction: completeCluster(o),
		RunE: onCluster(o, func(ctx context.Context, r *request, c *api.Cluster) error {
			if err := verifiable(c); err != nil {
				return err
			}
			result, err := r.compareWithSource(ctx, c)
			if err != nil {
				return err
			}
			return r.reportComparison(result)
		}),
	}
}

// verifiable returns why a Cluster cannot be compared with a source.
func verifiable(c *api.Cluster) error {
	switch replica := c.Status.Replica; {
	case c.Spec.ReplicaSource() == nil || replica == nil || replica.State == api.ReplicaPromoted:
		return fmt.Errorf("%s does not follow a source, so there is nothing to compare it with", c.Name)
	case c.Spec.FollowsArchive():
		return fmt.Errorf("the source %s has no connectionParameters, so there is no server to compare %s with", c.Spec.Replica.Source, c.Name)
	case replica.State != api.ReplicaFollowing:
		return fmt.Errorf("%s is %s, and can be compared only while it is %s; see kubectl cnmsql status %s", c.Name, replica.State, api.ReplicaFollowing, c.Name)
	}
	return nil
}

func (r *request) compareWithSource(ctx context.Context, c *api.Cluster) (result comparison.Result, err error) {
	pods, err := instancePods(ctx, r.c, c)
	if err != nil {
		return result, permitted(fmt.Errorf("listing Pods: %w", err), "list Pods")
	}
	primary := slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.Name == c.Status.CurrentPrimary })
	if primary < 0 {
		return result, fmt.Errorf("%s has no running primary; see kubectl cnmsql status %s", c.Name, c.Name)
	}
	identity, err := (&observer{c: r.c}).identity(ctx, c)
	if err != nil {
		return result, permitted(fmt.Errorf("reading the client certificate: %w", err), "read the Secret "+c.ClientTLSSecretName())
	}
	dial, err := r.o.Dial()
	if err != nil {
		return result, err
	}
	r.say("Comparing %s with the source %s", c.Status.CurrentPrimary, c.Spec.Replica.Source)
	var shown comparison.Progress
	result, err = r.o.verify(ctx, dial, identity, &pods[primary], func(p comparison.Progress) {
		if p.Percent -= p.Percent % 10; p == shown {
			return
		}
		if shown = p; p.Step == comparison.StepAligning {
			r.say("taking snapshots at one GTID set; replication is paused")
		} else {
			r.say("reading the tables: %d%%", p.Percent)
		}
	})
	if err != nil && ctx.Err() != nil {
		return result, interruption{errors.New("interrupted: the comparison stops, and replication resumes")}
	}
	return result, permitted(err, "forward ports of Pods")
}

// reportComparison prints each table that is not known to be equal. It returns nil only if there are none but sequences.
func (r *request) reportComparison(result comparison.Result) error {
	var text strings.Builder
	var equal, different, unread int
	var rows int64
	for _, t := range result.Tables {
		switch t.Outcome {
		case comparison.Equal:
			equal, rows = equal+1, rows+t.Rows
		case comparison.Sequence:
			fmt.Fprintf(&text, "  %s: a sequence, whose value is not compared\n", t.Name)
		case comparison.OtherEngine:
			unread++
			fmt.Fprintf(&text, "✗ %s: not compared, because its engine is %s\n", t.Name, t.Engine)
		default:
			different++
			fmt.Fprintf(&text, "✗ %s: %s\n", t.Name, tableDifference(t))
		}
	}
	if different+unread == 0 {
		text.WriteString("✓ ")
	}
	fmt.Fprintf(&text, "%d of %d tables are equal, with %d rows, at GTID set %s\n", equal, equal+different+unread, rows, cmp.Or(result.Position.String(), "(empty)"))
	// Lines are not wrapped, so that names and the GTID set can be copied.
	on := r.o.screen()
	on.Width = 0
	switch _, err := fmt.Fprint(r.o.Out, on.Fit(text.String())); {
	case different > 0:
		return tablesDiffer{fmt.Errorf("tables that differ from the source's: %d; find the cause before you promote the Cluster", different)}
	case unread > 0:
		return fmt.Errorf("tables that could not be compared: %d; run ALTER TABLE ... ENGINE=InnoDB on the source", unread)
	default:
		return err
	}
}

func tableDifference(t comparison.Table) string {
	switch t.Outcome {
	case comparison.RowsDiffer:
		return fmt.Sprintf("the rows differ; the source has %d, and the Cluster %d", t.SourceRows, t.Rows)
	case comparison.ColumnsDiffer:
		return fmt.Sprintf("the columns differ; the source has %s where the Cluster has %s", cmp.Or(t.SourceColumn, "none"), cmp.Or(t.Column, "none"))
	case comparison.OnlyOnSource:
		return "only on the source"
	case comparison.OnlyInCluster:
		return "only in the Cluster"
	default: // from a newer instance manager
		return string(t.Outcome)
	}
}
