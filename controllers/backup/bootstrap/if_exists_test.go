package bootstrap

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestTheStatusKeepsTheWayThatRecoverIfExistsTook(t *testing.T) {
	for want, outcome := range map[string]*protocol.Recovered{
		api.ReasonNoArchive:         {Automatic: true},
		api.ReasonRecoveryCompleted: {Automatic: true, ArchiveID: "old", BackupID: "b"},
		"":                          nil, // It was enabled on a running Cluster.
	} {
		c := newCluster(api.BootstrapConfiguration{RecoverIfExists: &api.RecoverIfExists{Enabled: true}})
		c.Status = api.ClusterStatus{CurrentPrimary: "c-1", InstanceNames: []string{"c-1"}}
		for _, reports := range []map[string]*protocol.Report{{"c-1": {Recovered: outcome}}, nil} {
			p, got := Progress{Cluster: c, Reports: reports}, ""
			p.RecordRecovery(&c.Status)
			if condition := p.Recovered(&c.Status); condition != nil {
				got, condition.Type = condition.Reason, api.ConditionRecovered
				c.Status.Conditions = append(c.Status.Conditions[:0], *condition)
			}
			if got != want || c.Status.RecoveredExplicitly() {
				t.Errorf("with %d reports: got %q and %+v, want %q", len(reports), got, c.Status.Recovery, want)
			}
		}
	}
}

func TestAdoptedVolumesAreNotReportedAsEmpty(t *testing.T) {
	c := newCluster(api.BootstrapConfiguration{RecoverIfExists: &api.RecoverIfExists{Enabled: true}})
	c.Status = api.ClusterStatus{CurrentPrimary: "c-1", InstanceNames: []string{"c-1"}, AdoptedFrom: "earlier"}
	p := Progress{Cluster: c, Reports: map[string]*protocol.Report{"c-1": {Recovered: &protocol.Recovered{Automatic: true}}}}
	if got := p.Recovered(&c.Status); got != nil {
		t.Errorf("got %+v, want no condition", got)
	}
}
