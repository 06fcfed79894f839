package core

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Whatever happens, and wherever the operator dies, it deletes only the PVCs that an instance had when its reinit
// request was accepted, and never the primary's.
func TestOnlyRequestedPVCsAreEverDeleted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := sound().claims()
		requested := map[string]bool{} // UIDs of the PVCs that may be deleted
		for range 25 {
			disturb(t, w)
			for _, name := range api.ParseReinit(w.asked()) {
				if i := w.Instance(name); i != nil && name != w.Cluster.Status.CurrentPrimary {
					for _, v := range i.Volumes {
						requested[v.UID] = true
					}
				}
			}
			d := Decide(w.Snapshot)
			if d.Refresh {
				w.Fresh = true
				d = Decide(w.Snapshot)
			}
			check := func(a Action) {
				if a.Kind != DeleteVolume {
					return
				}
				if !requested[a.VolumeUID] || a.Instance == d.Status.CurrentPrimary || !d.Status.Discarding(a.Instance).Names(a.Volume, a.VolumeUID) {
					t.Fatalf("%s %s (%s), annotation %q, primary %s, status.reinit %+v", a.Kind, a.Volume, a.VolumeUID, w.asked(), d.Status.CurrentPrimary, d.Status.Reinit)
				}
			}
			for _, a := range slices.Concat(d.First, d.Actions) {
				check(a)
			}
			carryOut(t, w, d)
		}
	})
}

// disturb is what happens between two passes.
func disturb(t *rapid.T, w *world) {
	name := rapid.SampledFrom([]string{"c1-1", "c1-2", "c1-3"}).Draw(t, "instance")
	i := w.Instance(name)
	switch rapid.SampledFrom([]string{"nothing", "requests", "requests two", "withdraws", "ends", "fails", "promotes", "diverges", "is back"}).Draw(t, "what") {
	case "requests":
		w.reinit(name)
	case "requests two":
		w.reinit("c1-2," + name)
	case "withdraws":
		w.without(api.AnnotationReinit)
	case "ends":
		w.ended(int(i.Ordinal))
	case "fails":
		if i.Pod != nil {
			w.silence(int(i.Ordinal)).free()
		}
	case "promotes":
		w.Cluster.Status.TargetPrimary = name
	case "diverges":
		if i.Running() && name != "c1-1" {
			w.held(int(i.Ordinal), "1:1-100, 3:1", "")
		}
	case "is back":
		if i.Pod != nil && !i.Pod.Terminating {
			volumes := i.Volumes
			*i = *sound().i(int(i.Ordinal))
			i.Volumes = volumes
		}
	}
}

// carryOut applies a decision, or only its first steps, as if the operator then died.
func carryOut(t *rapid.T, w *world, d Decision) {
	if rapid.Bool().Draw(t, "dies before the commit") {
		return
	}
	d.Status.DeepCopyInto(&w.Cluster.Status)
	all := slices.Concat(d.First, d.Actions)
	for _, a := range all[:rapid.IntRange(0, len(all)).Draw(t, "actions")] {
		w.then(Decision{Status: w.Cluster.Status, Actions: []Action{a}})
		if a.Kind == CreateVolumes {
			i := w.Instance(a.Instance)
			i.Volumes = []Volume{{Name: i.Name, UID: fmt.Sprintf("%s-%d", i.Name, rapid.Uint32().Draw(t, "UID")), Ours: true}}
		}
	}
}
