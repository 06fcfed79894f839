package divergence

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// RecordRewinds copies each instance's last rewind to the status, and emits an event for a new one. It compares only
// with the status, so that a restarted operator repeats no event.
func RecordRewinds(p *plan.Plan) {
	before := p.Status.Rewinds
	p.Status.Rewinds = nil
	for _, name := range p.Status.InstanceNames {
		i := p.Instance(name)
		n := slices.IndexFunc(before, func(r api.RewindStatus) bool { return r.Instance == name })
		switch {
		case i == nil || i.Report == nil || i.Report.Rewind == nil:
			// Only a manager that runs its server has certainly read its volume.
			if n >= 0 && !i.Running() {
				p.Status.Rewinds = append(p.Status.Rewinds, before[n])
			}
			continue
		case !i.Report.Rewind.At.IsZero() && i.Report.Rewind.At.Before(p.Cluster.CreationTimestamp.Time):
			continue // An adopted volume was rewound in its earlier Cluster.
		case n >= 0 && before[n].Generation == i.Report.Rewind.Generation && before[n].File == i.Report.Rewind.File:
			p.Status.Rewinds = append(p.Status.Rewinds, before[n])
		default:
			p.Status.Rewinds = append(p.Status.Rewinds, announceRewind(p, i))
		}
		// An election would count the removed transactions as lost if the recorded set kept them.
		if i.Running() && !p.LastRecorded(name).Intersect(i.Report.Rewind.Removed).Minus(i.Report.MySQL.Executed).IsEmpty() {
			p.RecordNow = true
		}
	}
}

func announceRewind(p *plan.Plan, i *snapshot.Instance) api.RewindStatus {
	r := i.Report.Rewind
	s := api.RewindStatus{Instance: i.Name, Generation: r.Generation, GTIDSet: r.Removed.String(), File: r.File}
	if !r.At.IsZero() {
		s.At = new(metav1.NewTime(r.At).Rfc3339Copy())
	}
	if r.Removed.IsEmpty() {
		p.Event(api.EventRewound, "the former primary %s removed only heartbeat writes from its binary log; they are saved in %s", i.Name, r.File)
		return s
	}
	p.Event(api.EventRewound, "the former primary %s removed transactions from its binary log that no client saw succeed: %s; they are saved in %s", i.Name, s.GTIDSet, r.File)
	return s
}
