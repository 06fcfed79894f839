package lifecycle_test

import (
	"slices"
	"testing"
	"time"

	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

func TestNextInstanceIsCreatedOnceThePreviousIsReady(t *testing.T) {
	for name, change := range map[string]func(*snapshot.Instance){
		"it is not Ready": func(i *snapshot.Instance) { i.Pod.Ready = false },
		"it has no Pod":   func(i *snapshot.Instance) { i.Pod = nil },
	} {
		t.Run(name, func(t *testing.T) {
			w := Healthy()
			w.Cluster.Spec.Instances = 4
			change(w.Inst(3))
			d := w.Decide()
			if got := d.Status.InstanceNames; len(got) != 3 {
				t.Errorf("instances %v", got)
			}
			Want(t, d, HasMessage("1 more to be created, once c1-3 is Ready"))
			w = Healthy()
			w.Cluster.Spec.Instances = 4
			change(w.Inst(2)) // an earlier instance, which was Ready when the last was created
			if got := w.Decide().Status.InstanceNames; len(got) != 4 {
				t.Errorf("instances %v", got)
			}
		})
	}
}

func TestScaleUpIsOneAtATimeAndNumbersAreNotReused(t *testing.T) {
	w := Healthy()
	w.Cluster.Spec.Instances = 6
	w.Cluster.Status.LatestGeneratedNode = 4
	d := w.Decide()
	if got := d.Status.InstanceNames; !slices.Equal(got, []string{"c1-1", "c1-2", "c1-3", "c1-5"}) {
		t.Errorf("instances %v", got)
	}
	WantActions(t, d, "create volumes c1-5")
	d = w.Apply(d).Decide()
	WantActions(t, d, "create Pod c1-5")
	if len(d.Status.InstanceNames) != 4 {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
}

// An ordinal is never reused, even if its instance is gone.
func TestGapsBetweenInstancesAreNotFilled(t *testing.T) {
	w := Healthy()
	w.Instances = w.Instances[:1]
	w.Cluster.Status.InstanceNames, w.Cluster.Status.LatestGeneratedNode = []string{"c1-1"}, 4
	d := w.Decide()
	if got := d.Status.InstanceNames; !slices.Equal(got, []string{"c1-1", "c1-5"}) || d.Status.LatestGeneratedNode != 5 {
		t.Errorf("instances %v, latest number %d", got, d.Status.LatestGeneratedNode)
	}
}

func TestScaleUpWaitsForAJoinButNotForOneThatFailed(t *testing.T) {
	w := Healthy()
	w.Cluster.Spec.Instances = 4
	w.Inst(3).Report.Provision = &protocol.Provision{Step: "cloning"}
	if d := w.Decide(); len(d.Status.InstanceNames) != 3 {
		t.Errorf("instances %v while one is cloned", d.Status.InstanceNames)
	}
	w = Healthy().Holds(3, "1:1-100, 3:1", "")
	w.Cluster.Spec.Instances = 4
	if d := w.Decide(); len(d.Status.InstanceNames) != 4 {
		t.Errorf("instances %v while one has diverged", d.Status.InstanceNames)
	}
	w = Healthy().LosePod(1)
	w.Cluster.Spec.Instances = 4
	if d := w.Decide(); len(d.Status.InstanceNames) != 3 {
		t.Errorf("instances %v without a primary", d.Status.InstanceNames)
	}
}

func TestLostVolume(t *testing.T) {
	w := Healthy().LosePod(3)
	w.Inst(3).Volumes, w.Inst(3).MissingVolumes = nil, []string{"c1-3"}
	WantActions(t, w.Decide(), "create volumes c1-3", "create Pod c1-3")

	w = Healthy().LosePod(3)
	w.Inst(3).Volumes[0].Terminating = true
	WantActions(t, w.Decide())

	w = Healthy() // a Pod that waits for a claim which is gone
	w.Inst(3).Pod, w.Inst(3).Report = &snapshot.Pod{UID: "new"}, nil
	w.Inst(3).Volumes, w.Inst(3).MissingVolumes = nil, []string{"c1-3"}
	WantActions(t, w.Decide(), "create volumes c1-3")

	w = Healthy().LosePod(1).ExpireLease() // the primary's: replaced first
	w.Inst(1).Volumes, w.Inst(1).MissingVolumes = nil, []string{"c1-1"}
	d := w.Decide()
	WantActions(t, d)
	if d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-2" {
		t.Errorf("transition %+v", d.Status.PrimaryTransition)
	}
	w.Apply(d).RecordPromotion().MakeWritable()
	WantActions(t, w.Decide(), `label Pod c1-3 "replica" true`, `label Pod c1-2 "primary" true`, "create volumes c1-1", "create Pod c1-1", "record failover c1")
}

func TestPodsThatCannotRecoverAreRecreatedOneAtATime(t *testing.T) {
	w := Healthy()
	w.Inst(2).Pod.Ended, w.Inst(3).Pod.Ended = "Failed (Evicted)", "Failed (Evicted)"
	w.Inst(2).Report, w.Inst(3).Report = nil, nil
	WantActions(t, w.Decide(), "delete Pod c1-2")

	w = Healthy()
	for _, i := range w.Instances[1:] {
		i.Pod.Outdated = true
	}
	WantActions(t, w.Decide()) // they run
	for n := 2; n <= 3; n++ {
		w.Inst(n).Pod.Running, w.Inst(n).Pod.Ready, w.Inst(n).Pod.Stuck, w.Inst(n).Report = false, false, true, nil
	}
	WantActions(t, w.Decide(), `label Pod c1-2 "replica" false`, `label Pod c1-3 "replica" false`, "delete Pod c1-2")
}

// A changed spec may be wrong, and waits until the user requests a restart: a killed container is no such request. A
// primary would also come back with another Pod UID, and have to wait for its own lease to expire.
func TestKilledContainerRestartsInItsOldPod(t *testing.T) {
	for n := 1; n <= 2; n++ {
		w := Healthy()
		pod := w.Inst(n).Pod
		pod.Outdated, pod.Running, pod.Ready, w.Inst(n).Report = true, false, false, nil
		for _, a := range w.Decide().Actions {
			if a.Kind == plan.DeletePod {
				t.Errorf("%s: %s", a.Instance, a.Why)
			}
		}
	}
}

// Stricter validation in a new version must not keep an existing instance down.
func TestInvalidSpecBlocksOnlyNewInstances(t *testing.T) {
	w := Healthy().LosePod(3)
	w.Cluster.Spec.Instances = 4
	w.SpecProblem = "spec.imageName: bad"
	d := w.Decide()
	WantActions(t, d, "create Pod c1-3")
	w = Healthy()
	w.Cluster.Spec.Instances = 4
	w.SpecProblem = "spec.imageName: bad"
	if got := w.Decide().Status.InstanceNames; len(got) != 3 {
		t.Errorf("instances %v", got)
	}
	w.SpecProblem = ""
	if got := w.Decide().Status.InstanceNames; len(got) != 4 {
		t.Errorf("instances %v without a fault", got)
	}
	w = Healthy().LosePod(3)
	w.SpecProblem, w.SpecDanger = "spec.flavor: another server", "spec.flavor: another server"
	WantActions(t, w.Decide())
}

// A lease that is kept without renewal never expires, so no replica could take over.
func TestNoSecondInstanceUntilThePrimaryRenewsItsLease(t *testing.T) {
	w := Healthy()
	w.Instances, w.Cluster.Status.InstanceNames, w.Cluster.Status.LatestGeneratedNode = w.Instances[:1], []string{"c1-1"}, 1
	w.Lease.Kept = true
	d := w.Decide()
	if !slices.Equal(d.Status.InstanceNames, []string{"c1-1"}) || d.Recheck > time.Second {
		t.Errorf("instances %q, recheck after %s", d.Status.InstanceNames, d.Recheck)
	}
	Want(t, d, HasMessage("2 more to be created, once c1-1 renews the primary lease"))
	w.Lease.Kept = false
	if d := w.Decide(); len(d.Status.InstanceNames) != 2 {
		t.Errorf("instances %q", d.Status.InstanceNames)
	}
}

func TestInstanceThatCannotBeClonedIsNotCreated(t *testing.T) {
	w := Healthy()
	w.Cluster.Spec.Instances, w.Cluster.Spec.ImageName, w.Cluster.Status.ServerVersion = 4, "mysql:9.7", "8.4.3"
	w.Inst(1).Report.Server.Version = "8.4.3"
	d := w.Decide()
	if len(d.Status.InstanceNames) != 3 {
		t.Errorf("instances %q", d.Status.InstanceNames)
	}
	Want(t, d, HasMessage("1 more to be created: MySQL 9.7 of spec.imageName cannot be cloned from the primary c1-1, which runs 8.4.3"))
}

// Adding a replica is the remedy that the warning about the last acker gives.
func TestReplicaCanBeAddedBesideABrokenOrDivergedOne(t *testing.T) {
	diverged, unreached := Pair().Holds(2, "1:1-100, 2:1", ""), Pair().CannotConnect(2)
	for name, tc := range map[string]struct {
		world *World
		added bool
	}{
		"broken":                        {Pair().DuplicateKey(2), true},
		"diverged":                      {diverged, true},
		"it does not reach the primary": {unreached, false},
	} {
		tc.world.Inst(2).Pod.Ready, tc.world.Cluster.Spec.Instances = false, 3
		if names := tc.world.Decide().Status.InstanceNames; (len(names) == 3) != tc.added {
			t.Errorf("%s: instances %v", name, names)
		}
	}
}

func TestInstanceStaysStoppedForAnOfflineExpansion(t *testing.T) {
	for _, tc := range []struct {
		name    string
		change  func(*World)
		created bool
	}{
		{"while the others serve", func(*World) {}, false},
		{"until only the file system is left", func(w *World) { w.Inst(3).Volumes[0].Expanding = false }, true},
		{"not when the primary fails", func(w *World) { w.Crash(1).Fresh = true }, true},
		{"not when another Pod is missing", func(w *World) { w.LosePod(2) }, true},
	} {
		w := Healthy().LosePod(3)
		w.Inst(3).Volumes[0].Expanding = true
		tc.change(w)
		if got := Actions(w.Decide()); slices.Contains(got, "create Pod c1-3") != tc.created {
			t.Errorf("%s: %v", tc.name, got)
		}
	}
}

func TestFencedInstanceThatLostItsPodGetsAnother(t *testing.T) {
	w := Healthy().Fence(2).LosePod(2)
	WantActions(t, w.Decide(), "create Pod c1-2")
}

// The manager keeps running in any image, and when its server has too little memory or cannot write to its volume.
func TestFailingPodIsRecreatedOnceItsSpecIsCorrected(t *testing.T) {
	for _, tc := range []struct {
		name    string
		report  protocol.Report
		deletes bool
	}{
		{"there is no server in the image", protocol.Report{Provision: &protocol.Provision{Step: protocol.StepInitialising, Attempts: 1, LastError: "no mysqld"}}, true},
		{"the volume cannot be written to", protocol.Report{Provision: &protocol.Provision{Step: protocol.StepLocking, Attempts: 1, LastError: "permission denied"}}, true},
		{"a former manager still has the volume", protocol.Report{Provision: &protocol.Provision{Step: protocol.StepLocking, LastError: "another manager holds the volume"}}, false},
		{"its first attempt is running", protocol.Report{Provision: &protocol.Provision{Step: protocol.StepInitialising}}, false},
		{"its second clone is running", protocol.Report{Provision: &protocol.Provision{Step: protocol.StepCloning, Attempts: 1, Percent: 40, LastError: "the primary has changed"}}, false},
		{"the server never starts", protocol.Report{Server: protocol.Server{State: protocol.ServerDown, FailedStarts: health.CrashLoop}}, true},
		{"the server was killed while it recovered", protocol.Report{Server: protocol.Server{State: protocol.ServerStarting, FailedStarts: 1}}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := Initializing()
			w.Inst(1).Report = &tc.report
			WantActions(t, w.Decide())
			w.Inst(1).Pod.Outdated = true
			if d := w.Decide(); tc.deletes {
				WantActions(t, d, "delete Pod c1-1")
			} else {
				WantActions(t, d)
			}
		})
	}
}
