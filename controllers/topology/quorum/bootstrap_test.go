package quorum_test

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/quorum"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

func TestGroupRestartsByItselfAfterACompleteOutage(t *testing.T) {
	w := outage(t)
	attempt := w.pending().Attempt
	w.wantPhase(api.PhaseFailingOver, api.ReasonNoAgreedView, "c1-1, c1-2, c1-3")
	equal(t, "member", w.group().Members[0], api.GroupMember{Instance: "c1-1", State: api.MemberOffline})

	w.holds(2, "g:1-101").answer(1, 2).step()
	equal(t, "target before all answered", w.pending().To, "")

	d := w.answer(3).step()
	equal(t, "queried", w.Fresh, true)
	equal(t, "target", []string{w.pending().To, w.pending().Attempt}, []string{"c1-2", attempt})
	equal(t, "restart", w.group().Restart, nil)
	wantEvent(t, d, api.EventGroupBootstrap, "c1-2")
	w.wantPhase(api.PhaseFailingOver, api.ReasonGroupBootstrapping, "c1-2")
	w.settles()

	w.view("2:1", 2, 2).step()
	equal(t, "primary", []any{w.status().CurrentPrimary, w.status().CurrentPrimaryGeneration}, []any{"c1-2", int64(4)})
	equal(t, "transition", w.status().PrimaryTransition, nil)
	equal(t, "last failover", w.status().LastFailoverTarget, "c1-2")
	equal(t, "admitted", w.group().Admitted, names(1, 2, 3))
	equal(t, "recoveries", len(w.group().Recoveries), 0)
}

func TestRestartWithTheSamePrimaryIsANewGenerationButNoFailover(t *testing.T) {
	w := outage(t).answer(1, 2, 3)
	w.step()
	d := w.view("2:1", 1, 1).step()
	equal(t, "generation", w.status().CurrentPrimaryGeneration, 4)
	equal(t, "cause", d.Promoted.Cause, api.CauseBootstrap)
	equal(t, "last failover", w.status().LastFailoverTarget, "")
}

func TestBootstrapStartsOnlyWhenNoGroupIsLeft(t *testing.T) {
	for title, c := range map[string]struct {
		change func(*world)
		starts bool
	}{
		"one runs, the others are unreachable": {func(w *world) { w.disconnect(1, 2).offline(3) }, true},
		"one was expelled":                     {func(w *world) { w.disconnect(1, 2).offline(3).i(3).Report.MySQL.Group.State = api.MemberError }, true},
		"none runs":                            {func(w *world) { w.disconnect(1, 2, 3) }, false},
		"the others were not queried":          {func(w *world) { w.forget(1, 2).offline(3) }, false},
		"a peer has a majority":                {func(w *world) { w.disconnect(1, 2).offline(3).i(3).Report.Membership.MajorityAt = name(1) }, false},
		"one is in a minority":                 {func(w *world) { w.disconnect(1).offline(2).suspect(1, 2) }, false},
		"one stays in a minority": {func(w *world) {
			w.disconnect(1, 2).suspect(1, 2).step()
			w.after(quorum.MinorityTimeout)
		}, true},
		"a switchover was running": {func(w *world) {
			w.offline(1, 2, 3).status().PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionSwitchover, To: name(2), Generation: 4}
		}, true},
	} {
		t.Run(title, func(t *testing.T) {
			w := healthy(t)
			c.change(w)
			w.step()
			equal(t, "bootstrap", w.pending().Kind == api.TransitionBootstrap, c.starts)
			equal(t, "target", w.pending().To, "")
		})
	}
}

func TestBootstrapTarget(t *testing.T) {
	prefer := func(w *world, n int) { w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{PreferredPrimary: names(n)} }
	diverge := func(w *world, n int, errant string) {
		w.status().DivergedInstances, w.status().Divergence = names(n), []api.Divergence{{Instance: name(n), GTIDSet: set(errant).String()}}
	}
	for title, c := range map[string]struct {
		change func(*world)
		want   string
	}{
		"the lowest number":                  {func(*world) {}, "c1-1"},
		"the preferred one":                  {func(w *world) { prefer(w, 3) }, "c1-3"},
		"the lowest version first":           {func(w *world) { prefer(w, 3); w.i(2).Report.Server.Version = "8.0.43" }, "c1-2"},
		"versions compare as numbers":        {func(w *world) { w.i(1).Report.Server.Version = "8.4.10" }, "c1-2"},
		"an unreadable version last":         {func(w *world) { w.i(1).Report.Server.Version = "" }, "c1-2"},
		"transactions before all else":       {func(w *world) { prefer(w, 1); w.holds(3, "g:1-101").i(3).Report.Server.Version = "9.7.0" }, "c1-3"},
		"received transactions count":        {func(w *world) { w.i(2).Report.MySQL.Group.Received = set("g:101") }, "c1-2"},
		"not a diverged one":                 {func(w *world) { diverge(w.holds(1, "g:1-100,1:1"), 1, "1:1") }, "c1-2"},
		"not one written to meanwhile":       {func(w *world) { w.holds(1, "g:1-100,1:1") }, "c1-2"},
		"transactions from before the group": {func(w *world) { w.holds(1, "g:1-100,1:1").holds(2, "g:1-100,1:1") }, "c1-1"},
		"replayed transactions count":        {func(w *world) { w.holds(3, "g:1-100,7:1") }, "c1-3"},
		"only a diverged one holds all":      {func(w *world) { diverge(w.holds(1, "g:1-101,1:1"), 1, "1:1") }, ""},
		"incomparable sets":                  {func(w *world) { w.holds(1, "g:1-101").holds(2, "g:1-100:102") }, ""},
	} {
		t.Run(title, func(t *testing.T) {
			w := outage(t)
			c.change(w)
			w.answer(1, 2, 3).step()
			equal(t, "target", w.pending().To, c.want)
			if c.want == "" {
				w.wantPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate, "kubectl cnmsql accept-loss c1")
			}
			w.settles()
		})
	}
}

func TestEveryAdmittedInstanceIsAwaited(t *testing.T) {
	for title, c := range map[string]struct {
		change func(*world)
		// atOnce is in the message if the Cluster is Blocked without delay.
		atOnce string
	}{
		"it is unreachable":          {func(w *world) { w.disconnect(2) }, ""},
		"it has no Pod":              {func(w *world) { w.removePod(2) }, ""},
		"it has not answered":        {func(w *world) { w.offline(2) }, ""},
		"it answers another attempt": {func(w *world) { w.i(2).Report.Membership.Bootstrap.Attempt = "earlier" }, ""},
		"its server was not read":    {func(w *world) { w.i(2).Report.MySQL = nil }, ""},
		"it is stopping":             {func(w *world) { w.i(2).Pod.Terminating = true }, ""},
		"it is still in a group":     {func(w *world) { w.sees(2, "1:3", 1, 1, 2, 3).suspect(1, 3).answer(2) }, ""},
		"it is fenced":               {func(w *world) { w.status().FencedInstances = names(2) }, "fence off c1 c1-2"},
		"its volume is gone":         {func(w *world) { w.removeVolume(2) }, "c1-2 (its data is gone)"},
		"its volume is empty":        {func(w *world) { w.provisioning(2, protocol.StepWaiting) }, "c1-2 (its data is gone)"},
	} {
		t.Run(title, func(t *testing.T) {
			w := outage(t).answer(1, 2, 3)
			c.change(w)
			d := w.step()
			if c.atOnce == "" {
				w.wantPhase(api.PhaseFailingOver, api.ReasonNoAgreedView, "c1-2")
				d = w.after(quorum.StartTimeout).step()
			}
			w.wantPhase(api.PhaseBlocked, api.ReasonQuorumLost, "c1-2", c.atOnce, "kubectl cnmsql group recover c1")
			wantEvent(t, d, api.EventQuorumLost, "c1-2")
			equal(t, "restart", w.group().Restart, &api.GroupRestart{
				Attempt: w.pending().Attempt, Awaited: names(2), Candidate: "c1-1", GTIDSet: set("g:1-100").String(),
			})
			w.after(time.Hour).settles()
			equal(t, "target", w.pending().To, "")
		})
	}
}

func TestQuorumIsLostOnlyWhileAnInstanceIsMissing(t *testing.T) {
	w := healthy(t).disconnect(1, 2, 3)
	w.step()
	w.after(snapshot.ReturnTimeout).step()
	w.wantPhase(api.PhaseBlocked, api.ReasonQuorumLost, "c1-1, c1-2, c1-3")

	w.offline(1, 2, 3).step()
	w.wantPhase(api.PhaseFailingOver, api.ReasonNoAgreedView)
	w.answer(1, 2, 3).step()

	// The target withdraws its answer while it starts the group.
	w.offline(1).after(2 * time.Second).step()
	w.wantPhase(api.PhaseFailingOver, api.ReasonGroupBootstrapping, "c1-1")
	equal(t, "restart", w.group().Restart, nil)
	w.after(quorum.StartTimeout).step()
	w.wantPhase(api.PhaseBlocked, api.ReasonQuorumLost, "c1-1")
}

func TestInstanceThatWasNeverAdmittedIsNotAwaited(t *testing.T) {
	w := outage(t).add(4).provisioning(4, protocol.StepCloning)
	w.status().InstanceNames = names(1, 2, 3, 4)
	w.answer(1, 2, 3).step()
	equal(t, "target", w.pending().To, "c1-1")
}

func TestRunningGroupAbortsTheBootstrap(t *testing.T) {
	for title, change := range map[string]func(*world){
		"an instance refuses":   func(w *world) { w.answerWith(3, protocol.BootstrapRefused) },
		"a peer has a majority": func(w *world) { w.i(3).Report.Membership.MajorityAt = name(1) },
		"the group reports":     func(w *world) { w.view("1:4", 1, 1, 2) },
	} {
		t.Run(title, func(t *testing.T) {
			w := stranded(t)
			change(w)
			w.step()
			w.settles()
			equal(t, "transition", w.status().PrimaryTransition, nil)
			equal(t, "restart", w.group().Restart, nil)
			equal(t, "generation", w.status().CurrentPrimaryGeneration, 3)
		})
	}
}

func TestFailedTargetMustAnswerTheNextAttempt(t *testing.T) {
	for _, outcome := range []protocol.BootstrapOutcome{protocol.BootstrapSpent, protocol.BootstrapRefused} {
		t.Run(string(outcome), func(t *testing.T) {
			w := outage(t).answer(1, 2, 3)
			w.step()
			first := w.pending().Attempt
			w.answerWith(1, outcome).step()
			equal(t, "attempt before the pause", w.pending().Attempt, first)

			w.after(quorum.RetryPause).step()
			if next := w.pending(); next.Attempt == first || next.To != "" {
				t.Fatalf("transition %+v", next)
			}
			w.answer(2, 3).step()
			equal(t, "awaited", w.group().Restart.Awaited, names(1))
			w.answer(1).step()
			equal(t, "next target", w.pending().To, "c1-2")
		})
	}
}

func TestOnlyTheTargetCanEndItsAttempt(t *testing.T) {
	for title, c := range map[string]struct {
		change  func(*world)
		awaited []string
	}{
		"another becomes unreachable": {func(w *world) { w.disconnect(2) }, nil},
		"another sees the new group":  {func(w *world) { w.answerWith(2, protocol.BootstrapRefused) }, nil},
		"another starts a group":      {func(w *world) { w.view("5:1", 2, 2) }, nil},
		"the target is coming ONLINE": {func(w *world) {
			w.view("2:1", 1, 1).answerWith(1, protocol.BootstrapRefused).i(1).Report.MySQL.Group.State = api.MemberRecovering
		}, nil},
		"the target becomes unreachable": {func(w *world) { w.disconnect(1) }, names(1)},
	} {
		t.Run(title, func(t *testing.T) {
			w := outage(t).answer(1, 2, 3)
			w.step()
			before := w.pending()
			c.change(w)
			w.after(time.Hour).step()
			equal(t, "transition", w.pending(), before)
			if c.awaited != nil {
				equal(t, "awaited", w.group().Restart.Awaited, c.awaited)
				w.wantPhase(api.PhaseBlocked, api.ReasonQuorumLost, "c1-1")
			}
		})
	}
}

func TestWakingUpIsNoLostQuorum(t *testing.T) {
	w := healthy(t).annotate(api.AnnotationHibernation, "on")
	w.step()
	w.removePod(1).view("1:4", 2, 2, 3).step()
	equal(t, "primary while stopping", w.status().CurrentPrimary, "c1-1")
	w.removePod(2).offline(3).step()
	equal(t, "transition while stopping", w.pending().Kind, "")
	w.removePod(3).step()
	w.wantPhase(api.PhaseHibernated, api.ReasonHibernated)
	equal(t, "quorum", w.group().HasQuorum, false)

	w.after(time.Hour).annotate(api.AnnotationHibernation, "off").step()
	w.after(time.Minute).add(3).step()
	w.after(5 * time.Minute).answer(3).step()
	w.wantPhase(api.PhaseProvisioning, api.ReasonNoAgreedView, "c1-1, c1-2")
	w.add(1).add(2).holds(2, "g:1-101").answer(1, 2).step()
	d := w.view("2:1", 2, 2).step()
	equal(t, "cause", d.Promoted.Cause, api.CauseBootstrap)
	equal(t, "last failover", w.status().LastFailoverTarget, "")
}

func TestHibernationDropsABootstrapOnceNoTargetCanRunIt(t *testing.T) {
	w := outage(t).holds(2, "g:1-101").answer(1, 2, 3)
	w.step()
	meta.SetStatusCondition(&w.status().Conditions, metav1.Condition{Type: api.ConditionHibernated, Status: metav1.ConditionTrue, Reason: api.ReasonHibernating})
	w.annotate(api.AnnotationHibernation, "on").removePod(1, 3).step()
	equal(t, "target while its Pod runs", w.pending().To, "c1-2")
	w.removePod(2).step()
	equal(t, "transition", w.status().PrimaryTransition, nil)
	w.wantPhase(api.PhaseHibernated, api.ReasonHibernated)
}

func TestOnlyInstance(t *testing.T) {
	single := func(t *testing.T) *world {
		t.Helper()
		w := healthy(t)
		w.Instances, w.Cluster.Spec.Instances, w.status().InstanceNames, w.group().Admitted = w.Instances[:1], 1, names(1), names(1)
		w.view("1:5", 1, 1).step()
		return w
	}
	t.Run("restarts without a lost quorum", func(t *testing.T) {
		w := single(t).removePod(1)
		w.step()
		w.wantPhase(api.PhaseFailingOver, api.ReasonNoAgreedView, "c1-1")
		w.after(20 * time.Second).add(1).step()
		w.holds(1, "g:1-100,1:1").answer(1).step()
		equal(t, "target", w.pending().To, "c1-1")
	})
	t.Run("gets no empty volume", func(t *testing.T) {
		w := single(t).removeVolume(1)
		d := w.step()
		w.wantPhase(api.PhaseBlocked, api.ReasonQuorumLost, "recreate it from a backup")
		equal(t, "volume created", acts(d, plan.CreateVolumes, 1), false)
	})
}
