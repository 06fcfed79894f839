package lifecycle_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

func TestDivergedInstanceIsReclonedOnRequest(t *testing.T) {
	w := Healthy().OwnPVCs().Holds(3, "1:1-100, 3:1-2", "")
	w.Inst(3).Volumes = append(w.Inst(3).Volumes, snapshot.Volume{Name: "c1-3-binlog", UID: "logs", Ours: true})
	w.Apply(w.Decide())
	WantActions(t, w.Decide()) // nothing by itself

	d := w.Reinit("c1-3").Decide()
	WantActions(t, d, "delete Pod c1-3", "delete volume claim c1-3", "delete volume claim c1-3-binlog")
	Want(t, d, HasEvent(api.EventReinitialising, "c1-3", "2 transactions", GTIDs("3:1-2").String()))
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonReinitialising, "c1-3", "waiting for its Pod"))
	WantReinit(t, d, api.ReasonReinitialising, "c1-3 is being re-cloned")
	if a := d.Actions[0]; a.Grace != lifecycle.ReinitGrace || a.PodUID != "pod-3" {
		t.Errorf("%+v", a)
	}
	if a := d.Actions[1]; a.VolumeUID != "claim-c1-3" || !d.Status.Discarding("c1-3").Names("c1-3", "claim-c1-3") {
		t.Errorf("%+v, status.reinit %+v", a, d.Status.Reinit)
	}
	w.Apply(d)
	d = w.Decide()
	WantActions(t, d) // the deletions are in progress
	if len(d.Status.Divergence) != 1 {
		t.Error("the mark is gone before the data are")
	}

	d = w.FinishDeletions(3).Decide()
	WantActions(t, d, "rewrite reinit c1")
	if len(d.Status.Divergence)+len(d.Status.DivergedInstances) > 0 || d.Status.Reinit == nil {
		t.Errorf("diverged %+v, status.reinit %+v", d.Status.Divergence, d.Status.Reinit)
	}
	w.Apply(d)
	if w.ReinitRequest() != "" {
		t.Errorf("still requested: %q", w.ReinitRequest())
	}

	d = w.Decide()
	WantActions(t, d, "create volumes c1-3", "create Pod c1-3")
	Want(t, d, HasEvent(api.EventDataDiscarded, "c1-3"))
	WantReinit(t, d, api.ReasonReinitialised, "c1-3")
	if d.Status.Reinit != nil {
		t.Errorf("status.reinit %+v", d.Status.Reinit)
	}
	w.Apply(d)
	if !slices.Contains(w.Cluster.Status.InstanceNames, "c1-3") || w.Cluster.Status.LatestGeneratedNode != 3 || w.Inst(3).Ordinal != 3 {
		t.Errorf("it is another instance: %v", w.Cluster.Status.InstanceNames)
	}

	// A new request refers to the new data.
	w.Inst(3).Volumes[0] = snapshot.Volume{Name: "c1-3", UID: "the-next", Ours: true}
	for _, stale := range []string{"c1-3", "c1-3@1", " c1-3,c1-3", "c1-3@", "c1-3@-2", "c1-3@again"} {
		d = w.Reinit(stale).Decide()
		WantReinit(t, d, api.ReasonReinitRefused, "c1-3@2")
		if discards(d) {
			t.Errorf("%q discards the data again", stale)
		}
	}
	d = w.Reinit("c1-3,c1-3@2").Decide()
	WantActions(t, d, `label Pod c1-3 "replica" false`, "delete Pod c1-3", "delete volume claim c1-3")
	if d.Actions[2].VolumeUID != "the-next" {
		t.Errorf("%+v", d.Actions[2])
	}
}

func TestOnlyACommandRepeatsAReinit(t *testing.T) {
	for _, c := range []struct {
		value    string
		managers []string
		want     bool
	}{
		{"c1-3", []string{"cnmsql-plugin"}, true},
		{"c1-3", []string{"kubectl-annotate"}, true},
		{"c1-3@2", []string{"kubectl-annotate"}, false},
		{"c1-3", []string{"kubectl-client-side-apply"}, false},
		{"c1-3", []string{"argocd-controller"}, false},
		{"c1-3", []string{"kubectl-annotate", "kustomize-controller"}, false},
	} {
		w := Healthy().OwnPVCs().Reinit(c.value).SetBy(api.AnnotationReinit, c.managers...)
		w.Cluster.Status.FollowedRequests = map[string]int64{"c1-3": 2}
		if got := discards(w.Decide()); got != c.want {
			t.Errorf("%s set by %v discards data: %t", c.value, c.managers, got)
		}
	}
}

func TestInstancesAreReclonedOneAtATime(t *testing.T) {
	w := Healthy().OwnPVCs().Reinit("c1-3,c1-2")
	d := w.Decide()
	WantActions(t, d, `label Pod c1-2 "replica" false`, "delete Pod c1-2", "delete volume claim c1-2")
	Want(t, d, HasMessage("c1-3 is waiting to be re-cloned: another Pod or PVC is being deleted"))
	w.Apply(d)
	WantActions(t, w.Decide())
	Want(t, w.Decide(), HasMessage("c1-3 is waiting to be re-cloned: c1-2 is not replicating from the primary yet"))
	w.Apply(w.FinishDeletions(2).Decide())
	if w.ReinitRequest() != "c1-3" {
		t.Errorf("annotation %q", w.ReinitRequest())
	}
	w.Apply(w.Decide())
	for range 3 {
		d = w.Decide()
		w.Apply(d)
		Want(t, d, HasMessage("c1-3 is waiting to be re-cloned: c1-2 is not replicating from the primary yet"))
		if w.Cluster.Status.Reinit != nil {
			t.Fatal("both are down at once")
		}
	}
	*w.Inst(2) = *Healthy().Inst(2)
	WantActions(t, w.Decide(), `label Pod c1-3 "replica" false`, "delete Pod c1-3", "delete volume claim c1-3")
}

// One transaction has stopped the appliers of all replicas. They keep acknowledging, and there is no other acker.
func TestReplicasThatOnlyReceiveAreReclonedOneAtATime(t *testing.T) {
	w := Healthy().OwnPVCs().Reinit("c1-2,c1-3")
	w.Inst(2).Report.MySQL.Replication.SQLRunning, w.Inst(3).Report.MySQL.Replication.SQLRunning = false, false
	d := w.Decide()
	WantActions(t, d, `label Pod c1-2 "replica" false`, "delete Pod c1-2", "delete volume claim c1-2")
	w.Apply(d).FinishDeletions(2)
	d = w.Decide()
	Want(t, d, HasMessage("c1-3 is waiting to be re-cloned: c1-2 is not replicating from the primary yet"))
	if d.Status.Discarding("c1-3") != nil {
		t.Errorf("%q", Actions(d))
	}
}

// An instance on a lost node, whose Pod does not terminate, does not delay re-cloning another that is already unusable.
func TestUnusableInstanceDoesNotWaitForAStuckReclone(t *testing.T) {
	w := Healthy().OwnPVCs().Holds(2, "1:1-100, 2:1", "").Holds(3, "1:1-100, 3:1", "")
	w.Apply(w.Decide())
	w.Apply(w.Reinit("c1-2,c1-3").Decide())
	d := w.Decide()
	WantActions(t, d, "delete Pod c1-3", "delete volume claim c1-3")
	WantReinit(t, d, api.ReasonReinitialising, "c1-2 is being re-cloned; c1-3 is being re-cloned")
	w.Apply(d).FinishDeletions(3)
	w.Apply(w.Decide())
	if w.ReinitRequest() != "c1-2" {
		t.Errorf("annotation %q", w.ReinitRequest())
	}
	d = w.Decide()
	WantActions(t, d, "create volumes c1-3", "create Pod c1-3")
	if d.Status.Discarding("c1-2") == nil || d.Status.Discarding("c1-3") != nil {
		t.Errorf("status.reinit %+v", d.Status.Reinit)
	}
}

func TestWithdrawnOrRefusedRequestIsForgotten(t *testing.T) {
	w := SwitchingOver().OwnPVCs().Reinit("c1-3")
	w.Apply(w.Decide()).RemoveAnnotation(api.AnnotationReinit)
	d := w.Decide()
	if c := Condition(d, api.ConditionReinitFollowed); c.Type != "" || d.Status.Reinit != nil {
		t.Errorf("condition %+v, status.reinit %+v", c, d.Status.Reinit)
	}
	WantActions(t, d)

	w = Healthy().OwnPVCs().Reinit("c1-1")
	w.Apply(w.Decide())
	w.Now = Now.Add(lifecycle.RefusalRetention - time.Second)
	if d = w.Decide(); d.Recheck > time.Second {
		t.Errorf("recheck after %s", d.Recheck)
	}
	WantReinit(t, d, api.ReasonReinitRefused, "it is the primary")
	w.Now = Now.Add(lifecycle.RefusalRetention)
	if c := Condition(w.Decide(), api.ConditionReinitFollowed); c.Type != "" {
		t.Errorf("the refusal is reported forever: %+v", c)
	}
}

// A restored status names objects that are long gone. Nothing that exists now is touched.
func TestRestoredRequestDeletesNothing(t *testing.T) {
	w := Healthy().OwnPVCs()
	w.Cluster.Status.Reinit = []api.ReinitStatus{{Instance: "c1-3", PodUID: "before", Claims: []api.DiscardedClaim{{Name: "c1-3", UID: "before"}}}}
	d := w.Decide()
	for _, a := range d.Actions {
		if a.Kind != plan.LabelPod {
			t.Errorf("actions %q", Actions(d))
		}
	}
	if d.Status.Reinit != nil {
		t.Errorf("status.reinit %+v", d.Status.Reinit)
	}
}

// A request does not cover a PVC that was created later, or that was not the instance's at the time.
func TestOnlyThePVCsOfTheRequestAreDeleted(t *testing.T) {
	w := Healthy().OwnPVCs()
	w.Cluster.Status.Reinit = Discarding("c1-3")
	w.Inst(3).Volumes = append(w.Inst(3).Volumes, snapshot.Volume{Name: "c1-3-binlog", UID: "made-since", Ours: true})
	d := w.Decide()
	WantActions(t, d, `label Pod c1-3 "replica" false`, "delete Pod c1-3", "delete volume claim c1-3")
}

// The user removed the PVCs' finalizers, so the server may still be running on the deleted volumes.
func TestNothingIsRecreatedUntilThePodIsGone(t *testing.T) {
	w := Healthy().OwnPVCs().Reinit("c1-3")
	w.Apply(w.Decide())
	w.Inst(3).Volumes, w.Inst(3).MissingVolumes = nil, []string{"c1-3"}
	d := w.Decide()
	WantActions(t, d)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonReinitialising, "c1-3", "waiting for its Pod"))
	if d.Status.Discarding("c1-3") == nil {
		t.Error("the request is forgotten")
	}
}

// The primary fails between the request and the first irreversible deletion: the instance is a candidate again.
func TestRecloneIsCancelledIfThePrimaryFailsBeforeADeletion(t *testing.T) {
	for name, lost := range map[string]func(*World){
		"nothing is gone yet": func(*World) {},
		"the Pod is gone":     func(w *World) { w.LosePod(3) },
	} {
		w := Healthy().OwnPVCs().Reinit("c1-3")
		w.Commit(w.Decide())
		lost(w)
		w.Crash(1).ExpireLease()
		d := w.Decide()
		if d.Status.Reinit != nil || slices.ContainsFunc(d.Actions, func(a plan.Action) bool { return a.Kind == plan.DeleteVolume }) {
			t.Errorf("%s: status.reinit %+v, %q", name, d.Status.Reinit, Actions(d))
		}
		w.Apply(d)
		if w.ReinitRequest() != "c1-3" {
			t.Errorf("%s: annotation %q", name, w.ReinitRequest())
		}
		Want(t, d, HasMessage("c1-3 is waiting to be re-cloned: a primary change is in progress"))
	}
	// It may be the best candidate.
	w := Healthy().OwnPVCs().Reinit("c1-3").Holds(2, "1:1-90", "")
	w.Commit(w.Decide())
	w.Crash(1).ExpireLease()
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	// A deletion that has begun cannot be undone.
	w = Healthy().OwnPVCs().Reinit("c1-3")
	w.Apply(w.Decide())
	w.Crash(1).ExpireLease()
	d := w.Decide()
	if d.Status.Reinit == nil || d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-2" {
		t.Errorf("status.reinit %+v, transition %+v", d.Status.Reinit, d.Status.PrimaryTransition)
	}
}

// An operator that has just started has no reports yet, and neither has a partitioned one.
func TestRequestIsKeptWhileThePrimaryIsUnreachable(t *testing.T) {
	w := Healthy().OwnPVCs().Reinit("c1-3")
	w.Commit(w.Decide())
	reports := slices.Clone(w.Instances)
	for n := range w.Instances {
		w.Instances[n].Report, w.Instances[n].Asked = nil, false
	}
	d := w.Decide()
	for _, a := range d.Actions {
		if a.Kind != plan.LabelPod {
			t.Errorf("actions %q", Actions(d))
		}
	}
	if d.Status.Discarding("c1-3") == nil || len(d.Events) > 0 {
		t.Errorf("status.reinit %+v, events %q", d.Status.Reinit, Events(d))
	}
	w.Apply(d)
	copy(w.Instances, reports)
	WantActions(t, w.Decide(), "delete Pod c1-3", "delete volume claim c1-3")
}

func TestRecloneShortensTheGracePeriodOfATerminatingPod(t *testing.T) {
	w := Healthy().OwnPVCs().Reinit("c1-3")
	w.Inst(3).Pod.Terminating, w.Inst(3).Pod.GraceSeconds = true, 1800
	WantActions(t, w.Decide(), `label Pod c1-3 "replica" false`, "delete Pod c1-3", "delete volume claim c1-3")
}

func TestScaleDownCancelsARecloneAndKeepsTheVolume(t *testing.T) {
	w := Healthy().OwnPVCs().Reinit("c1-3")
	w.Commit(w.Decide())
	w.Cluster.Spec.Instances = 2
	d := w.Decide()
	if slices.ContainsFunc(d.Actions, func(a plan.Action) bool { return a.Kind == plan.DeleteVolume }) || d.Status.Reinit != nil {
		t.Errorf("%q, status.reinit %+v", Actions(d), d.Status.Reinit)
	}
	Want(t, d, HasEvent(api.EventReinitRefused, "c1-3", "being removed"))
}

// The operator may die after any of its writes, and the next one knows only the stored objects.
func TestRequestRunsOnceWhereverTheOperatorDies(t *testing.T) {
	for dies := range 12 {
		w := Healthy().OwnPVCs().Reinit("c1-3")
		deleted, writes := map[string]int{}, 0
		for pass := range 20 {
			d := w.Decide()
			steps := append([]plan.Action{{}}, d.Actions...) // the commit, then each action
			if equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) {
				steps = steps[1:]
			}
			for _, a := range steps {
				if writes++; writes == dies {
					break // the operator dies, and the rest of the pass does not run
				}
				if a.Kind == "" {
					d.Status.DeepCopyInto(&w.Cluster.Status)
					continue
				}
				w.Apply(plan.Decision{Status: w.Cluster.Status, Actions: []plan.Action{a}})
				switch a.Kind {
				case plan.DeleteVolume:
					deleted[a.VolumeUID]++
				case plan.CreateVolumes:
					w.Inst(3).Volumes = []snapshot.Volume{{Name: "c1-3", UID: fmt.Sprintf("made-in-pass-%d", pass), Ours: true}}
				}
			}
			w.FinishDeletions(3)
		}
		if len(deleted) != 1 || deleted["claim-c1-3"] != 1 || w.ReinitRequest() != "" || w.Cluster.Status.Reinit != nil || w.Inst(3).Pod == nil || w.Inst(3).Pod.UID == "pod-3" {
			t.Errorf("dies at write %d: deleted %v, annotation %q, status.reinit %+v, Pod %+v", dies, deleted, w.ReinitRequest(), w.Cluster.Status.Reinit, w.Inst(3).Pod)
		}
	}
}

func TestFencingCancelsARecloneThatHasDeletedNothing(t *testing.T) {
	w := Healthy().OwnPVCs().Reinit("c1-3")
	w.Commit(w.Decide())
	d := w.Fence(3).Decide()
	if d.Status.Reinit != nil || slices.ContainsFunc(d.Actions, func(a plan.Action) bool { return a.Kind == plan.DeleteVolume }) {
		t.Errorf("status.reinit %+v, %q", d.Status.Reinit, Actions(d))
	}
}
