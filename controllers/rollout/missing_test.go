package rollout

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

func (i *Instance) removePod() { i.Pod, i.Report, i.Revision, i.Image = nil, nil, "", "" }

// withoutNewPod runs until the first Pod is to be recreated, deletes it, and returns its instance.
func (w *world) withoutNewPod() *Instance {
	if w.decide().Trial {
		w.Trial = &Trial{Version: version(w.Cluster)}
		w.decide()
	}
	i := &w.Instances[slices.IndexFunc(w.Instances, func(i Instance) bool { return w.Cluster.RecreateStep(i.Name) != nil })]
	i.removePod()
	return i
}

func TestAMissingPodHaltsAndRollsBack(t *testing.T) {
	for name, tc := range map[string]struct {
		instances       int32
		change          func(*api.ClusterSpec)
		refused, reason string
	}{
		"a rejected replica":      {2, env("b"), "exceeded quota", api.ReasonPodRefused},
		"the only instance":       {1, env("b"), "exceeded quota", api.ReasonPodRefused},
		"an unknown cause":        {3, env("b"), "", api.ReasonServerDoesNotStart},
		"an image that never ran": {3, image("mysql:9.7.0"), "denied", api.ReasonPodRefused},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, tc.instances)
			stable, before := w.Cluster.Revision(), w.Cluster.Spec.DeepCopy()
			i := w.change(tc.change).withoutNewPod()
			w.PodRefused = tc.refused
			w.decide()
			w.is(api.RolloutProgressing, api.ReasonRollingOut, "")
			w.Now = w.Now.Add(podTimeout)
			if d := w.decide(); !slices.Equal(d.Replaced, []string{i.Name}) {
				t.Errorf("the cause is sought for %v", d.Replaced)
			}
			w.is(api.RolloutHalted, tc.reason, tc.refused)
			w.createPod(i)
			if w.settle(); i.Revision != stable || !slices.Contains(w.events, api.EventInstanceRestored) {
				t.Errorf("%s has %s, want %s; events %v", i.Name, i.Revision, stable, w.events)
			}
			w.PodRefused = ""
			w.change(func(s *api.ClusterSpec) { *s = *before }).settle().did("")
			w.isComplete()
		})
	}
}

func TestAPodThatIsAwayOnPurposeDoesNotHalt(t *testing.T) {
	for name, away := range map[string]func(*world, *Instance){
		"a re-clone":           func(w *world, i *Instance) { w.Cluster.Status.Reinit = []api.ReinitStatus{{Instance: i.Name}} },
		"an offline expansion": func(_ *world, i *Instance) { i.Volumes = []snapshot.Volume{{Expanding: true}} },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3)
			away(w, w.change(env("b")).withoutNewPod())
			w.settle().is(api.RolloutProgressing, api.ReasonRollingOut, "")
		})
	}
}

func TestAMissingInstanceThatRanANewImageKeepsIt(t *testing.T) {
	w := newWorld(t, 3).change(image("mysql:9.7.0")).until(2)
	w.i(2).removePod()
	w.settle().is(api.RolloutHalted, api.ReasonServerDoesNotStart, "")
	halts := slices.DeleteFunc(w.events, func(e string) bool { return e != api.EventRolloutHalted })
	if got := w.Cluster.ForInstance("c1-2").Spec.ImageName; got != "mysql:9.7.0" || len(halts) != 1 {
		t.Errorf("c1-2 would be rebuilt with %s; %d halts", got, len(halts))
	}
}

func TestADeletedPVCBlocksTheRolloutUntilItIsReplaced(t *testing.T) {
	w := newWorld(t, 1)
	i := w.i(1)
	i.Pod.Node, i.Volumes = "node", []snapshot.Volume{{Name: i.Name, Terminating: true}}
	w.change(env("b")).settle().did("")
	w.is(api.RolloutBlocked, api.ReasonVolumeDeleted, "PVC c1-1")
	// The user takes a while to bind the volume to a new PVC.
	i.removePod()
	i.Volumes, i.MissingVolumes = nil, []string{i.Name}
	w.decide()
	w.Now = w.Now.Add(2 * podTimeout)
	w.decide()
	i.MissingVolumes = nil
	w.createPod(i)
	w.settle().isComplete()
}
