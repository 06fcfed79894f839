package cmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/plugin/view"
)

const (
	rolloutTimeout = 30 * time.Minute
	undoRollout    = "revert the change of the spec"
)

func rolloutCommand(o Options) *cobra.Command {
	return group(&cobra.Command{Use: "rollout", Short: "Follow or retry the rollout of a changed spec"},
		rolloutStatusCommand(o), rolloutRetryCommand(o))
}

func rolloutStatusCommand(o Options) *cobra.Command {
	w := waiting{}
	cmd := &cobra.Command{
		Use:   "status [CLUSTER]",
		Short: "Show the progress of a rollout",
		Long: "Show how far the current spec has been rolled out. The exit code is 1 if the rollout has halted. " +
			"With --wait it is also 1 if the rollout cannot finish without you. " + namesCluster,
		Example:           "  kubectl cnmsql rollout status demo --wait",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			r, c, err := newRequest(cmd.Context(), o, first(args))
			switch {
			case err != nil:
				return err
			case w.wait:
				return w.until(cmd.Context(), o.Out, undoRollout, r.rolledOut)
			case halted(c):
				return errors.New(view.Rollout(c))
			}
			r.say("%s", view.Rollout(c))
			return nil
		},
	}
	w.flags(cmd, "all instances run the current spec", rolloutTimeout)
	return cmd
}

func rolloutRetryCommand(o Options) *cobra.Command {
	w := waiting{}
	cmd := &cobra.Command{
		Use:   "retry [CLUSTER]",
		Short: "Retry a halted rollout",
		Long: "Start a halted rollout again with the same spec, for example after you have pushed a missing image. " +
			"A changed spec needs no retry. " + namesCluster,
		Example:           "  kubectl cnmsql rollout retry demo --wait",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			r, c, err := newRequest(cmd.Context(), o, first(args))
			if err != nil {
				return err
			}
			if !halted(c) {
				r.say("the rollout of %s has not halted: nothing to retry", c.Name)
			} else if err := r.request(cmd.Context(), api.AnnotationRolloutRetry, "retry"); err != nil {
				return err
			}
			if !w.wait {
				return nil
			}
			return w.until(cmd.Context(), o.Out, undoRollout, r.rolledOut)
		},
	}
	w.flags(cmd, "all instances run the current spec", rolloutTimeout)
	return cmd
}

// request submits a request by giving an annotation a new, unique value.
func (r *request) request(ctx context.Context, annotation, what string) error {
	now := r.o.Now().UTC().Format(time.RFC3339Nano)
	if err := r.annotate(ctx, annotation, func(*api.Cluster, string) (string, error) { return now, nil }); err != nil {
		return err
	}
	r.say("%s requested for %s", what, r.cluster.Name)
	return nil
}

func halted(c *api.Cluster) bool {
	return view.RolloutCurrent(c) && view.RolloutState(c) == api.RolloutHalted
}

// rolledOut is done when all instances run the current spec. It fails when waiting longer cannot help.
func (r *request) rolledOut(ctx context.Context) (done bool, how string, err error) {
	c, err := r.read(ctx)
	if err != nil {
		return false, "", err
	}
	how = view.Rollout(c)
	valid := meta.FindStatusCondition(c.Status.Conditions, api.ConditionSpecValid)
	switch {
	case valid != nil && valid.Status == metav1.ConditionFalse && valid.ObservedGeneration == c.Generation:
		return false, "", fmt.Errorf("the spec is invalid: %s", valid.Message)
	case !view.RolloutCurrent(c):
		return false, how, nil
	case halted(c), view.RolloutState(c) == api.RolloutWaitingForUser, view.NeedsManualRestart(c):
		return false, "", errors.New(how)
	}
	return view.RolloutState(c) == api.RolloutComplete, how, nil
}
