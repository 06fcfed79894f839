package core

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

func recovering(pr protocol.Provision) *world {
	w := fresh()
	for range 2 {
		w.then(Decide(w.Snapshot))
	}
	i := w.i(1)
	i.Pod.Running, i.Asked = true, true
	i.Report = &protocol.Report{Instance: i.Name, PodUID: i.Pod.UID, Server: protocol.Server{State: protocol.ServerProvisioning}, Provision: &pr}
	return w
}

func (w *world) notRecovered(reason, message string) *world {
	meta.SetStatusCondition(&w.Cluster.Status.Conditions, metav1.Condition{
		Type: api.ConditionRecovered, Status: metav1.ConditionFalse, Reason: reason, Message: message,
	})
	return w
}

func TestLongRecoveryShowsItsProgressAndNoReplicaJoins(t *testing.T) {
	for want, pr := range map[string]protocol.Provision{
		"c1-1 is planning the recovery":            {Step: protocol.StepPlanning},
		"c1-1 is restoring the base backup (40 %)": {Step: protocol.StepRestoring, Recovery: &protocol.Progress{Percent: 47}},
		"c1-1 is replaying binary logs (0 %)":      {Step: protocol.StepReplaying},
		"c1-1 is replaying binary logs (90 %, at 2030-01-02T03:04:05Z)": {
			Step: protocol.StepReplaying, Recovery: &protocol.Progress{Percent: 99, CommitTime: now},
		},
	} {
		w := recovering(pr).notRecovered(api.ReasonProvisioning, "in progress")
		w.Now = now.Add(48 * time.Hour)
		d := Decide(w.Snapshot)
		Want(t, d, HasPhase(api.PhaseProvisioning, api.ReasonProvisioning, want))
		does(t, d)
		promotes(t, d, "c1-1")
		if got := d.Status.InstanceNames; len(got) != 1 {
			t.Errorf("instances %v before the first is promoted", got)
		}
	}
}

func TestRecoveryThatCannotProceedBlocksTheClusterWithItsCause(t *testing.T) {
	failed := protocol.Provision{Step: protocol.StepPlanning, Attempts: 1, Cause: protocol.CauseTargetInGap, LastError: "choose another target"}
	for cause, w := range map[protocol.Cause]*world{
		protocol.CauseTargetInGap:        recovering(failed),
		protocol.CauseStoreMisconfigured: recovering(protocol.Provision{Step: protocol.StepPlanning}).notRecovered("StoreMisconfigured", "create the Secret"),
		protocol.CauseBackupNotFound:     fresh().notRecovered("BackupNotFound", "create the Backup"),
	} {
		d := Decide(w.then(Decide(w.Snapshot)).Snapshot)
		Want(t, d, HasMessage("recovery cannot proceed: c"))
		if ready := condition(d, api.ConditionReady); d.Status.Phase != api.PhaseBlocked || ready.Reason != string(cause) {
			t.Errorf("%s (%s), want Blocked (%s)", d.Status.Phase, ready.Reason, cause)
		}
		if condition(d, api.ConditionFailoverBlocked).Status != metav1.ConditionFalse {
			t.Errorf("%s is reported as a blocked failover", cause)
		}
	}
	w := recovering(failed)
	d := Decide(w.Snapshot)
	Want(t, d, HasEvent(api.EventProvisioningFailed, "c1-1", string(failed.Cause), failed.LastError))
	w.then(d).i(1).Report.Provision = &protocol.Provision{Step: protocol.StepRestoring}
	Want(t, Decide(w.Snapshot), HasPhase(api.PhaseProvisioning, api.ReasonProvisioning, "c1-1 is restoring"))
}
