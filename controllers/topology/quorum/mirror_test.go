package quorum_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyAnAgreedViewIsMirrored(t *testing.T) {
	for title, c := range map[string]struct {
		change  func(*world)
		primary int
		view    string
	}{
		"all report a new primary":       {func(w *world) { w.view("1:3", 2, 1, 2, 3) }, 2, "1:3"},
		"the survivors elect":            {func(w *world) { w.disconnect(1).view("1:4", 2, 2, 3) }, 2, "1:4"},
		"the old primary is behind":      {func(w *world) { w.view("1:4", 2, 2, 3) }, 2, "1:4"},
		"one report of two":              {func(w *world) { w.disconnect(1).sees(2, "1:4", 2, 2, 3) }, 1, "1:3"},
		"one report of three":            {func(w *world) { w.sees(2, "1:3", 2, 1, 2, 3) }, 1, "1:3"},
		"a majority without its primary": {func(w *world) { w.view("1:3", 2, 1, 2, 3).disconnect(2) }, 1, "1:3"},
		"the same primary in two views":  {func(w *world) { w.disconnect(1).sees(2, "1:4", 2, 2, 3).sees(3, "1:5", 2, 2, 3) }, 1, "1:3"},
		"an earlier view":                {func(w *world) { w.view("1:2", 2, 1, 2, 3) }, 1, "1:3"},
		"the later of two agreed views":  {func(w *world) { w.sees(3, "1:10", 3, 3) }, 3, "1:10"},
		"the primary has no majority":    {func(w *world) { w.view("1:3", 2, 1, 2, 3).suspect(1, 3) }, 1, "1:3"},
		"the primary is recovering": {func(w *world) {
			w.view("1:3", 2, 1, 2, 3).i(2).Report.MySQL.Group.State = api.MemberRecovering
		}, 1, "1:3"},
		"a vote from another group": {func(w *world) {
			w.disconnect(1).view("1:4", 2, 2, 3).i(3).Report.MySQL.Group.Name = uuid(7)
		}, 1, "1:3"},
		"a group started by hand beside ours":         {func(w *world) { w.view("1:4", 1, 1, 2).view("2:1", 3, 3) }, 1, "1:4"},
		"a group started by hand, others unreachable": {func(w *world) { w.disconnect(1, 2).view("2:1", 3, 3) }, 1, "1:3"},
		"a group started by hand that lacks writes":   {func(w *world) { w.offline(1, 2).view("2:1", 3, 3).holds(3, "g:1-90") }, 1, "1:3"},
		"a group started by hand that has all":        {func(w *world) { w.offline(1, 2).view("2:1", 3, 3) }, 3, "2:1"},
	} {
		t.Run(title, func(t *testing.T) {
			w := healthy(t)
			c.change(w)
			w.step()
			equal(t, "primary", w.status().CurrentPrimary, name(c.primary))
			equal(t, "view", w.group().ViewID, c.view)
			equal(t, "transition", w.pending().Kind, "")
		})
	}
}

func TestFailoverIsMirroredInOneWriteWithoutQueries(t *testing.T) {
	w := healthy(t).disconnect(1).suspect(1)
	w.step()
	w.wantPhase(api.PhaseFailingOver, api.ReasonNoAgreedView, "c1-1")
	equal(t, "quorum during the election", w.group().HasQuorum, true)

	d := w.after(2*time.Second).view("1:4", 2, 2, 3).holds(2, "g:1-120").step()
	st := w.status()
	equal(t, "queried", w.Fresh, false)
	equal(t, "primary", []any{st.CurrentPrimary, st.TargetPrimary, st.CurrentPrimaryGeneration, st.CurrentPrimaryServerUUID, st.PromotionGTIDExecuted},
		[]any{"c1-2", "c1-2", int64(4), uuid(2), set("g:1-120").String()})
	equal(t, "time", st.CurrentPrimaryTimestamp.Time.Equal(w.Now), true)
	equal(t, "took", d.Promoted.Took, 2*time.Second)
	equal(t, "label", w.i(2).Pod.Role, api.RolePrimary)
	equal(t, "members", w.group().Members, []api.GroupMember{
		{Instance: "c1-2", State: api.MemberOnline, Role: api.MemberPrimary, Reachable: true},
		{Instance: "c1-3", State: api.MemberOnline, Role: api.MemberSecondary, Reachable: true},
	})
	equal(t, "maxima", []int32{w.group().ObservedViewMax, w.group().ObservedOnlineMax}, []int32{3, 3})
	equal(t, "admitted", w.group().Admitted, names(1, 2, 3))
	equal(t, "annotation", w.Cluster.Annotations[api.AnnotationLastFailoverTarget], "c1-2")
	wantEvent(t, d, api.EventPromoted, "c1-2 is the primary (failover, generation 4)")
	w.settles()
}

func TestOnlyAnUnplannedChangeIsRecordedAsAFailover(t *testing.T) {
	for title, c := range map[string]struct {
		change func(*world)
		cause  api.TransitionCause
		record string
	}{
		"the primary is lost": {func(w *world) { w.disconnect(1).view("1:4", 2, 2, 3) }, api.CauseFailed, "c1-2"},
		"its Pod terminates on a lost node": {func(w *world) {
			w.disconnect(1).view("1:4", 2, 2, 3).i(1).Pod.Terminating = true
		}, api.CauseFailed, "c1-2"},
		"it stops":     {func(w *world) { w.offline(1).view("1:4", 2, 2, 3).i(1).Report.Stopping = true }, api.CauseStopping, ""},
		"it is fenced": {func(w *world) { w.offline(1).view("1:4", 2, 2, 3).status().FencedInstances = names(1) }, api.CauseFenced, ""},
		"set by hand":  {func(w *world) { w.view("1:3", 2, 1, 2, 3) }, api.CauseAsked, ""},
		"a switchover": {func(w *world) {
			w.status().TargetPrimary = name(2)
			w.status().PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionSwitchover, Cause: api.CausePreferred, To: name(2), Generation: 4}
			w.view("1:3", 2, 1, 2, 3)
		}, api.CausePreferred, ""},
		"a switchover that ends elsewhere": {func(w *world) {
			w.status().TargetPrimary = name(3)
			w.status().PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionSwitchover, Cause: api.CauseStopping, To: name(3), Generation: 4}
			w.offline(1).view("1:4", 2, 2, 3)
		}, api.CauseStopping, ""},
	} {
		t.Run(title, func(t *testing.T) {
			w := healthy(t)
			c.change(w)
			d := w.step()
			equal(t, "cause", d.Promoted.Cause, c.cause)
			equal(t, "last failover", w.status().LastFailoverTarget, c.record)
			equal(t, "target", w.status().TargetPrimary, "c1-2")
			equal(t, "transition", w.status().PrimaryTransition, nil)
		})
	}
}

func TestIdleGroupCausesNoWrites(t *testing.T) {
	w := healthy(t)
	w.wantPhase(api.PhaseReady, api.ReasonHealthy)
	equal(t, "name", w.group().GroupName, groupName)
	w.settles()
	w.after(time.Hour).settles()
}

func TestOperatorRestartChangesNothing(t *testing.T) {
	for title, start := range map[string]func(*testing.T) *world{"healthy": healthy, "waiting for instances": stranded} {
		t.Run(title, func(t *testing.T) {
			w := start(t)
			before := w.status().DeepCopy()
			w.forget(1, 2, 3).step()
			equal(t, "group", w.group(), before.GroupReplication)
			equal(t, "phase", w.status().PhaseReason, before.PhaseReason)
			equal(t, "transition", w.status().PrimaryTransition, before.PrimaryTransition)
			equal(t, "failing since", w.status().PrimaryFailingSince, before.PrimaryFailingSince)
		})
	}
}

func TestQuorumIsClearedOnlyOnEvidence(t *testing.T) {
	for title, c := range map[string]struct {
		change func(*world)
		quorum bool
	}{
		"the views differ for a moment":         {func(w *world) { w.sees(1, "1:4", 1, 1, 2).disconnect(3) }, true},
		"the first report is from a non-member": {func(w *world) { w.forget(1, 2).offline(3) }, true},
		"only the operator cannot reach them":   {func(w *world) { w.disconnect(1, 2, 3).i(1).Pod.Ready = true }, true},
		"a non-member reaches a majority":       {func(w *world) { w.disconnect(1, 2).offline(3).i(3).Report.Membership.MajorityAt = name(1) }, true},
		"a survivor has lost the majority":      {func(w *world) { w.disconnect(1, 2).suspect(1, 2).i(1).Pod.Ready = true }, false},
		"no instance answers and none is Ready": {func(w *world) { w.disconnect(1, 2, 3) }, false},
	} {
		t.Run(title, func(t *testing.T) {
			w := healthy(t)
			c.change(w)
			w.step()
			equal(t, "quorum", w.group().HasQuorum, c.quorum)
			equal(t, "transition", w.pending().Kind, "")
			w.settles()
		})
	}
}

func TestProtocolFollowsOnceAllRunOneVersion(t *testing.T) {
	upgrade := func(m *protocol.GroupMember) { m.Version = "9.7.0" }
	w := healthy(t)
	equal(t, "protocol", w.group().CommunicationProtocol, "8.0.27")
	w.row(1, upgrade).row(2, upgrade).step()
	equal(t, "with two versions", w.group().CommunicationProtocolTarget, "8.4.6")
	w.offline(3).view("1:4", 1, 1, 2).row(1, upgrade).row(2, upgrade).step()
	equal(t, "with one down", w.group().CommunicationProtocolTarget, "8.4.6")
	w.view("1:5", 1, 1, 2, 3).row(1, upgrade).row(2, upgrade).row(3, upgrade).step()
	equal(t, "with one version", w.group().CommunicationProtocolTarget, "9.7.0")
}
