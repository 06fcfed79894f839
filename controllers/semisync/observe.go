package semisync

import (
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Freshness is the maximum age of a usable report. After that, the instance counts as unreachable.
const Freshness = 3 * protocol.WatchHeartbeat

// Facts are all inputs of a decision.
type Facts struct {
	// Cluster has its defaults applied.
	Cluster *api.Cluster
	// Reports are those of the reachable instances whose server responds.
	Reports map[string]*protocol.Report
	// Unasked is true if some instance has not been queried yet.
	Unasked bool
	// Cloning are the instances whose clone from the primary has stalled.
	Cloning []string
	// asked is true if the primary responded to a query in this pass, so that its report is newer than every request to
	// it.
	asked bool
	// Memory is the state kept from the last decision.
	Memory
	// Now is a clock with a monotonic reading.
	Now time.Time
}

// Memory is the reconciler's in-memory state for a Cluster. An operator restart loses it and restarts the waits, which
// is slower but equally safe.
type Memory struct {
	// granted is the announcement that the primary has accepted; zero if there is none.
	granted api.SemiSyncRaise
	// raising is the raise in progress; nil if there is none.
	raising *raise
	// compared is what replicas must hold to count towards a higher count; nil if no replica is being waited for.
	compared *sample
	// absent lists the replicas that were excluded as unresponsive or partitioned while commits waited for them; nil
	// for none.
	absent *absence
	// unacked is since when a primary that may go on alone has lacked ackers; zero if it does not.
	unacked time.Time
	// stuck is when a clone and commits began to deadlock; zero if they do not.
	stuck time.Time
	// unreachableSince is when the primary's server became unreachable; zero while it is reachable.
	unreachableSince time.Time
}

func (r *Reconciler) observe(c *api.Cluster) Facts {
	key := client.ObjectKeyFromObject(c)
	f := Facts{Cluster: c, Reports: map[string]*protocol.Report{}, Memory: r.recall(key), Now: time.Now()}
	for _, instance := range c.Status.InstanceNames {
		report, age, ok := r.Instances.Report(key, instance)
		ok = ok && age <= time.Duration(Freshness)
		if ok && report.Provision != nil && report.Provision.Step == protocol.StepCloning && report.Provision.Stalled {
			f.Cloning = append(f.Cloning, instance)
		}
		if ok && report.MySQL != nil {
			f.Reports[instance] = &report
		} else if r.Instances.Unasked(key, instance) {
			f.Unasked = true
		}
	}
	return f
}

func (r *Reconciler) recall(key types.NamespacedName) Memory {
	m, _ := r.memory.Get(key)
	return m
}

func (r *Reconciler) remember(key types.NamespacedName, m Memory) {
	if m == (Memory{}) {
		r.memory.Delete(key)
		return
	}
	r.memory.Put(key, m)
}
