package replicacluster_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyAWarningOfCommitsOutlastsTheSource(t *testing.T) {
	for reason, later := range map[string]string{api.ReasonSourceCommitted: api.ReasonSourceCommitted, api.ReasonSourceWritable: ""} {
		w := Healthy().WantReplica(false)
		w.Inst(1).Report.Writer = &protocol.Writer{Conflict: protocol.SourceProblem{Reason: protocol.SourceReason(reason), Message: "app.t"}}
		Want(t, w.Decide(), HasReplicaReason(reason), HasPhase(api.PhaseReady, api.ReasonHealthy, "app.t"))
		w.Settle()
		w.Inst(1).Report.Writer = nil
		Want(t, w.Decide(), HasReplicaReason(later))
		w.Cluster.Spec.Replica = nil
		Want(t, w.Decide(), HasReplicaReason(""))
	}
}

func TestASupersededClusterStopsWritesAgainstItsSpec(t *testing.T) {
	w := Healthy().WantReplica(false)
	w.Inst(1).Report.Writer = &protocol.Writer{Superseded: true}
	w.Settle()
	w.Inst(1).Report.Writer, w.NewAttempt = nil, "attempt-next"
	Want(t, w.Decide(), HasReplicaState(api.ReplicaDemoting))
	w.Complete().Settle()
	Want(t, w.Decide(), HasReplicaState(api.ReplicaPromoting), HasMessage("promoted by force"))
	if r := w.Cluster.Status.Replica; r.FinalGTIDSet == "" || r.Handover || r.Forced {
		t.Errorf("%+v: want its transactions protected, and no route for writes", r)
	}
}

func TestAWriterThatLostItsStatusResumes(t *testing.T) {
	adopted := func(w *World) {
		for _, i := range w.Instances {
			i.Report.Writer.ClusterUID = "earlier"
		}
	}
	for name, c := range map[string]struct {
		change  func(*World)
		resumes bool
	}{
		"the source is unreachable":        {func(*World) {}, true},
		"the source is not read yet":       {func(w *World) { w.Following().Problems = nil }, false},
		"the source is a writable Cluster": {func(w *World) { w.Following().Source = &protocol.SourceState{Managed: true} }, false},
		"the old server took over again":   {func(w *World) { w.Following().Source = &protocol.SourceState{} }, false},
		"one instance saw a demotion":      {func(w *World) { w.Inst(3).Report.Writer = nil }, false},
		"adopted volumes of a region":      {adopted, false},
		"adopted volumes of a migration":   {func(w *World) { adopted(w); w.Inst(2).Report.Writer.External = true }, true},
	} {
		w := Promoting().SourceProblem(api.ReasonSourceUnreachable, "no route")
		w.Following().Source = nil
		for _, i := range w.Instances {
			i.Report.Writer = &protocol.Writer{ClusterUID: string(w.Cluster.UID), Source: "east"}
		}
		c.change(w)
		w.Settle()
		if w.Cluster.Status.Replica.Forced != c.resumes {
			t.Errorf("%s: want resuming to be %t", name, c.resumes)
		}
		if r := w.Complete().Decide().Status.Replica; c.resumes && (r.State != api.ReplicaPromoted || r.Forced) {
			t.Errorf("%s: %+v, want a promotion that supersedes no Cluster", name, r)
		}
	}
}
