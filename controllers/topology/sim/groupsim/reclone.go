package groupsim

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// withAutoReinit lets the operator re-clone diverged members, sooner than the user would.
func withAutoReinit(c *api.Cluster) {
	if c.Spec.FailoverPolicy == nil {
		c.Spec.FailoverPolicy = &api.FailoverPolicy{}
	}
	c.Spec.FailoverPolicy.AutoReinit = []api.AutoReinitRule{{Cause: api.ReinitDiverged, After: &metav1.Duration{Duration: 3 * time.Second}}}
}

// checkAutomatic checks a volume that is deleted without a request. The group has every acknowledged write except those
// that a recovery gave up.
func (w *world) checkAutomatic(read *api.Cluster, i *instance) {
	w.result.Reclones++
	if i.name == read.Status.CurrentPrimary {
		w.violate(checkReclone, "the volume of the primary %s is deleted", i.name)
	}
	if n := slices.IndexFunc(w.ledger.givenUp, func(x write) bool { return i.volume != nil && x.in(i.volume.log) }); n >= 0 {
		w.violate(checkReclone, "the volume of %s is deleted with the acknowledged transaction %d, which the group lacks", i.name, w.ledger.givenUp[n].number)
	}
}

// recloneExcluded re-clones a diverged instance although the rules have refused that.
func recloneExcluded(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		for _, repair := range s.Cluster.Status.Repairs() {
			if repair.State == api.RepairRefused {
				s.Cluster = s.Cluster.DeepCopy()
				metav1.SetMetaDataAnnotation(&s.Cluster.ObjectMeta, api.AnnotationReinit, repair.Instance)
				break
			}
		}
		return decide.Run(s)
	}
}
