package core

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Whatever happens, and wherever the operator ends, no volume claim is deleted but those that were an instance's when
// a person's order for it was taken, and never those of the primary.
func TestNoVolumeIsDeletedThatNobodyAskedFor(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := sound().claims()
		ordered := map[string]bool{} // UIDs of claims that may go
		for range 25 {
			disturb(t, w)
			for _, name := range api.ParseReinit(w.asked()) {
				if i := w.Instance(name); i != nil && name != w.Cluster.Status.CurrentPrimary {
					for _, v := range i.Volumes {
						ordered[v.UID] = true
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
				if !ordered[a.VolumeUID] || a.Instance == d.Status.CurrentPrimary || !d.Status.Discarding(a.Instance).Names(a.Volume, a.VolumeUID) {
					t.Fatalf("%s %s (%s), asked for %q, primary %s, remembered %+v", a.Kind, a.Volume, a.VolumeUID, w.asked(), d.Status.CurrentPrimary, d.Status.Reinit)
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
	switch rapid.SampledFrom([]string{"nothing", "asks", "asks for two", "takes back", "ends", "fails", "promotes", "diverges", "is back"}).Draw(t, "what") {
	case "asks":
		w.reinit(name)
	case "asks for two":
		w.reinit("c1-2," + name)
	case "takes back":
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

// carryOut does a decision, or the first steps of it: then the operator has ended.
func carryOut(t *rapid.T, w *world, d Decision) {
	if rapid.Bool().Draw(t, "ends before the commit") {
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
