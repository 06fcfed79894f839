package cmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/tablecompare"
)

func replicaVerifyCommand(o Options) *cobra.Command {
	return &cobra.Command{
		Use:   "verify [CLUSTER]",
		Short: "Compare a replica cluster with its source",
		Long: "Compare the schema, accounts and rows with the source's, at one GTID set and while writes continue. " +
			"Replication pauses until both servers have a snapshot, for at most 5 minutes. No data is changed. " +
			"The exit code is 3 if anything differs. " + namesCluster,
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

func (r *request) compareWithSource(ctx context.Context, c *api.Cluster) (result tablecompare.Result, err error) {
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
	result, err = r.o.verify(ctx, dial, identity, &pods[primary], comparisonProgress(r.o.Out))
	if err != nil && ctx.Err() != nil {
		return result, interruption{errors.New("interrupted: the comparison stops, and replication resumes")}
	}
	return result, permitted(err, "forward ports of Pods")
}

// reportComparison prints everything that is not known to be equal, and returns the error for the exit code.
func (r *request) reportComparison(result tablecompare.Result) error {
	_, err := fmt.Fprint(r.o.Out, unwrapped(r.o.screen(), leftOutText(result.Findings)+comparisonText(result, "the source", "the Cluster")))
	switch result.Verdict() {
	case tablecompare.Different:
		return tablesDiffer{errors.New("the Cluster differs from its source; find the cause before you promote it")}
	case tablecompare.Incomplete:
		return errors.New("some objects could not be compared")
	default:
		return err
	}
}
