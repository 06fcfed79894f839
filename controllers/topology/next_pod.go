package topology

import (
	"context"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/core"
)

// nextPodHolds is for how long an answer of the API server counts: an order may wait for minutes, with a pass every moment.
const nextPodHolds = 5 * time.Second

// nextPod is what the API server said of a Pod to come.
type nextPod struct {
	instance string
	// generation is of the specification by which it would be made.
	generation int64
	at         time.Time
	refused    string
}

// nextPodRefused asks the API server whether it would take an instance's Pod as the specification makes it now, beside the present
// one; empty when it would. For that it asks other people's webhooks, which may take long. What a quota says counts for nothing,
// since the present Pod is still in it, and so does a policy that cannot be tried.
func (r *Reconciler) nextPodRefused(ctx context.Context, c *api.Cluster, instance string) string {
	key, now := client.ObjectKeyFromObject(c), r.Now()
	if last, _ := r.nextPods.get(key); last.instance == instance && last.generation == c.Generation && now.Sub(last.at) < nextPodHolds {
		return last.refused
	}
	answer := nextPod{instance: instance, generation: c.Generation}
	call, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	err := r.Client.Create(call, objects.Pod(c, instance, r.Objects), client.DryRunAll, client.FieldOwner(Manager))
	answer.at = r.Now()
	if err != nil && call.Err() != nil && ctx.Err() == nil {
		answer.refused = "the dry run of its Pod timed out: check the admission webhooks for Pods"
	} else if err != nil && !apierrors.IsAlreadyExists(err) && !strings.Contains(err.Error(), "exceeded quota") && !strings.Contains(err.Error(), "does not support dry run") {
		f, _ := refused(core.Action{Kind: core.CreatePod, Instance: instance}, err, now)
		answer.refused = f.text
	}
	r.nextPods.put(key, answer)
	return answer.refused
}
