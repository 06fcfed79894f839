package lifecycle

import (
	"maps"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
)

// checkVolumes maintains status.autoReinit.checkedVolumes: the volumes that hold no acknowledged commit which the
// primary lacks. The proof is by induction. A volume enters when it is seen to hold nothing but the primary's
// transactions. From then on it gets acknowledged commits only from primaries, so it stays for as long as each primary
// keeps all of those. Anything else, or anything unknown, removes it until it is compared again.
//
// The simulators check this against what clients saw: invariant I6, and G11 in a group.
func checkVolumes(p *plan.Plan) {
	st := p.Status
	if st.AutoReinit == nil {
		st.AutoReinit = &api.AutoReinitStatus{}
	}
	a, primary := st.AutoReinit, p.Primary()
	if a.Generation != st.CurrentPrimaryGeneration && !p.Judge.KeptCommits(a) {
		a.CheckedVolumes = nil
	}
	a.Generation, a.PromotionGTIDExecuted = st.CurrentPrimaryGeneration, st.PromotionGTIDExecuted
	if primary.Running() && primary.Report.MySQL.History != 0 {
		if a.History != 0 && a.History != primary.Report.MySQL.History {
			a.CheckedVolumes = nil
		}
		a.History = primary.Report.MySQL.History
	}
	maps.DeleteFunc(a.CheckedVolumes, func(name, uid string) bool {
		return !p.IsMember(name) || uid != dataVolumeUID(p, name) || p.Standing(name).Replica().Excluded
	})
	for _, name := range st.InstanceNames {
		uid := dataVolumeUID(p, name)
		if uid == "" || a.CheckedVolumes[name] == uid || name != st.CurrentPrimary && !p.Judge.WithinPrimary(name) {
			continue
		}
		if a.CheckedVolumes == nil {
			a.CheckedVolumes = map[string]string{}
		}
		a.CheckedVolumes[name] = uid
	}
}

// checked reports whether an instance's present data is in status.autoReinit.checkedVolumes, and the instance has not
// reported a lapse that the elections since may have missed.
func checked(p *plan.Plan, name string) bool {
	return p.Status.AutoReinit != nil && p.Status.AutoReinit.CheckedVolumes[name] != "" && !durability.HoldsLapse(p.View, name)
}

// dataVolumeUID is empty if the instance has no data PVC.
func dataVolumeUID(p *plan.Plan, name string) string {
	for _, v := range p.InstanceOrEmpty(name).Volumes {
		if v.Name == name {
			return v.UID
		}
	}
	return ""
}
