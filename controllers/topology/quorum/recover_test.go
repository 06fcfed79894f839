package quorum_test

import (
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/quorum"
	"cnmsql.co/operator/internal/protocol"
)

func TestRecoverSetsTheTargetAndTheExclusionsInOneWrite(t *testing.T) {
	w := stranded(t).recoverWithout(1, 2)
	d := w.step()
	base := set("g:1-90").String()
	equal(t, "queried", w.Fresh, true)
	equal(t, "target", w.pending().To, "c1-3")
	equal(t, "excluded", w.group().Excluded, []api.ExcludedMember{{Instance: "c1-1", GTIDSet: base}, {Instance: "c1-2", GTIDSet: base}})
	equal(t, "recovery", w.group().Recoveries[0].GTIDSet, base)
	equal(t, "annotation", w.annotated(api.AnnotationGroupRecover), false)
	wantEvent(t, d, api.EventGroupRecovered, "c1-3 restarts the group without c1-1, c1-2")
	w.wantPhase(api.PhaseFailingOver, api.ReasonGroupBootstrapping, "without c1-1, c1-2")
	w.settles()

	d = w.view("2:1", 3, 3).step()
	equal(t, "cause", d.Promoted.Cause, api.CauseAcceptedLoss)
	equal(t, "last failover", w.status().LastFailoverTarget, "c1-3")
}

func TestRecoverIsRefused(t *testing.T) {
	for title, c := range map[string]struct {
		change func(*world)
		why    string
	}{
		"an empty value":             {func(w *world) { w.annotate(api.AnnotationGroupRecover, "") }, "is not <attempt>"},
		"no instances":               {func(w *world) { w.recoverWithout() }, "is not <attempt>"},
		"another attempt":            {func(w *world) { w.annotate(api.AnnotationGroupRecover, "earlier=c1-1,c1-2") }, "another attempt"},
		"too few":                    {func(w *world) { w.recoverWithout(1) }, "are c1-1, c1-2, not c1-1"},
		"too many":                   {func(w *world) { w.recoverWithout(1, 2, 9) }, "are c1-1, c1-2, not"},
		"one has answered meanwhile": {func(w *world) { w.offline(2).answer(2) }, "are c1-1, not"},
		"a Pod is Ready":             {func(w *world) { w.i(2).Pod.Ready = true }, "c1-2 does not answer, but its Pod is Ready"},
		"a server runs":              {func(w *world) { w.offline(2) }, "the server of c1-2 is running"},
		"a peer has a majority":      {func(w *world) { w.i(3).Report.Membership.MajorityAt = name(1) }, "c1-1 has a majority"},
		"the group is back":          {func(w *world) { w.view("1:4", 1, 1, 2) }, "the group has quorum"},
		"no instance has answered":   {func(w *world) { w.disconnect(3).recoverWithout(1, 2, 3) }, "no instance can start the group"},
		"the survivor has diverged": {func(w *world) {
			w.status().DivergedInstances, w.status().Divergence = names(3), []api.Divergence{{Instance: name(3), GTIDSet: set("3:1").String()}}
		}, "no instance can start the group: c1-3 has diverged"},
	} {
		t.Run(title, func(t *testing.T) {
			w := stranded(t).recoverWithout(1, 2)
			c.change(w)
			wantEvent(t, w.step(), api.EventGroupRecoverRefused, c.why)
			equal(t, "annotation", w.annotated(api.AnnotationGroupRecover), false)
			equal(t, "target", w.pending().To, "")
			equal(t, "excluded", w.excluded(), nil)
		})
	}
}

func TestRecoverIsRefusedWithoutABootstrap(t *testing.T) {
	async := empty(t)
	async.Cluster.Spec.Replication.Mode = ""
	async.Cluster.Default()
	for why, w := range map[string]*world{
		"does not use Group Replication":  async,
		"has quorum":                      healthy(t),
		"is not waiting for any instance": healthy(t).disconnect(1, 2, 3),
	} {
		d := w.annotate(api.AnnotationGroupRecover, "attempt=c1-1").decide()
		wantEvent(t, d, api.EventGroupRecoverRefused, why)
		last := d.Actions[len(d.Actions)-1]
		equal(t, "action", []any{last.Kind, last.Value}, []any{plan.ClearGroupRecover, "attempt=c1-1"})
	}
}

func TestRecoverIsNotNeededOnceAllHaveAnswered(t *testing.T) {
	w := stranded(t).recoverWithout(1, 2).offline(1, 2).answer(1, 2)
	wantEvent(t, w.step(), api.EventGroupRecoverRefused, "not waiting")
	equal(t, "target", w.pending().To, "c1-1")
	equal(t, "excluded", w.excluded(), nil)
}

func TestRequestOutlastsAnOperatorRestart(t *testing.T) {
	w := stranded(t).recoverWithout(1, 2).forget(1, 2, 3)
	w.step()
	equal(t, "annotation", w.annotated(api.AnnotationGroupRecover), true)
	w.offline(1, 2, 3).disconnect(1, 2).answer(3).step()
	equal(t, "target", w.pending().To, "c1-3")
}

func TestAppliedRequestThatWasNotRemovedIsHarmless(t *testing.T) {
	for title, meanwhile := range map[string]func(*world){
		"nothing happens":                func(*world) {},
		"the group starts":               func(w *world) { w.view("2:1", 3, 3) },
		"the target becomes unreachable": func(w *world) { w.disconnect(3) },
		"the target fails":               func(w *world) { w.answerWith(3, protocol.BootstrapSpent).after(quorum.RetryPause) },
	} {
		t.Run(title, func(t *testing.T) {
			w := stranded(t).recoverWithout(1, 2)
			w.Cluster.Status = w.decide().Status
			meanwhile(w)
			d := w.step()
			equal(t, "events", event(d, api.EventGroupRecoverRefused)+event(d, api.EventGroupRecovered), "")
			equal(t, "annotation", w.annotated(api.AnnotationGroupRecover), false)
			equal(t, "excluded", w.excluded(), names(1, 2))
			equal(t, "recoveries", len(w.group().Recoveries), 1)
		})
	}
}

func TestRecoverReplacesAnUnreachableTarget(t *testing.T) {
	w := outage(t).answer(1, 2, 3)
	w.step()
	w.disconnect(1).recoverWithout(1).step()
	equal(t, "target", w.pending().To, "c1-2")
	equal(t, "excluded", w.excluded(), names(1))
	w.view("2:1", 1, 1).step()
	equal(t, "generation with the former target's group", w.status().CurrentPrimaryGeneration, 3)
}

func TestRecoverExcludesACloneThatWasNotAdmittedYet(t *testing.T) {
	w := stranded(t).add(4).provisioning(4, protocol.StepRestarting)
	w.Cluster.Spec.Instances, w.status().InstanceNames = 4, names(1, 2, 3, 4)
	w.recoverWithout(1, 2).step()
	w.view("2:1", 3, 3).holds(3, "g:1-200").step()
	w.offline(4).step()
	equal(t, "diverged", w.status().DivergedInstances, names(4))
	equal(t, "admitted", w.group().Admitted, names(1, 2, 3))
}

func TestExcludedInstanceIsComparedWithItsRecord(t *testing.T) {
	for title, c := range map[string]struct {
		change func(*world)
		joins  bool
		errant string
	}{
		"it holds the same": {func(w *world) { w.offline(1).holds(1, "g:1-90") }, true, ""},
		"it holds less":     {func(w *world) { w.offline(1).holds(1, "g:1-80") }, true, ""},
		"it holds GTIDs that the new group has reused": {func(w *world) { w.offline(1) }, false, "g:91-100"},
		"it has received more": {func(w *world) {
			w.offline(1).holds(1, "g:1-90").i(1).Report.MySQL.Group.Received = set("g:91")
		}, false, "g:91"},
		"it is still in the old group": {func(w *world) { w.view("1:4", 1, 1, 2).holds(1, "g:1-90").holds(2, "g:1-90") }, false, ""},
		"its record is unreadable":     {func(w *world) { w.offline(1).holds(1, "g:1-5").group().Excluded[0].GTIDSet = "?" }, false, "g:1-5"},
		"it stays unreachable":         {func(*world) {}, false, ""},
	} {
		t.Run(title, func(t *testing.T) {
			w := recovered(t)
			c.change(w)
			d := w.step()
			equal(t, "event", event(d, api.EventMemberReadmitted) != "", c.joins)
			w.settles()
			equal(t, "primary", w.status().CurrentPrimary, "c1-3")
			equal(t, "admitted", w.group().Admits("c1-1"), c.joins)
			errant := ""
			for _, m := range w.status().Divergence {
				errant += m.GTIDSet
			}
			equal(t, "errant", errant, set(c.errant).String())
		})
	}
}

func TestOldGroupIsNotMirroredWhileTheRecoveredOneIsDown(t *testing.T) {
	w := recovered(t).disconnect(3).view("1:9", 2, 1, 2)
	w.step()
	equal(t, "primary", w.status().CurrentPrimary, "c1-3")
}

func TestRecloneEndsAnExclusion(t *testing.T) {
	w := recovered(t).offline(1)
	w.step()
	w.provisioning(1, protocol.StepLocking).step()
	equal(t, "diverged after a restart", w.status().DivergedInstances, names(1))
	w.provisioning(1, protocol.StepCloning).step()
	equal(t, "diverged", w.status().DivergedInstances, nil)
	equal(t, "excluded", w.excluded(), names(2))
	equal(t, "admitted while cloning", w.group().Admits("c1-1"), false)
	w.offline(1).holds(1, "g:1-200").step()
	equal(t, "admitted", w.group().Admits("c1-1"), true)
}

func TestLaterBootstrapSkipsTheExcludedAndNarrowsTheirRecords(t *testing.T) {
	w := recovered(t).offline(3).holds(3, "g:1-70")
	w.step()
	w.answer(3).step()
	equal(t, "target", w.pending().To, "c1-3")
	equal(t, "record", w.group().Exclusion("c1-1").GTIDSet, set("g:1-70").String())
}

// split is an outage in which no instance holds everything.
func split(t *testing.T) *world {
	t.Helper()
	w := outage(t).holds(1, "g:1-101").holds(2, "g:1-100:102").answer(1, 2, 3)
	w.step()
	return w
}

func TestAcceptedLossMarksThoseThatHoldMore(t *testing.T) {
	w := split(t)
	loss, problem := decide.LossOf(w.Snapshot, "c1-1")
	equal(t, "loss", loss.Lost.String()+problem, set("g:102").String())

	wantEvent(t, w.acceptLoss(1, "g:102").step(), api.EventLossAccepted, "c1-1")
	equal(t, "target", w.pending().To, "c1-1")
	equal(t, "annotation", w.annotated(api.AnnotationAcceptLoss), false)

	d := w.acceptLoss(1, "g:102").step()
	equal(t, "refusal of a request that was applied", event(d, api.EventAcceptLossRefused), "")

	w.view("2:1", 1, 1).holds(1, "g:1-200").step()
	w.settles()
	equal(t, "diverged", w.status().DivergedInstances, names(2))
	equal(t, "excluded", w.excluded(), names(2))
}

func TestAcceptLossIsRefused(t *testing.T) {
	for title, c := range map[string]struct {
		w   *world
		why string
	}{
		"malformed":               {split(t).annotate(api.AnnotationAcceptLoss, "c1-1"), "must be <instance>="},
		"no such instance":        {split(t).acceptLoss(9, ""), "there is no instance"},
		"a larger loss":           {split(t).acceptLoss(3, "g:101"), "would exceed the accepted set by " + set("g:102").String()},
		"an unreachable instance": {split(t).disconnect(3).acceptLoss(3, "g:101-102"), "has not reported"},
		"a healthy group":         {healthy(t).acceptLoss(2, ""), "has quorum"},
		"a case for a recovery":   {stranded(t).acceptLoss(3, ""), "group recover"},
		"a restart without loss":  {outage(t).answer(1, 2, 3).acceptLoss(3, ""), "c1-1 is starting the group"},
	} {
		t.Run(title, func(t *testing.T) {
			wantEvent(t, c.w.step(), api.EventAcceptLossRefused, c.why)
			equal(t, "annotation", c.w.annotated(api.AnnotationAcceptLoss), false)
			equal(t, "excluded", c.w.excluded(), nil)
		})
	}
}

func TestDivergedInstanceIsTheLastResort(t *testing.T) {
	w := recovered(t).disconnect(3).offline(1)
	w.step()
	w.answer(1).after(time.Minute).step()
	equal(t, "candidate", w.group().Restart.Candidate, "")

	w.acceptLoss(1, "").step()
	equal(t, "target without recover", w.pending().To, "")
	equal(t, "candidate", w.group().Restart.Candidate, "c1-1")

	w.recoverWithout(3).step()
	equal(t, "target", w.pending().To, "c1-1")
	equal(t, "annotations", w.annotated(api.AnnotationAcceptLoss) || w.annotated(api.AnnotationGroupRecover), false)
	w.view("3:1", 1, 1).step()
	equal(t, "primary", w.status().CurrentPrimary, "c1-1")

	// Both have g:91-100, from different groups.
	w.offline(3).step()
	if m := w.status().Divergence; len(m) != 1 || m[0].Instance != "c1-3" || !strings.HasSuffix(m[0].GTIDSet, ":91-100") {
		t.Errorf("divergence %+v", m)
	}
}
