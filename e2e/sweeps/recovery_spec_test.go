package sweeps

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestSweepWrongRecoveryAndAccounts(t *testing.T) {
	extended(featureBackup).Parallel(t)
	recoverySweep().run(t)
}

func recoverySweep() sweep {
	type spec = api.ClusterSpec
	const field, foreignGTID = "bootstrap.recovery.", "3e11fa47-71ca-11e1-9e33-c80aa9429562:5"
	target := func(to api.RecoveryTarget) func(*spec) {
		return func(s *spec) { s.Bootstrap.Recovery.RecoveryTarget = &to }
	}
	o := &dataOrigin{}
	recovery := o.inTurn("recovery", api.ConditionRecovered, []wrongData[spec]{
		{field + "backup", "BackupNotFound", "recovery.backup", func(s *spec) {
			s.Bootstrap.Recovery.Source, s.Bootstrap.Recovery.Backup = "", &corev1.LocalObjectReference{Name: "absent"}
		}},
		{"externalClusters.volumeStore", "StoreMisconfigured", "externalClusters[0].volumeStore.claimName", func(s *spec) {
			s.ExternalClusters[0].Store = api.Store{VolumeStore: &api.VolumeStore{ClaimName: "absent"}}
		}},
		{field + "source externalClusters.name", "BackupNotFound", "source's name", func(s *spec) {
			s.Bootstrap.Recovery.Source, s.ExternalClusters[0].Name = "absent", "absent"
		}},
		{"externalClusters.objectStore", "BucketNotFound", "bucket", func(s *spec) { s.ExternalClusters[0].ObjectStore.Bucket = "absent" }},
		{field + "archiveID", "BackupNotFound", "archiveID", func(s *spec) { s.Bootstrap.Recovery.ArchiveID = "absent" }},
		{field + "recoveryTarget.targetGTID", "TargetBeyondArchive", "targetGTID", target(api.RecoveryTarget{TargetGTID: foreignGTID})},
		{field + "backupID", "BackupNotFound", "backupID", func(s *spec) { s.Bootstrap.Recovery.BackupID = "absent" }},
		{field + "recoveryTarget.targetBeforeGTID", "TargetBeyondArchive", "targetBeforeGTID", target(api.RecoveryTarget{TargetBeforeGTID: foreignGTID})},
		{field + "recoveryTarget.targetTime", "TargetBeforeBackup", "targetTime", target(api.RecoveryTarget{TargetTime: "2020-01-01T00:00:00Z"})},
		{field + "owner " + field + "secret", "", "recovery.owner", func(s *spec) {
			s.Bootstrap.Recovery.Owner, s.Bootstrap.Recovery.Secret.Name = "nobody", "nobody"
		}},
	})
	secret := mistake{
		name: "no such Secret", fields: []specField{"Cluster.bootstrap.recovery.secret"},
		atCreation: func(s *spec) { s.Bootstrap.Recovery.Secret.Name = "absent" },
		commit: func(t *testing.T, r *sweepRun) {
			r.conditionNames(t, r.demoObject(), api.ConditionCredentialsReady, api.ReasonSecretMissing, "recovery.secret")
		},
		// The first Pod mounts this Secret, whose password is wrong. It must not end up in the data.
		correct: func(t *testing.T, r *sweepRun) {
			r.amendDemo(t, func(s *spec) { s.Bootstrap.Recovery.Secret.Name = "nobody" })
			NewWithT(t).Eventually(func() ([]corev1.Pod, error) { return r.e.Pods(t.Context(), r.cluster) }, sweepWithin, "1s").ShouldNot(BeEmpty())
		},
	}
	return sweep{
		name: "recovery", flavor: api.FlavorMySQL, instances: 1,
		prepare: o.backedUp(api.BackupMethodClone, api.BootstrapConfiguration{
			Recovery: &api.RecoveryConfiguration{Source: "demo", Secret: &corev1.LocalObjectReference{Name: "app"}},
		}),
		mistakes: sparingTheInstance(secret, recovery, wrongDatabases(), wrongDatabaseUsers()),
	}
}
