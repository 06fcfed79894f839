package quorum_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
)

// growing is a healthy group with two more instances that have their data.
func growing(t *testing.T) *world {
	t.Helper()
	w := healthy(t).add(4).add(5)
	w.Cluster.Spec.Instances, w.status().InstanceNames, w.status().LatestGeneratedNode = 5, names(1, 2, 3, 4, 5), 5
	return w
}

func TestAdmission(t *testing.T) {
	for title, c := range map[string]struct {
		change func(*world)
		want   []string
	}{
		"one at a time":            {func(w *world) { w.step() }, names(1, 2, 3, 4)},
		"the next after a join":    {func(w *world) { w.view("1:4", 1, 1, 2, 3, 4) }, names(1, 2, 3, 4, 5)},
		"the next after a failure": {func(w *world) { w.step(); w.i(4).Report.Membership.JoinProblem = protocol.JoinPurged }, names(1, 2, 3, 4, 5)},
		"not during a recovery": {func(w *world) {
			w.view("1:4", 1, 1, 2, 3, 4).row(4, func(m *protocol.GroupMember) { m.State = api.MemberRecovering })
		}, names(1, 2, 3, 4)},
		"not without data":   {func(w *world) { w.provisioning(4, protocol.StepRestarting) }, names(1, 2, 3, 5)},
		"not while fenced":   {func(w *world) { w.status().FencedInstances = names(4) }, names(1, 2, 3, 5)},
		"not without a view": {func(w *world) { w.disconnect(1) }, names(1, 2, 3)},
	} {
		t.Run(title, func(t *testing.T) {
			w := growing(t)
			c.change(w)
			w.step()
			equal(t, "admitted", w.group().Admitted, c.want)
		})
	}
}

func TestRemovalFromTheAdmittedList(t *testing.T) {
	leaves := func(w *world) { w.status().LeavingInstance, w.i(3).Report.Role.Name = name(3), protocol.RoleLeaving }
	removed := func(w *world) { w.Cluster.Spec.Instances, w.status().InstanceNames = 2, names(1, 2) }
	discards := func(w *world) {
		w.status().Reinit = []api.ReinitStatus{{Instance: name(3), PodUID: "pod-c1-3", Claims: []api.DiscardedClaim{{Name: name(3), UID: "pvc-c1-3"}}}}
	}
	for title, c := range map[string]struct {
		change func(*world)
		listed bool
	}{
		"it is outside the group":      {func(*world) {}, true},
		"it has no Pod":                {func(w *world) { w.removePod(3) }, true},
		"its volume is not locked yet": {func(w *world) { w.provisioning(3, protocol.StepLocking) }, true},
		"it has left":                  {leaves, false},
		"it has left with a commit that the primary has not applied": {func(w *world) { leaves(w.holds(3, "g:1-101")) }, true},
		"it has left, and no view is agreed":                         {func(w *world) { leaves(w.disconnect(2)) }, true},
		"it must leave, and has not seen that":                       {func(w *world) { w.status().LeavingInstance = name(3) }, true},
		"it was removed, and may still run":                          {func(w *world) { removed(w.disconnect(3)) }, true},
		"it was removed, and its Pod is gone":                        {func(w *world) { removed(w.removePod(3)) }, false},
		"its re-clone has begun, and it still runs":                  {discards, true},
		"it is re-cloned":                                            {func(w *world) { discards(w.removePod(3)) }, false},
		"its volume is gone":                                         {func(w *world) { w.removeVolume(3) }, false},
		"its volume is empty":                                        {func(w *world) { w.provisioning(3, protocol.StepWaiting) }, false},
		"its volume is empty, and the view still has it":             {func(w *world) { w.view("1:3", 1, 1, 2, 3).provisioning(3, protocol.StepWaiting) }, true},
	} {
		t.Run(title, func(t *testing.T) {
			w := healthy(t).offline(3).view("1:4", 1, 1, 2)
			c.change(w)
			w.step()
			equal(t, "listed", w.group().Admits("c1-3"), c.listed)
		})
	}
}

func TestOutageBringsBackARemovedInstanceThatIsStillAdmitted(t *testing.T) {
	w := healthy(t).offline(1, 2).removePod(3)
	w.Cluster.Spec.Instances, w.status().InstanceNames = 2, names(1, 2)
	equal(t, "Pod created", acts(w.step(), plan.CreatePod, 3), true)
	w.add(3).holds(3, "g:1-101").answer(1, 2, 3).step()
	equal(t, "target", w.pending().To, "c1-3")
}

func TestOutageCancelsARecloneThatHasDeletedNothing(t *testing.T) {
	w := healthy(t).offline(1, 2).removePod(3)
	w.status().Reinit = []api.ReinitStatus{{Instance: name(3), PodUID: "pod-c1-3", Claims: []api.DiscardedClaim{{Name: name(3), UID: "pvc-c1-3"}}}}
	d := w.step()
	equal(t, "volume deleted", acts(d, plan.DeleteVolume, 3), false)
	equal(t, "Pod created", acts(d, plan.CreatePod, 3), true)
	equal(t, "admitted", w.group().Admitted, names(1, 2, 3))
}

func TestErrantTransactionsMarkAnInstanceUntilThePrimaryHasThem(t *testing.T) {
	w := healthy(t).offline(3).view("1:4", 1, 1, 2).holds(3, "g:1-100,3:1-2")
	w.i(3).Report.Role.Errant = set("3:1-2")
	wantEvent(t, w.step(), api.EventDiverged, "c1-3")
	w.offline(3).settles()
	w.disconnect(3).step()
	equal(t, "diverged", w.status().DivergedInstances, names(3))
	w.offline(3).holds(3, "g:1-100,3:1-2").holds(1, "g:1-100,3:1-2").step()
	equal(t, "diverged", w.status().DivergedInstances, nil)
}
