package core

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/primary"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/protocol"
)

func TestElection(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*world)
		winner string
		check  Check
	}{
		{"a tie goes to the lowest ordinal", func(*world) {}, "c1-2", IsMissing("c1-2", 0)},
		{"the replica that holds more wins", func(w *world) { w.held(3, "1:1-101", "") }, "c1-3", IsMissing("c1-3", 0)},
		{"what was received counts as held", func(w *world) { w.held(2, "1:1-100", "").held(3, "1:1-90", "1:91-102") }, "c1-3", nil},
		{"a tie goes to the smaller backlog", func(w *world) { w.held(2, "1:1-90", "1:91-102").held(3, "1:1-102", "") }, "c1-3", nil},
		{"the largest set wins at any ordinal", func(w *world) { w.held(2, "1:1-99", "").held(3, "1:1-100", "") }, "c1-3", nil},
		{"neither holds all", func(w *world) { w.held(2, "1:1-99", "").held(3, "1:1-98:100", "") }, "", HasVerdict("each hold transactions that the other does not")},
		{"the loss is counted", func(w *world) { w.held(2, "1:1-96", "").held(3, "1:1-95", "") }, "c1-2", IsMissing("c1-2", 4)},
		{"more than the record is no error", func(w *world) { w.held(2, "1:1-500", "") }, "c1-2", nil},
		{"an unreachable replica is named", func(w *world) { w.silence(3) }, "c1-2", All(IsUnread("c1-3"), HasVerdict("c1-3"))},
		{"an unreachable replica may have an acknowledged commit", func(w *world) {
			w.away(3, snapshot.ReturnTimeout)
			w.Cluster.Status.SemiSync = &api.SemiSyncStatus{Configured: 1, Effective: 1}
		}, "c1-2", HasRisk(Risk{UnreadAckers: true})},
		{"errant transactions", func(w *world) { w.held(2, "1:1-100, 2:1-3", "") }, "c1-3", IsMissing("c1-3", 0)},
		{"only errant candidates", func(w *world) { w.held(2, "1:1-100, 2:1", "").held(3, "1:1-100, 3:1", "") }, "", HasVerdict("that the primary did not have")},
		{"a mark persists", func(w *world) {
			w.Cluster.Status.DivergedInstances = []string{"c1-2"}
			w.Cluster.Status.Divergence = []api.Divergence{{Instance: "c1-2", GTIDSet: set("2:1").String(), Count: 1}}
		}, "c1-3", nil},
		{"a broken applier", func(w *world) { w.i(2).Report.MySQL.Replication.SQLErrno = 1062 }, "c1-3", nil},
		{"a broken applier that holds more", func(w *world) { w.held(2, "1:1-90", "1:91-105").i(2).Report.MySQL.Replication.SQLErrno = 1062 }, "", HasVerdict("cannot be promoted")},
		{"a lost connection does not count", func(w *world) {
			r := w.i(2).Report.MySQL.Replication
			r.IOErrno, r.IORunning, r.SecondsBehind = 2003, false, nil
			w.i(2).Pod.Ready = false
		}, "c1-2", nil},
		{"no data yet", func(w *world) { w.i(2).Report.Provision = &protocol.Provision{Step: "cloning"} }, "c1-3", nil},
		{"a Pod that is being stopped", func(w *world) { w.i(2).Pod.Terminating = true }, "c1-3", nil},
		{"a server that is not read", func(w *world) { w.i(2).Report.MySQL = nil }, "c1-3", All(IsUnread("c1-2"), HasVerdict("c1-2"))},
		{"a removed instance", func(w *world) { w.Cluster.Status.InstanceNames = []string{"c1-1", "c1-3"} }, "c1-3", nil},
		{"an instance created after the last contact with the primary", func(w *world) {
			w.Cluster.Status.PrimaryKnows = []string{"c1-1", "c1-3"}
			w.Lease.Holder, w.Lease.Unchanged = "c1-1/lost", api.PrimaryLeaseTTL
		}, "c1-3", IsMissing("c1-3", 0)},
		{"unless the lease was released", func(w *world) { w.Cluster.Status.PrimaryKnows = []string{"c1-1", "c1-3"} }, "c1-2", IsMissing("c1-2", 0)},
		{"all replicas are unreachable", func(w *world) { w.silence(2).silence(3) }, "", All(IsUnread("c1-2"), IsUnread("c1-3"))},
		{"the record cannot be read", func(w *world) { w.Cluster.Status.PromotionGTIDExecuted = "nonsense" }, "", HasVerdict("promotionGTIDExecuted")},
		{"the primary's own transactions are not known", func(w *world) { w.Cluster.Status.CurrentPrimaryServerUUID = "" }, "", HasVerdict("currentPrimaryServerUUID")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := deadPrimary()
			tc.change(w)
			d := Decide(w.Snapshot)
			e := d.Status.LastElection
			if e == nil || e.Winner != tc.winner {
				t.Fatalf("election %+v, want %q", e, tc.winner)
			}
			Want(t, d, tc.check)
			if blocked := d.Status.Phase == api.PhaseBlocked; blocked != (tc.winner == "") {
				t.Errorf("phase %s: %s", d.Status.Phase, d.Status.PhaseReason)
			}
			if tr := d.Status.PrimaryTransition; tc.winner != "" && (tr == nil || tr.To != tc.winner || tr.Generation != 4 || tr.Kind != api.TransitionFailover || tr.Attempt != "attempt-new") {
				t.Errorf("transition %+v", tr)
			}
		})
	}
}

func TestErrantCandidateIsMarkedSoThatTheWinnerDoesNotWaitForIt(t *testing.T) {
	d := Decide(deadPrimary().held(2, "1:1-100, 2:1-3", "").Snapshot)
	if got := d.Status.Divergence; len(got) != 1 || got[0].Instance != "c1-2" || got[0].Count != 3 || got[0].GTIDSet != set("2:1-3").String() {
		t.Errorf("divergence %+v", got)
	}
}

// Only c1-3 acknowledged the last commits. A FLUSH TABLES on it made it diverge, and c1-2 is still catching up.
func TestCommitsThatOnlyADivergedReplicaHoldsBlockTheFailover(t *testing.T) {
	for _, marked := range []bool{false, true} {
		for _, durability := range []api.DataDurability{api.DurabilityPreferred, api.DurabilityRequired} {
			w := sound().acknowledged(1, durability).held(3, "1:1-105, 3:1", "1:90-105")
			if marked {
				w.then(Decide(w.Snapshot))
			}
			w.held(3, "1:1-105, 3:1-2", "1:90-105").crash(1).free()
			d := Decide(w.Snapshot)
			if d.Status.PrimaryTransition != nil || condition(d, api.ConditionFailoverBlocked).Reason != api.ReasonNoSafeCandidate {
				t.Fatalf("marked before %t, %s: transition %+v, %s", marked, durability, d.Status.PrimaryTransition, d.Status.PhaseReason)
			}
			Want(t, d, HasVerdict("c1-3 holds transactions that c1-2 does not ("+set("1:101-105").String()+") and cannot be promoted"))
			Want(t, d, HasVerdict("kubectl cnmsql accept-loss c1 c1-3"))
			// Its errant transactions are no reason to wait.
			if got := d.Status.Divergence; len(got) != 1 || got[0].GTIDSet != set("3:1-2").String() {
				t.Errorf("divergence %+v", got)
			}
			w.then(d)
			caughtUp := Decide((&world{w.Snapshot}).held(2, "1:1-105", "").Snapshot)
			if tr := caughtUp.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
				t.Errorf("c1-2 has caught up: %+v, %s", tr, caughtUp.Status.PhaseReason)
			}
			w.held(2, "1:1-100", "").accepting("c1-3", "")
			if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
				t.Errorf("as it is: %+v", tr)
			}
			w.accepting("c1-2", "1:101-105, 3:1-2")
			d = Decide(w.Snapshot)
			if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
				t.Fatalf("without them: %+v", tr)
			}
			// The promotion could not finish. The accepted loss still applies.
			w.then(d).i(2).Report.Role.PromotionRefused = "its Pod was being stopped"
			w.i(2).Report.Role.PromotionRefusedAttempt = d.Status.PrimaryTransition.Attempt
			w.Now = w.Now.Add(primary.ReelectionDelay)
			if d = Decide(w.Snapshot); d.Status.LastElection.Winner != "c1-2" {
				t.Errorf("elected again: %+v", d.Status.LastElection)
			}
		}
	}
}

func TestDivergedFormerPrimaryDoesNotBlockALaterFailover(t *testing.T) {
	w := moving().stepDown("1:1-100").claimed().opened().held(2, "1:1-100, 2:1-50", "").held(3, "1:1-100, 2:1-50", "")
	w.follows(3, 2)
	w.held(1, "1:1-103", "")
	for _, marked := range []bool{false, true} {
		if marked {
			w.then(Decide(w.Snapshot))
		}
		failed := &world{w.Snapshot}
		failed.Instances = slices.Clone(w.Instances)
		failed.i(2).Report = &protocol.Report{Server: protocol.Server{State: protocol.ServerDown}}
		failed.Lease.Holder, failed.Fresh = "", true
		if d := Decide(failed.Snapshot); d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-3" {
			t.Errorf("marked before %t: transition %+v, %s", marked, d.Status.PrimaryTransition, d.Status.PhaseReason)
		}
	}
}

func TestReadableFailedPrimaryThatHoldsMoreBlocksTheFailover(t *testing.T) {
	w := sound().held(1, "1:1-110", "").free()
	w.i(1).Report.MySQL.ReadOnly, w.i(1).Report.MySQL.SuperReadOnly = true, true
	since(w, time.Minute)
	if d := Decide(w.Snapshot); d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseBlocked {
		t.Errorf("transition %+v, %s", d.Status.PrimaryTransition, d.Status.PhaseReason)
	}
	w.held(2, "1:1-110", "")
	if d := Decide(w.Snapshot); d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-2" {
		t.Errorf("transition %+v, %s", d.Status.PrimaryTransition, d.Status.PhaseReason)
	}
}

func TestFailoverWaitsForTheDelayTheLeaseAndFreshReports(t *testing.T) {
	for _, tc := range []struct {
		name    string
		world   func() *world
		check   Check
		recheck time.Duration
		refresh bool
	}{
		{"the delay", func() *world { w := deadPrimary(); w.Cluster.Spec.FailoverDelay = 30; return w }, HasPhase(api.PhaseFailingOver, api.ReasonPrimaryFailed, "failoverDelay (30 s)"), 30 * time.Second, false},
		{"what is left of the delay, counted from the status", func() *world {
			w := deadPrimary()
			w.Cluster.Spec.FailoverDelay = 30
			since(w, 20*time.Second)
			return w
		}, HasPhase(api.PhaseFailingOver, api.ReasonPrimaryFailed, "failoverDelay (30 s)"), 10 * time.Second, false},
		{"the lease", func() *world { return sound().lose(1) }, HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld), 13 * time.Second, false},
		{"a missing Lease", func() *world { w := sound().lose(1); w.Lease = Lease{}; return w }, HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld), api.PrimaryLeaseTTL, false},
		{"fresh reports", func() *world { w := deadPrimary(); w.Fresh = false; return w }, nil, 0, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := Decide(tc.world().Snapshot)
			if d.Refresh != tc.refresh || d.Status.PrimaryTransition != nil || d.Recheck != tc.recheck {
				t.Errorf("refresh %t, transition %+v, recheck %s", d.Refresh, d.Status.PrimaryTransition, d.Recheck)
			}
			Want(t, d, tc.check)
		})
	}
}

func TestBlockedFailoverStillRecreatesThePrimarysPod(t *testing.T) {
	w := sound().lose(1).silence(2).silence(3).free()
	d := Decide(w.Snapshot)
	if d.Status.Phase != api.PhaseBlocked {
		t.Errorf("phase %s", d.Status.Phase)
	}
	does(t, d, "create Pod c1-1")
	Want(t, d, HasEvent(api.EventFailoverBlocked))
	if again := Decide(w.then(d).Snapshot); len(events(again)) > 0 {
		t.Errorf("repeated events: %q", events(again))
	}
}

func TestUnreachableFormerPrimaryIsUnlabeledAndThenDeleted(t *testing.T) {
	w := sound().silence(1).free()
	w.i(1).Pod.Ready = false
	d := Decide(w.Snapshot)
	does(t, d, `label Pod c1-1 "" false`, "delete Pod c1-1")
	if d.Actions[1].PodUID != "pod-1" {
		t.Errorf("Pod %q", d.Actions[1].PodUID)
	}
}

func TestRunningFailover(t *testing.T) {
	promoting := All(HasPhase(api.PhaseFailingOver, api.ReasonFailingOver, "is being promoted"), HasNoEvent(api.EventFailoverStarted))
	for _, tc := range []struct {
		name   string
		change func(*world)
		to     string
		check  Check
	}{
		{"the target is being promoted", func(*world) {}, "c1-2", promoting},
		{"the target's server died before it took the lease", func(w *world) { w.crash(2) }, "c1-3", HasEvent(api.EventFailoverStarted, "could not take over")},
		{"the target refuses this attempt", func(w *world) {
			w.i(2).Report.Role.PromotionRefused, w.i(2).Report.Role.PromotionRefusedAttempt = "c1-3 holds more", "attempt-1"
			w.held(3, "1:1-102", "")
		}, "c1-3", HasEvent(api.EventFailoverStarted, "c1-3 holds more")},
		{"the target refuses this attempt, and others hold as much", func(w *world) {
			w.i(2).Report.Role.PromotionRefused, w.i(2).Report.Role.PromotionRefusedAttempt = "its watchdog process does not run", "attempt-1"
		}, "c1-3", HasEvent(api.EventFailoverStarted, "watchdog")},
		{"the target refuses an attempt that has just begun", func(w *world) {
			w.i(2).Report.Role.PromotionRefused, w.i(2).Report.Role.PromotionRefusedAttempt = "its watchdog process does not run", "attempt-1"
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(now)
		}, "c1-2", HasMessage("watchdog")},
		{"the target refused an earlier attempt", func(w *world) {
			w.i(2).Report.Role.PromotionRefused, w.i(2).Report.Role.PromotionRefusedAttempt = "c1-3 holds more", "attempt-0"
		}, "c1-2", promoting},
		{"the target's Pod is gone and it held the lease", func(w *world) {
			w.lose(2)
			w.Lease = Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: time.Second}
		}, "c1-2", HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "c1-2/pod-2")},
		{"the target's server hangs", func(w *world) { w.hang(2) }, "c1-3", HasEvent(api.EventFailoverStarted, "does not respond to its instance manager")},
		{"the target's server hangs for a moment, while it has much to apply", func(w *world) {
			w.i(2).Report.MySQL = nil
			w.Now = now.Add(time.Hour)
		}, "c1-2", promoting},
		{"the old primary comes back", func(w *world) { w.add(1); w.Instances = w.Instances[1:] }, "c1-2", promoting},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := failingOver()
			tc.change(w)
			d := Decide(w.Snapshot)
			if tr := d.Status.PrimaryTransition; tr == nil || tr.To != tc.to || tr.Kind != api.TransitionFailover {
				t.Errorf("transition %+v", tr)
			}
			Want(t, d, tc.check)
		})
	}
}

// However many candidates refuse the promotion, each is tried in turn.
func TestCandidateThatRefusesIsRankedLast(t *testing.T) {
	w := failingOver()
	w.Cluster.Status.InstanceNames = append(w.Cluster.Status.InstanceNames, "c1-4")
	w.add(4)
	var elected []string
	for range 5 {
		tr := w.Cluster.Status.PrimaryTransition
		i := w.Instance(tr.To)
		i.Report.Role.PromotionRefused, i.Report.Role.PromotionRefusedAttempt = "its watchdog process does not run", tr.Attempt
		w.Now, w.NewAttempt = w.Now.Add(primary.ReelectionDelay), w.NewAttempt+"+"
		w.then(Decide(w.Snapshot))
		elected = append(elected, w.Cluster.Status.PrimaryTransition.To)
	}
	if want := []string{"c1-3", "c1-4", "c1-2", "c1-3", "c1-4"}; !slices.Equal(elected, want) {
		t.Errorf("elected %q, want %q", elected, want)
	}
}

func TestOldPrimaryThatHoldsMoreThanAnyReplicaResumes(t *testing.T) {
	w := sound().held(1, "1:1-120", "").free()
	w.transition(api.TransitionFailover, "c1-2")
	w.Lease.Holder = ""
	w.i(1).Report.MySQL.ReadOnly, w.i(1).Report.MySQL.SuperReadOnly = true, true
	w.i(2).Report.Role.PromotionRefused, w.i(2).Report.Role.PromotionRefusedAttempt = "c1-1 holds more", "attempt-1"
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil || d.Status.TargetPrimary != "c1-1" {
		t.Errorf("transition %+v", d.Status.PrimaryTransition)
	}
	Want(t, d, HasEvent(api.EventPrimaryRecovered, "c1-1"))
}

func TestOnlyInstanceIsNotRecreatedWithoutItsData(t *testing.T) {
	w := alone().lose(1)
	w.i(1).Volumes, w.i(1).MissingVolumes = nil, []string{"c1-1"}
	d := Decide(w.Snapshot)
	does(t, d)
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-1"))
}

// A force-deleted Pod may keep running for a while, and its successor waits for the volume. The user must not be
// advised to restore a backup.
func TestOnlyInstanceIsAwaitedWhileItsVolumeIsLocked(t *testing.T) {
	w := alone()
	r := w.i(1).Report
	r.MySQL, r.Server.State, r.Provision = nil, protocol.ServerProvisioning, &protocol.Provision{Step: protocol.StepLocking}
	d := Decide(w.Snapshot)
	does(t, d, `label Pod c1-1 "" false`)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonPrimaryFailed, "has not checked its data directory yet"))
	r.Provision.Step = protocol.StepInitialising
	Want(t, Decide(w.Snapshot), HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-1"))
}

func TestMassRestartWaitsForThePrimaryOrElects(t *testing.T) {
	w := sound().lose(1).lose(2).lose(3)
	does(t, Decide(w.Snapshot), "create Pod c1-1", "create Pod c1-2", "create Pod c1-3")
	w.free()
	if d := Decide(w.Snapshot); d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseBlocked {
		t.Errorf("transition %+v, phase %s", d.Status.PrimaryTransition, d.Status.Phase)
	}
	w.Instances = nil
	w.add(1).Report.MySQL.ReadOnly = true
	w.i(1).Pod.Role = ""
	w.add(2)
	w.Lease = Lease{Known: true, Holder: "c1-1/pod-1"}
	if d := Decide(w.Snapshot); d.Code != "PrimaryOpening" {
		t.Errorf("rule %q", d.Rule)
	}
}

func TestPrimarysKnownPeersAreRecorded(t *testing.T) {
	w := sound()
	w.Cluster.Status.PrimaryKnows = []string{"c1-1", "c1-2"}
	for peers, want := range map[string]string{"": "c1-1 c1-2", "c1-2": "c1-1 c1-2", "c1-2 c1-3": "c1-1 c1-2 c1-3", "c1-2 c1-9": "c1-1 c1-2"} {
		w.i(1).Report.Lease.Peers = strings.Fields(peers)
		if got := strings.Join(Decide(w.Snapshot).Status.PrimaryKnows, " "); got != want {
			t.Errorf("peers %q: %q, want %q", peers, got, want)
		}
	}
}

func TestIneligibleInstanceIsNeverPromoted(t *testing.T) {
	for way, situation := range map[string]func() *world{
		"a switchover is requested": func() *world { w := sound(); w.Cluster.Status.TargetPrimary = "c1-2"; return w },
		"the primary has failed":    func() *world { return deadPrimary().prefer("c1-2") },
		"a loss was accepted":       func() *world { return torn().accepting("c1-2", "3:1") },
		"the status was lost":       func() *world { return forgotten().prefer("c1-2") },
	} {
		for obstacle, change := range map[string]func(*world){
			"":                       func(*world) {},
			"it is fenced":           func(w *world) { w.fence(2) },
			"it is being re-cloned":  func(w *world) { w.Cluster.Status.Reinit = going("c1-2") },
			"its volume is full":     func(w *world) { w.room(0, 2) },
			"its Pod is terminating": func(w *world) { w.i(2).Pod.Terminating = true },
		} {
			w := situation()
			change(w)
			tr := Decide(w.Snapshot).Status.PrimaryTransition
			if gets := tr != nil && tr.To == "c1-2"; gets != (obstacle == "") {
				t.Errorf("%s, %s: transition %+v", way, obstacle, tr)
			}
		}
	}
}

// The winner refuses the promotion, and the former primary is back but refuses to resume. Neither is chosen again.
func TestFormerPrimaryThatRefusesToResumeIsNotElected(t *testing.T) {
	w := failingOver()
	w.add(1)
	w.Instances, w.Fresh = w.Instances[1:], true
	former := w.i(1).Report
	former.MySQL.ReadOnly, former.MySQL.SuperReadOnly, former.Role.ResumeRefused = true, true, "its watchdog process does not run"
	w.i(2).Report.Role.PromotionRefused, w.i(2).Report.Role.PromotionRefusedAttempt = "its watchdog process does not run", "attempt-1"
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v, want one to c1-3", tr)
	}
}
