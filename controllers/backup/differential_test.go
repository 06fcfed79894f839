package backup

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func differential(s *api.BackupSpec) { s.Type = api.BackupDifferential }

func TestADifferentialBackupPrefersTheDonorOfItsBase(t *testing.T) {
	completed := func(id, instance, base string, at int64) (b api.Backup) {
		b.Status = api.BackupStatus{
			Phase: api.BackupCompleted, Method: api.BackupMethodClone, BackupID: id, InstanceName: instance, BaseBackupID: base,
			Store: healthyCluster().BackupStore(), ConsistentAt: new(metav1.NewMicroTime(time.Unix(at, 0))),
		}
		if base != "" {
			b.Status.Type = api.BackupDifferential
		}
		return b
	}
	older, full := completed("older", "c1-3", "", 1), completed("full", "c1-2", "", 2)
	elsewhere := completed("elsewhere", "c1-3", "", 3)
	elsewhere.Status.ObjectStore = objectStore("other", "s3")
	for _, tc := range []struct {
		name    string
		backups []api.Backup
		change  func(*snapshot)
		want    string
	}{
		{"no base", nil, nil, "c1-3"},
		{"despite more lag", []api.Backup{full, older, elsewhere}, nil, "c1-2"},
		{"not that of a later differential backup", []api.Backup{full, completed("d", "c1-3", "full", 3)}, nil, "c1-2"},
		{"unless the base's Backup is gone", []api.Backup{older, completed("d", "c1-2", "full", 3)}, nil, "c1-2"},
		{"not a fenced one", []api.Backup{full}, func(s *snapshot) { s.cluster.Status.FencedInstances = []string{"c1-2"} }, "c1-3"},
		{"not against target primary", []api.Backup{full}, func(s *snapshot) { s.backup.Spec.Target = api.BackupTargetPrimary }, "c1-1"},
		{"not against prefer-standby", []api.Backup{completed("full", "c1-1", "", 2)}, nil, "c1-3"},
	} {
		s := snapshot{backup: &api.Backup{}, cluster: healthyCluster(), reports: healthyReports()}
		if s.baseDonor = baseDonorIn(tc.backups, s.backup, s.cluster); tc.change != nil {
			tc.change(&s)
		}
		if d := decide(s); d.donor != tc.want {
			t.Errorf("%s: got %+v, want %s", tc.name, d, tc.want)
		}
	}
}

func storesDifferential(w *world) {
	full := w.completed("full", nil)
	b := w.backup("daily", differential)
	w.await(b, api.ReasonBackupJobPending)
	w.Expect(w.Task(w.t, w.ns, b.Status.JobName).Backup.Differential).To(BeTrue())

	w.delete(full)
	w.Expect(w.deleteTask(full).Delete.Running).To(BeEquivalentTo(b.UID))
	w.finishDelete(full, protocol.DeleteResult{Kept: true, NeededBy: string(b.UID)})
	w.awaitEvent(corev1.EventTypeNormal, api.EventBackupDataKept)

	result := *stored.Backup
	result.BaseID = full.Status.BackupID
	w.FinishJob(w.t, w.ns, b.Status.JobName, protocol.JobResult{Backup: &result})
	w.await(b, api.ReasonBackupCompleted)
	w.Expect([]any{full.Status.Type, b.Status.Type, b.Status.BaseBackupID}).To(Equal([]any{api.BackupFull, api.BackupDifferential, result.BaseID}))
}

func updatesBaseChecksum(w *world) {
	other, full := w.completed("other", nil), w.completed("full", nil)
	b := w.backup("daily", differential)
	w.await(b, api.ReasonBackupJobPending)
	result := *stored.Backup
	result.BaseID, result.BaseSHA256 = full.Status.BackupID, "rewritten"
	w.FinishJob(w.t, w.ns, b.Status.JobName, protocol.JobResult{Backup: &result})
	w.await(b, api.ReasonBackupCompleted)
	w.Expect([]error{w.get(other.Name, other), w.get(full.Name, full)}).To(HaveEach(Succeed()))
	w.Expect([]string{other.Status.SHA256, full.Status.SHA256, b.Status.SHA256}).To(Equal([]string{result.SHA256, "rewritten", result.SHA256}))
}
