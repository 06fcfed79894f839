package view

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func setCondition(in *Input, kind string, is metav1.ConditionStatus, reason string) {
	meta.SetStatusCondition(&in.Cluster.Status.Conditions, metav1.Condition{Type: kind, Status: is, Reason: reason})
}

func TestAlarmsAreRaisedForProblemsOnly(t *testing.T) {
	for name, tc := range map[string]struct {
		change     func(*Input)
		has, lacks []string
	}{
		"two acknowledgements are needed and one replica is left": {func(in *Input) {
			st := &in.Cluster.Status
			in.Cluster.Spec.MinSyncReplicas, st.Phase = 2, api.PhaseDegraded
			st.SemiSync.Ackers, st.SemiSync.Raise = []string{"c1-2"}, &api.SemiSyncRaise{To: 2}
		}, []string{"COMMITS BLOCKED: each needs 2 acknowledgements, and only c1-2 can acknowledge"}, []string{"waits for 1", "the primary accepts writes"}},
		"acknowledgements do not arrive": {func(in *Input) {
			setCondition(in, api.ConditionSemiSyncReady, metav1.ConditionFalse, api.ReasonSemiSyncStalled)
		}, []string{"COMMITS BLOCKED", "✗ SemiSyncReady"}, nil},
		"an external replica acknowledges": {func(in *Input) {
			in.Cluster.Status.SemiSync.Ackers = nil
			setCondition(in, api.ConditionSemiSyncReady, metav1.ConditionFalse, api.ReasonOutsidersAcknowledge)
		}, []string{"waits for 1 of: external replicas"}, []string{"COMMITS BLOCKED"}},
		"the primary does not answer": {func(in *Input) {
			in.Cluster.Status.SemiSync.Ackers = nil
			setCondition(in, api.ConditionSemiSyncReady, metav1.ConditionUnknown, api.ReasonPrimaryUnreachable)
		}, []string{"unknown: the primary is unreachable"}, []string{"COMMITS BLOCKED"}},
		"hibernated": {func(in *Input) {
			in.Pods, in.Cluster.Status.Phase, in.Cluster.Status.SemiSync.Ackers = nil, api.PhaseHibernated, nil
			setCondition(in, api.ConditionHibernated, metav1.ConditionTrue, api.ReasonHibernated)
			setCondition(in, api.ConditionReady, metav1.ConditionFalse, api.ReasonHibernated)
			setCondition(in, api.ConditionContinuousArchiving, metav1.ConditionUnknown, api.ReasonHibernated)
		}, []string{"idle while the Cluster is hibernated", "· Ready"}, []string{"COMMITS BLOCKED", "✗", "  missing"}},
		"scaling up": {func(in *Input) {
			in.Cluster.Status.Phase = api.PhaseProvisioning
			setCondition(in, api.ConditionReady, metav1.ConditionFalse, api.ReasonProvisioning)
			setCondition(in, api.ConditionProgressing, metav1.ConditionTrue, api.ReasonProvisioning)
		}, []string{"the primary accepts writes", "· Progressing"}, []string{"✗"}},
		"a new primary is about to accept writes": {func(in *Input) {
			in.Cluster.Status.Phase, in.Cluster.Status.PrimaryFailingSince = api.PhaseSwitchover, new(microAgo(time.Second))
			setCondition(in, api.ConditionReady, metav1.ConditionFalse, api.ReasonNoPrimary)
		}, []string{"is not writable yet"}, []string{"FAILED"}},
	} {
		t.Run(name, func(t *testing.T) {
			in := healthy()
			tc.change(&in)
			text := New(in).Text(Screen{Now: now})
			for _, want := range tc.has {
				if !strings.Contains(text, want) {
					t.Errorf("no %q in\n%s", want, text)
				}
			}
			for _, unwanted := range tc.lacks {
				if strings.Contains(text, unwanted) {
					t.Errorf("%q in\n%s", unwanted, text)
				}
			}
		})
	}
}

func TestBehindIsMarkedWhenItIsNotCurrent(t *testing.T) {
	noLag := func(in *Input) { delete(in.Cluster.Status.ReplicationLagByInstance, "c1-2") }
	noHeartbeat := func(in *Input) {
		in.Cluster.Spec.Replication.Heartbeat = &api.HeartbeatConfiguration{Enabled: new(false)}
		in.Cluster.Status.ReplicationLagByInstance = nil
	}
	for name, tc := range map[string]struct {
		change func(*Input)
		stale  bool
	}{
		"both report":                 {func(*Input) {}, false},
		"the primary has failed":      {func(in *Input) { in.Cluster.Status.PrimaryFailingSince = new(microAgo(time.Second)) }, true},
		"the replica has no Pod":      {func(in *Input) { in.Pods = in.Pods[:1] }, true},
		"the replica does not report": {func(in *Input) { noLag(in); delete(in.Pods[1].Labels, api.LabelRoutable) }, true},
		"its lag is not measured yet": {noLag, false},
		"no heartbeat, Ready":         {noHeartbeat, false},
		"no heartbeat, not Ready":     {func(in *Input) { noHeartbeat(in); in.Pods[1].Status.Conditions = nil }, true},
	} {
		in := healthy()
		tc.change(&in)
		s := New(in)
		if text := s.Text(Screen{Now: now}); s.Instances[1].Stale != tc.stale || strings.Contains(text, "0 (stale)") != tc.stale {
			t.Errorf("%s: stale is %t in\n%s", name, s.Instances[1].Stale, text)
		}
	}
}

func TestTheElectionIsShownByReasonWhateverTheWording(t *testing.T) {
	for name, tc := range map[string]struct {
		reason  string
		waiting *metav1.MicroTime
		shown   bool
	}{
		"no candidate is safe":          {api.ReasonNoSafeCandidate, nil, true},
		"an acker is missing":           {api.ReasonWitnessesMissing, nil, true},
		"an acker is awaited":           {api.ReasonWitnessesAwaited, nil, true},
		"the failed primary is awaited": {api.ReasonPrimaryFailed, new(microAgo(time.Second)), true},
		"it is of an earlier failure":   {api.ReasonPrimaryFailed, new(microAgo(time.Hour)), false},
		"the lease is held":             {api.ReasonLeaseHeld, nil, false},
	} {
		in := healthy()
		st := &in.Cluster.Status
		st.PhaseReason, st.PrimaryFailingSince = "one wording", new(microAgo(time.Minute))
		st.LastElection = &api.Election{Verdict: "another wording", WaitingSince: tc.waiting}
		setCondition(&in, api.ConditionReady, metav1.ConditionFalse, tc.reason)
		text := New(in).Text(Screen{Now: now})
		if strings.Contains(text, "another wording") != tc.shown || !strings.Contains(text, "one wording") {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}
