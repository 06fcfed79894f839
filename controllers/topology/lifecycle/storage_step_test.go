package lifecycle_test

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// leaving has told c1-2 to stop replicating, because its successor c1-4 has caught up.
func leaving() *World {
	w := withSuccessor("c1-2")
	return w.Apply(w.Decide())
}

// retired has removed c1-2 and its Pod. Only the deletion of its PVC is left.
func retired() *World {
	w := leaving().Leaves(2)
	w.Inst(2).Report.Role.Attempt = ""
	return w.Apply(w.Decide()).FinishDeletions(2)
}

// acknowledging makes commits wait for this many replicas, and has every running replica acknowledge.
func acknowledging(w *World, ackers int32) *World {
	w.SemiSync(ackers, api.DurabilityRequired).Cluster.Status.SemiSync.Active = true
	w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = api.DefaultSemiSyncTimeout
	for _, i := range w.Instances {
		if i.Running() {
			i.Report.MySQL.SemiSync.ReplicaActive = i.Name != w.Cluster.Status.CurrentPrimary
		}
	}
	return w
}

// endsFailover makes c1-3 an unreachable former primary, whose Pod this pass deletes.
func endsFailover(w *World) {
	w.Pin, w.Inst(3).Report = &snapshot.Pin{}, nil
	w.Cluster.Status.PrimaryTransition = &api.PrimaryTransition{
		Kind: api.TransitionFailover, From: "c1-3", To: "c1-1", Generation: 3, Lossless: true, Revocation: &api.Revocation{},
	}
}

func TestAMoveReconsidersUntilTheInstanceIsToldToLeave(t *testing.T) {
	notTold := func() *World {
		w := leaving()
		w.Cluster.Status.LeavingInstance = ""
		return w
	}
	for name, tc := range map[string]struct {
		w    *World
		goes string
	}{
		"nothing is decided yet":                 {withSuccessor("c1-2"), "c1-2"},
		"a revert before it is told":             {onOldClass(notTold(), "c1-4"), "c1-4"},
		"a revert after it is told":              {onOldClass(leaving(), "c1-4"), "c1-2"},
		"the window closes before it is told":    {notTold().WindowIn(time.Hour), ""},
		"the window closes after it is told":     {leaving().WindowIn(time.Hour), "c1-2"},
		"it diverges, although it has been told": {leaving().Holds(2, "1:1-100, 2:1", ""), ""},
	} {
		t.Run(name, func(t *testing.T) {
			tc.w.Fresh = true
			st := tc.w.Decide().Status
			if s := st.Storage.Step; s.Retiring != tc.goes || tc.goes == "" && len(s.ClaimUIDs) > 0 {
				t.Errorf("the step is %+v, want it to retire %q: %s", s, tc.goes, st.PhaseReason)
			}
		})
	}
}

func TestAMoveListsOnlyTheClustersOwnPVCs(t *testing.T) {
	for ours, want := range map[bool][]string{true: {"claim-c1-2", "claim-binlog"}, false: {"claim-c1-2"}} {
		w := withSuccessor("c1-2")
		w.Inst(2).Volumes = append(w.Inst(2).Volumes, snapshot.Volume{Name: api.BinlogPVCName("c1-2"), UID: "claim-binlog", Ours: ours})
		if got := w.Decide().Status.Storage.Step.ClaimUIDs; !slices.Equal(got, want) {
			t.Errorf("binary log PVC owned by the Cluster: %t; the step lists %q, want %q", ours, got, want)
		}
	}
}

func TestAnInstanceYieldsItsNodeOnlyIfTheClusterCanSpareIt(t *testing.T) {
	// crowded has no node for c1-4, the successor of this instance.
	crowded := func(w *World, name string) *World {
		onOldClass(w, name)
		w.Apply(w.Decide()).Apply(w.Decide()).OwnPVCs().Storage.Crowded = []string{"c1-4"}
		return w
	}
	pair := func() *World {
		w := Healthy()
		w.Instances, w.Cluster.Status.InstanceNames, w.Cluster.Spec.Instances = w.Instances[:2], []string{"c1-1", "c1-2"}, 2
		return w
	}
	// displaced has c1-4, the successor of c1-2, running, and no node for this instance.
	displaced := func(n int) *World {
		w := withSuccessor("c1-2")
		w.Settle()
		i := w.Inst(n)
		i.Report, i.Pod.Ready, i.Pod.Running, w.Storage.Crowded = nil, false, false, []string{i.Name}
		w.Cluster.Status.GTIDExecutedByInstance["c1-4"], w.Cluster.Status.LeavingInstance = GTIDs("1:1-100").String(), ""
		return w
	}
	edited := func(w *World, edit func(*api.ClusterSpec)) *World {
		edit(&w.Cluster.Spec)
		return w
	}
	var (
		preferred    = func(s *api.ClusterSpec) { s.MySQL.SemiSync.DataDurability = api.DurabilityPreferred }
		raised       = func(s *api.ClusterSpec) { s.MinSyncReplicas = 2 }
		neverPromote = func(s *api.ClusterSpec) { s.FailoverPolicy.NeverPromote = []string{"c1-3"} }
	)
	type outcome struct {
		retires, promotes string
		blocked           bool
	}
	for name, tc := range map[string]struct {
		w    *World
		want outcome
	}{
		"another replica remains":            {crowded(Healthy(), "c1-2"), outcome{retires: "c1-2"}},
		"no replica would remain":            {crowded(pair(), "c1-2"), outcome{blocked: true}},
		"enough ackers remain":               {acknowledging(crowded(Healthy(), "c1-2"), 1), outcome{retires: "c1-2"}},
		"too few ackers would remain":        {acknowledging(crowded(Healthy(), "c1-2"), 2), outcome{blocked: true}},
		"also if they are only preferred":    {edited(acknowledging(crowded(Healthy(), "c1-2"), 2), preferred), outcome{blocked: true}},
		"also before a raise takes effect":   {edited(acknowledging(crowded(Healthy(), "c1-2"), 1), raised), outcome{blocked: true}},
		"the other is never promoted":        {edited(crowded(Healthy(), "c1-2"), neverPromote), outcome{blocked: true}},
		"the successor took a third's node":  {displaced(3), outcome{retires: "c1-2"}},
		"the successor has lost its own":     {displaced(4), outcome{}},
		"the spec names the replica":         {crowded(Healthy(), "c1-2").Prefer("c1-1", "c1-2"), outcome{blocked: true}},
		"the spec names it, and a node fits": {withSuccessor("c1-2").Prefer("c1-1", "c1-2"), outcome{}},
		"a primary only switches over":       {crowded(Healthy(), "c1-1").Prefer("c1-1"), outcome{promotes: "c1-2"}},
		"but not with a single replica":      {crowded(pair(), "c1-1"), outcome{blocked: true}},
	} {
		t.Run(name, func(t *testing.T) {
			d := tc.w.Decide()
			c := Condition(d, api.ConditionUpToDate)
			got := outcome{retires: d.Status.Storage.Step.Retiring, blocked: c.Reason == api.ReasonRolloutBlocked}
			if tr := d.Status.PrimaryTransition; tr != nil {
				got.promotes = tr.To
			}
			if got != tc.want {
				t.Errorf("decided %+v, want %+v: %s", got, tc.want, c.Message)
			}
		})
	}
}

func TestAReCloneForAMoveObeysTheReinitRules(t *testing.T) {
	for name, tc := range map[string]struct {
		change  func(*World)
		deletes bool
	}{
		"no rule applies":              {func(*World) {}, true},
		"the instance is fenced":       {func(w *World) { w.Fence(2) }, false},
		"its PVC is not the Cluster's": {func(w *World) { w.Inst(2).Volumes[0].Ours = false }, false},
		"its new Pod would be refused": {func(w *World) { w.NextPodRefused = "exceeded quota" }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := withSuccessor("c1-2").Prefer("c1-1", "c1-2")
			tc.change(w)
			if d := w.Decide(); HasAction(d, plan.DeleteVolume) != tc.deletes || (d.Status.Discarding("c1-2") != nil) != tc.deletes {
				t.Errorf("actions %q, status.reinit %+v; want a re-clone: %t", Actions(d), d.Status.Reinit, tc.deletes)
			}
		})
	}
}

func TestWhenAMoveDeletesARetiredPVC(t *testing.T) {
	type outcome string
	const (
		deletes outcome = "deletes the PVC"
		waits   outcome = "waits"
		ends    outcome = "ends the step"
	)
	for name, tc := range map[string]struct {
		change func(*World)
		want   outcome
	}{
		"the successor has caught up":     {func(*World) {}, deletes},
		"the PVC is being deleted":        {func(w *World) { w.Inst(2).Volumes[0].Terminating = true }, ends},
		"another PVC has its name":        {func(w *World) { w.Inst(2).Volumes[0].UID = "restored" }, ends},
		"its Pod still exists":            {func(w *World) { w.Inst(2).Pod = &snapshot.Pod{UID: "pod-2", Terminating: true} }, waits},
		"a failover deletes another Pod":  {endsFailover, waits},
		"the successor acknowledges":      {func(w *World) { acknowledging(w, 1) }, deletes},
		"it does not acknowledge":         {func(w *World) { acknowledging(w, 1).Inst(4).Report.MySQL.SemiSync.ReplicaActive = false }, waits},
		"its applier has stopped":         {func(w *World) { w.Inst(4).Report.MySQL.Replication.SQLRunning = false }, waits},
		"it is not Ready":                 {func(w *World) { w.Inst(4).Pod.Ready = false }, waits},
		"its volume is full":              {func(w *World) { w.DiskSpace(0, 4) }, waits},
		"it may have errant transactions": {func(w *World) { w.Holds(4, "1:1-100, 4:1", "").Inst(1).Age = time.Second }, waits},
		"it has not applied everything":   {func(w *World) { w.Holds(4, "1:1-50", "1:51-100") }, waits},
		"the primary is unreachable":      {func(w *World) { w.Inst(1).Report = nil }, waits},
	} {
		t.Run(name, func(t *testing.T) {
			w := retired()
			tc.change(w)
			d, got := w.Decide(), waits
			if HasAction(d, plan.DeleteVolume) {
				got = deletes
			} else if d.Status.Storage.Step == nil {
				got = ends
			}
			if got != tc.want {
				t.Errorf("the move %s, want: %s; %s", got, tc.want, Condition(d, api.ConditionUpToDate).Message)
			}
		})
	}
}

func TestARetiredPVCIsKeptAfterAFailoverThatMayLoseCommits(t *testing.T) {
	for name, tc := range map[string]struct {
		w     *World
		keeps bool
	}{
		"without semi-sync":     {retired().Crash(1).ExpireLease(), true},
		"with an accepted loss": {acknowledging(retired(), 1).Crash(1).Crash(3).ExpireLease().AcceptLoss("c1-4", ""), true},
		"a lossless failover":   {acknowledging(retired(), 1).Crash(1).ExpireLease(), false},
		"a switchover":          {retired().Prefer("c1-3"), false},
	} {
		t.Run(name, func(t *testing.T) {
			tc.w.Commit(tc.w.Decide())
			if tr := tc.w.Cluster.Status.PrimaryTransition; tr == nil || tr.To == "" {
				t.Fatalf("no instance is being promoted: %s", tc.w.Cluster.Status.PhaseReason)
			}
			d := tc.w.Decide()
			if kept := d.Status.Storage.Step == nil; kept != tc.keeps || HasAction(d, plan.DeleteVolume) {
				t.Errorf("step %+v, actions %q; want the step to end and keep the PVC: %t", d.Status.Storage.Step, Actions(d), tc.keeps)
			}
			if tc.keeps {
				Want(t, d, HasEvent(api.EventInstanceReplaced, "kubectl cnmsql destroy c1 c1-2"))
			}
		})
	}
}

func TestAGroupKeepsARetiredPVCOnlyIfItIsBootstrappedAgain(t *testing.T) {
	for kind, keeps := range map[api.TransitionKind]bool{api.TransitionFailover: false, api.TransitionSwitchover: false, api.TransitionBootstrap: true} {
		w := Group(3)
		w.Storage = &snapshot.Storage{}
		w.Cluster.Status.Storage = &api.StorageStatus{Step: &api.StorageStep{Instance: "c1-9", Successor: "c1-3", Retiring: "c1-9", ClaimUIDs: []string{"claim"}}}
		w.Cluster.Status.PrimaryTransition = &api.PrimaryTransition{Kind: kind, To: "c1-1", Generation: 3}
		if kept := HasEvent(api.EventInstanceReplaced, "c1-9")(w.Decide()) == nil; kept != keeps {
			t.Errorf("after a %s, the PVC is kept: %t, want %t", kind, kept, keeps)
		}
	}
}

func TestNoRetiredPVCIsGivenUpEarlyOrTwice(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*api.ClusterStatus)
		warns  bool
	}{
		"a replica is being promoted":    {func(*api.ClusterStatus) {}, true},
		"no replica is elected yet":      {func(s *api.ClusterStatus) { s.PrimaryTransition.To = "" }, false},
		"the instance is still a member": {func(s *api.ClusterStatus) { s.InstanceNames = append(s.InstanceNames, "c1-2") }, false},
		"the step lists no PVC":          {func(s *api.ClusterStatus) { s.Storage.Step.ClaimUIDs = nil }, false},
	} {
		w := retired().Crash(1).ExpireLease()
		w.StartTransition(api.TransitionFailover, "c1-3")
		tc.change(&w.Cluster.Status)
		if warns := HasEvent(api.EventInstanceReplaced, "are kept")(w.Decide()) == nil; warns != tc.warns {
			t.Errorf("%s: the PVC is reported as kept: %t, want %t", name, warns, tc.warns)
		}
	}
}
