package decide_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/equality"

	"cnmsql.co/operator/controllers/topology/primary"
	"cnmsql.co/operator/controllers/topology/record"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestEachSituationIsDecidedByItsRule(t *testing.T) {
	covered := map[string]bool{}
	for _, s := range Situations {
		t.Run(s.Name, func(t *testing.T) {
			d := s.World().Decide()
			if d.Code != s.Code || d.Status.Phase != s.Phase {
				t.Errorf("rule %q, phase %s (%s); want %q, %s", d.Code, d.Status.Phase, d.Status.PhaseReason, s.Code, s.Phase)
			}
		})
		covered[s.Code] = true
	}
	for _, r := range primary.Rules {
		if !covered[r.Code] {
			t.Errorf("no situation covers the rule %q", r.Code)
		}
	}
}

func TestDecideIsDeterministicAndConverges(t *testing.T) {
	for _, s := range Situations {
		t.Run(s.Name, func(t *testing.T) {
			before := s.World()
			d := before.Decide()
			if again := s.World().Decide(); !reflect.DeepEqual(d, again) {
				t.Errorf("the same snapshot, another decision:\n%s", cmp.Diff(d, again))
			}
			if !reflect.DeepEqual(before.Cluster, s.World().Cluster) {
				t.Error("the snapshot was changed")
			}
			// The operator dies after the commit: the next one decides the same status.
			restarted := s.World()
			d.Status.DeepCopyInto(&restarted.Cluster.Status)
			next := restarted.Decide()
			if !equality.Semantic.DeepEqual(next.Status, d.Status) {
				t.Errorf("the status changes without a cause:\n%s", cmp.Diff(d.Status, next.Status))
			}
			// Once all actions are done, nothing is left to do.
			done := s.World().Apply(d)
			for range 4 {
				d = done.Decide()
				done.Apply(d)
			}
			if got := done.Decide(); len(got.Actions) > 0 || !equality.Semantic.DeepEqual(got.Status, done.Cluster.Status) {
				t.Errorf("it keeps acting: %q\n%s", Actions(got), cmp.Diff(done.Cluster.Status, got.Status))
			}
		})
	}
}

func TestEverySituationIsRechecked(t *testing.T) {
	for _, s := range Situations {
		if d := s.World().Decide(); d.Recheck <= 0 || d.Recheck > record.Interval {
			t.Errorf("%s: recheck after %s", s.Name, d.Recheck)
		}
	}
}

func TestSteadyStateChangesNothing(t *testing.T) {
	w := Healthy()
	d := w.Decide()
	if !equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) || len(d.Actions)+len(d.Events) > 0 {
		t.Errorf("actions %q, events %q, status:\n%s", Actions(d), Events(d), cmp.Diff(w.Cluster.Status, d.Status))
	}
	// Writes continue, but the status is not updated for each of them.
	w.Holds(1, "1:1-2000", "").Holds(2, "1:1-1990", "1:1-2000").Holds(3, "1:1-1980", "1:1-2000")
	if d := w.Decide(); !equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) {
		t.Errorf("a write changes the status:\n%s", cmp.Diff(w.Cluster.Status, d.Status))
	}
	w.Now = Now.Add(record.Interval)
	if d := w.Decide(); d.Status.GTIDExecutedByInstance["c1-1"] != GTIDs("1:1-2000").String() {
		t.Errorf("the record is not renewed: %v", d.Status.GTIDExecutedByInstance)
	}
}

func TestRestartedOperatorChangesNothing(t *testing.T) {
	w := Healthy()
	for n := range w.Instances {
		w.Instances[n].Report, w.Instances[n].Asked = nil, false
	}
	d := w.Decide()
	if !equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) || len(d.Actions)+len(d.Events) > 0 {
		t.Errorf("actions %q, events %q, status:\n%s", Actions(d), Events(d), cmp.Diff(w.Cluster.Status, d.Status))
	}
	if d.Recheck > time.Second {
		t.Errorf("recheck after %s", d.Recheck)
	}
}
