package sweeps

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestSweepWrongBackupsAndRestores(t *testing.T) {
	extended(featureBackup).Parallel(t)
	framework.InstallCSI(t)
	backupKindsSweep().run(t)
}

func backupKindsSweep() sweep {
	return sweep{
		name: "backup-kinds", flavor: api.FlavorMariaDB, instances: 1,
		prepare: func(_ *testing.T, r *sweepRun, s *api.ClusterSpec) {
			s.Storage.StorageClass, s.Backup.JobTemplate = new(framework.CSIStorageClass), r.rightBackupSettings().JobTemplate
		},
		mistakes: sparingTheInstance(wrongBackups(), wrongSchedule(), wrongRestores(), wrongSnapshotClass()),
	}
}

func (r *sweepRun) demoBackup(name string) *api.Backup {
	b := &api.Backup{ObjectMeta: r.dataObjectMeta(name)}
	b.Spec.Cluster.Name = r.cluster.Name
	return b
}

func dumpAbsentDatabase(o *api.BackupOptions) {
	o.Method, o.Logical = api.BackupMethodLogical, &api.LogicalBackup{Databases: []api.DatabaseName{"absent"}}
}

// wrongBackups are immutable, so each status must ask for a new one. The next case takes that.
func wrongBackups() mistake {
	type spec = api.BackupSpec
	values := []wrongData[spec]{
		{"cluster", api.ReasonBackupClusterNotFound, "spec.cluster", func(s *spec) { s.Cluster.Name = "absent" }},
		{"objectStore", "StoreMisconfigured", "spec.objectStore.credentials", func(s *spec) {
			keys := api.ObjectStoreCredentials{AccessKeyID: absentSecretKey(), SecretAccessKey: absentSecretKey()}
			s.ObjectStore = &api.ObjectStore{Endpoint: "https://store.invalid", Bucket: "absent", Credentials: keys}
		}},
		{"logical.databases", "NotDumpable", "logical.databases", func(s *spec) { dumpAbsentDatabase(&s.BackupOptions) }},
		{"jobTemplate", api.ReasonBackupJobPending, "nodeSelector", func(s *spec) {
			s.JobTemplate, s.ReclaimPolicy = &api.JobTemplate{NodeSelector: absentJobNode()}, api.ReclaimDelete
		}},
	}
	return mistake{
		name: "Backup", fields: fieldsOfWrongData("Backup", values),
		commit: func(t *testing.T, r *sweepRun) {
			for n, v := range values {
				b := r.demoBackup(fmt.Sprint("wrong-", n))
				v.set(&b.Spec)
				must(t, r.e.Client.Create(t.Context(), b))
				r.conditionNames(t, b, api.ConditionCompleted, v.reason, v.mention, "new Backup")
			}
		},
		correct: func(t *testing.T, r *sweepRun) {
			for n := range values {
				r.deleteDataObject(t, r.demoBackup(fmt.Sprint("wrong-", n)))
			}
		},
	}
}

func wrongSchedule() mistake {
	yearly := func(r *sweepRun, name string) *api.ScheduledBackup {
		s := &api.ScheduledBackup{ObjectMeta: r.dataObjectMeta(name), Spec: api.ScheduledBackupSpec{Schedule: "0 0 3 1 7 *", Immediate: true}}
		s.Spec.Cluster.Name = r.cluster.Name
		return s
	}
	return mistake{
		name: "ScheduledBackup", fields: fieldsBelow("ScheduledBackup", "cluster jobTemplate logical.databases"), runbook: "CnmsqlBackupTooOld",
		commit: func(t *testing.T, r *sweepRun) {
			s := yearly(r, "dump")
			s.Spec.Cluster.Name = "absent"
			dumpAbsentDatabase(&s.Spec.BackupOptions)
			must(t, r.e.Client.Create(t.Context(), s))
			r.conditionNames(t, s, api.ConditionScheduled, api.ReasonBackupClusterNotFound, "spec.cluster")
			r.amendObject(t, s, func() { s.Spec.Cluster.Name = r.cluster.Name })
			r.conditionNames(t, s, api.ConditionScheduled, "", "logical.databases")
			r.deleteDataObject(t, s)

			s = yearly(r, "copy")
			s.Spec.JobTemplate = &api.JobTemplate{NodeSelector: absentJobNode()}
			must(t, r.e.Client.Create(t.Context(), s))
			r.conditionNames(t, s, api.ConditionScheduled, "", "nodeSelector")
		},
		correct: func(t *testing.T, r *sweepRun) {
			s := yearly(r, "copy")
			r.amendObject(t, s, func() { s.Spec.JobTemplate = nil })
			r.conditionsRecover(t, r.demoObject(), api.ConditionRecoverable)
		},
	}
}

func wrongRestores() mistake {
	type spec = api.RestoreSpec
	values := []wrongData[spec]{
		{"cluster", api.ReasonBackupClusterNotFound, "spec.cluster", func(s *spec) { s.Cluster.Name = "absent" }},
		{"backup", "BackupNotFound", "spec.backup", func(s *spec) { s.Backup = &corev1.LocalObjectReference{Name: "absent"} }},
		{"source", "StoreMisconfigured", "spec.source", func(s *spec) { s.Source = "absent" }},
		{"jobTemplate", api.ReasonBackupJobPending, "nodeSelector", func(s *spec) { s.JobTemplate = &api.JobTemplate{NodeSelector: absentJobNode()} }},
		{"backupID", "BackupNotFound", "backupID", func(s *spec) { s.BackupID = "absent" }},
		{"archiveID", "BackupNotFound", "archiveID", func(s *spec) { s.ArchiveID = "absent" }},
		{"recoveryTarget", "TargetBeforeBackup", "target", func(s *spec) { s.RecoveryTarget = &api.RecoveryTarget{TargetTime: "2020-01-01T00:00:00Z"} }},
		{"databases tables.database tables.name", "TableNotFound", "absent", func(s *spec) {
			s.Into, s.Databases, s.Tables = "", []api.DatabaseName{"absent"}, []api.TableName{{Database: "app", Name: "absent"}, {Database: "gone", Name: "ledger"}}
		}},
		{"into replace", "TableExists", "replace", func(s *spec) { s.Into = "app" }},
	}
	restore := func(r *sweepRun, n int) *api.Restore {
		o := &api.Restore{ObjectMeta: r.dataObjectMeta(fmt.Sprint("restore-", n))}
		o.Spec.Cluster.Name, o.Spec.Into, o.Spec.Tables = r.cluster.Name, "restored", []api.TableName{{Database: "app", Name: "ledger"}}
		return o
	}
	return mistake{
		name: "Restore", fields: fieldsOfWrongData("Restore", values),
		commit: func(t *testing.T, r *sweepRun) {
			for n, v := range values {
				o := restore(r, n)
				v.set(&o.Spec)
				must(t, r.e.Client.Create(t.Context(), o))
				r.conditionNames(t, o, api.ConditionCompleted, v.reason, v.mention, "new Restore")
			}
			// This one waits for the Cluster's template, and so needs no successor.
			r.amendDemo(t, func(s *api.ClusterSpec) { s.Backup.JobTemplate.NodeSelector = absentJobNode() })
			o := restore(r, len(values))
			must(t, r.e.Client.Create(t.Context(), o))
			r.conditionNames(t, o, api.ConditionCompleted, api.ReasonBackupJobPending, "nodeSelector")
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.amendDemo(t, func(s *api.ClusterSpec) { s.Backup.JobTemplate.NodeSelector = nil })
			for n := range values {
				r.deleteDataObject(t, restore(r, n))
			}
			r.conditionsRecover(t, restore(r, len(values)), api.ConditionCompleted, api.ConditionCleanedUp)
			NewWithT(t).Expect(r.query(t, "demo", "SELECT COUNT(*) > 0 FROM restored.ledger")).To(ConsistOf("1"))
		},
	}
}

func wrongSnapshotClass() mistake {
	snapshot := func(t *testing.T, r *sweepRun, class string) *api.Backup {
		r.amendDemo(t, func(s *api.ClusterSpec) { s.Backup.VolumeSnapshot = &api.VolumeSnapshotConfiguration{ClassName: class} })
		b := r.demoBackup(class)
		b.Spec.Method = api.BackupMethodVolumeSnapshot
		must(t, r.e.Client.Create(t.Context(), b))
		return b
	}
	return mistake{
		name: "no such snapshot class", fields: []specField{"Cluster.backup.volumeSnapshot.className", "Backup.method"}, runbook: "CnmsqlBackupFailed",
		commit: func(t *testing.T, r *sweepRun) {
			r.conditionNames(t, snapshot(t, r, "absent"), api.ConditionCompleted, "", "volumeSnapshot.className", "new Backup")
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.conditionsRecover(t, snapshot(t, r, framework.CSISnapshotClass), api.ConditionCompleted)
		},
	}
}
