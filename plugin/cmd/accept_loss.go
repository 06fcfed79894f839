package cmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/requests"
)

func acceptLossCommand(o Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "accept-loss [CLUSTER] INSTANCE",
		Short: "Force a promotion that loses transactions",
		Long: "Promote INSTANCE even though transactions may be lost. Use it when the operator finds no safe candidate, after the primary has failed or the Cluster's status was lost. " +
			"The command queries the instances, shows which transactions would be lost and asks for confirmation. " +
			"An instance that has the lost transactions keeps its data, but stays out of service (diverged). The promotion cannot be undone. " +
			"The operator refuses it if more would be lost than was shown. " + asynchronous + " " +
			namesInstance + " " + namesCluster,
		Example:           "  kubectl cnmsql accept-loss demo 2 --wait",
		Args:              arguments(1, 2),
		ValidArgsFunction: complete(o),
	}
	return confirmedVerb{
		until:   "the instance is the primary; fail if the request is refused",
		timeout: 2 * time.Minute,
		submit: func(ctx context.Context, args []string, yes bool) (*submitted, error) {
			c, cluster, instance, err := instanceOf(ctx, o, args)
			if err != nil {
				return nil, err
			}
			a := acceptance{promotion: promotion{request: request{o, c, cluster}, asked: instance}}
			if err := a.ask(ctx, yes); err != nil || a.incomplete {
				return nil, err
			}
			undo := undoAnnotation(a.cluster.Name, api.AnnotationAcceptLoss, "unless the promotion has started")
			return &submitted{request: &a.request, look: a.look, undo: undo}, nil
		},
	}.command(cmd)
}

// acceptance is a request to promote an instance with a loss.
type acceptance struct {
	promotion
	// shown is the Cluster for which the loss was shown. text is the annotation that accepts it.
	shown *api.Cluster
	text  string
	// incomplete is true if a replication group also waits for instances, so that nothing follows without group recover.
	incomplete bool
}

// ask shows the loss, has it confirmed, and writes the annotation.
func (a *acceptance) ask(ctx context.Context, yes bool) error {
	l, err := a.show(ctx)
	if err != nil {
		return err
	}
	if err := confirm(a.o, yes, "Promote "+a.instance+" and accept this loss?"); err != nil {
		return err
	}
	a.started, a.text = a.o.Now(), requests.Loss(a.instance+"="+l.Lost.String()).Renewed(&a.shown.Status)
	err = a.annotate(ctx, api.AnnotationAcceptLoss, func(c *api.Cluster, before string) (string, error) {
		// The operator compares the sets again. But it cannot know that they were shown for another failure, or that
		// another request was made since.
		was, is := &a.shown.Status, &c.Status
		if c.UID != a.shown.UID || is.CurrentPrimary != was.CurrentPrimary || is.CurrentPrimaryGeneration != was.CurrentPrimaryGeneration {
			return "", fmt.Errorf("the primary of %s changed after the loss was shown: nothing was changed; see kubectl cnmsql status %s", c.Name, c.Name)
		}
		if before != "" && before != a.shown.Annotations[api.AnnotationAcceptLoss] {
			return "", fmt.Errorf("another accept-loss request was submitted meanwhile (%s): nothing was changed", before)
		}
		return a.text, nil
	})
	if err != nil {
		return err
	}
	a.say("promotion of %s in %s requested, with the loss accepted", a.instance, a.cluster.Name)
	if a.incomplete = a.shown.UsesGroup() && len(l.Unread) > 0; a.incomplete {
		a.say("The group still waits for %s. To continue without waiting, run kubectl cnmsql group recover %s.", strings.Join(l.Unread, ", "), a.cluster.Name)
	}
	return nil
}

// show queries the instances and prints what would be lost. A request that the operator would refuse is an error.
func (a *acceptance) show(ctx context.Context) (l durability.Loss, err error) {
	c, err := a.read(ctx)
	if err != nil {
		return l, err
	}
	if a.instance, err = resolve(c, a.asked); err != nil {
		return l, err
	}
	s, notes, err := takeSnapshot(ctx, a.o, "", c.Name)
	if err != nil {
		return l, err
	}
	a.shown = s.Cluster
	if slices.ContainsFunc(s.Instances, func(i snapshot.Instance) bool { return i.Pod != nil && i.Pod.Running && i.Report == nil && !i.Asked }) {
		return l, fmt.Errorf("cannot compute the loss without querying the instances: %s", strings.Join(notes, "; "))
	}
	for _, n := range notes {
		_, _ = fmt.Fprintf(a.o.Err, "note: %s\n", n)
	}
	l, problem := decide.LossOf(s, a.instance)
	if problem != "" {
		return l, fmt.Errorf("cannot accept a loss for %s: %s; nothing was changed, see kubectl cnmsql status %s", a.instance, problem, c.Name)
	}
	e := explainWithoutLoss(s)
	// A Blocked operator sees a different state than the plugin does.
	if winner := e.Decision.Winner; winner != "" && a.shown.Status.Phase != api.PhaseBlocked {
		return l, fmt.Errorf("accept-loss is not needed: the operator is promoting %s; nothing was changed, see kubectl cnmsql status %s", winner, c.Name)
	}
	a.tell(l)
	if last := len(e.Failover) - 1; last >= 0 && e.Failover[last].Outcome.Winner != "" {
		a.say("Without accept-loss, the operator promotes %s if %s. See kubectl cnmsql explain %s.", e.Failover[last].Outcome.Winner, e.Failover[last].Assuming, c.Name)
	}
	return l, nil
}

// explainWithoutLoss explains what the operator does without an accepted loss.
func explainWithoutLoss(s snapshot.Snapshot) explain.Explanation {
	s.Cluster = s.Cluster.DeepCopy()
	delete(s.Cluster.Annotations, api.AnnotationAcceptLoss)
	return explain.Explain(s)
}

// tell prints the certain and the possible loss.
func (a *acceptance) tell(l durability.Loss) {
	if l.Lost.IsEmpty() {
		a.say("%s is not known to lack any transaction.", a.instance)
	} else {
		a.say("Promoting %s loses %s", a.instance, counted(l.Lost))
	}
	rest := l.Lost
	for _, h := range l.Holders {
		a.say("  %s will be marked as diverged and keep its data, including %s", h.Instance, counted(h.More))
		rest = rest.Minus(h.More)
	}
	if !rest.IsEmpty() {
		a.say("  No reachable instance has these, which the status records: %s", counted(rest))
	}
	primary := a.shown.Status.CurrentPrimary
	for _, name := range l.Unread {
		if name == primary {
			a.say("The primary %s is unreachable: any commits since its last recorded GTID set are also lost, unless %s has them.", name, a.instance)
		} else {
			a.say("%s is unreachable: it may have more transactions, which are also lost.", name)
		}
	}
	if len(l.Unread) > 0 {
		a.say("An instance that returns with more transactions is marked as diverged and keeps its data.")
	}
	if primary == "" {
		a.say("The status names no primary, so it is unknown which of these transactions were acknowledged to clients.")
	}
	if before := a.shown.Annotations[api.AnnotationAcceptLoss]; before != "" {
		a.say("This replaces a pending accept-loss request: %s", before)
	}
}

// counted formats a set with its size, for the end of a sentence.
func counted(s gtid.Set) string {
	if s.Count() == 1 {
		return "1 transaction: " + s.String()
	}
	return fmt.Sprintf("%d transactions: %s", s.Count(), s)
}

// look reports whether the instance is the primary, and the progress. The operator writes the transition before it
// removes the annotation, so if neither exists, the request was refused.
func (a *acceptance) look(ctx context.Context) (done bool, how string, err error) {
	c, err := a.read(ctx)
	if err != nil {
		return false, "", err
	}
	st, t := &c.Status, c.Status.PendingTransition()
	promoted := st.CurrentPrimaryGeneration > a.shown.Status.CurrentPrimaryGeneration
	switch {
	case promoted && st.CurrentPrimary != a.instance:
		return false, "", fmt.Errorf("%s did not become the primary: %s did", a.instance, st.CurrentPrimary)
	case promoted && !a.serves(ctx, c):
		return false, awaitingPrimary(c, a.instance), nil
	case promoted:
		return true, fmt.Sprintf("%s is the primary of %s (generation %d)", a.instance, c.Name, st.CurrentPrimaryGeneration), nil
	case t != nil && t.To == a.instance:
		return false, a.instance + " is being promoted", nil
	case c.Annotations[api.AnnotationAcceptLoss] == a.text:
		return false, "waiting for the operator to start promoting " + a.instance + a.delay(st), nil
	}
	if why := a.told(ctx, c, api.EventAcceptLossRefused); why != "" {
		return false, "", fmt.Errorf("the operator refused the request: %s", why)
	}
	return false, "", fmt.Errorf("%s did not become the primary: the request was refused or removed, or the promotion failed; see kubectl describe mysql %s", a.instance, c.Name)
}

// delay is the Cluster's state once the start has taken unusually long, to append to a sentence.
func (a *acceptance) delay(st *api.ClusterStatus) string {
	if a.o.Now().Sub(a.started) < usualStart || st.PhaseReason == "" {
		return ""
	}
	return " (" + st.PhaseReason + ")"
}
