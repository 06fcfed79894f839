package core

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

func TestNextInstanceIsCreatedOnceThePreviousIsReady(t *testing.T) {
	for name, change := range map[string]func(*Instance){
		"it is not Ready": func(i *Instance) { i.Pod.Ready = false },
		"it has no Pod":   func(i *Instance) { i.Pod = nil },
	} {
		t.Run(name, func(t *testing.T) {
			w := sound()
			w.Cluster.Spec.Instances = 4
			change(w.i(3))
			d := Decide(w.Snapshot)
			if got := d.Status.InstanceNames; len(got) != 3 {
				t.Errorf("instances %v", got)
			}
			Want(t, d, HasMessage("1 more to be created, once c1-3 is Ready"))
			w = sound()
			w.Cluster.Spec.Instances = 4
			change(w.i(2)) // an earlier instance, which was Ready when the last was created
			if got := Decide(w.Snapshot).Status.InstanceNames; len(got) != 4 {
				t.Errorf("instances %v", got)
			}
		})
	}
}

func TestScaleUpIsOneAtATimeAndNumbersAreNotReused(t *testing.T) {
	w := sound()
	w.Cluster.Spec.Instances = 6
	w.Cluster.Status.LatestGeneratedNode = 4
	d := Decide(w.Snapshot)
	if got := d.Status.InstanceNames; !slices.Equal(got, []string{"c1-1", "c1-2", "c1-3", "c1-5"}) {
		t.Errorf("instances %v", got)
	}
	does(t, d, "create volumes c1-5")
	d = Decide(w.then(d).Snapshot)
	does(t, d, "create Pod c1-5")
	if len(d.Status.InstanceNames) != 4 {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
}

// An ordinal is never reused, even if its instance is gone.
func TestGapsBetweenInstancesAreNotFilled(t *testing.T) {
	w := sound()
	w.Instances = w.Instances[:1]
	w.Cluster.Status.InstanceNames, w.Cluster.Status.LatestGeneratedNode = []string{"c1-1"}, 4
	d := Decide(w.Snapshot)
	if got := d.Status.InstanceNames; !slices.Equal(got, []string{"c1-1", "c1-5"}) || d.Status.LatestGeneratedNode != 5 {
		t.Errorf("instances %v, latest number %d", got, d.Status.LatestGeneratedNode)
	}
}

func TestScaleUpWaitsForAJoinButNotForOneThatFailed(t *testing.T) {
	w := sound()
	w.Cluster.Spec.Instances = 4
	w.i(3).Report.Provision = &protocol.Provision{Step: "cloning"}
	if d := Decide(w.Snapshot); len(d.Status.InstanceNames) != 3 {
		t.Errorf("instances %v while one is cloned", d.Status.InstanceNames)
	}
	w = sound().held(3, "1:1-100, 3:1", "")
	w.Cluster.Spec.Instances = 4
	if d := Decide(w.Snapshot); len(d.Status.InstanceNames) != 4 {
		t.Errorf("instances %v while one has diverged", d.Status.InstanceNames)
	}
	w = sound().lose(1)
	w.Cluster.Spec.Instances = 4
	if d := Decide(w.Snapshot); len(d.Status.InstanceNames) != 3 {
		t.Errorf("instances %v without a primary", d.Status.InstanceNames)
	}
}

func TestLostVolume(t *testing.T) {
	w := sound().lose(3)
	w.i(3).Volumes, w.i(3).MissingVolumes = nil, []string{"c1-3"}
	does(t, Decide(w.Snapshot), "create volumes c1-3", "create Pod c1-3")

	w = sound().lose(3)
	w.i(3).Volumes[0].Terminating = true
	does(t, Decide(w.Snapshot))

	w = sound() // a Pod that waits for a claim which is gone
	w.i(3).Pod, w.i(3).Report = &Pod{UID: "new"}, nil
	w.i(3).Volumes, w.i(3).MissingVolumes = nil, []string{"c1-3"}
	does(t, Decide(w.Snapshot), "create volumes c1-3")

	w = sound().lose(1).free() // the primary's: replaced first
	w.i(1).Volumes, w.i(1).MissingVolumes = nil, []string{"c1-1"}
	d := Decide(w.Snapshot)
	does(t, d)
	if d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-2" {
		t.Errorf("transition %+v", d.Status.PrimaryTransition)
	}
	w.then(d).claimed().opened()
	does(t, Decide(w.Snapshot), `label Pod c1-3 "replica" true`, `label Pod c1-2 "primary" true`, "create volumes c1-1", "create Pod c1-1", "record failover c1")
}

func TestPodsThatCannotRecoverAreRecreatedOneAtATime(t *testing.T) {
	w := sound()
	w.i(2).Pod.Ended, w.i(3).Pod.Ended = "Failed (Evicted)", "Failed (Evicted)"
	w.i(2).Report, w.i(3).Report = nil, nil
	does(t, Decide(w.Snapshot), "delete Pod c1-2")

	w = sound()
	for _, i := range w.Instances[1:] {
		i.Pod.Outdated = true
	}
	does(t, Decide(w.Snapshot)) // they run
	for n := 2; n <= 3; n++ {
		w.i(n).Pod.Running, w.i(n).Pod.Ready, w.i(n).Pod.Stuck, w.i(n).Report = false, false, true, nil
	}
	does(t, Decide(w.Snapshot), `label Pod c1-2 "replica" false`, `label Pod c1-3 "replica" false`, "delete Pod c1-2")
}

// A changed spec may be wrong, and waits until the user requests a restart: a killed container is no such request. A
// primary would also come back with another Pod UID, and have to wait for its own lease to expire.
func TestKilledContainerRestartsInItsOldPod(t *testing.T) {
	for n := 1; n <= 2; n++ {
		w := sound()
		pod := w.i(n).Pod
		pod.Outdated, pod.Running, pod.Ready, w.i(n).Report = true, false, false, nil
		for _, a := range Decide(w.Snapshot).Actions {
			if a.Kind == DeletePod {
				t.Errorf("%s: %s", a.Instance, a.Why)
			}
		}
	}
}

// Stricter validation in a new version must not keep an existing instance down.
func TestInvalidSpecBlocksOnlyNewInstances(t *testing.T) {
	w := sound().lose(3)
	w.Cluster.Spec.Instances = 4
	w.SpecProblem = "spec.imageName: bad"
	d := Decide(w.Snapshot)
	does(t, d, "create Pod c1-3")
	w = sound()
	w.Cluster.Spec.Instances = 4
	w.SpecProblem = "spec.imageName: bad"
	if got := Decide(w.Snapshot).Status.InstanceNames; len(got) != 3 {
		t.Errorf("instances %v", got)
	}
	w.SpecProblem = ""
	if got := Decide(w.Snapshot).Status.InstanceNames; len(got) != 4 {
		t.Errorf("instances %v without a fault", got)
	}
	w = sound().lose(3)
	w.SpecProblem, w.SpecDanger = "spec.flavor: another server", "spec.flavor: another server"
	does(t, Decide(w.Snapshot))
}

func TestDivergenceMarkLastsUntilThePrimaryDisprovesIt(t *testing.T) {
	w := sound().held(3, "1:1-100, 3:1-2", "")
	d := Decide(w.Snapshot)
	if got := d.Status.Divergence; len(got) != 1 || got[0].Instance != "c1-3" || got[0].Count != 2 {
		t.Fatalf("divergence %+v", got)
	}
	does(t, d, `label Pod c1-3 "replica" false`)
	w.then(d)

	marked := func() *world { m := sound(); m.Cluster.Status = *w.Cluster.Status.DeepCopy(); return m }
	if d := Decide(marked().silence(3).Snapshot); len(d.Status.Divergence) != 1 {
		t.Error("the mark was cleared when the instance became unreachable")
	}
	if d := Decide(marked().crash(1).free().Snapshot); len(d.Status.Divergence) != 1 || d.Status.PrimaryTransition == nil {
		t.Error("the mark was cleared when the primary failed")
	}

	w.held(3, "1:1-100", "")
	if d := Decide(w.Snapshot); len(d.Status.Divergence) != 0 {
		t.Errorf("divergence %+v although the live primary holds it all", d.Status.Divergence)
	}
	// What the primary committed after it was read is no divergence.
	w.held(2, "1:1-105", "")
	if d := Decide(w.Snapshot); len(d.Status.Divergence) != 0 {
		t.Errorf("divergence %+v of a replica that was read later", d.Status.Divergence)
	}
}

func TestPodLabels(t *testing.T) {
	for name, tc := range map[string]struct {
		change   func(*world)
		instance int
		role     string
		routable bool
	}{
		"a working replica":                  {func(*world) {}, 2, api.RoleReplica, true},
		"the writable primary":               {func(*world) {}, 1, api.RolePrimary, true},
		"the primary in a switchover":        {func(w *world) { w.transition(api.TransitionSwitchover, "c1-2") }, 1, "", false},
		"a primary that is not writable":     {func(w *world) { w.i(1).Report.MySQL.SuperReadOnly = true }, 1, "", false},
		"writable, but of an old generation": {func(w *world) { w.i(1).Report.Role.Generation = 2 }, 1, "", false},
		"a replica that is writable":         {func(w *world) { m := w.i(2).Report.MySQL; m.ReadOnly, m.SuperReadOnly = false, false }, 2, "", false},
		"a replica whose server is down":     {func(w *world) { w.crash(2) }, 2, api.RoleReplica, false},
		"a replica whose applier broke": {func(w *world) {
			r := w.i(2).Report.MySQL.Replication
			r.SQLRunning, r.SQLErrno = false, 1062
		}, 2, api.RoleReplica, false},
		"a replica whose receiver gave up": {func(w *world) {
			r := w.i(2).Report.MySQL.Replication
			r.IORunning, r.Connected, r.IOErrno = false, false, 13114
		}, 2, api.RoleReplica, false},
		"a replica that tries to connect": {func(w *world) {
			r := w.i(2).Report.MySQL.Replication
			r.Connected, r.IOErrno = false, 2003
		}, 2, api.RoleReplica, true},
		"a replica whose Pod is being stopped":     {func(w *world) { w.i(2).Pod.Terminating = true }, 2, api.RoleReplica, false},
		"an unreachable replica":                   {func(w *world) { w.silence(2) }, 2, api.RoleReplica, true},
		"an unreachable replica that is not Ready": {func(w *world) { w.silence(2).i(2).Pod.Ready = false }, 2, api.RoleReplica, false},
		"one that is not Ready and was not queried yet": {func(w *world) {
			w.silence(2).i(2).Pod.Ready = false
			w.i(2).Asked = false
		}, 2, api.RoleReplica, true},
		"an unreachable replica that is not Ready, if Services route only to Ready Pods": {func(w *world) {
			w.silence(2).i(2).Pod.Ready = false
			w.Cluster.Spec.Replication.MaxReadyLag = &metav1.Duration{Duration: time.Minute}
		}, 2, api.RoleReplica, true},
		"an unreachable one with the primary's label": {func(w *world) { w.silence(2).i(2).Pod.Role = api.RolePrimary }, 2, "", false},
		"one that is being cloned":                    {func(w *world) { w.i(2).Report.Provision = &protocol.Provision{} }, 2, "", false},
	} {
		t.Run(name, func(t *testing.T) {
			w := sound()
			tc.change(w)
			w.then(Decide(w.Snapshot))
			if pod := w.i(tc.instance).Pod; pod.Role != tc.role || pod.Routable != tc.routable {
				t.Errorf("role %q, routable %t; want %q, %t", pod.Role, pod.Routable, tc.role, tc.routable)
			}
		})
	}
}

// A commit without a replica to acknowledge it waits, and while it waits no replica can be cloned.
func TestFirstPrimaryIsNotRoutedUntilItHasAnAcker(t *testing.T) {
	w := sound()
	w.Cluster.Status.EstablishedAt = nil
	w.Cluster.Spec.MinSyncReplicas = 1
	w.Cluster.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: true}
	pod, semi := w.i(1).Pod, &w.i(1).Report.MySQL.SemiSync
	pod.Role, pod.Routable = "", false
	*semi = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1}
	for _, a := range Decide(w.Snapshot).First {
		if a.Instance == "c1-1" {
			t.Errorf("without a replica: %+v", a)
		}
	}
	semi.Clients = 1
	does(t, Decide(w.Snapshot), `label Pod c1-2 "replica" true`, `label Pod c1-3 "replica" true`, `label Pod c1-1 "primary" true`)
	// Once it is routed, it stays routed.
	pod.Role, pod.Routable, semi.Clients = api.RolePrimary, true, 0
	for _, a := range Decide(w.Snapshot).Actions {
		if a.Kind == LabelPod {
			t.Errorf("after losing its replica: %+v", a)
		}
	}
}

// The Cluster may never have had all the instances of its spec.
func TestPromotedPrimaryIsRoutedEvenIfTheClusterWasNeverComplete(t *testing.T) {
	w := sound().acknowledged(1, api.DurabilityPreferred)
	w.Cluster.Status.EstablishedAt = nil
	w.Cluster.Status.InstanceNames, w.Instances = w.Cluster.Status.InstanceNames[:2], w.Instances[:2]
	w.Cluster.Status.PrimaryTransition = nil
	w.lose(1).claimed().opened()
	w.i(2).Report.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1}
	d := Decide(w.Snapshot)
	if w.then(d); w.i(2).Pod.Role != api.RolePrimary || !w.i(2).Pod.Routable {
		t.Errorf("c1-2: %+v", w.i(2).Pod)
	}
	if d.Status.Phase != api.PhaseDegraded {
		t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
	}
}

func TestNoTwoPodsEverHaveThePrimaryLabel(t *testing.T) {
	w := sound()
	w.i(1).Report = nil // always unreachable; it loses its label only because c1-2 is the primary
	w.transition(api.TransitionFailover, "c1-2")
	w.i(1).Pod.Role, w.i(1).Pod.Routable = api.RolePrimary, true
	w.claimed().opened()
	d := Decide(w.Snapshot)
	does(t, d, `label Pod c1-1 "" false`, `label Pod c1-3 "replica" true`, `label Pod c1-2 "primary" true`, "record failover c1")
	for _, a := range d.First {
		if a.Generation != 4 || a.Seen != 0 {
			t.Errorf("%s is in generation %d, read in %d", a, a.Generation, a.Seen)
		}
	}
	if again := Decide(w.then(d).Snapshot); len(again.First) > 0 {
		t.Errorf("once that is done: %q", actions(again))
	}
}

// A request from an earlier generation can no longer label a Pod that has the current one.
func TestPodIsNotRelabeledInTheSameGeneration(t *testing.T) {
	w := sound()
	w.i(1).Report = nil
	w.transition(api.TransitionFailover, "c1-2")
	w.claimed().opened()
	w.i(3).Pod.RoleGeneration = 4
	does(t, Decide(w.Snapshot), `label Pod c1-1 "" false`, `label Pod c1-2 "primary" true`, "record failover c1")
	w.i(3).Pod.RoleGeneration = -1 // of an earlier version
	does(t, Decide(w.Snapshot), `label Pod c1-1 "" false`, `label Pod c1-3 "replica" true`, `label Pod c1-2 "primary" true`, "record failover c1")
}

// A lease that is kept without renewal never expires, so no replica could take over.
func TestNoSecondInstanceUntilThePrimaryRenewsItsLease(t *testing.T) {
	w := sound()
	w.Instances, w.Cluster.Status.InstanceNames, w.Cluster.Status.LatestGeneratedNode = w.Instances[:1], []string{"c1-1"}, 1
	w.Lease.Kept = true
	d := Decide(w.Snapshot)
	if !slices.Equal(d.Status.InstanceNames, []string{"c1-1"}) || d.Recheck > time.Second {
		t.Errorf("instances %q, recheck after %s", d.Status.InstanceNames, d.Recheck)
	}
	Want(t, d, HasMessage("2 more to be created, once c1-1 renews the primary lease"))
	w.Lease.Kept = false
	if d := Decide(w.Snapshot); len(d.Status.InstanceNames) != 2 {
		t.Errorf("instances %q", d.Status.InstanceNames)
	}
}

func TestNoFailoverWhileALostPrimaryKeepsItsLease(t *testing.T) {
	w := sound().lose(1).free()
	w.Lease.Kept = true
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil || d.Recheck == 0 {
		t.Errorf("transition %+v, recheck after %s", d.Status.PrimaryTransition, d.Recheck)
	}
}

// Only one Pod at a time can use the volume.
func TestLeaseKeptByAFormerPodOfTheOnlyInstanceIsFree(t *testing.T) {
	alone := func() *world {
		w := forgotten()
		w.Instances = w.Instances[:1]
		w.Cluster.Spec.Instances = 1
		w.Lease = Lease{Known: true, Holder: "c1-1/former", Kept: true}
		return w
	}
	if d := Decide(alone().Snapshot); d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-1" {
		t.Errorf("transition %+v: %s", d.Status.PrimaryTransition, d.Status.PhaseReason)
	}
	w := alone()
	w.Lease.Holder = "c1-1/pod-1"
	if d := Decide(w.Snapshot); d.Status.PrimaryTransition != nil {
		t.Errorf("the current Pod holds the lease: %+v", d.Status.PrimaryTransition)
	}
}

func TestInstanceThatCannotBeClonedIsNotCreated(t *testing.T) {
	w := sound()
	w.Cluster.Spec.Instances, w.Cluster.Spec.ImageName, w.Cluster.Status.ServerVersion = 4, "mysql:9.7", "8.4.3"
	w.i(1).Report.Server.Version = "8.4.3"
	d := Decide(w.Snapshot)
	if len(d.Status.InstanceNames) != 3 {
		t.Errorf("instances %q", d.Status.InstanceNames)
	}
	Want(t, d, HasMessage("1 more to be created: MySQL 9.7 of spec.imageName cannot be cloned from the primary c1-1, which runs 8.4.3"))
}
