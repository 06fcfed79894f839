package lifecycle_test

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

var allCauses = []api.ReinitCause{api.ReinitDiverged, api.ReinitBinlogsPurged, api.ReinitDamaged, api.ReinitNodeDeleted}

// allow lists causes in failoverPolicy.autoReinit, and lets the operator check the volumes.
func allow(w *World, causes ...api.ReinitCause) *World {
	w.Cluster.Spec.FailoverPolicy.AutoReinit = nil
	for _, cause := range causes {
		w.Cluster.Spec.FailoverPolicy.AutoReinit = append(w.Cluster.Spec.FailoverPolicy.AutoReinit, api.AutoReinitRule{Cause: cause})
	}
	w.Settle()
	return w
}

func selfHealing() *World { return allow(Healthy().OwnPVCs(), allCauses...) }

func diverge(w *World, n int) *World { return w.StopReceiverAt(n, "1:1-100, 3:1-2") }

func damage(w *World, n int) *World {
	s := &w.FailsToStart(n).Inst(n).Report.Server
	s.FailedStarts, s.DamagedExits, s.Damage = 3, 3, "page 5 is corrupt"
	return w
}

func deleteNode(w *World, n int) *World {
	i := w.Inst(n)
	i.Pod, i.Report, i.Volumes[0].DeletedNode = &snapshot.Pod{UID: "pending"}, nil, "node-3"
	return w
}

// due is delayed, with the errant transactions saved.
func due(w *World) *World { return saved(delayed(w)) }

func saved(w *World) *World {
	s := &w.Cluster.Status
	for _, mark := range s.Divergence {
		if r := s.Repair(mark.Instance); r != nil {
			r.Errant = &api.ErrantCopy{Holder: s.CurrentPrimary, GTIDSet: mark.GTIDSet, File: "x.binlog"}
		}
	}
	return w
}

// delayed records the faults, lets their delay pass, and stores that the repairs are due.
func delayed(w *World) *World {
	w.Settle()
	w.Now = w.Now.Add(api.DefaultAutoReinitAfter)
	w.Settle()
	return w
}

func discards(d plan.Decision) bool { return len(d.Status.Reinit) > 0 }

func wantRepair(t *testing.T, d plan.Decision, name string, state api.RepairState, rule string) {
	t.Helper()
	if r := d.Status.Repair(name); r == nil || r.State != state || r.Rule != rule {
		t.Errorf("the repair of %s is %+v, want %s by rule %q", name, r, state, rule)
	}
	if got := d.Status.Discarding(name) != nil; got && state != api.RepairRecloning {
		t.Errorf("the data of %s is discarded", name)
	}
}

func TestEachCauseIsRepairedAfterItsDelayOnlyIfListed(t *testing.T) {
	for cause, fault := range map[api.ReinitCause]func(*World) *World{
		api.ReinitDiverged:      func(w *World) *World { return diverge(w, 3) },
		api.ReinitBinlogsPurged: func(w *World) *World { return w.StopReceiverAt(3, "1:1-40").Purge("1:1-60") },
		api.ReinitDamaged:       func(w *World) *World { return damage(w, 3) },
		api.ReinitNodeDeleted:   func(w *World) *World { return deleteNode(w, 3) },
	} {
		t.Run(string(cause), func(t *testing.T) {
			others := slices.DeleteFunc(slices.Clone(allCauses), func(c api.ReinitCause) bool { return c == cause })
			if d := due(fault(allow(Healthy().OwnPVCs(), others...))).Decide(); discards(d) || len(d.Status.Repairs()) > 0 {
				t.Errorf("an unlisted cause is repaired: %+v", d.Status.Repairs())
			}

			w := fault(allow(Healthy().OwnPVCs(), cause))
			Want(t, w.Decide(), HasEvent(api.ReasonAutoReinitWaits, "c1-3", string(cause)))
			w.Settle()
			w.Now = w.Now.Add(api.DefaultAutoReinitAfter - time.Second)
			d := w.Decide()
			wantRepair(t, d, "c1-3", api.RepairDelayed, "Delay")
			Want(t, d, HasNoEvent(api.ReasonAutoReinitWaits))
			if d.Recheck > time.Second {
				t.Errorf("the next pass is in %s", d.Recheck)
			}

			w.Now = w.Now.Add(time.Second)
			wantRepair(t, w.Decide(), "c1-3", api.RepairPending, lifecycle.CodeCheckingReplacement)
			w.Settle()
			d = saved(w).Decide()
			wantRepair(t, d, "c1-3", api.RepairRecloning, "")
			Want(t, d, HasEvent(api.EventReinitialising, "c1-3", "attempt 1 of 2"))
			if r := d.Status.Discarding("c1-3"); r == nil || r.Cause != cause || !slices.Contains(Actions(d), "delete volume claim c1-3") || HasAction(d, plan.RewriteReinit) {
				t.Errorf("status.reinit %+v, actions %q", r, Actions(d))
			}
		})
	}
}

func TestAnOlderReportOfThePrimaryIsNotALossOfCommits(t *testing.T) {
	aheadOfReport := func() *World { return selfHealing().StopReceiverAt(3, "1:1-105, 3:1-2") }
	w := aheadOfReport()
	Want(t, w.Decide(), HasNoEvent(api.ReasonAutoReinitRefused))
	w.Settle()
	wantRepair(t, w.Decide(), "c1-3", api.RepairDelayed, "Delay")

	w.Now = w.Now.Add(30 * time.Second)
	wantRepair(t, w.Decide(), "c1-3", api.RepairRefused, "PrimaryLostCommits")
	wantRepair(t, w.Holds(1, "1:1-105", "").Decide(), "c1-3", api.RepairDelayed, "Delay")

	w = aheadOfReport()
	w.Cluster.Spec.FailoverPolicy.AutoReinit[0].After = &metav1.Duration{}
	wantRepair(t, w.Decide(), "c1-3", api.RepairRefused, "PrimaryLostCommits")
}

func TestAutoReinitRulesHoldBackARepair(t *testing.T) {
	covered := map[string]bool{}
	for _, tc := range []struct {
		name   string
		code   string
		state  api.RepairState
		change func(*World)
	}{
		{"another PVC", "VolumeUnchecked", api.RepairRefused, func(w *World) { w.Inst(3).Volumes[0].UID = "restored" }},
		{"a missed promotion", "VolumeUnchecked", api.RepairRefused, func(w *World) { w.Cluster.Status.AutoReinit.Generation -= 2 }},
		{"a reset", "VolumeUnchecked", api.RepairRefused, func(w *World) { w.Cluster.Status.AutoReinit.History, w.Inst(1).Report.MySQL.History = 1, 2 }},
		{"a restored primary", "PrimaryLostCommits", api.RepairRefused, func(w *World) {
			w.Cluster.Status.GTIDExecutedByInstance["c1-3"] = GTIDs("1:1-120").String()
		}},
		{"an unflushed primary", "PrimaryLostCommits", api.RepairRefused, func(w *World) { w.Inst(1).Report.MySQL.SemiSync.CommitsUnsynced = true }},
		{"ahead in a replica cluster", "AheadOfPrimary", api.RepairPending, func(w *World) {
			report := Healthy().Holds(3, "1:1-100, 4:1", "").Inst(3).Report
			report.Server.DamagedExits, w.Inst(3).Report = 3, report
			w.WantReplica(true).ReadOnlyPrimary(1).Cluster.Status.Replica = Standby().Cluster.Status.Replica
		}},
		{"two attempts", "TooManyAttempts", api.RepairGaveUp, func(w *World) {
			w.Cluster.Status.Repair("c1-3").Attempts = []metav1.Time{{Time: Now.Add(-23 * time.Hour)}, {Time: Now.Add(-time.Hour)}}
		}},
		{"a start in the future", "Delay", api.RepairDelayed, func(w *World) { w.Cluster.Status.Repair("c1-3").Since.Time = Now.Add(time.Hour) }},
		{"hibernation", "Hibernation", api.RepairPending, func(w *World) { w.Annotate(api.AnnotationHibernation, "on") }},
		{"another is fenced", "Fencing", api.RepairPending, func(w *World) { w.Fence(2).StopFenced(2) }},
		{"a fence is requested", "Fencing", api.RepairPending, func(w *World) { w.Annotate(api.AnnotationFencing, "c1-3") }},
		{"another is cloning", "OtherClone", api.RepairPending, func(w *World) {
			r := w.Inst(2).Report
			r.MySQL, r.Server.State, r.Provision = nil, protocol.ServerProvisioning, &protocol.Provision{Step: protocol.StepCloning}
		}},
		{"unreachable", "FaultUnconfirmed", api.RepairPending, func(w *World) { w.Unreachable(3) }},
		{"a restarted manager", "FaultUnconfirmed", api.RepairPending, func(w *World) { w.Inst(3).Report.Server = protocol.Server{State: protocol.ServerStarting} }},
		{"a full disk", "DamageAmbiguous", api.RepairPending, func(w *World) { w.DiskSpace(0, 3) }},
		{"another image", "DamageAmbiguous", api.RepairPending, func(w *World) { w.Inst(3).Pod.OtherImage = true }},
		{"a switchover", "PrimaryChanging", api.RepairPending, func(w *World) {
			w.StartTransition(api.TransitionSwitchover, "c1-2")
			w.Cluster.Status.PrimaryTransition.StartedAt.Time = w.Now
		}},
		{"an unreachable primary", "PrimaryUnhealthy", api.RepairPending, func(w *World) { w.Inst(1).Report = nil }},
		{"a foreign PVC", "ForeignVolume", api.RepairPending, func(w *World) { w.Inst(3).Volumes[0].Ours = false }},
		{"a quota", "CannotRecreate", api.RepairPending, func(w *World) { w.Inst(3).ReplacementRefused = "exceeded quota" }},
	} {
		covered[tc.code] = true
		t.Run(tc.name, func(t *testing.T) {
			w := due(damage(selfHealing(), 3))
			tc.change(w)
			d := w.Decide()
			wantRepair(t, d, "c1-3", tc.state, tc.code)
			reason, needsUser := map[api.RepairState]string{api.RepairRefused: api.ReasonAutoReinitRefused, api.RepairGaveUp: api.ReasonAutoReinitGaveUp}[tc.state]
			c := Condition(d, api.ConditionAutoReinitReady)
			if needsUser != (c.Status == metav1.ConditionFalse) || needsUser && c.Reason != reason {
				t.Errorf("the condition is %+v", c)
			}
			if needsUser {
				Want(t, d, HasEvent(reason, "kubectl cnmsql reinit c1 c1-3"))
			}
		})
	}
	for _, rule := range lifecycle.AutoReinitRules {
		if !covered[rule.Code] {
			t.Errorf("no case for %s", rule.Code)
		}
	}
}

func TestOtherFailuresOfAServerAreNoDamage(t *testing.T) {
	w := selfHealing().FailsToStart(3)
	w.Inst(3).Report.Server.FailedStarts = 50
	if d := due(w).Decide(); len(d.Status.Repairs()) > 0 {
		t.Errorf("repairs %+v", d.Status.Repairs())
	}
}

func TestTheDelayStartsAgainAfterAFaultHasEnded(t *testing.T) {
	w := due(damage(selfHealing(), 3))
	w.Inst(3).Report = Healthy().Inst(3).Report
	if w.Settle(); len(w.Cluster.Status.Repairs()) > 0 {
		t.Fatalf("repairs %+v", w.Cluster.Status.Repairs())
	}
	wantRepair(t, damage(w, 3).Decide(), "c1-3", api.RepairDelayed, "Delay")
}

func TestAnUnreadableNodeIsReportedAndNotRepaired(t *testing.T) {
	w := deleteNode(selfHealing(), 3)
	w.Inst(3).Volumes[0].DeletedNode, w.Inst(3).Volumes[0].NodeUnknown = "", "forbidden"
	d := due(w).Decide()
	if err := Mentions(Condition(d, api.ConditionAutoReinitReady).Message, "c1-3", "forbidden"); err != nil || discards(d) {
		t.Errorf("%v; status.reinit %+v", err, d.Status.Reinit)
	}
}

// failOver makes c1-2 the writable primary. c1-1 returns with two commits that c1-2 lacks.
func failOver(w *World, lossless bool) *World {
	w.StartTransition(api.TransitionFailover, "c1-2")
	w.Cluster.Status.PrimaryTransition.Lossless = lossless
	w.RecordPromotion().MakeWritable()
	w.Follows(3, 2)
	old := w.Holds(1, "1:1-102", "").Inst(1).Report
	old.MySQL.ReadOnly, old.MySQL.SuperReadOnly, old.Lease.Held, old.Role = true, true, false, protocol.Role{Name: api.RoleReplica, Generation: 4}
	w.Apply(w.Decide())
	return w
}

func TestAFormerPrimaryIsReclonedOnlyAfterALosslessPromotion(t *testing.T) {
	wantRepair(t, due(failOver(selfHealing(), true)).Decide(), "c1-1", api.RepairRecloning, "")

	d := due(failOver(selfHealing(), false)).Decide()
	wantRepair(t, d, "c1-1", api.RepairRefused, "VolumeUnchecked")
	if d.Status.AutoReinit.CheckedVolumes["c1-3"] == "" {
		t.Error("the replica that follows the new primary was not checked again")
	}

	w := selfHealing()
	w.Cluster.Status.AutoReinit.PromotionGTIDExecuted = GTIDs("1:1-50, 3:1").String()
	wantRepair(t, due(failOver(w, true)).Decide(), "c1-1", api.RepairRefused, "VolumeUnchecked")
}

func TestARaisedTimeoutCountsOnlyOnceThePrimaryReportsIt(t *testing.T) {
	for reported, want := range map[int64]bool{1000: false, api.LongestSemiSyncTimeout: true} {
		w := selfHealing().SemiSync(1, api.DurabilityRequired)
		w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = 1000
		w.Settle()
		w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = api.LongestSemiSyncTimeout
		w.Inst(1).Report.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, TimeoutMillis: reported}
		w.Inst(1).Report.Server.ConfigGeneration = w.Cluster.Generation
		w.Settle()
		if got := failOver(w, true).Cluster.Status.AutoReinit.CheckedVolumes["c1-1"] != ""; got != want {
			t.Errorf("with a reported timeout of %d ms, the former primary is checked: %t", reported, got)
		}
	}
}

func TestRemovedTimeoutIsRecordedWithoutAutoReinit(t *testing.T) {
	for reported, want := range map[int64]bool{1000: true, api.LongestSemiSyncTimeout: false} {
		w := Healthy().SemiSync(1, api.DurabilityRequired)
		w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = 1000
		w.Settle()
		w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = api.LongestSemiSyncTimeout
		w.Inst(1).Report.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, TimeoutMillis: reported}
		w.Inst(1).Report.Server.ConfigGeneration = w.Cluster.Generation
		if a := w.Decide().Status.AutoReinit; (a != nil) != want || a != nil && !a.MayLapse {
			t.Errorf("with a reported timeout of %d ms, status.autoReinit is %+v", reported, a)
		}
		if c := meta.FindStatusCondition(w.Decide().Status.Conditions, api.ConditionAutoReinitReady); c != nil {
			t.Errorf("without automatic re-clones, the status has %+v", c)
		}
	}
}

func TestAutoReinitEnabledDuringAFailureDoesNotTrustThePrimary(t *testing.T) {
	w := selfHealing().SemiSync(1, api.DurabilityRequired).UnreachableFor(1, time.Second)
	w.Cluster.Status.AutoReinit = nil
	if a := w.Decide().Status.AutoReinit; a == nil || !a.MayLapse {
		t.Errorf("status.autoReinit is %+v", a)
	}
}

func TestAReplicaThatWasUnreadableInALossyPromotionIsKept(t *testing.T) {
	w := failOver(selfHealing(), false)
	// c1-3 matched the new primary, c1-1 never did.
	wantRepair(t, due(deleteNode(w, 1)).Decide(), "c1-1", api.RepairRefused, "VolumeUnchecked")
}

func TestAFailoverIsClassifiedForAutoReinit(t *testing.T) {
	w := selfHealing().SemiSync(1, api.DurabilityRequired)
	w.Cluster.Status.SemiSync.Active = true
	if tr := w.Crash(1).ExpireLease().Decide().Status.PrimaryTransition; tr == nil || !tr.Lossless {
		t.Errorf("with semi-sync, the transition is %+v", tr)
	}
	if tr := selfHealing().Crash(1).ExpireLease().Decide().Status.PrimaryTransition; tr == nil || tr.Lossless {
		t.Errorf("without semi-sync, the transition is %+v", tr)
	}
}

func TestAReplicaThatWasFaultyBeforeAutoReinitWasSetIsKept(t *testing.T) {
	w := allow(diverge(Healthy().OwnPVCs(), 3), api.ReinitDiverged)
	wantRepair(t, due(w).Decide(), "c1-3", api.RepairRefused, "VolumeUnchecked")
}

func TestAStartedRecloneIsCanceledWhileItsPVCIsIntact(t *testing.T) {
	for name, change := range map[string]func(*World){
		"the cause is removed": func(w *World) { w.Cluster.Spec.FailoverPolicy.AutoReinit = nil },
		"commits were lost":    func(w *World) { w.Cluster.Status.AutoReinit.Generation -= 2 },
	} {
		w := due(damage(selfHealing(), 3))
		w.Commit(w.Decide())
		if !HasAction(w.Decide(), plan.DeleteVolume) {
			t.Fatal("the next operator does not continue")
		}
		change(w)
		if d := w.Decide(); discards(d) || HasAction(d, plan.DeleteVolume) {
			t.Errorf("%s: actions %q", name, Actions(d))
		}
	}
}

// reclone finishes the deletions of an instance whose re-clone has started, and creates its PVC and Pod.
func reclone(w *World, n int, uid string) {
	w.FinishDeletions(n)
	for range 2 {
		w.Apply(w.Decide())
	}
	w.Inst(n).Volumes = []snapshot.Volume{{Name: w.Inst(n).Name, UID: uid, Ours: true}}
}

func comeBack(w *World, n int) {
	i, healthy := w.Inst(n), Healthy().Inst(n)
	i.Pod, i.Report, i.Asked = healthy.Pod, healthy.Report, true
	w.Settle()
}

func TestOneInstanceIsRepairedUntilItIsBackOrHasFailed(t *testing.T) {
	for name, end := range map[string]func(*World){
		"back":   func(w *World) { comeBack(w, 2) },
		"failed": func(w *World) { w.Inst(2).Pod.Trouble = "the Pod cannot be scheduled" },
		"lost":   func(w *World) { w.Inst(2).Asked, w.Inst(2).Unread = true, time.Hour },
	} {
		t.Run(name, func(t *testing.T) {
			w := due(damage(damage(selfHealing(), 2), 3))
			d := w.Decide()
			wantRepair(t, d, "c1-2", api.RepairRecloning, "")
			wantRepair(t, d, "c1-3", api.RepairPending, "OtherClone")
			reclone(w.Apply(d), 2, "second")
			wantRepair(t, w.Decide(), "c1-3", api.RepairPending, "OtherClone")
			end(w)
			d = w.Decide()
			wantRepair(t, d, "c1-2", api.RepairEnded, "")
			wantRepair(t, d, "c1-3", api.RepairRecloning, "")
		})
	}
}

func TestTheThirdRepairWaitsForADay(t *testing.T) {
	w := selfHealing()
	for _, uid := range []string{"second", "third"} {
		d := due(damage(w, 3)).Decide()
		wantRepair(t, d, "c1-3", api.RepairRecloning, "")
		reclone(w.Apply(d), 3, uid)
		comeBack(w, 3)
	}
	wantRepair(t, due(damage(w, 3)).Decide(), "c1-3", api.RepairGaveUp, "TooManyAttempts")
	w.Now = Now.Add(api.DefaultAutoReinitAfter + api.AutoReinitWindow)
	w.Settle()
	wantRepair(t, w.Decide(), "c1-3", api.RepairRecloning, "")
}

func TestErrantTransactionsAreSavedOrTheRecloneIsRefused(t *testing.T) {
	const file = "/var/lib/mysql/cnmsql/errant/x.binlog"
	for name, tc := range map[string]struct {
		answer *protocol.ErrantCopy
		wait   time.Duration
		event  string // empty if the re-clone waits
		file   string
	}{
		"no answer":    {nil, time.Minute, "", ""},
		"retrying":     {&protocol.ErrantCopy{Problem: "no route"}, time.Minute, "", ""},
		"timed out":    {&protocol.ErrantCopy{Problem: "no route"}, lifecycle.ErrantCopyTimeout, api.EventErrantNotSaved, ""},
		"all":          {&protocol.ErrantCopy{Done: true, File: file, Transactions: 2}, 0, api.EventErrantSaved, file},
		"some":         {&protocol.ErrantCopy{Done: true, File: file, Transactions: 1}, 0, api.EventErrantNotSaved, file},
		"none":         {&protocol.ErrantCopy{Done: true}, 0, api.EventErrantNotSaved, ""},
		"earlier copy": {&protocol.ErrantCopy{RequestedAt: Now, Done: true, File: file, Transactions: 2}, 0, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := diverge(selfHealing(), 3)
			delayed(w).Settle()
			if e := w.Cluster.Status.Repair("c1-3").Errant; !e.Open() || e.Holder != "c1-1" || e.GTIDSet != GTIDs("3:1-2").String() {
				t.Fatalf("the request is %+v", e)
			}
			if a := tc.answer; a != nil {
				if a.Instance = "c1-3"; a.RequestedAt.IsZero() {
					a.RequestedAt = w.Now
				}
			}
			w.Inst(1).Report.ErrantCopy, w.Now = tc.answer, w.Now.Add(tc.wait)
			d := w.Decide()
			if tc.event == "" {
				wantRepair(t, d, "c1-3", api.RepairPending, lifecycle.CodeSavingErrant)
				return
			}
			Want(t, d, HasEvent(tc.event, tc.file))
			if e := d.Status.Repair("c1-3").Errant; e.File != tc.file || (e.Problem == "") != (tc.event == api.EventErrantSaved) {
				t.Errorf("the result is %+v", e)
			}
			if tc.event == api.EventErrantSaved {
				wantRepair(t, d, "c1-3", api.RepairRecloning, "")
				return
			}
			for range 3 {
				wantRepair(t, d, "c1-3", api.RepairRefused, lifecycle.CodeErrantNotSaved)
				d = w.Apply(d).Decide()
			}
			w.Now = w.Now.Add(lifecycle.ErrantCopyRetry)
			w.Settle()
			w.Settle()
			if e := w.Cluster.Status.Repair("c1-3").Errant; e.Open() != (tc.file == "") {
				t.Errorf("after the retry interval: %+v", e)
			}
			if !discards(w.Reinit("c1-3").Decide()) {
				t.Error("a requested re-clone is refused too")
			}
		})
	}
}

func TestAnErrantCopyIsNotNamedOnceItsHolderIsRecloned(t *testing.T) {
	w := selfHealing()
	w.Cluster.Status.AutoReinit.Repairs = []api.Repair{{
		Instance: "c1-3", Cause: api.ReinitDiverged, State: api.RepairEnded, Attempts: []metav1.Time{metav1.NewTime(w.Now)},
		Errant: &api.ErrantCopy{Holder: "c1-2", File: "x.binlog"},
	}}
	if e := w.Decide().Status.AutoReinit.Repairs[0].Errant; e.File == "" || e.Problem != "" {
		t.Errorf("while the holder has its volume: %+v", e)
	}
	i := w.LosePod(2).Inst(2)
	i.Volumes, i.MissingVolumes = nil, []string{i.Name}
	if e := w.Decide().Status.AutoReinit.Repairs[0].Errant; e.File != "" || e.Open() {
		t.Errorf("after the holder has lost its volume: %+v", e)
	}
}

func TestAGroupMemberIsReclonedUnlessARecoveryExcludedIt(t *testing.T) {
	for name, fault := range map[string]func(*GroupWorld){
		"purged":  func(w *GroupWorld) { w.Inst(3).Report.Membership.JoinProblem = protocol.JoinPurged },
		"damaged": func(w *GroupWorld) { damage(w.World, 3) },
		"diverged": func(w *GroupWorld) {
			w.Holds(3, "4:1-100, 3:1", "").Inst(3).Report.Role.Errant = GTIDs("3:1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := Group(3)
			allow(w.World, allCauses...)
			fault(w.Offline(3).View(1, 1, 2))
			wantRepair(t, due(w.World).Decide(), "c1-3", api.RepairRecloning, "")
			w.Cluster.Status.GroupReplication.Excluded = []api.ExcludedMember{{Instance: "c1-3", GTIDSet: GTIDs("4:1-90").String()}}
			wantRepair(t, w.Decide(), "c1-3", api.RepairRefused, "VolumeUnchecked")
		})
	}
}

func TestAWaitingRolloutHoldsUpOnlyTheRepairOfAnUpdatedInstance(t *testing.T) {
	for updated, recloned := range map[string]bool{"c1-2": true, "c1-3": false} {
		w := due(damage(selfHealing(), 3)).WindowIn(time.Hour)
		w.Cluster.Status.Rollout = &api.RolloutStatus{State: api.RolloutWaiting, Instances: []string{updated}}
		w.Inst(3).Pod.OtherImage = recloned
		if d := w.Decide(); (d.Status.Discarding("c1-3") != nil) != recloned {
			t.Errorf("%s is updated: %+v", updated, d.Status.Repairs())
		}
	}
}
