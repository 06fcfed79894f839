package topology

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/controllers/topology/execute"
	"cnmsql.co/operator/controllers/topology/plan"
)

// carryOut commits a decision and runs its actions, in the order that package execute defines.
func (r *Reconciler) carryOut(ctx context.Context, read *api.Cluster, d plan.Decision) error {
	var result execute.Result
	execute.Run(r.requests(ctx, read, d), read, &d, func(end execute.Result) { result = end })
	if result.FirstOnly && len(d.First) > 0 {
		r.log(ctx, read, d)
	}
	r.emit(read, result.Events)
	var errs []error
	byInstance := map[string]refusal{}
	for _, f := range result.Failures {
		if why, ok := refused(f.Action, f.Err, r.Now()); ok {
			byInstance[f.Action.Instance] = why
		} else {
			errs = append(errs, fmt.Errorf("%s %s: %w", f.Action.Kind, f.Action.Instance, f.Err))
		}
	}
	if result.Complete {
		for _, text := range r.refusals.note(client.ObjectKeyFromObject(read), byInstance) {
			ctrl.LoggerFrom(ctx).Info("the API server rejected a request", "why", text)
		}
	}
	return errors.Join(append(errs, result.Err)...)
}

// requests connects package execute to the API server. Each request blocks, so execute.Run returns only when the pass
// has ended.
func (r *Reconciler) requests(ctx context.Context, read *api.Cluster, d plan.Decision) execute.Requests {
	return execute.Requests{
		Get: func(then func(*api.Cluster, error)) { then(r.live(ctx, read)) },
		Commit: func(then func(bool, error)) {
			written, err := r.commit(ctx, read, d)
			if err == nil {
				measure(read, d, written)
				if written || len(d.First)+len(d.Actions) > 0 {
					r.log(ctx, read, d)
				}
			}
			then(written, err)
		},
		Do: func(actions []plan.Action, then func([]error)) { then(r.doAll(ctx, read, actions)) },
	}
}

// commit writes the decided status if it has changed. A conflict is returned as a conflict error.
func (r *Reconciler) commit(ctx context.Context, read *api.Cluster, d plan.Decision) (written bool, err error) {
	next := read.DeepCopy()
	d.Status.DeepCopyInto(&next.Status)
	written, err = status.Patch(ctx, r.Client, Manager, read, next)
	if err != nil {
		return false, fmt.Errorf("committing %q: %w", d.Rule, err)
	}
	if written {
		r.written.Put(client.ObjectKeyFromObject(read), next.ResourceVersion)
	}
	return written, nil
}

// live reads the Cluster again, bypassing the cache.
func (r *Reconciler) live(ctx context.Context, read *api.Cluster) (*api.Cluster, error) {
	live := &api.Cluster{}
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(read), live); err != nil {
		return nil, fmt.Errorf("reading Cluster %s/%s again: %w", read.Namespace, read.Name, err)
	}
	return live, nil
}

// log logs a decision that changes the status or has actions. A periodic update of only the recorded GTID sets and lags
// is logged at debug level.
func (r *Reconciler) log(ctx context.Context, read *api.Cluster, d plan.Decision) {
	level := 0
	if len(d.First)+len(d.Actions) == 0 && onlyRecords(&read.Status, &d.Status) {
		level = 1
	}
	var actions []string
	for _, a := range slices.Concat(d.First, d.Actions) {
		actions = append(actions, a.String())
	}
	log := ctrl.LoggerFrom(ctx).V(level)
	for _, line := range d.Logs {
		log.Info(line.Message, line.Fields...)
	}
	log.Info(api.LogDecided, "rule", d.Rule, "code", d.Code, "actions", actions, "phase", d.Status.Phase, "reason", d.Status.PhaseReason)
}

func onlyRecords(before, after *api.ClusterStatus) bool {
	a, b := before.DeepCopy(), after.DeepCopy()
	for _, s := range []*api.ClusterStatus{a, b} {
		s.GTIDExecutedByInstance, s.GTIDExecutedUpdatedAt = nil, nil
		s.ReplicationLagByInstance, s.ReplicationLagUpdatedAt = nil, nil
		if r := s.Replica; r != nil {
			r.SourceGTIDSet, r.SourceCheckedAt, r.MissingGTIDSet, r.MissingTransactions, r.LagSeconds = "", nil, "", nil, nil
		}
	}
	return equality.Semantic.DeepEqual(a, b)
}
