package archive

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

func recovers(c *api.Cluster, r api.RecoveryConfiguration) {
	c.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &r}
	c.Spec.ExternalClusters = []api.ExternalCluster{{Name: "old", Store: bucket("source")}}
}

func TestRecoveryRequestFollowsTheSpec(t *testing.T) {
	type config = api.RecoveryConfiguration
	named := &corev1.LocalObjectReference{Name: "nightly"}
	for _, tc := range []struct {
		name   string
		config config
		phase  api.BackupPhase // of the named Backup; empty if it does not exist
		want   string          // bucket, cluster, archive, base and target; or the reason of the refusal
	}{
		{"a source", config{Source: "old"}, "", "source/old///latest"},
		{"a base of a source", config{Source: "old", BackupID: "b", ArchiveID: "a"}, "", "source/old/a/b/immediate"},
		{"a base and the latest point", config{Source: "old", BackupID: "b", RecoveryTarget: &api.RecoveryTarget{}}, "", "source/old//b/latest"},
		{"a Backup", config{Backup: named}, api.BackupCompleted, "backups/c1/uid/nightly/immediate"},
		{
			"a Backup and a time", config{Backup: named, RecoveryTarget: &api.RecoveryTarget{TargetTime: "2026-03-01T14:30:00Z"}},
			api.BackupCompleted, "backups/c1/uid/nightly/time",
		},
		{"a time without a zone", config{Source: "old", RecoveryTarget: &api.RecoveryTarget{TargetTime: "2026-03-01 14:30"}}, "", "InvalidRecoveryTarget"},
		{"a running Backup", config{Backup: named}, api.BackupRunning, "Provisioning"},
		{"a failed Backup", config{Backup: named}, api.BackupFailed, "BackupNotFound"},
		{"an unknown Backup", config{Backup: named}, "", "BackupNotFound"},
		{"an unknown source", config{Source: "other"}, "", "StoreMisconfigured"},
		{"neither", config{}, "", "StoreMisconfigured"},
		{"both", config{Source: "old", Backup: named}, api.BackupCompleted, "StoreMisconfigured"},
	} {
		var b *api.Backup
		if tc.phase != "" {
			b = healthy().add("nightly", tc.phase, noon)
		}
		c := archivingCluster()
		c.Name = "copy"
		recovers(c, tc.config)
		var got string
		if q, err := recoveryRequest(c, b); err == nil {
			got = strings.Join([]string{q.source.ObjectStore.Bucket, q.Cluster, q.ArchiveID, q.BackupID, string(q.Target.Kind)}, "/")
		} else {
			p, _ := classify(err)
			got = p.reason
		}
		if got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestTheConditionRecoveredNamesWhatBlocksARecovery(t *testing.T) {
	gone := &problem{"BackupNotFound", "gone"}
	for _, tc := range []struct {
		name    string
		report  protocol.Report
		problem *problem
		want    string
	}{
		{"starting", protocol.Report{}, nil, "False/Provisioning"},
		{"the source is missing", protocol.Report{}, gone, "False/BackupNotFound"},
		{"the source goes during the replay", protocol.Report{Provision: &protocol.Provision{Step: protocol.StepReplaying}}, gone, "False/Provisioning"},
		{"the plan fails", protocol.Report{Provision: &protocol.Provision{Cause: protocol.CauseTargetInGap}}, nil, "False/TargetInGap"},
		{"complete", protocol.Report{Recovered: &protocol.Recovered{BackupID: "base"}}, gone, "True/RecoveryCompleted"},
	} {
		f := healthy()
		f.cluster.Status = api.ClusterStatus{InstanceNames: []string{"c1-1"}}
		recovers(f.cluster, api.RecoveryConfiguration{Source: "old"})
		f.reports["c1-1"], f.sourceProblem = &tc.report, tc.problem
		if got := shown(f.step(0), api.ConditionRecovered); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestTheWarningOfARecoveryOutlastsTheRecoveredInstance(t *testing.T) {
	const warning = "Recovery disabled scheduled events."
	g, f := NewWithT(t), healthy()
	recovers(f.cluster, api.RecoveryConfiguration{Source: "old"})
	f.reports["c1-1"] = &protocol.Report{Recovered: &protocol.Recovered{BackupID: "base", Warning: warning}}
	recordRecovery(f, &f.cluster.Status)
	delete(f.reports, "c1-1")
	s := f.step(0)
	g.Expect(s.Recovery).To(HaveField("Warning", warning))
	g.Expect(recovered(f, s).Message).To(HaveSuffix(warning))
}

// As after the loss of both the status and the recovered instance.
func TestAnEstablishedClusterWithoutARecoveryOutcomeIsNotBlockedAndArchives(t *testing.T) {
	g, f := NewWithT(t), healthy()
	recovers(f.cluster, api.RecoveryConfiguration{Source: "old"})
	s := f.step(0)
	g.Expect(shown(s, api.ConditionRecovered)).To(BeEmpty())
	g.Expect(parentKnown(f, s)).To(BeTrue())
}

func TestADumpIsNotRecordedAsARecovery(t *testing.T) {
	f := facts{
		cluster: &api.Cluster{Status: api.ClusterStatus{InstanceNames: []string{"c1-1"}}},
		reports: map[string]*protocol.Report{"c1-1": {Recovered: &protocol.Recovered{Warning: "left out"}}},
	}
	var next api.ClusterStatus
	if recordRecovery(&f, &next); next.Recovery != nil {
		t.Errorf("status.recovery is %+v", next.Recovery)
	}
}
