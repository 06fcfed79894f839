package main

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/e2e/chaos/plan"
	"cnmsql.co/operator/e2e/framework"
)

func TestADefaultRunHasEveryKindThatNoSeedDraws(t *testing.T) {
	o, seen := options{stalls: true, kinds: plan.Original()}, slices.Concat(plan.ForMariaDB(), plan.ForGroups(), plan.ForHeavyWork())
	for _, r := range o.stallRounds() {
		seen = append(seen, r.Faults[0].Kind)
	}
	for _, kind := range plan.All() {
		if !slices.Contains(seen, kind) {
			t.Errorf("%s never runs", kind)
		}
	}
}

func TestWritesFromBeforeAFaultAreNoResumption(t *testing.T) {
	for until, want := range map[time.Duration]bool{time.Second: false, time.Minute: true} {
		synctest.Test(t, func(t *testing.T) {
			ledger := framework.NewLedger()
			for at := -time.Minute; at < until; at += writeEvery {
				ledger.Acknowledged(ledger.Next(), time.Now().Add(at))
			}
			if err := awaitResumed(t.Context(), ledger); (err == nil) != want {
				t.Errorf("writes for %s: %v", until, err)
			}
		})
	}
}

func TestAStallRoundFailsOnNeedlessHarm(t *testing.T) {
	of := func(kind plan.Kind, target plan.Target, impossible error) []*outcome {
		return []*outcome{{fault: plan.Fault{Kind: kind, Target: target, UntilWrites: true}, instance: "c-2", impossible: impossible}}
	}
	reclone := []repair{{kind: autoReinit}}
	for r, passes := range map[*result]bool{
		{outcomes: of(plan.WedgeServer, plan.Primary, nil), promotions: 1, repairs: reclone}: true,
		{outcomes: of(plan.WedgeServer, plan.First, nil), promotions: 1}:                     false,
		{outcomes: of(plan.FlushStatus, plan.Everybody, nil), repairs: reclone}:              false,
		{outcomes: of(plan.FreezeVolume, plan.Primary, errors.New("detached"))}:              false,
		{outcomes: of(plan.SlowSwitchover, plan.First, nil), to: "c-1"}:                      false,
		{outcomes: of(plan.SlowSwitchover, plan.First, nil), to: "c-2", promotions: 1}:       true,
	} {
		if err := r.judgeStall(); (err == nil) != passes {
			t.Errorf("%s: %v", r.outcomes[0], err)
		}
	}
}

func TestOnlyAPrimaryWithoutReclonesLeftIsRelieved(t *testing.T) {
	all := []repair{{kind: autoReinit, instance: "c-1"}, {kind: autoReinit, instance: "c-2"}, {kind: autoReinit, instance: "c-1"}}
	for n, want := range map[int]string{2: "", 3: "c-3"} {
		if got := relief(all[:n], "c-1", []string{"c-2", "c-3"}); got != want {
			t.Errorf("after %d re-clones: %q, want %q", n, got, want)
		}
	}
}
