package primary_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func recovering(pr protocol.Provision) *World {
	w := NewCluster()
	for range 2 {
		w.Apply(w.Decide())
	}
	i := w.Inst(1)
	i.Pod.Running, i.Asked = true, true
	i.Report = &protocol.Report{Instance: i.Name, PodUID: i.Pod.UID, Server: protocol.Server{State: protocol.ServerProvisioning}, Provision: &pr}
	return w
}

func TestLongRecoveryShowsItsProgressAndNoReplicaJoins(t *testing.T) {
	for want, pr := range map[string]protocol.Provision{
		"c1-1 is planning the recovery":            {Step: protocol.StepPlanning},
		"c1-1 is restoring the base backup (40 %)": {Step: protocol.StepRestoring, Recovery: &protocol.Progress{Percent: 47}},
		"c1-1 is replaying binary logs (0 %)":      {Step: protocol.StepReplaying},
		"c1-1 is replaying binary logs (90 %, at 2030-01-02T03:04:05Z)": {
			Step: protocol.StepReplaying, Recovery: &protocol.Progress{Percent: 99, CommitTime: Now},
		},
		"c1-1 is restoring the base backup (10 %, about 120 min left)": {
			Step: protocol.StepRestoring, Recovery: &protocol.Progress{Percent: 10, SecondsLeft: 7200},
		},
	} {
		w := recovering(pr).NotRecovered(api.ReasonProvisioning, "in progress")
		w.Now = Now.Add(48 * time.Hour)
		d := w.Decide()
		Want(t, d, HasPhase(api.PhaseProvisioning, api.ReasonProvisioning, want))
		WantActions(t, d)
		WantTarget(t, d, "c1-1")
		if got := d.Status.InstanceNames; len(got) != 1 {
			t.Errorf("instances %v before the first is promoted", got)
		}
	}
}

func TestRecoveryThatCannotProceedBlocksTheClusterWithItsCause(t *testing.T) {
	failed := protocol.Provision{Step: protocol.StepPlanning, Attempts: 1, Cause: protocol.CauseTargetInGap, LastError: "choose another target"}
	for cause, w := range map[protocol.Cause]*World{
		protocol.CauseTargetInGap:        recovering(failed),
		protocol.CauseStoreMisconfigured: recovering(protocol.Provision{Step: protocol.StepPlanning}).NotRecovered("StoreMisconfigured", "create the Secret"),
		protocol.CauseBackupNotFound:     NewCluster().NotRecovered("BackupNotFound", "create the Backup"),
	} {
		d := w.Apply(w.Decide()).Decide()
		Want(t, d, HasMessage("recovery cannot proceed: c"))
		if ready := Condition(d, api.ConditionReady); d.Status.Phase != api.PhaseBlocked || ready.Reason != string(cause) {
			t.Errorf("%s (%s), want Blocked (%s)", d.Status.Phase, ready.Reason, cause)
		}
		if Condition(d, api.ConditionFailoverBlocked).Status != metav1.ConditionFalse {
			t.Errorf("%s is reported as a blocked failover", cause)
		}
	}
	w := recovering(failed)
	d := w.Decide()
	Want(t, d, HasEvent(api.EventProvisioningFailed, "c1-1", string(failed.Cause), failed.LastError))
	w.Apply(d).Inst(1).Report.Provision = &protocol.Provision{Step: protocol.StepRestoring}
	Want(t, w.Decide(), HasPhase(api.PhaseProvisioning, api.ReasonProvisioning, "c1-1 is restoring"))
}
