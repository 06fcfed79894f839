package archive

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/bootstrap"
	"cnmsql.co/operator/internal/protocol"
)

func recovers(c *api.Cluster, r api.RecoveryConfiguration) {
	c.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &r}
	c.Spec.ExternalClusters = []api.ExternalCluster{{Name: "old", Store: bucket("source")}}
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
	f.bootstrap().RecordRecovery(&f.cluster.Status)
	delete(f.reports, "c1-1")
	s := f.step(0)
	g.Expect(s.Recovery).To(HaveField("Warning", warning))
	g.Expect(f.bootstrap().Recovered(s).Message).To(HaveSuffix(warning))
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
	if f.bootstrap().RecordRecovery(&next); next.Recovery != nil {
		t.Errorf("status.recovery is %+v", next.Recovery)
	}
}

func TestAnUnfinishedBackupIsAwaitedWithoutAnError(t *testing.T) {
	if p, err := classify(&bootstrap.UnfinishedError{Backup: "nightly"}); !p.waits() || err != nil {
		t.Errorf("got %v and %v", p, err)
	}
}

func TestALongWarningOfARecoveryFitsIntoItsCondition(t *testing.T) {
	f := healthy()
	f.cluster.Status.Recovery = &api.RecoveryStatus{Warning: strings.Repeat("x", 2*maxMessage)}
	c := meta.FindStatusCondition(f.step(0).Conditions, api.ConditionRecovered)
	NewWithT(t).Expect(c.Message).To(HaveLen(maxMessage + len("…")))
}

func TestARecoveryWithEmptiedTablesKeepsItsOwnReason(t *testing.T) {
	p := bootstrap.Progress{Cluster: &api.Cluster{}, Reports: map[string]*protocol.Report{"c1-1": {Recovered: &protocol.Recovered{Incomplete: true}}}}
	for range 2 {
		c := *p.Recovered(&api.ClusterStatus{Recovery: &api.RecoveryStatus{}})
		NewWithT(t).Expect(c.Reason).To(Equal(api.ReasonRecoveryIncomplete))
		c.Type = api.ConditionRecovered
		p.Cluster.Status.Conditions, p.Reports = []metav1.Condition{c}, nil
	}
}
