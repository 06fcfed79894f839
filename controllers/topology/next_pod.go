package topology

import (
	"context"
	"fmt"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/preflight"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/controllers/topology/plan"
)

// nextPodHolds is how long the result of a check is reused. A request may wait for minutes, with frequent passes.
const nextPodHolds = 5 * time.Second

// nextPodTimeout bounds a check, which makes several requests in a row.
const nextPodTimeout = 20 * time.Second

// nextPods is the last check of the replacements of a Cluster's instances.
type nextPods struct {
	// inputs identifies what was checked.
	inputs string
	until  time.Time
	// running delivers the result. It is nil once that is in refused.
	running chan map[string]string
	// refused is why a replacement would fail, by instance.
	refused map[string]string
}

// replacementsRefused checks the replacement of every instance that is to be restarted or re-cloned. The checks call
// third-party webhooks, and a failover may be waiting for this pass. So a later pass gets the result of a slow check.
func (r *Reconciler) replacementsRefused(ctx context.Context, f *facts.Facts) map[string]string {
	c, names := f.Cluster, f.AllReplaced()
	if len(names) == 0 {
		return nil
	}
	key := client.ObjectKeyFromObject(c)
	inputs := []any{c.Generation, names}
	for _, name := range c.Status.InstanceNames {
		inputs = append(inputs, f.ReinitDue(name))
		if pod := f.Pods()[name]; pod != nil {
			inputs = append(inputs, pod.UID, c.ForInstance(name).Revision())
		}
	}
	check, _ := r.nextPods.Get(key)
	if id := fmt.Sprintln(inputs...); check.inputs != id || !r.Now().Before(check.until) {
		check = nextPods{inputs: id, until: r.Now().Add(nextPodTimeout + 2*nextPodHolds), running: make(chan map[string]string, 1)}
		own, running := *f, check.running
		own.Cluster = c.DeepCopy()
		go func() { running <- r.checkReplacements(context.WithoutCancel(ctx), &own, names) }()
		select {
		case refused := <-running:
			running <- refused
		case <-time.After(optionalTimeout):
		}
	}
	select {
	case check.refused = <-check.running:
		check.running, check.until = nil, r.Now().Add(nextPodHolds)
	default:
	}
	r.nextPods.Put(key, check)
	if check.running == nil {
		return check.refused
	}
	waiting := map[string]string{}
	for _, name := range names {
		waiting[name] = "the dry run of its Pod has not finished; if that lasts, check the admission webhooks for Pods"
	}
	return waiting
}

// checkReplacements returns why a replacement would fail, by instance.
func (r *Reconciler) checkReplacements(ctx context.Context, f *facts.Facts, names []string) map[string]string {
	call, cancel := context.WithTimeout(ctx, nextPodTimeout)
	defer cancel()
	refusals, errs := make([]*preflight.Refusal, len(names)), make([]error, len(names))
	var group sync.WaitGroup
	for n, name := range names {
		group.Go(func() { refusals[n], errs[n] = r.checkReplacement(call, f, name) })
	}
	group.Wait()
	refused := map[string]string{}
	for n, name := range names {
		switch {
		case errs[n] != nil && call.Err() != nil:
			refused[name] = "the dry run of its Pod timed out: check the admission webhooks for Pods"
		case errs[n] != nil:
			refused[name] = "the check of its replacement failed: " + errs[n].Error()
		case refusals[n] != nil:
			refused[name] = refusalText(refusals[n], r.Now())
		}
	}
	return refused
}

// checkReplacement returns nil if an instance's Pod and, for a re-clone, its PVCs can be replaced.
func (r *Reconciler) checkReplacement(ctx context.Context, f *facts.Facts, name string) (*preflight.Refusal, error) {
	c, check := f.Cluster, preflight.Checker{Client: r.Client, Live: r.Live, Manager: Manager}
	present, next := f.Pods()[name], objects.Pod(c, name, r.Objects)
	reinit := f.ReinitDue(name)
	if reinit {
		r.architecture(c).Require(&next.Spec)
	}
	swap := preflight.Replacement{Next: []client.Object{next}}
	if present != nil {
		swap.Present = []client.Object{present}
	}
	var kept []*corev1.PersistentVolumeClaim
	for _, claim := range objects.PVCs(c, name) {
		old := f.Claim(claim.Name)
		switch {
		case !reinit && old != nil:
			kept = append(kept, old)
		case reinit && old != nil:
			if refusal, err := check.Provisioned(ctx, old, claim); refusal != nil || err != nil {
				return refusal, err
			}
			swap.Present, swap.Next = append(swap.Present, old), append(swap.Next, claim)
		case reinit:
			swap.Next = append(swap.Next, claim)
		}
	}
	refusal, err := check.Admitted(ctx, c.Namespace, swap)
	if refusal != nil || err != nil || (c.RecreateStep(name) != nil || c.RestartsAll()) && !reinit {
		// A rollout has made the other checks, and may rely on an autoscaler for the node.
		return refusal, err
	}
	if refusal, err = check.Resolved(ctx, c.ForInstance(name), present); refusal != nil || err != nil {
		return refusal, err
	}
	return check.Scheduled(ctx, c, present, next, kept)
}

// refusalText adds the remedy to an answer of the API server.
func refusalText(r *preflight.Refusal, now time.Time) string {
	a := plan.Action{Kind: plan.CreateVolumes}
	if _, pod := r.Object.(*corev1.Pod); pod {
		a.Kind = plan.CreatePod
	}
	if f, ok := refused(a, r.Denied, now); ok {
		return f.text
	}
	return r.Message
}
