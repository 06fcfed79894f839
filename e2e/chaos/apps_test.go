package main

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/chaos/judge"
	"cnmsql.co/operator/e2e/chaos/plan"
)

func TestADefaultRunBeginsWithEveryScenario(t *testing.T) {
	rounds := (&options{apps: true, stalls: true, kinds: plan.Original()}).fixedRounds()
	for n, f := range plan.Scenarios() {
		if !slices.Equal(rounds[n].Faults, []plan.Fault{f}) {
			t.Errorf("got %s, want %s", rounds[n], f)
		}
		if _, missing := theScene().make(f).(unknown); missing {
			t.Errorf("%s is not implemented", f.Kind)
		}
	}
	if last, want := rounds[len(rounds)-1].Number, len(plan.Scenarios())+len(plan.Stalls()); last != want {
		t.Errorf("the last fixed round is number %d, want %d", last, want)
	}
}

func TestOnlyRunsNothingButItsScenarios(t *testing.T) {
	o := options{apps: true, stalls: true, duration: time.Hour, kinds: plan.Original()}
	if err := o.selectScenarios("cancel-then-lose"); err != nil {
		t.Fatal(err)
	}
	if rounds := o.fixedRounds(); len(rounds) != 1 || rounds[0].Faults[0].Kind != plan.CancelThenLose || o.duration != 0 {
		t.Errorf("got %v and random rounds for %s, want cancel-then-lose alone", rounds, o.duration)
	}
	if err := o.selectScenarios("kill-server"); err == nil {
		t.Error("kill-server is accepted as a scenario")
	}
}

func TestStaleReadsAreAllowedOnlyAfterAFrozenPodWithoutTheLease(t *testing.T) {
	began := time.Now()
	for _, c := range []struct {
		fencing api.FencingMethod
		kind    plan.Kind
		want    judge.Window
	}{
		{api.FencingAcknowledgements, plan.FreezeContainer, judge.Window{Partition: began, Length: 4 * time.Second}},
		{api.FencingAcknowledgements, plan.CutReader, judge.Window{}},
		{api.FencingLease, plan.FreezeContainer, judge.Window{}},
	} {
		o := options{fencing: c.fencing}
		if got := o.staleWindow([]*outcome{{fault: plan.Fault{Kind: c.kind, For: 4 * time.Second}, began: began}}); got != c.want {
			t.Errorf("%s with fencing %s: got %v, want %v", c.kind, c.fencing, got, c.want)
		}
	}
}

func TestTheGateDrainsOnlyOnceNoWriteIsInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g gate
		answer := make(chan struct{})
		go g.pass(writer{}, func() { <-answer })
		synctest.Wait()
		if err := g.drain(t.Context()); err == nil {
			t.Error("drained with a write in flight")
		}
		g.pass(writer{}, func() { t.Error("a write passed a draining gate") })
		close(answer)
		if err := g.drain(t.Context()); err != nil {
			t.Errorf("after the last answer: %v", err)
		}
	})
}
