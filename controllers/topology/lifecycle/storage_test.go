package lifecycle_test

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// onOldClass lists the PVCs of these instances for a move.
func onOldClass(w *World, names ...string) *World {
	w.OwnPVCs().Storage = &snapshot.Storage{}
	for _, name := range names {
		w.Storage.Data.OtherClass = append(w.Storage.Data.OtherClass, "claim-"+name)
	}
	return w
}

// withSuccessor has c1-4 running as the successor of the first of these instances.
func withSuccessor(names ...string) *World {
	w := onOldClass(Healthy(), names...)
	w.Settle()
	w.Add(4)
	return w.OwnPVCs()
}

// withoutNode has no node for c1-4, the successor of c1-2.
func withoutNode() *World {
	w := onOldClass(Healthy(), "c1-1", "c1-2")
	w.Apply(w.Decide()).Apply(w.Decide()).OwnPVCs().Storage.Crowded = []string{"c1-4"}
	return w
}

func TestAMoveStartsOnlyOnAWholeCluster(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*World)
		reason string
		starts bool
	}{
		"healthy":            {func(*World) {}, api.ReasonRollingOut, true},
		"a replica is down":  {func(w *World) { w.Crash(3) }, api.ReasonRollingOut, false},
		"outside the window": {func(w *World) { w.WindowIn(time.Hour) }, api.ReasonWaitingForWindow, false},
		"the data has grown": {func(w *World) { w.Storage.TooSmall = "too small" }, api.ReasonRolloutBlocked, false},
		"a refused edit":     {func(w *World) { w.Storage.Refused = "no class" }, api.ReasonRolloutBlocked, false},
	} {
		w := onOldClass(Healthy(), "c1-1", "c1-2", "c1-3")
		tc.change(w)
		d := w.Decide()
		s := d.Status.Storage.Step
		if c := Condition(d, api.ConditionUpToDate); c.Reason != tc.reason || (s != nil) != tc.starts || s != nil && s.Instance != "c1-2" {
			t.Errorf("%s: step %+v, %s: %s", name, s, c.Reason, c.Message)
		}
	}
}

func TestWhichInstanceAMoveRemoves(t *testing.T) {
	unarchived := func(covered string) *World {
		w := withSuccessor("c1-2").Archive(covered, "")
		w.Inst(4).Report.MySQL.Purged = GTIDs("1:1-90")
		return w
	}
	for name, tc := range map[string]struct {
		w    *World
		goes string
	}{
		"the successor has caught up":       {withSuccessor("c1-2"), "c1-2"},
		"it has only received everything":   {withSuccessor("c1-2").Holds(4, "1:1-50", "1:51-100"), ""},
		"it has crashed":                    {withSuccessor("c1-2").Crash(4), ""},
		"another replica has crashed":       {withSuccessor("c1-2").Crash(3), ""},
		"the old one cannot be read":        {withSuccessor("c1-2").Crash(2), ""},
		"it has errant transactions":        {withSuccessor("c1-2").Holds(2, "1:1-100, 2:1", ""), ""},
		"the window has closed":             {withSuccessor("c1-2").WindowIn(time.Hour), ""},
		"the archive needs the old one":     {unarchived("1:1-80"), ""},
		"the archive has caught up":         {unarchived("1:1-90"), "c1-2"},
		"the spec was reverted":             {onOldClass(withSuccessor("c1-2"), "c1-4"), "c1-4"},
		"that was before the clone":         {onOldClass(withoutNode()), "c1-4"},
		"the successor needs its node":      {withoutNode(), "c1-2"},
		"but commits need it":               {withoutNode().SemiSync(2, api.DurabilityRequired), ""},
		"but it is the only usable replica": {withoutNode().Crash(3), ""},
		"but the spec names it":             {withoutNode().Prefer("c1-1", "c1-2"), ""},
	} {
		d := tc.w.Decide()
		leaves := tc.goes == "" || d.Status.Leaves(tc.goes)
		if s := d.Status.Storage.Step; s.Retiring != tc.goes || !leaves || HasAction(d, plan.DeleteVolume) || tc.goes == "" && d.Status.LeavingInstance != "" {
			t.Errorf("%s: %+v, %q: %s", name, s, Actions(d), d.Status.PhaseReason)
		}
	}
}

func TestAnOldVolumeOutlastsItsPodUntilTheSuccessorHasCaughtUp(t *testing.T) {
	w := withoutNode()
	w.Apply(w.Decide()).Leaves(2)
	w.Apply(w.Decide()).FinishDeletions(2)
	if d := w.Decide(); w.Inst(2).Pod != nil || HasAction(d, plan.DeleteVolume) {
		t.Fatalf("%q: %s", Actions(d), d.Status.PhaseReason)
	}
	w.Instances = w.Instances[:3]
	w.Add(4)
	d := w.Decide()
	if !slices.Contains(Actions(d), "delete volume claim c1-2") {
		t.Fatalf("%q: %s", Actions(d), d.Status.PhaseReason)
	}
	if s := w.Apply(d).Decide().Status.Storage.Step; s == nil || s.Instance != "c1-1" || s.Successor != "c1-5" {
		t.Errorf("the next step is %+v", s)
	}
}

func TestAMoveSwitchesOverUnlessItMustWait(t *testing.T) {
	Want(t, withSuccessor("c1-1").Decide(), HasCause(api.CauseRestart))
	WantTarget(t, onOldClass(withSuccessor("c1-1"), "c1-1", "c1-2", "c1-3").Decide(), "c1-4")
	WantTarget(t, withSuccessor("c1-1").WindowIn(time.Hour).Decide(), "")
	WantTarget(t, onOldClass(withSuccessor("c1-1"), "c1-4").Decide(), "")
	w := withSuccessor("c1-1")
	w.Storage.Settling = true
	WantTarget(t, w.Decide(), "")
	w = withSuccessor("c1-1")
	w.Cluster.Spec.PrimaryUpdateStrategy = api.UpdateSupervised
	WantTarget(t, w.Decide(), "")
}

func TestAnInstanceThatTheSpecNamesIsReclonedBesideAStandIn(t *testing.T) {
	w := withSuccessor("c1-2").Prefer("c1-1", "c1-2")
	d := w.Decide()
	if d.Status.Discarding("c1-2") == nil || len(d.Status.InstanceNames) != 4 {
		t.Fatalf("%q: %s", Actions(d), d.Status.PhaseReason)
	}
	if s := onOldClass(w.Apply(d)).Decide().Status.Storage.Step; s.Retiring != "" {
		t.Errorf("%s goes before c1-2 is back", s.Retiring)
	}
}

func TestAGroupGainsAMemberBeforeItLosesOne(t *testing.T) {
	w := Group(1)
	onOldClass(w.World, "c1-1")
	w.RunsThrough(t, "join c1-2, switchover c1-2, leave c1-1", api.PhaseReady)
	if len(w.Inst(1).Volumes) > 0 || w.Cluster.Status.Storage.Step != nil {
		t.Errorf("volumes %+v, step %+v", w.Inst(1).Volumes, w.Cluster.Status.Storage.Step)
	}
}

func TestASuccessorThatRestartsDoesNotDegradeTheCluster(t *testing.T) {
	w := withSuccessor("c1-2").Holds(4, "1:1-50", "")
	w.Settle()
	Want(t, w.LosePod(4).Decide(), HasPhase(api.PhaseProvisioning, api.ReasonProvisioning))
}

func TestAPVCThatMerelyDiffersIsReportedAndStays(t *testing.T) {
	w := onOldClass(Healthy())
	w.Inst(2).Volumes[0].OtherClass = "has another class"
	if d := w.Decide(); Condition(d, api.ConditionUpToDate).Reason != api.ReasonConfigurationNotApplied || d.Status.Storage.Step != nil {
		t.Errorf("%+v, step %+v", Condition(d, api.ConditionUpToDate), d.Status.Storage.Step)
	}
}

func TestASizeThatIsKeptIsReported(t *testing.T) {
	w := onOldClass(Healthy())
	w.Storage.Kept = []string{"the volumes keep 30Gi"}
	if c := Condition(w.Decide(), api.ConditionUpToDate); c.Reason != api.ReasonConfigurationNotApplied {
		t.Errorf("got %+v, want %s", c, api.ReasonConfigurationNotApplied)
	}
}

func TestAScaleDownDeletesOnlyTheVolumeOfTheSuccessor(t *testing.T) {
	w := withoutNode()
	w.Cluster.Spec.Instances = 1
	w.Apply(w.Decide()).Apply(w.Decide())
	for range 6 {
		w.Apply(w.Decide()).FinishDeletions(2).FinishDeletions(3).FinishDeletions(4)
	}
	if len(w.Inst(4).Volumes) > 0 || len(w.Inst(2).Volumes) == 0 || w.Inst(2).Pod != nil {
		t.Errorf("c1-2 %+v, c1-4 %+v", w.Inst(2), w.Inst(4))
	}
}

func TestAMoveGivesAnAutoscalerTime(t *testing.T) {
	w := withoutNode()
	w.Storage.NodeExpected = true
	if s := w.Decide().Status.Storage.Step; s.Retiring != "" {
		t.Errorf("%s gives up its node, although another may be added", s.Retiring)
	}
}

func TestAMoveWaitsForTheSuccessorsStoreCheck(t *testing.T) {
	passed, denied := &protocol.StoreAccess{}, &protocol.StoreAccess{Failure: &protocol.Failure{Cause: protocol.CauseStoreAccessDenied}}
	for name, tc := range map[string]struct {
		primary, successor *protocol.StoreAccess
		continues          bool
	}{
		"passed":      {passed, passed, true},
		"not checked": {passed, nil, false},
		"denied":      {passed, denied, false},
		"all denied":  {denied, denied, true},
	} {
		for _, old := range []string{"c1-1", "c1-2"} {
			w := withSuccessor(old)
			for _, i := range w.Instances {
				i.Report.StoreAccess = tc.primary
			}
			w.Inst(4).Report.StoreAccess = tc.successor
			s := w.Decide().Status
			if got := s.PrimaryTransition != nil || s.Storage.Step.Retiring != ""; got != tc.continues {
				t.Errorf("%s: the move of %s continues: %t, want %t", name, old, got, tc.continues)
			}
		}
	}
}
