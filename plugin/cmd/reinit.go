package cmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
)

func reinitCommand(o Options) *cobra.Command {
	w, yes := waiting{}, false
	cmd := &cobra.Command{
		Use:   "reinit [CLUSTER] INSTANCE [INSTANCE...]",
		Short: "Discard an instance's data and make it anew from the primary",
		Long: "Discard an instance's data and make it anew: its Pod and its volume claims are deleted, with all that is in them, and it is cloned from the primary. " +
			"It keeps its name, its number and its server_id. Several go one after the other. For a replica that has diverged, is broken, or is too far behind. " +
			"The primary is refused: promote another first. Without --wait it is only asked for: the operator may refuse it, and then says why in an event. " +
			namesInstance + " " + namesCluster,
		Example:           "  kubectl cnmsql reinit demo 3 --wait",
		Args:              arguments(1, -1),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			r := reinit{request: request{o: o}}
			if err := r.means(cmd.Context(), args); err != nil {
				return err
			}
			if err := r.ask(cmd.Context(), yes); err != nil || !w.wait {
				return err
			}
			undo := fmt.Sprintf("kubectl annotate mysql %s %s-, for those whose data have not been discarded yet", r.cluster.Name, api.AnnotationReinit)
			return w.until(cmd.Context(), o.Out, undo, r.look)
		},
	}
	w.flags(cmd, "it is ready again, and fail if it is refused", 15*time.Minute)
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

// reinit is an order to make instances anew.
type reinit struct {
	request
	// asked are the instances as given or named, instances their full names.
	asked, instances []string
	// pods are those that the instances had before; an instance without one has none here.
	pods map[string]types.UID
}

// means finds out which instances of which Cluster are named.
func (r *reinit) means(ctx context.Context, args []string) (err error) {
	if len(args) == 1 {
		instance := ""
		r.c, r.cluster, instance, err = instanceOf(ctx, r.o, args)
		r.asked = []string{instance}
		return err
	}
	if r.c, r.cluster.Namespace, err = r.o.Connect(); err != nil {
		return err
	}
	c, names, err := instancesOf(ctx, r.c, r.cluster.Namespace, args)
	if err != nil {
		return err
	}
	r.cluster.Name, r.asked = c.Name, names
	return nil
}

// ask shows what is discarded, has it confirmed, and writes the annotation.
func (r *reinit) ask(ctx context.Context, yes bool) error {
	c, err := r.read(ctx)
	if err != nil {
		return err
	}
	if err := r.choose(c); err != nil {
		return err
	}
	r.pods = map[string]types.UID{}
	for _, name := range r.instances {
		pod, err := r.pod(ctx, name)
		if err != nil {
			return err
		}
		if pod != nil {
			r.pods[name] = pod.UID
		}
		r.say("%s", loss(c, name))
	}
	r.warnOfBlockedCommits(c, r.instances)
	if err := confirm(r.o, yes, "Discard "+strings.Join(r.instances, ", ")+"?"); err != nil {
		return err
	}
	err = r.annotate(ctx, api.AnnotationReinit, func(c *api.Cluster, before string) (string, error) {
		// Who is the primary may have changed while the question was open.
		if err := r.choose(c); err != nil {
			return "", err
		}
		return api.FormatReinit(api.JoinFencing(api.ParseReinit(before), r.instances)), nil
	})
	if err != nil {
		return err
	}
	r.say("asked to re-initialise %s", strings.Join(r.instances, ", "))
	return nil
}

// choose finds the instances; one that the operator would refuse is an error.
func (r *reinit) choose(c *api.Cluster) error {
	names, err := resolveAll(c, r.asked)
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := refuse(c, name); err != nil {
			return err
		}
	}
	r.instances = api.JoinFencing(names, nil)
	return nil
}

// refuse says what the status alone tells against an order. The operator looks again, and closer.
func refuse(c *api.Cluster, name string) error {
	st := &c.Status
	t := st.PendingTransition()
	switch {
	case st.CurrentPrimary == "":
		return fmt.Errorf("the Cluster %s has no primary to clone %s from: kubectl cnmsql status %s says what that waits for", c.Name, name, c.Name)
	case st.CurrentPrimary == name:
		return fmt.Errorf("%s is the primary of %s, which the others are cloned from: promote another first (kubectl cnmsql promote %s INSTANCE)", name, c.Name, c.Name)
	case t != nil && t.To == name || st.TargetPrimary == name:
		return fmt.Errorf("%s is about to become the primary of %s: ask again when that is over", name, c.Name)
	case slices.Contains(st.FencedInstances, name):
		return fmt.Errorf("%s is fenced, which keeps its data for somebody: end that first (kubectl cnmsql fence off %s %s)", name, c.Name, name)
	}
	return nil
}

// loss is what is discarded with an instance.
func loss(c *api.Cluster, name string) string {
	text := fmt.Sprintf("%s: its Pod and its volume claims are deleted, with all that is in them; then it is cloned anew from %s.\n", name, c.Status.CurrentPrimary)
	for _, d := range c.Status.Divergence {
		if d.Instance == name {
			return text + fmt.Sprintf("  It holds %d transactions that the primary does not. They are lost by this: %s", d.Count, d.GTIDSet)
		}
	}
	if slices.Contains(c.Status.FailedInstances, name) {
		return text + "  " + lastKnown(c, name)
	}
	text += "  No transaction is known that it holds and the primary does not."
	if slices.Contains(c.Status.ReplicationBrokenInstances, name) {
		text += "\n  If its replication stopped because rows differ (errors 1032, 1062), it may hold changes that were never logged: compare the table\n" +
			"  that the error names on both servers before you discard it."
	}
	return text
}

// lastKnown is what is known of an instance that cannot be compared with the primary.
func lastKnown(c *api.Cluster, name string) string {
	const since = "Its server does not run, and what it has committed since it was last seen is not known."
	held, err := gtid.Parse(c.Status.GTIDExecutedByInstance[name])
	primary, primaryErr := gtid.Parse(c.Status.GTIDExecutedByInstance[c.Status.CurrentPrimary])
	if err != nil || primaryErr != nil || held.IsEmpty() {
		return "Its server does not run: whether it holds transactions that the primary does not is not known."
	}
	if more := held.Minus(primary); !more.IsEmpty() {
		return fmt.Sprintf("It was last seen with %d transactions that the primary does not hold. They are lost by this: %s\n  %s", more.Count(), more, since)
	}
	return "It was last seen with nothing that the primary does not hold. " + since
}
