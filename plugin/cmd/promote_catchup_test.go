package cmd

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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

func TestPromoteWaitsUntilTheOperatorHasEndedTheTransition(t *testing.T) {
	for want, transition := range map[bool]*api.PrimaryTransition{true: nil, false: {From: "c1-1", To: "c1-2", Generation: 2}} {
		c, pod := cluster("a", "c1"), aPod("c1-2", "x")
		c.Status.CurrentPrimary, c.Status.TargetPrimary, c.Status.CurrentPrimaryGeneration = "c1-2", "c1-2", 2
		c.Status.PrimaryTransition, pod.Labels = transition, map[string]string{api.LabelRole: api.RolePrimary}
		p := promotion{request: request{o: Options{Now: time.Now}, c: newWorld(t, c, pod).client, cluster: client.ObjectKeyFromObject(c)}, instance: "c1-2"}
		if done, how, err := p.look(t.Context()); done != want || err != nil {
			t.Errorf("with %+v: done %t, %q, %v", transition, done, how, err)
		}
	}
}

func TestPromotingThePrimaryThatIsBeingReplacedReportsTheOutcome(t *testing.T) {
	refusal := &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "e"}, InvolvedObject: corev1.ObjectReference{UID: "uid-c1"},
		Reason: api.EventSwitchoverRefused, Message: "c1-1 cannot take the role back", EventTime: metav1.NewMicroTime(time.Now().Add(time.Minute)),
	}
	for want, answer := range map[string]func(*api.ClusterStatus){
		"c1-1 is the primary of c1 after": func(s *api.ClusterStatus) { s.PrimaryTransition, s.CurrentPrimaryGeneration = nil, 2 },
		refusal.Message:                   func(s *api.ClusterStatus) { s.TargetPrimary = "c1-2" },
	} {
		c := cluster("a", "c1")
		c.Status.TargetPrimary = "c1-2"
		c.Status.PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionFailover, From: "c1-1", To: "c1-2", Generation: 2}
		w := newWorld(t, c, primaryPod("c1-1"), refusal.DeepCopy())
		w.operator("c1", func(c *api.Cluster) { answer(&c.Status) })
		out, err := w.call("promote", "c1", "1")
		if got := fmt.Sprint(out, err); !strings.Contains(got, want) || strings.Contains(got, "requested") || (err != nil) != (want == refusal.Message) {
			t.Errorf("got %q, %v; want %q", out, err, want)
		}
	}
}

func TestPromoteDoesNotCompareTheOldPrimaryWithItself(t *testing.T) {
	c, old, other, out := cluster("a", "c1"), primaryPod("c1-1"), aPod("c1-2", "x"), &strings.Builder{}
	old.Spec.NodeName, other.Spec.NodeName = "n1", "n2"
	p := promotion{
		request:  request{o: Options{Out: out}, c: newWorld(t, c, old, other).client, cluster: client.ObjectKeyFromObject(c)},
		instance: "c1-1", before: "c1-1",
	}
	p.warn(t.Context())
	if strings.Contains(out.String(), "node") {
		t.Errorf("got %q, want no warning about the node", out)
	}
}
