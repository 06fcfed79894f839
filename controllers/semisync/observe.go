package semisync

import (
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

// Freshness is how old a report may be to count: after that the instance is silent.
const Freshness = 3 * protocol.WatchHeartbeat

// Facts are all that a decision depends on.
type Facts struct {
	// Cluster has its defaults.
	Cluster *api.Cluster
	// Reports are those of instances that are heard and whose server answers.
	Reports map[string]*protocol.Report
	// Unasked tells that of some instance nobody knows yet whether it is heard.
	Unasked bool
	// Cloning are the instances whose data are to be copied from the primary, and of which nothing comes.
	Cloning []string
	// asked tells that the primary has answered a question of this pass: what it says is later than all that it was told.
	asked bool
	// Memory is what was remembered of the last decision.
	Memory
	// Now is a clock with a monotonic reading.
	Now time.Time
}

// Memory is what a reconciler remembers of a Cluster. Lost with the process: then it waits anew, which is longer but as
// safe.
type Memory struct {
	// granted is the announcement that the primary is known to keep to; zero when there is none.
	granted api.SemiSyncRaise
	// raising is what a raise under way waits for; nil when there is none.
	raising *raise
	// compared is what replicas have to hold to count towards a higher number; nil when none is held back.
	compared *sample
	// absent is who is left out because it did not answer, or nothing reached it, while commits waited for it; nil when nobody is.
	absent *absence
	// stuck is since when a clone and commits have waited for one another; zero when they do not.
	stuck time.Time
	// unheard is since when nothing is heard of the primary's server; zero when it is.
	unheard time.Time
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
