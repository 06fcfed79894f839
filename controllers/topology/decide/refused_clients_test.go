package decide_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// refusingClients is a Cluster whose primary waits until a replica holds its transactions.
func refusingClients() *World {
	w := Healthy().SemiSync(1, api.DurabilityRequired)
	i := w.Inst(1)
	i.Pod.Ready, i.Report.MySQL.Offline, i.Report.MySQL.SemiSync.SourceEnabled = false, true, true
	i.Report.MySQL.SemiSync.WaitFor = 1
	return w
}

func TestAPrimaryThatRefusesClientsReportsWhatItWaitsFor(t *testing.T) {
	d := refusingClients().Decide()
	wantSummary(t, d, api.PhaseDegraded, api.ReasonSemiSyncStalled)
	Want(t, d, HasMessagePrefix("writes are blocked: c1-1 refuses clients until enough semi-sync replicas hold its last transactions (1 needed)"))
}

func TestAPrimaryThatRefusesClientsIsNotReplacedAsUnrouted(t *testing.T) {
	w := refusingClients()
	w.Cluster.Status.PrimaryUnroutedSince = Unrouted(api.PrimaryLeaseTTL).Cluster.Status.PrimaryUnroutedSince
	if d := w.Decide(); d.Status.PrimaryTransition != nil || d.Status.PrimaryUnroutedSince != nil {
		t.Errorf("the transition is %+v and primaryUnroutedSince %v, want neither", d.Status.PrimaryTransition, d.Status.PrimaryUnroutedSince)
	}
}

func TestAPrimaryThatRefusesClientsDoesNotBlockANewReplica(t *testing.T) {
	w := refusingClients()
	w.Cluster.Spec.Instances, w.Cluster.Status.InstanceNames = 4, []string{"c1-2", "c1-3", "c1-1"}
	if got := w.Decide().Status.InstanceNames; len(got) != 4 {
		t.Errorf("the instances are %v, want a fourth", got)
	}
}
