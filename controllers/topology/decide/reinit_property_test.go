package decide_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/requests"
)

// disturb is what happens between two passes.
func disturb(t *rapid.T, w *World) {
	name := rapid.SampledFrom([]string{"c1-1", "c1-2", "c1-3"}).Draw(t, "instance")
	i := w.Instance(name)
	switch rapid.SampledFrom([]string{"nothing", "requests", "requests two", "withdraws", "ends", "fails", "promotes", "diverges", "is back"}).Draw(t, "what") {
	case "requests":
		w.Reinit(requests.WithReinit(w.Cluster, name))
	case "requests two":
		w.Reinit("c1-2," + name)
	case "withdraws":
		w.RemoveAnnotation(api.AnnotationReinit)
	case "ends":
		w.FinishDeletions(int(i.Ordinal))
	case "fails":
		if i.Pod != nil {
			w.Unreachable(int(i.Ordinal)).ExpireLease()
		}
	case "promotes":
		w.Cluster.Status.TargetPrimary = name
	case "diverges":
		if i.Running() && name != "c1-1" {
			w.Holds(int(i.Ordinal), "1:1-100, 3:1", "")
		}
	case "is back":
		if i.Pod != nil && !i.Pod.Terminating {
			volumes := i.Volumes
			*i = *Healthy().Inst(int(i.Ordinal))
			i.Volumes = volumes
		}
	}
}

// carryOut applies a decision, or only its first steps, as if the operator then died.
func carryOut(t *rapid.T, w *World, d plan.Decision) {
	if rapid.Bool().Draw(t, "dies before the commit") {
		return
	}
	d.Status.DeepCopyInto(&w.Cluster.Status)
	all := slices.Concat(d.First, d.Actions)
	for _, a := range all[:rapid.IntRange(0, len(all)).Draw(t, "actions")] {
		w.Apply(plan.Decision{Status: w.Cluster.Status, Actions: []plan.Action{a}})
		if a.Kind == plan.CreateVolumes {
			i := w.Instance(a.Instance)
			i.Volumes = []snapshot.Volume{{Name: i.Name, UID: fmt.Sprintf("%s-%d", i.Name, rapid.Uint32().Draw(t, "UID")), Ours: true}}
		}
	}
}

// Whatever happens, and wherever the operator dies, it deletes only the PVCs that an instance had when its reinit
// request was accepted, and never the primary's.
func TestOnlyRequestedPVCsAreEverDeleted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := Healthy().OwnPVCs()
		requested := map[string]bool{} // UIDs of the PVCs that may be deleted
		for range 25 {
			disturb(t, w)
			for _, name := range api.ParseReinit(w.ReinitRequest()) {
				if i := w.Instance(name); i != nil && name != w.Cluster.Status.CurrentPrimary {
					for _, v := range i.Volumes {
						requested[v.UID] = true
					}
				}
			}
			d := w.Decide()
			if d.Refresh {
				w.Fresh = true
				d = w.Decide()
			}
			check := func(a plan.Action) {
				if a.Kind != plan.DeleteVolume {
					return
				}
				if !requested[a.VolumeUID] || a.Instance == d.Status.CurrentPrimary || !d.Status.Discarding(a.Instance).Names(a.Volume, a.VolumeUID) {
					t.Fatalf("%s %s (%s), annotation %q, primary %s, status.reinit %+v", a.Kind, a.Volume, a.VolumeUID, w.ReinitRequest(), d.Status.CurrentPrimary, d.Status.Reinit)
				}
			}
			for _, a := range slices.Concat(d.First, d.Actions) {
				check(a)
			}
			carryOut(t, w, d)
		}
	})
}
