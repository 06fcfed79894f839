package primary_test

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

func TestFirstInstance(t *testing.T) {
	w := NewCluster()
	d := w.Decide()
	if tr := d.Status.PrimaryTransition; tr == nil || tr.Kind != api.TransitionBootstrap || tr.To != "c1-1" || tr.Generation != 1 {
		t.Errorf("transition %+v", tr)
	}
	WantActions(t, d, "create volumes c1-1") // its certificate is not there yet
	d = w.Apply(d).Decide()
	WantActions(t, d, "create Pod c1-1")
}

func TestBootstrapWaitsForItsPrerequisites(t *testing.T) {
	w := NewCluster()
	w.NotReadyYet = "credentials"
	d := w.Decide()
	WantActions(t, d)
	Want(t, d, HasPhase(api.PhaseProvisioning, api.ReasonProvisioning, "credentials"))
	w = NewCluster()
	w.SpecProblem = "spec.imageName: bad"
	d = w.Decide()
	WantActions(t, d)
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonInvalid, w.SpecProblem))
	// The same after the transition was written.
	w = Bootstrapping()
	w.SpecProblem = "spec.imageName: bad"
	d = w.Decide()
	WantActions(t, d)
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonInvalid, w.SpecProblem))
}

func TestNoEmptyPrimaryWhereThereWasData(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*World)
		text   string
	}{
		"volumes exist": {func(w *World) {
			w.Instances = []snapshot.Instance{{Name: "c1-1", Ordinal: 1, Volumes: []snapshot.Volume{{Name: "c1-1"}}}}
		}, "PVCs of an earlier Cluster"},
		"only some of them are being deleted": {func(w *World) {
			w.Instances = []snapshot.Instance{{Name: "c1-1", Ordinal: 1, Volumes: []snapshot.Volume{{Name: "c1-1", Terminating: true}, {Name: "c1-1-binlog"}}}}
		}, "PVCs of an earlier Cluster"},
		"the lease is held":     {func(w *World) { w.Lease.Holder = "c1-1/pod-1" }, "is held by c1-1/pod-1"},
		"it was established":    {func(w *World) { at := *Healthy().Cluster.Status.EstablishedAt; w.Cluster.Status.EstablishedAt = &at }, "names no primary although"},
		"a generation is known": {func(w *World) { w.Cluster.Status.CurrentPrimaryGeneration = 4 }, "(generation 4)"},
	} {
		t.Run(name, func(t *testing.T) {
			w := NewCluster()
			tc.change(w)
			d := w.Decide()
			WantActions(t, d)
			Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused), HasEvent(api.EventBootstrapRefused, tc.text))
			if d.Status.PrimaryTransition != nil {
				t.Errorf("transition %+v", d.Status.PrimaryTransition)
			}
			if again := Events(w.Apply(d).Decide()); len(again) > 0 {
				t.Errorf("repeated events: %q", again)
			}
		})
	}
}

// A Cluster is restored without its status and its volumes, or applied again from an export.
func TestNoEmptyPrimaryWhileTheAnnotationsRecordAFailover(t *testing.T) {
	for name, annotations := range map[string]map[string]string{
		"a complete record": {api.AnnotationLastFailover: "2020-01-02T03:04:05Z", api.AnnotationLastFailoverTarget: "c1-2", api.AnnotationLastFailoverGeneration: "4"},
		"a partial record":  {api.AnnotationLastFailoverTarget: "c1-2"},
	} {
		t.Run(name, func(t *testing.T) {
			w := NewCluster()
			w.Cluster.Annotations = annotations
			w.Instances = []snapshot.Instance{{Name: "c1-1", Ordinal: 1, Volumes: []snapshot.Volume{{Name: "c1-1", Former: true}}}}
			w.Apply(w.Decide()).Instances = nil
			d := w.Decide()
			WantActions(t, d)
			Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused), HasEvent(api.EventBootstrapRefused, "annotations"))
			for key := range annotations {
				Want(t, d, HasMessage(" "+key+"-"))
			}
			w.Apply(d).Cluster.Annotations = nil
			d = w.Decide()
			WantActions(t, d, "create volumes c1-1")
			if d.Status.LastFailoverTimestamp != nil {
				t.Error("the new Cluster remembers a failover of the earlier one")
			}
		})
	}
}

// A user who deletes a Cluster and applies it again at once does not have to intervene.
func TestBootstrapWaitsForTerminatingPVCsOfAnEarlierCluster(t *testing.T) {
	w := NewCluster()
	w.Instances = []snapshot.Instance{
		{Name: "c1-1", Ordinal: 1, Volumes: []snapshot.Volume{{Name: "c1-1", Terminating: true}}},
		{Name: "c1-2", Ordinal: 2, Volumes: []snapshot.Volume{{Name: "c1-2", Former: true}}},
	}
	d := w.Decide()
	WantActions(t, d)
	Want(t, d, HasPhase(api.PhaseProvisioning, api.ReasonProvisioning, "being deleted (c1-1, c1-2)"))
	if d.Status.PrimaryTransition != nil || len(d.Events) > 0 {
		t.Errorf("transition %+v, events %q", d.Status.PrimaryTransition, Events(d))
	}
	w.Apply(d).Instances = nil
	WantActions(t, w.Decide(), "create volumes c1-1")
}

func TestRunningPodsSurviveAWipedStatus(t *testing.T) {
	d := Wiped().Decide()
	if slices.ContainsFunc(d.Actions, func(a plan.Action) bool { return a.Kind == plan.DeletePod }) {
		t.Errorf("actions %q", Actions(d))
	}
}
