package plan

import (
	"math"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// MarkErrant marks instances as diverged. Transactions that are already marked stay so: the user may have accepted
// their loss.
func (p *Plan) MarkErrant(errant map[string]gtid.Set) {
	for n := range p.Snapshot.Instances {
		name := p.Snapshot.Instances[n].Name
		if set, found := errant[name]; found {
			p.MarkDiverged(name, p.Status.CurrentPrimary, set.Union(p.Errant(name)))
		}
	}
	p.SetDivergence(p.Status.Divergence)
}

// WithErrant returns the view as it would be after MarkErrant.
func (view *View) WithErrant(errant map[string]gtid.Set) *View {
	next, status := *view, *view.Status
	status.Divergence = slices.Clone(status.Divergence)
	next.Status = &status
	(&Plan{View: &next}).MarkErrant(errant)
	return &next
}

// SetDivergence replaces the divergence marks, sorted by ordinal.
func (p *Plan) SetDivergence(marks []api.Divergence) {
	p.Status.Divergence, p.Status.DivergedInstances = nil, nil
	for _, i := range p.Snapshot.Instances {
		for _, m := range marks {
			if m.Instance == i.Name {
				p.Status.Divergence = append(p.Status.Divergence, m)
				p.Status.DivergedInstances = append(p.Status.DivergedInstances, i.Name)
			}
		}
	}
}

// NewDivergence creates or updates an instance's divergence mark.
func (p *Plan) NewDivergence(name, primary string, errant gtid.Set, mark *api.Divergence) *api.Divergence {
	if mark == nil {
		now := metav1.NewTime(p.Snapshot.Now)
		mark = &api.Divergence{Instance: name, Since: &now}
		p.Warn(api.EventDiverged, "%s has errant transactions that the primary %s lacks; it is out of service and its data is kept: %s", name, primary, errant)
	}
	mark.GTIDSet = errant.String()
	mark.Count = int64(min(errant.Count(), math.MaxInt64)) // #nosec G115 -- bounded
	return mark
}

// MarkDiverged marks an instance with this errant set, replacing any previous one.
func (p *Plan) MarkDiverged(name, primary string, errant gtid.Set) {
	next := p.NewDivergence(name, primary, errant, p.Divergence(name))
	p.Status.Divergence = append(slices.DeleteFunc(p.Status.Divergence, func(d api.Divergence) bool { return d.Instance == name }), *next)
}
