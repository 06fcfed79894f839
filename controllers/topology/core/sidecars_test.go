package core

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

func TestFailingSidecarSwitchesOverOnlyToAPodWithStableSidecars(t *testing.T) {
	for name, tc := range map[string]struct {
		bySidecar bool
		unstable  []int
		to        string
	}{
		"it fails only on the primary":  {true, nil, "c1-2"},
		"it has failed on one replica":  {true, []int{2}, "c1-3"},
		"it has failed everywhere":      {true, []int{2, 3}, ""},
		"the primary has another fault": {false, []int{2, 3}, "c1-2"},
	} {
		t.Run(name, func(t *testing.T) {
			w := unrouted(api.PrimaryLeaseTTL)
			if tc.bySidecar {
				w.i(1).Pod.Trouble, w.i(1).Pod.TroubleReason = "its sidecar agent keeps exiting", api.ReasonSidecarNotReady
			}
			for _, n := range tc.unstable {
				w.i(n).Pod.SidecarUnstable = true
			}
			d := Decide(w.Snapshot)
			if tr := d.Status.PrimaryTransition; tr != nil || tc.to != "" {
				if tr == nil || tr.To != tc.to || tr.Kind != api.TransitionSwitchover {
					t.Errorf("transition %+v, want a switchover to %q", tr, tc.to)
				}
				return
			}
			Want(t, d, HasEvent(api.ReasonSidecarNotReady, "c1-1: its sidecar agent keeps exiting"))
			if ready := meta.FindStatusCondition(d.Status.Conditions, api.ConditionReady); ready.Reason != api.ReasonSidecarNotReady {
				t.Errorf("Ready: %+v", ready)
			}
		})
	}
}

func TestNewClusterReportsTheFailedInstanceInsteadOfMissingAcks(t *testing.T) {
	for established, want := range map[bool]string{false: api.ReasonSidecarNotReady, true: api.ReasonSemiSyncStalled} {
		w := sound().acknowledged(1, api.DurabilityPreferred)
		if !established {
			w.Cluster.Status.EstablishedAt = nil
		}
		w.i(1).Report.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1}
		w.i(1).Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 6000, Unacknowledged: true}
		w.i(2).Pod.Ready, w.i(2).Pod.Trouble, w.i(2).Pod.TroubleReason = false, "its sidecar cannot pull the image", api.ReasonSidecarNotReady
		if ready := meta.FindStatusCondition(Decide(w.Snapshot).Status.Conditions, api.ConditionReady); ready.Reason != want {
			t.Errorf("established %t: Ready is %+v, want the reason %s", established, ready, want)
		}
	}
}

func TestNoFailbackToAPodWithAnUnstableSidecar(t *testing.T) {
	for _, unstable := range []bool{false, true} {
		w := sound()
		w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{PreferredPrimary: []string{"c1-2"}}
		w.i(2).Pod.SidecarUnstable = unstable
		if d := Decide(w.Snapshot); (d.Status.PrimaryTransition == nil) != unstable {
			t.Errorf("unstable %t: transition %+v, %s", unstable, d.Status.PrimaryTransition, d.Status.PhaseReason)
		}
	}
}
