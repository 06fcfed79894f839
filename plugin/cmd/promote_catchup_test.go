package cmd

import (
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestPromoteShowsTheProgressOfALaggingTarget(t *testing.T) {
	c := cluster("a", "c1")
	c.Status.TargetPrimary, c.Status.PhaseReason = "c1-2", "the operator's report"
	c.Status.CatchUp = &api.CatchUpStatus{Instance: "c1-2", Cause: api.CauseAsked}
	p := promotion{
		request:  request{o: Options{Now: time.Now}, c: newWorld(t, c).client, cluster: client.ObjectKeyFromObject(c)},
		instance: "c1-2", started: time.Now().Add(-usualStart),
	}
	if done, how, err := p.look(t.Context()); done || err != nil || how != c.Status.PhaseReason {
		t.Errorf("done %t, %q, %v", done, how, err)
	}
}
