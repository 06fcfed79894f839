package cmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/requests"
)

func reinitCommand(o Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "reinit [CLUSTER] INSTANCE [INSTANCE...]",
		Short: "Discard a replica's data and re-clone it from the primary",
		Long: "Delete a replica's Pod and PVCs, then clone it from the primary. Use it for a replica that has diverged, is broken or is too far behind. " +
			"The replica keeps its name and server_id. Several replicas are re-cloned one at a time. To re-clone the primary, promote another instance first. " +
			asynchronous + " " +
			namesInstance + " " + namesCluster,
		Example:           "  kubectl cnmsql reinit demo 3 --wait",
		Args:              arguments(1, -1),
		ValidArgsFunction: complete(o),
	}
	return confirmedVerb{
		until:   "the instances are ready; fail if the request is refused",
		timeout: 15 * time.Minute,
		submit: func(ctx context.Context, args []string, yes bool) (*submitted, error) {
			r := reinit{request: request{o: o}}
			if err := r.means(ctx, args); err != nil {
				return nil, err
			}
			if err := r.ask(ctx, yes); err != nil {
				return nil, err
			}
			undo := undoAnnotation(r.cluster.Name, api.AnnotationReinit, "for instances whose data is not yet deleted")
			return &submitted{request: &r.request, look: r.look, undo: undo}, nil
		},
	}.command(cmd)
}

// reinit is a request to re-clone instances.
type reinit struct {
	request
	// asked are the instances as given or named, instances their full names.
	asked, instances []string
	// before identifies what each instance had before the request, and earlier is the answer to an earlier request.
	before  map[string]incarnation
	earlier *metav1.Condition
}

// means resolves the Cluster and the instances that the arguments name.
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
	r.before, r.earlier = map[string]incarnation{}, meta.FindStatusCondition(c.Status.Conditions, api.ConditionReinitFollowed)
	for _, name := range r.instances {
		if r.before[name], err = r.incarnation(ctx, c, name); err != nil {
			return err
		}
		r.say("%s", loss(c, name))
	}
	r.warnOfBlockedCommits(c, r.instances)
	if err := confirm(r.o, yes, "Discard the data of "+strings.Join(r.instances, ", ")+"?"); err != nil {
		return err
	}
	err = r.annotate(ctx, api.AnnotationReinit, func(c *api.Cluster, _ string) (string, error) {
		// The primary may have changed while the prompt was open.
		if err := r.choose(c); err != nil {
			return "", err
		}
		return requests.WithReinit(c, r.instances...), nil
	})
	if err != nil {
		return err
	}
	r.say("re-clone requested for %s", strings.Join(r.instances, ", "))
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

// refuse returns why the status alone rules out a request. The operator checks again in more detail.
func refuse(c *api.Cluster, name string) error {
	st := &c.Status
	t := st.PendingTransition()
	switch {
	case st.CurrentPrimary == "":
		return fmt.Errorf("the Cluster %s has no primary to clone %s from: see kubectl cnmsql status %s", c.Name, name, c.Name)
	case st.CurrentPrimary == name:
		return fmt.Errorf("%s is the primary of %s and cannot be re-cloned: promote another instance first (kubectl cnmsql promote %s INSTANCE)", name, c.Name, c.Name)
	case t != nil && t.To == name || st.TargetPrimary == name:
		return fmt.Errorf("%s is about to become the primary of %s: retry when the promotion has finished", name, c.Name)
	case slices.Contains(st.FencedInstances, name):
		return fmt.Errorf("%s is fenced, which protects its data: unfence it first (kubectl cnmsql fence off %s %s)", name, c.Name, name)
	}
	return nil
}

// loss is what is discarded with an instance.
func loss(c *api.Cluster, name string) string {
	text := fmt.Sprintf("%s: its Pod, PVCs and all their data will be deleted, then it will be cloned from %s.\n", name, c.Status.CurrentPrimary)
	for _, d := range c.Status.Divergence {
		if d.Instance == name {
			return text + fmt.Sprintf("  It has %d errant transactions, which will be lost: %s", d.Count, d.GTIDSet)
		}
	}
	if c.Status.GroupReplication.Exclusion(name) != nil {
		// The recovered group reuses GTIDs, so a comparison with the primary would show nothing.
		return text + "  The group was recovered without it, so it may have acknowledged commits that the group lacks."
	}
	if slices.Contains(c.Status.FailedInstances, name) {
		return text + "  " + lastKnown(c, name)
	}
	text += "  It has no known errant transactions."
	if slices.Contains(c.Status.ReplicationBrokenInstances, name) {
		text += "\n  If its replication stopped because rows differ (errors 1032, 1062), it may have changes that were never logged.\n" +
			"  Compare the table named in the error on both servers before you continue."
	}
	return text
}

// lastKnown is what is known of an instance that cannot be compared with the primary.
func lastKnown(c *api.Cluster, name string) string {
	const since = "Its mysqld is not running, so any later commits are unknown."
	timeline := protocol.TimelineOf(&c.Status)
	held, err := timeline.Parse(c.Status.GTIDExecutedByInstance[name])
	primary, primaryErr := timeline.Parse(c.Status.GTIDExecutedByInstance[c.Status.CurrentPrimary])
	if err != nil || primaryErr != nil || held.IsEmpty() {
		return "Its mysqld is not running, so it is unknown whether it has errant transactions."
	}
	if more := held.Minus(primary); !more.IsEmpty() {
		return fmt.Sprintf("When last seen it had %d errant transactions, which will be lost: %s\n  %s", more.Count(), more, since)
	}
	return "When last seen it had no errant transactions. " + since
}
