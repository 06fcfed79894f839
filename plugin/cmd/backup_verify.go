package cmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/plugin/view"
)

func backupVerifyCommand(o Options) *cobra.Command {
	var w waiting
	cmd := &cobra.Command{
		Use:   "verify [CLUSTER]",
		Short: "Test the backups by restoring them in a Job",
		Long: "Request a test recovery in a Job, with the checks of spec.backup.verification. The condition BackupVerified has the result. " +
			namesCluster,
		Example:           "  kubectl cnmsql backup verify demo --wait",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, cluster, err := withStore(cmd.Context(), o, first(args))
			if err != nil {
				return err
			}
			r := &request{o: o, c: c, cluster: client.ObjectKeyFromObject(cluster)}
			err = r.annotate(cmd.Context(), api.AnnotationVerifyBackup, func(*api.Cluster, string) (string, error) { return view.Stamp(o.Now()), nil })
			if err != nil {
				return err
			}
			r.say("verification of %s requested", cluster.Name)
			if !cluster.Resolved().Spec.Backup.Verifies() {
				r.say("spec.backup.verification is not set or not enabled, so backups record no table checksums to compare")
			}
			if !w.wait {
				return nil
			}
			return w.until(cmd.Context(), o.Out, "delete the Job in status.backup.verification.jobName", func(ctx context.Context) (bool, string, error) {
				cluster, err := r.read(ctx)
				if err != nil {
					return false, "", err
				}
				return verified(cluster)
			})
		},
	}
	w.flags(cmd, "the verification has passed, and fail if it does not", api.DefaultJobDeadline)
	return cmd
}

// verified follows the annotation's current value: a later request replaces ours and serves it too.
func verified(c *api.Cluster) (bool, string, error) {
	var run api.VerificationStatus
	if b := c.Status.Backup; b != nil && b.Verification != nil {
		run = *b.Verification
	}
	result := meta.FindStatusCondition(c.Status.Conditions, api.ConditionBackupVerified)
	switch request := c.Annotations[api.AnnotationVerifyBackup]; {
	case request == "":
		return false, "", errors.New("the request was removed from the Cluster")
	case run.Request != request:
		return false, "waiting for the operator to start the verification", nil
	case run.StoppedAt == nil && run.Progress != nil:
		return false, view.Progress(*run.Progress), nil
	case run.StoppedAt == nil || result == nil:
		return false, "the Job " + run.JobName + " has started", nil
	case result.Status != metav1.ConditionTrue:
		return false, "", fmt.Errorf("the verification failed (%s): %s", result.Reason, result.Message)
	}
	return true, "the verification passed: " + result.Message, nil
}
