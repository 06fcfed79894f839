package cmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/equality"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/plugin/view"
)

func groupRecoverCommand(o Options) *cobra.Command {
	w, yes := waiting{}, false
	cmd := &cobra.Command{
		Use:   "recover [CLUSTER]",
		Short: "Restart a replication group without the instances that do not answer",
		Long: "A group that has lost its majority waits for its missing instances. This command restarts it without them. Use it only if they will not return soon: " +
			"once all have answered, the group restarts by itself and loses nothing. The command shows the new primary and the possible loss, " +
			"and asks you to confirm that those instances are off. If one still runs, two primaries may accept writes. " +
			"An instance that returns with extra transactions keeps its data, but stays out of service (diverged). " + namesCluster,
		Example:           "  kubectl cnmsql group recover demo",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE: onCluster(o, func(ctx context.Context, r *request, c *api.Cluster) error {
			g := groupRecovery{promotion: promotion{request: *r}, shown: c}
			if err := g.ask(ctx, yes); err != nil || !w.wait {
				return err
			}
			undo := undoAnnotation(c.Name, api.AnnotationGroupRecover, "unless the operator has accepted it")
			return r.complete(ctx, w, undo, g.look)
		}),
	}
	w.flags(cmd, "the group has a primary; fail if the request is refused", 5*time.Minute)
	// Unlike other requests, this one is made during an outage, where the outcome always matters.
	w.wait, cmd.Flags().Lookup("wait").DefValue = true, "true"
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask; confirms that the missing instances are off")
	return cmd
}

// groupRecovery is a request to restart a group without some of its instances.
type groupRecovery struct {
	promotion
	// shown is the Cluster that the user decided on, restart what it was waiting for, and text the annotation.
	shown   *api.Cluster
	restart *api.GroupRestart
	text    string
}

// ask shows the consequences, has them confirmed, and writes the annotation.
func (g *groupRecovery) ask(ctx context.Context, yes bool) (err error) {
	if g.restart, err = g.check(ctx, g.shown); err != nil {
		return err
	}
	awaited := strings.Join(g.restart.Awaited, ", ")
	g.tell()
	if err := confirm(g.o, yes, "Have you made sure that mysqld is off, and cannot come back unnoticed, on "+awaited+"?"); err != nil {
		return err
	}
	g.started, g.text = g.o.Now(), api.FormatGroupRecover(g.restart.Attempt, g.restart.Awaited)
	err = g.annotate(ctx, api.AnnotationGroupRecover, func(c *api.Cluster, _ string) (string, error) {
		now, err := g.check(ctx, c)
		if err == nil && (c.UID != g.shown.UID || !equality.Semantic.DeepEqual(now, g.restart)) {
			err = fmt.Errorf("the group of %s changed after the loss was shown: nothing was changed; run the command again", c.Name)
		}
		return g.text, err
	})
	if err != nil {
		return err
	}
	g.say("recovery of %s without %s requested", g.cluster.Name, awaited)
	return nil
}

// check returns the restart that is waiting. What the operator would refuse is an error.
func (g *groupRecovery) check(ctx context.Context, c *api.Cluster) (*api.GroupRestart, error) {
	refuse := func(format string, args ...any) (*api.GroupRestart, error) {
		return nil, fmt.Errorf("%s; nothing was changed, see kubectl cnmsql group status %s", fmt.Sprintf(format, args...), c.Name)
	}
	status := view.NewGroupStatus(c)
	switch {
	case status == nil:
		return nil, noGroup(c)
	case c.Hibernated():
		return refuse("%s is hibernated, and its group restarts when you wake it", c.Name)
	case status.HasQuorum:
		return refuse("the group of %s has quorum and needs no recovery", c.Name)
	case status.Restart == nil:
		return refuse("the group of %s is not waiting for any instance (%s)", c.Name, cmp.Or(status.Reason, status.Phase))
	case status.Restart.Candidate == "":
		return refuse("no instance can start the group without %s; if those that answer hold different transactions, first choose one "+
			"with kubectl cnmsql accept-loss", strings.Join(status.Restart.Awaited, ", "))
	}
	for _, name := range status.Restart.Awaited {
		pod, err := g.pod(ctx, name)
		if err != nil {
			return nil, permitted(err, "read Pods")
		}
		if objects.PodReady(pod) {
			return refuse("%s does not answer, but its Pod is Ready, so it may be serving: if its node is off, retry when Kubernetes has noticed", name)
		}
	}
	return status.Restart, nil
}

// tell shows the new primary and what may be lost.
func (g *groupRecovery) tell() {
	r, st := g.restart, &g.shown.Status
	g.say("The group of %s would restart from %s, which has: %s", g.shown.Name, r.Candidate, cmp.Or(r.GTIDSet, "no transactions"))
	g.say("It would continue without:")
	for _, name := range r.Awaited {
		var facts []string
		if name == st.CurrentPrimary {
			facts = append(facts, "it was the primary")
		}
		if slices.Contains(st.FencedInstances, name) {
			facts = append(facts, "it is fenced, and would answer if you unfenced it")
		}
		g.say("  %s: %s", name, strings.Join(append(facts, lastSeenBeyond(g.shown, name, r.GTIDSet)), "; "))
	}
	if accepted := g.shown.Annotations[api.AnnotationAcceptLoss]; accepted != "" {
		g.say("A pending accept-loss request also applies: %s", accepted)
	}
	g.say("Commits that only these instances have are lost, even if they were acknowledged. The record above may be outdated.")
	g.say("If one of them still runs in a group, there will be two primaries (split-brain).")
}

// lastSeenBeyond compares an instance's last recorded transactions with the set that a group starts from.
func lastSeenBeyond(c *api.Cluster, name, from string) string {
	recorded, known := c.Status.GTIDExecutedByInstance[name]
	held, err := gtid.Parse(recorded)
	base, baseErr := gtid.Parse(from)
	if !known || err != nil || baseErr != nil {
		return "its transactions are unknown"
	}
	if more := held.Minus(base); !more.IsEmpty() {
		return "when last seen it also had " + counted(more)
	}
	return "when last seen it had no extra transactions"
}

// look reports whether the group has restarted. The operator records the exclusions before it removes the annotation, so
// a request that has left neither was refused.
func (g *groupRecovery) look(ctx context.Context) (done bool, how string, err error) {
	c, err := g.read(ctx)
	if err != nil {
		return false, "", err
	}
	st := &c.Status
	excluded := slices.DeleteFunc(slices.Clone(g.restart.Awaited), func(name string) bool { return st.GroupReplication.Exclusion(name) == nil })
	restarted := st.CurrentPrimaryGeneration > g.shown.Status.CurrentPrimaryGeneration
	g.instance = st.CurrentPrimary
	switch {
	case restarted && !g.serves(ctx, c):
		return false, "the group has restarted; waiting for " + g.instance + " to accept writes", nil
	case restarted && len(excluded) == 0:
		return true, "the group has restarted, and no instance is excluded; its primary is " + g.instance, nil
	case restarted:
		return true, fmt.Sprintf("the group has restarted without %s; its primary is %s", strings.Join(excluded, ", "), g.instance), nil
	case len(excluded) > 0:
		return false, "the operator accepted the request: " + cmp.Or(st.PhaseReason, "starting the group"), nil
	case c.Annotations[api.AnnotationGroupRecover] == g.text:
		return false, "waiting for the operator to check the request", nil
	}
	if why := g.told(ctx, c, api.EventGroupRecoverRefused); why != "" {
		return false, "", fmt.Errorf("the operator refused: %s", why)
	}
	return false, "", fmt.Errorf("the request was refused or removed; see kubectl describe mysql %s", c.Name)
}
