package cmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func promoteCommand(o Options) *cobra.Command {
	w := waiting{}
	cmd := &cobra.Command{
		Use:   "promote [CLUSTER] INSTANCE",
		Short: "Make another instance the primary (switchover)",
		Long: "Make another instance the primary (switchover). No acknowledged write is lost; writes pause for a second or two. " +
			"A lagging instance first catches up while writes continue, for up to spec.maxSwitchoverDelay. " +
			"If the primary has failed, this skips failoverDelay and minTimeBetweenFailovers, provided the instance has every transaction that the others have. " +
			"While an elected replica still applies its relay log, promoting the old primary lets it take the role back; the command then always waits for the result. " +
			"With Group Replication, the instance must be an ONLINE member of a group with quorum. " +
			asynchronous + " " + namesInstance + " " + namesCluster,
		Example: `  kubectl cnmsql promote demo 2 --wait
  kubectl cnmsql promote demo-2`,
		SuggestFor:        []string{"switchover", "failover"},
		Args:              arguments(1, 2),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, cluster, instance, err := instanceOf(cmd.Context(), o, args)
			if err != nil {
				return err
			}
			p := promotion{request: request{o, c, cluster}, asked: instance}
			done, err := p.ask(cmd.Context())
			if err != nil || done {
				return err
			}
			if w.wait || p.contested {
				undo := fmt.Sprintf("kubectl cnmsql promote %s %s (while it is still the primary)", p.cluster.Name, p.before)
				if err := p.complete(cmd.Context(), w, undo, p.look); err != nil {
					return err
				}
			}
			p.warn(cmd.Context())
			return nil
		},
	}
	w.flags(cmd, "the instance is the primary; fail if the switchover is refused or aborted", 2*time.Minute)
	return cmd
}

// promotion is a request for a switchover.
type promotion struct {
	request
	// asked is the instance as given, instance its full name.
	asked, instance string
	// before is the primary at the time of the request.
	before  string
	started time.Time
	// contested is true if the instance is the primary and is being replaced. Only the outcome shows whether the request
	// came in time.
	contested bool
}

// ask writes the target, unless there is nothing to do. done reports whether there is nothing to wait for.
func (p *promotion) ask(ctx context.Context) (done bool, err error) {
	p.started = p.o.Now()
	readOnly := false
	err = retry.RetryOnConflict(conflictBackoff, func() error {
		c, err := p.read(ctx)
		if err != nil {
			return err
		}
		if p.instance, err = resolve(c, p.asked); err != nil {
			return err
		}
		p.before, readOnly = c.Status.CurrentPrimary, c.Status.ReadOnly()
		p.contested = p.instance == p.before && c.Status.PendingTransition() != nil
		if done = settled(c, p.instance); done {
			return nil
		}
		if why := ineligible(c, p.instance); why != "" {
			return fmt.Errorf("%s cannot become the primary of %s: %s", p.instance, c.Name, why)
		}
		changed := c.DeepCopy()
		changed.Status.TargetPrimary = p.instance
		err = p.c.Status().Patch(ctx, changed, client.MergeFromWithOptions(c, client.MergeFromWithOptimisticLock{}), fieldOwner)
		if err != nil && p.stored(ctx) {
			return nil
		}
		return permitted(err, fmt.Sprintf("patch the status of the Cluster %s", c.Name))
	})
	switch {
	case err != nil:
		return false, err
	case done:
		p.say("%s is already the primary of %s: nothing to do", p.instance, p.cluster.Name)
		return true, nil
	case p.contested:
		p.say("%s is being replaced; it stays the primary of %s only if it is ready first and holds every commit", p.instance, p.cluster.Name)
		return false, nil
	}
	p.say("switchover of %s to %s requested", p.cluster.Name, p.instance)
	if readOnly {
		p.say("%s is a replica cluster and stays read-only; kubectl cnmsql replica promote makes it writable", p.cluster.Name)
	}
	return false, nil
}

// stored reports whether the request is in the Cluster although writing it failed: the response may have been lost.
func (p *promotion) stored(ctx context.Context) bool {
	c, err := p.read(ctx)
	return err == nil && c.Status.TargetPrimary == p.instance
}

// ineligible returns why the status alone rules out an instance as the next primary, or "". The operator checks again in
// more detail.
func ineligible(c *api.Cluster, name string) string {
	st := &c.Status
	switch {
	case name == st.CurrentPrimary:
		return "" // a switchover can be cancelled whatever the primary's state
	case slices.Contains(st.FencedInstances, name):
		return fmt.Sprintf("it is fenced; unfence it with kubectl cnmsql fence off %s %s", c.Name, name)
	case slices.Contains(st.DivergedInstances, name):
		return fmt.Sprintf("it has errant transactions; discard them and re-clone it with kubectl cnmsql reinit %s %s", c.Name, name)
	case st.Discarding(name) != nil:
		return "it is being re-cloned; choose another instance, or retry when it is ready"
	case slices.ContainsFunc(st.Provisioning, func(p api.InstanceProvisioning) bool { return p.Instance == name }):
		return "it is still being provisioned; choose another instance, or retry when it is ready"
	case slices.Contains(st.ReplicationBrokenInstances, name):
		return fmt.Sprintf("its replication is broken; see kubectl cnmsql status %s", c.Name)
	}
	return outsideGroup(c, name)
}

// settled reports whether the instance is the primary and no other is requested.
func settled(c *api.Cluster, instance string) bool {
	st := &c.Status
	return st.CurrentPrimary == instance && (st.TargetPrimary == "" || st.TargetPrimary == instance) && st.PendingTransition() == nil
}

// serves reports whether the instance has the role label, which it gets only once it accepts writes or leads a replica
// cluster. For a user who may not read Pods, the status alone decides.
func (p *promotion) serves(ctx context.Context, c *api.Cluster) bool {
	pod := &corev1.Pod{}
	err := p.c.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: p.instance}, pod)
	return apierrors.IsForbidden(err) || err == nil && pod.Labels[api.LabelRole] == api.RolePrimary
}

// look reports whether the instance is the primary, and the progress.
func (p *promotion) look(ctx context.Context) (done bool, how string, err error) {
	c, err := p.read(ctx)
	if err != nil {
		return false, "", err
	}
	switch st := &c.Status; {
	case settled(c, p.instance) && !p.serves(ctx, c):
		return false, awaitingPrimary(c, p.instance), nil
	case settled(c, p.instance) && st.PrimaryTransition != nil:
		// Until then, the operator takes a request for the former primary as a late cancellation.
		return false, "waiting for the operator to record the end of the switchover", nil
	case settled(c, p.instance):
		return true, fmt.Sprintf("%s is the primary of %s after %.1f s (generation %d)", p.instance, c.Name, p.o.Now().Sub(p.started).Seconds(), st.CurrentPrimaryGeneration), nil
	case st.TargetPrimary != p.instance:
		return false, "", fmt.Errorf("%s did not become the primary: %s", p.instance, p.reason(ctx, c))
	case st.PendingTransition() != nil:
		return false, cmp.Or(st.PhaseReason, "switching over to "+p.instance), nil
	case st.CatchUp.Awaits(api.CauseAsked, p.instance):
		return false, cmp.Or(st.PhaseReason, "waiting for "+p.instance+" to catch up"), nil
	case p.o.Now().Sub(p.started) < usualStart:
		return false, "waiting for the switchover to start", nil
	default:
		return false, fmt.Sprintf("the switchover has not started within %s; see kubectl cnmsql explain %s", usualStart, c.Name), nil
	}
}

// usualStart is how long the start of a switchover may take before the delay is reported.
const usualStart = 10 * time.Second

// warn prints the risks of the maintenance that often follows a switchover. Read errors are ignored, because the
// switchover has succeeded.
func (p *promotion) warn(ctx context.Context) {
	c, err := p.read(ctx)
	if err != nil {
		return
	}
	if text := ackerWarning(c, p.instance); text != "" {
		p.say("%s", text)
	}
	if p.instance == p.before {
		return
	}
	nodes := map[string]string{}
	for _, name := range c.Status.InstanceNames {
		if pod, err := p.pod(ctx, name); err == nil && pod != nil && pod.Spec.NodeName != "" {
			nodes[name] = pod.Spec.NodeName
		}
	}
	node := nodes[p.instance]
	onAnother := func(name string) bool { return nodes[name] != "" && nodes[name] != node }
	if node != "" && nodes[p.before] == node && slices.ContainsFunc(c.Status.InstanceNames, onAnother) {
		p.say("%s is also on node %s: to maintain that node, promote an instance on another node", p.instance, node)
	}
}

// ackerWarning names the replicas whose loss would block commits once an instance is the primary, or reports that
// commits are already blocked. It is empty if any one replica may be lost.
func ackerWarning(c *api.Cluster, primary string) string {
	c = c.Resolved()
	var can, cannot []string
	for _, name := range c.Status.InstanceNames {
		switch {
		case name == primary:
		case ineligible(c, name) != "" || slices.Contains(c.Status.FailedInstances, name):
			cannot = append(cannot, name)
		default:
			can = append(can, name)
		}
	}
	needed := 1
	if c.SemiSyncEnabled() && c.Spec.MySQL.SemiSync.DataDurability == api.DurabilityRequired {
		needed = int(c.SyncReplicas())
	}
	if !c.SemiSyncEnabled() || c.MayGoAlone() || c.Status.FollowsSource() || len(can)+len(cannot) == 0 || len(can) > needed {
		return ""
	}
	text := fmt.Sprintf("commits will block if %s goes down: no other replica can acknowledge them", strings.Join(can, " or "))
	if len(can) < needed {
		text = fmt.Sprintf("commits are blocked: each needs %s, with %d available", api.Acknowledgements(needed), len(can))
	}
	if len(cannot) > 0 {
		text += fmt.Sprintf("; check %s with kubectl cnmsql status %s", strings.Join(cannot, ", "), c.Name)
	}
	return text
}
