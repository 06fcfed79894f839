package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/e2e/chaos/plan"
	"cnmsql.co/operator/e2e/framework"
)

// resumeWithin is how long writes may stop while a single fault lasts. The benchmark judges the exact times.
const resumeWithin = 2 * time.Minute

// stallRounds are the rounds before the seed's.
func (o *options) stallRounds() []plan.Round {
	if !o.stalls || o.heavy || o.group || o.async || !slices.Equal(o.kinds, o.defaultKinds()) {
		return nil
	}
	return plan.Stalls()
}

// onCSI reports whether the run freezes volumes, so that each needs a file system of its own.
func (o *options) onCSI() bool {
	return len(o.stallRounds()) > 0 || slices.Contains(o.kinds, plan.FreezeVolume)
}

// awaitResumed waits until writes have been acknowledged without a pause for a while. One write is not enough, because
// it may be from before the fault.
func awaitResumed(ctx context.Context, ledger *framework.Ledger) error {
	begin := time.Now()
	return framework.Await(ctx, "writes to resume while the fault lasts", resumeWithin, func(context.Context) (bool, string, error) {
		now := time.Now()
		_, last := ledger.Errors()
		return now.Sub(begin) >= calm && ledger.Gap(now.Add(-calm), now) < calmPause, fmt.Sprintf("the error %v", last), nil
	})
}

// judgeStall checks a settled round of plan.Stalls or plan.Scenarios.
func (r *result) judgeStall() error {
	o := r.outcomes[0]
	recloned := len(r.recloned) > 0 || slices.ContainsFunc(r.repairs, func(r repair) bool { return r.kind == autoReinit })
	switch switched := o.fault.Kind == plan.SlowSwitchover; {
	case !o.fault.UntilWrites && o.fault.Kind != plan.CancelThenLose:
	case o.impossible != nil:
		return fmt.Errorf("injecting %s: %w", o.fault.Kind, o.impossible)
	case o.fault.Target == plan.Primary:
	case recloned:
		return errors.New("an instance was re-cloned, although the primary did not fail")
	case switched && r.to != o.instance:
		return fmt.Errorf("the switchover to %s did not complete", o.instance)
	case !switched && r.promotions > 0:
		return errors.New("a healthy primary was replaced")
	}
	return nil
}
