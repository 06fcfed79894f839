package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/lifecycle"
	"cnmsql.co/operator/instance/protocol"
)

// claims gives every instance a volume claim of this Cluster's own, by which it can be told from others.
func (w *world) claims() *world {
	for n := range w.Instances {
		i := &w.Instances[n]
		i.Volumes = []Volume{{Name: i.Name, UID: "claim-" + i.Name, Ours: true}}
	}
	return w
}

// reinit is a person who asks for instances to be made anew.
func (w *world) reinit(names string) *world { return w.with(api.AnnotationReinit, names) }

// committed writes a decision's status: then the operator has ended.
func (w *world) committed(d Decision) { d.Status.DeepCopyInto(&w.Cluster.Status) }

func (w *world) asked() string { return w.Cluster.Annotations[api.AnnotationReinit] }

// ended removes what is being deleted of an instance: its Pod, and then the claims, which Kubernetes keeps until then.
func (w *world) ended(n int) *world {
	i := w.i(n)
	if i.Pod != nil && i.Pod.Terminating {
		w.lose(n)
	}
	if i.Pod != nil {
		return w
	}
	for _, v := range i.Volumes {
		if v.Terminating {
			i.MissingVolumes = append(i.MissingVolumes, v.Name)
		}
	}
	i.Volumes = slices.DeleteFunc(i.Volumes, func(v Volume) bool { return v.Terminating })
	return w
}

func followed(t *testing.T, d Decision, reason, message string) {
	t.Helper()
	if c := condition(d, api.ConditionReinitFollowed); c.Reason != reason || !strings.Contains(c.Message, message) {
		t.Errorf("condition %s: %q; want %s with %q", c.Reason, c.Message, reason, message)
	}
}

func TestDivergedInstanceIsReclonedOnRequest(t *testing.T) {
	w := sound().claims().held(3, "1:1-100, 3:1-2", "")
	w.i(3).Volumes = append(w.i(3).Volumes, Volume{Name: "c1-3-binlog", UID: "logs", Ours: true})
	w.then(Decide(w.Snapshot))
	does(t, Decide(w.Snapshot)) // nothing by itself

	d := Decide(w.reinit("c1-3").Snapshot)
	does(t, d, "delete Pod c1-3", "delete volume claim c1-3", "delete volume claim c1-3-binlog")
	Want(t, d, HasEvent(api.EventReinitialising, "c1-3", "2 transactions", set("3:1-2").String()))
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonReinitialising, "c1-3", "waiting for its Pod"))
	followed(t, d, api.ReasonReinitialising, "c1-3 is being re-cloned")
	if a := d.Actions[0]; a.Grace != lifecycle.ReinitGrace || a.PodUID != "pod-3" {
		t.Errorf("%+v", a)
	}
	if a := d.Actions[1]; a.VolumeUID != "claim-c1-3" || !d.Status.Discarding("c1-3").Names("c1-3", "claim-c1-3") {
		t.Errorf("%+v, status.reinit %+v", a, d.Status.Reinit)
	}
	w.then(d)
	d = Decide(w.Snapshot)
	does(t, d) // the deletions are in progress
	if len(d.Status.Divergence) != 1 {
		t.Error("the mark is gone before the data are")
	}

	d = Decide(w.ended(3).Snapshot)
	does(t, d, "rewrite reinit c1")
	if len(d.Status.Divergence)+len(d.Status.DivergedInstances) > 0 || d.Status.Reinit == nil {
		t.Errorf("diverged %+v, status.reinit %+v", d.Status.Divergence, d.Status.Reinit)
	}
	w.then(d)
	if w.asked() != "" {
		t.Errorf("still requested: %q", w.asked())
	}

	d = Decide(w.Snapshot)
	does(t, d, "create volumes c1-3", "create Pod c1-3")
	Want(t, d, HasEvent(api.EventDataDiscarded, "c1-3"))
	followed(t, d, api.ReasonReinitialised, "c1-3")
	if d.Status.Reinit != nil {
		t.Errorf("status.reinit %+v", d.Status.Reinit)
	}
	w.then(d)
	if !slices.Contains(w.Cluster.Status.InstanceNames, "c1-3") || w.Cluster.Status.LatestGeneratedNode != 3 || w.i(3).Ordinal != 3 {
		t.Errorf("it is another instance: %v", w.Cluster.Status.InstanceNames)
	}

	// A new request refers to the new data.
	w.i(3).Volumes[0] = Volume{Name: "c1-3", UID: "the-next", Ours: true}
	d = Decide(w.reinit("c1-3").Snapshot)
	does(t, d, `label Pod c1-3 "replica" false`, "delete Pod c1-3", "delete volume claim c1-3")
	if d.Actions[2].VolumeUID != "the-next" {
		t.Errorf("%+v", d.Actions[2])
	}
}

func TestReinitRulesDelayOrRefuseARequest(t *testing.T) {
	const semiSync = 1
	covered := map[string]bool{}
	for _, tc := range []struct {
		code  string
		name  string
		world func() *world
		text  string
	}{
		{"NoSuchInstance", "c1-9", sound, "there is no such instance; the instances are c1-1, c1-2, c1-3"},
		{"BeingRemoved", "c1-3", func() *world { w := sound(); w.Cluster.Spec.Instances = 2; return w }, "kubectl cnmsql destroy c1 c1-3"},
		{"IsPrimary", "c1-1", sound, "promote another instance first (kubectl cnmsql promote c1 INSTANCE)"},
		{"IsPrimary", "c1-1", deadPrimary, "it is the primary"},
		{"PrimaryUnhealthy", "c1-3", func() *world {
			w := sound()
			w.i(1).Pod.Terminating, w.Cluster.Spec.EnableSwitchoverOnDrain = true, new(false)
			return w
		}, "the Pod of the primary c1-1 is being stopped"},
		{"IsTargetPrimary", "c1-2", moving, "retry after the promotion"},
		{"IsTargetPrimary", "c1-2", failingOver, "retry after the promotion"},
		{"Fenced", "c1-3", func() *world { return sound().fence(3).halt(3) }, "kubectl cnmsql fence off c1 c1-3"},
		{"ForeignVolume", "c1-3", func() *world { w := sound().claims(); w.i(3).Volumes[0].Ours = false; return w }, "PVC c1-3 is not owned by this Cluster"},
		{"OnlyDisconnected", "c1-3", func() *world { return sound().unreached(3) }, "check the network path to port 3306"},
		{"PrimaryChanging", "c1-3", moving, "a primary change is in progress"},
		{"PrimaryChanging", "c1-3", failingOver, "a primary change is in progress"},
		{"NoCloneSource", "c1-3", torn, "c1-3 may have the last copy of the data"},
		{"NoCloneSource", "c1-3", func() *world {
			w := wiped()
			w.Cluster.Status.InstanceNames = []string{"c1-1", "c1-2", "c1-3"}
			return w
		}, "none is expected"},
		{"PrimaryUnhealthy", "c1-3", func() *world { return sound().lose(1) }, "the primary c1-1 is unhealthy (failed): its Pod is gone"},
		{"PrimaryUnhealthy", "c1-3", func() *world { w := sound(); w.i(1).Report = nil; return w }, "the primary c1-1 is unhealthy (unreachable)"},
		{"PrimaryUnhealthy", "c1-3", func() *world { return sound().room(0, 1) }, "the primary c1-1 is unhealthy (cannot write)"},
		{"CannotRecreate", "c1-3", func() *world { w := sound(); w.SpecProblem = "spec.imageName: bad"; return w }, "the spec is invalid: spec.imageName: bad"},
		{"OtherSeries", "c1-3", func() *world {
			w := sound()
			w.Cluster.Spec.ImageName, w.Cluster.Status.ServerVersion = "mysql:9.7", "8.4.3"
			w.i(1).Report.Server.Version = "8.4.3"
			return w
		}, "cannot be cloned from the primary c1-1, which runs 8.4.3"},
		{"CannotRecreate", "c1-3", func() *world { w := sound(); w.NotReadyYet = "credentials"; return w }, "waiting for credentials"},
		{"CannotRecreate", "c1-3", func() *world { w := sound(); w.UnfitCertificates = "Secret x: tls.crt ended"; return w }, "other instances reject: Secret x"},
		{"CannotRecreate", "c1-3", func() *world { w := sound(); w.i(3).CertificateReady = false; return w }, "waiting for its certificate"},
		{"OtherDisruption", "c1-3", func() *world { w := sound(); w.Cluster.Status.Reinit = going("c1-2"); return w }, "another Pod or PVC is being deleted"},
		{"NeededForMajority", "c1-3", func() *world { return grouped(3).offline(2).view(1, 1, 3).fence(2) }, "which is no majority"},
		{"ReplicaCatchingUp", "c1-3", func() *world { return sound().held(2, "1:1-40", "1:41-60") }, "c1-2 has not caught up with the primary yet"},
		{"ReplicaAway", "c1-3", func() *world {
			w := sound().held(2, "1:1-100, 2:1", "")
			w.Cluster.Status.Reinit = going("c1-2")
			w.i(2).Pod.Terminating = true
			w.i(2).Volumes[0].Terminating = true
			return w
		}, "c1-2 is not replicating from the primary yet"},
		{"ReplicaAway", "c1-3", func() *world { return sound().lose(2) }, "c1-2 is not replicating from the primary yet"},
		{"ReplicaAway", "c1-3", func() *world {
			w := sound()
			w.i(2).Report.MySQL, w.i(2).Report.Provision = nil, &protocol.Provision{Step: protocol.StepCloning}
			return w
		}, "c1-2 is not replicating from the primary yet"},
		{"NeededForAcks", "c1-3", func() *world {
			return sound().acknowledged(semiSync, api.DurabilityPreferred).held(2, "1:1-100, 2:1", "")
		}, "commits wait for 1 acknowledgement, and only 0 other replicas are available"},
	} {
		t.Run(tc.code+", "+tc.text, func(t *testing.T) {
			w := tc.world()
			for n := range w.Instances {
				if i := &w.Instances[n]; len(i.Volumes) == 1 && i.Volumes[0].UID == "" {
					i.Volumes[0].UID, i.Volumes[0].Ours = "claim-"+i.Name, tc.code != "ForeignVolume"
				}
			}
			d := Decide(w.reinit(tc.name).Snapshot)
			for _, a := range d.Actions {
				if a.Kind == DeleteVolume && a.Instance == tc.name {
					t.Errorf("actions %q", actions(d))
				}
			}
			rule := ReinitRules[slices.IndexFunc(ReinitRules, func(r ReinitRule) bool { return r.Code == tc.code })]
			w.then(d)
			if refused := w.asked() == ""; refused != rule.Refuses {
				t.Errorf("refused %t, want %t", refused, rule.Refuses)
			}
			if rule.Refuses {
				Want(t, d, HasEvent(api.EventReinitRefused, tc.name, tc.text))
				followed(t, d, api.ReasonReinitRefused, tc.text)
				return
			}
			Want(t, d, HasMessage(tc.name+" is waiting to be re-cloned: "))
			if !strings.Contains(d.Status.PhaseReason, tc.text) {
				t.Errorf("the phase's reason lacks %q: %s", tc.text, d.Status.PhaseReason)
			}
			if len(w.Cluster.Status.Reinit) == 0 {
				followed(t, d, api.ReasonReinitWaits, tc.text)
			}
		})
		covered[tc.code] = true
	}
	for _, r := range ReinitRules {
		if !covered[r.Code] {
			t.Errorf("no case covers the rule %q", r.Code)
		}
	}
}

// going is what the status says of an instance whose data go.
func going(name string) []api.ReinitStatus {
	return []api.ReinitStatus{{Instance: name, PodUID: "pod-" + name[len(name)-1:], Claims: []api.DiscardedClaim{{Name: name, UID: "claim-" + name}}}}
}

func TestInstancesAreReclonedOneAtATime(t *testing.T) {
	w := sound().claims().reinit("c1-3,c1-2")
	d := Decide(w.Snapshot)
	does(t, d, `label Pod c1-2 "replica" false`, "delete Pod c1-2", "delete volume claim c1-2")
	Want(t, d, HasMessage("c1-3 is waiting to be re-cloned: another Pod or PVC is being deleted"))
	w.then(d)
	does(t, Decide(w.Snapshot))
	Want(t, Decide(w.Snapshot), HasMessage("c1-3 is waiting to be re-cloned: c1-2 is not replicating from the primary yet"))
	w.then(Decide(w.ended(2).Snapshot))
	if w.asked() != "c1-3" {
		t.Errorf("annotation %q", w.asked())
	}
	w.then(Decide(w.Snapshot))
	for range 3 {
		d = Decide(w.Snapshot)
		w.then(d)
		Want(t, d, HasMessage("c1-3 is waiting to be re-cloned: c1-2 is not replicating from the primary yet"))
		if w.Cluster.Status.Reinit != nil {
			t.Fatal("both are down at once")
		}
	}
	*w.i(2) = *sound().i(2)
	does(t, Decide(w.Snapshot), `label Pod c1-3 "replica" false`, "delete Pod c1-3", "delete volume claim c1-3")
}

// One transaction has stopped the appliers of all replicas. They keep acknowledging, and there is no other acker.
func TestReplicasThatOnlyReceiveAreReclonedOneAtATime(t *testing.T) {
	w := sound().claims().reinit("c1-2,c1-3")
	w.i(2).Report.MySQL.Replication.SQLRunning, w.i(3).Report.MySQL.Replication.SQLRunning = false, false
	d := Decide(w.Snapshot)
	does(t, d, `label Pod c1-2 "replica" false`, "delete Pod c1-2", "delete volume claim c1-2")
	w.then(d).ended(2)
	d = Decide(w.Snapshot)
	Want(t, d, HasMessage("c1-3 is waiting to be re-cloned: c1-2 is not replicating from the primary yet"))
	if d.Status.Discarding("c1-3") != nil {
		t.Errorf("%q", actions(d))
	}
}

// An instance on a lost node, whose Pod does not terminate, does not delay re-cloning another that is already unusable.
func TestUnusableInstanceDoesNotWaitForAStuckReclone(t *testing.T) {
	w := sound().claims().held(2, "1:1-100, 2:1", "").held(3, "1:1-100, 3:1", "")
	w.then(Decide(w.Snapshot))
	w.then(Decide(w.reinit("c1-2,c1-3").Snapshot))
	d := Decide(w.Snapshot)
	does(t, d, "delete Pod c1-3", "delete volume claim c1-3")
	followed(t, d, api.ReasonReinitialising, "c1-2 is being re-cloned; c1-3 is being re-cloned")
	w.then(d).ended(3)
	w.then(Decide(w.Snapshot))
	if w.asked() != "c1-2" {
		t.Errorf("annotation %q", w.asked())
	}
	d = Decide(w.Snapshot)
	does(t, d, "create volumes c1-3", "create Pod c1-3")
	if d.Status.Discarding("c1-2") == nil || d.Status.Discarding("c1-3") != nil {
		t.Errorf("status.reinit %+v", d.Status.Reinit)
	}
}

func TestWithdrawnOrRefusedRequestIsForgotten(t *testing.T) {
	w := moving().claims().reinit("c1-3")
	w.then(Decide(w.Snapshot)).without(api.AnnotationReinit)
	d := Decide(w.Snapshot)
	if c := condition(d, api.ConditionReinitFollowed); c.Type != "" || d.Status.Reinit != nil {
		t.Errorf("condition %+v, status.reinit %+v", c, d.Status.Reinit)
	}
	does(t, d)

	w = sound().claims().reinit("c1-1")
	w.then(Decide(w.Snapshot))
	w.Now = now.Add(lifecycle.RefusalRetention - time.Second)
	if d = Decide(w.Snapshot); d.Recheck > time.Second {
		t.Errorf("recheck after %s", d.Recheck)
	}
	followed(t, d, api.ReasonReinitRefused, "it is the primary")
	w.Now = now.Add(lifecycle.RefusalRetention)
	if c := condition(Decide(w.Snapshot), api.ConditionReinitFollowed); c.Type != "" {
		t.Errorf("the refusal is reported forever: %+v", c)
	}
}

// A restored status names objects that are long gone. Nothing that exists now is touched.
func TestRestoredRequestDeletesNothing(t *testing.T) {
	w := sound().claims()
	w.Cluster.Status.Reinit = []api.ReinitStatus{{Instance: "c1-3", PodUID: "before", Claims: []api.DiscardedClaim{{Name: "c1-3", UID: "before"}}}}
	d := Decide(w.Snapshot)
	for _, a := range d.Actions {
		if a.Kind != LabelPod {
			t.Errorf("actions %q", actions(d))
		}
	}
	if d.Status.Reinit != nil {
		t.Errorf("status.reinit %+v", d.Status.Reinit)
	}
}

// A request does not cover a PVC that was created later, or that was not the instance's at the time.
func TestOnlyThePVCsOfTheRequestAreDeleted(t *testing.T) {
	w := sound().claims()
	w.Cluster.Status.Reinit = going("c1-3")
	w.i(3).Volumes = append(w.i(3).Volumes, Volume{Name: "c1-3-binlog", UID: "made-since", Ours: true})
	d := Decide(w.Snapshot)
	does(t, d, `label Pod c1-3 "replica" false`, "delete Pod c1-3", "delete volume claim c1-3")
}

// The user removed the PVCs' finalizers, so the server may still be running on the deleted volumes.
func TestNothingIsRecreatedUntilThePodIsGone(t *testing.T) {
	w := sound().claims().reinit("c1-3")
	w.then(Decide(w.Snapshot))
	w.i(3).Volumes, w.i(3).MissingVolumes = nil, []string{"c1-3"}
	d := Decide(w.Snapshot)
	does(t, d)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonReinitialising, "c1-3", "waiting for its Pod"))
	if d.Status.Discarding("c1-3") == nil {
		t.Error("the request is forgotten")
	}
}

// The primary fails between the request and the first irreversible deletion: the instance is a candidate again.
func TestRecloneIsCancelledIfThePrimaryFailsBeforeADeletion(t *testing.T) {
	for name, lost := range map[string]func(*world){
		"nothing is gone yet": func(*world) {},
		"the Pod is gone":     func(w *world) { w.lose(3) },
	} {
		w := sound().claims().reinit("c1-3")
		w.committed(Decide(w.Snapshot))
		lost(w)
		w.crash(1).free()
		d := Decide(w.Snapshot)
		if d.Status.Reinit != nil || slices.ContainsFunc(d.Actions, func(a Action) bool { return a.Kind == DeleteVolume }) {
			t.Errorf("%s: status.reinit %+v, %q", name, d.Status.Reinit, actions(d))
		}
		w.then(d)
		if w.asked() != "c1-3" {
			t.Errorf("%s: annotation %q", name, w.asked())
		}
		Want(t, d, HasMessage("c1-3 is waiting to be re-cloned: a primary change is in progress"))
	}
	// It may be the best candidate.
	w := sound().claims().reinit("c1-3").held(2, "1:1-90", "")
	w.committed(Decide(w.Snapshot))
	w.crash(1).free()
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	// A deletion that has begun cannot be undone.
	w = sound().claims().reinit("c1-3")
	w.then(Decide(w.Snapshot))
	w.crash(1).free()
	d := Decide(w.Snapshot)
	if d.Status.Reinit == nil || d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-2" {
		t.Errorf("status.reinit %+v, transition %+v", d.Status.Reinit, d.Status.PrimaryTransition)
	}
}

// An operator that has just started has no reports yet, and neither has a partitioned one.
func TestRequestIsKeptWhileThePrimaryIsUnreachable(t *testing.T) {
	w := sound().claims().reinit("c1-3")
	w.committed(Decide(w.Snapshot))
	reports := slices.Clone(w.Instances)
	for n := range w.Instances {
		w.Instances[n].Report, w.Instances[n].Asked = nil, false
	}
	d := Decide(w.Snapshot)
	for _, a := range d.Actions {
		if a.Kind != LabelPod {
			t.Errorf("actions %q", actions(d))
		}
	}
	if d.Status.Discarding("c1-3") == nil || len(d.Events) > 0 {
		t.Errorf("status.reinit %+v, events %q", d.Status.Reinit, events(d))
	}
	w.then(d)
	copy(w.Instances, reports)
	does(t, Decide(w.Snapshot), "delete Pod c1-3", "delete volume claim c1-3")
}

func TestInstanceBeingReclonedIsIneligible(t *testing.T) {
	w := deadPrimary().claims()
	w.Cluster.Status.Reinit = going("c1-2")
	w.i(2).Volumes[0].Terminating = true
	d := Decide(w.Snapshot)
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	w = sound().claims()
	w.Cluster.Status.Reinit, w.Cluster.Status.TargetPrimary = going("c1-2"), "c1-2"
	w.i(2).Volumes[0].Terminating = true
	Want(t, Decide(w.Snapshot), HasEvent(api.EventSwitchoverRefused, "c1-2", "re-cloned"))
}

func TestRecloneShortensTheGracePeriodOfATerminatingPod(t *testing.T) {
	w := sound().claims().reinit("c1-3")
	w.i(3).Pod.Terminating, w.i(3).Pod.GraceSeconds = true, 1800
	does(t, Decide(w.Snapshot), `label Pod c1-3 "replica" false`, "delete Pod c1-3", "delete volume claim c1-3")
}

func TestScaleDownCancelsARecloneAndKeepsTheVolume(t *testing.T) {
	w := sound().claims().reinit("c1-3")
	w.committed(Decide(w.Snapshot))
	w.Cluster.Spec.Instances = 2
	d := Decide(w.Snapshot)
	if slices.ContainsFunc(d.Actions, func(a Action) bool { return a.Kind == DeleteVolume }) || d.Status.Reinit != nil {
		t.Errorf("%q, status.reinit %+v", actions(d), d.Status.Reinit)
	}
	Want(t, d, HasEvent(api.EventReinitRefused, "c1-3", "being removed"))
}

// The operator may die after any of its writes, and the next one knows only the stored objects.
func TestRequestRunsOnceWhereverTheOperatorDies(t *testing.T) {
	for dies := range 12 {
		w := sound().claims().reinit("c1-3")
		deleted, writes := map[string]int{}, 0
		for pass := range 20 {
			d := Decide(w.Snapshot)
			steps := append([]Action{{}}, d.Actions...) // the commit, then each action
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
				w.then(Decision{Status: w.Cluster.Status, Actions: []Action{a}})
				switch a.Kind {
				case DeleteVolume:
					deleted[a.VolumeUID]++
				case CreateVolumes:
					w.i(3).Volumes = []Volume{{Name: "c1-3", UID: fmt.Sprintf("made-in-pass-%d", pass), Ours: true}}
				}
			}
			w.ended(3)
		}
		if len(deleted) != 1 || deleted["claim-c1-3"] != 1 || w.asked() != "" || w.Cluster.Status.Reinit != nil || w.i(3).Pod == nil || w.i(3).Pod.UID == "pod-3" {
			t.Errorf("dies at write %d: deleted %v, annotation %q, status.reinit %+v, Pod %+v", dies, deleted, w.asked(), w.Cluster.Status.Reinit, w.i(3).Pod)
		}
	}
}

func TestFencingCancelsARecloneThatHasDeletedNothing(t *testing.T) {
	w := sound().claims().reinit("c1-3")
	w.committed(Decide(w.Snapshot))
	d := Decide(w.fence(3).Snapshot)
	if d.Status.Reinit != nil || slices.ContainsFunc(d.Actions, func(a Action) bool { return a.Kind == DeleteVolume }) {
		t.Errorf("status.reinit %+v, %q", d.Status.Reinit, actions(d))
	}
}
