package explain_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/primary"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestExplanationNumbersTheRuleAsTheManualDoes(t *testing.T) {
	for want, w := range map[string]*World{
		"PrimaryHealthy": Healthy(), "PrimaryFailed": Healthy().Crash(1),
		"SwitchoverRequested": func() *World { w := Healthy(); w.Cluster.Status.TargetPrimary = "c1-2"; return w }(),
	} {
		o := explain.Explain(w.Snapshot).Decision
		if r := primary.Rules[o.Number-1]; o.Code != want || r.Code != want || o.Rule != r.Name || o.Does != r.Does {
			t.Errorf("rule %d, %s; want %s", o.Number, o.Code, want)
		}
	}
}

func TestExplanationCountsWhatEachInstanceHasAndLacks(t *testing.T) {
	w := Healthy().Holds(1, "1:1-110", "").Holds(2, "1:1-90", "1:80-105").Holds(3, "1:1-100,3:1-2", "1:90-100")
	w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{PreferredPrimary: []string{"c1-3", "c1-1"}}
	w.Inst(2).Report.MySQL.Replication.SecondsBehind = new(int64(7))
	e := explain.Explain(w.Snapshot)
	one, two, three := e.Instances[0], e.Instances[1], e.Instances[2]
	if one.Role != "primary" || *one.Executed != 110 || one.Missing != nil || one.Preference != 2 || one.Switchover != "is the primary" {
		t.Errorf("c1-1 %+v", one)
	}
	if *two.Executed != 90 || *two.Received != 26 || *two.Held != 105 || *two.Unapplied != 15 || *two.Missing != 5 || *two.LagSeconds != 7 || two.Switchover != "fit" || two.Preference != 0 {
		t.Errorf("c1-2 %+v", two)
	}
	if three.ErrantCount != 2 || three.Errant != GTIDs("3:1-2").String() || three.Switchover != "it has diverged from the primary" || three.Preference != 1 {
		t.Errorf("c1-3 %+v", three)
	}
}

func TestExplanationPredictsTheWinnerOfAFailover(t *testing.T) {
	w := Healthy().Holds(2, "1:1-90", "1:80-90").Holds(3, "1:1-95", "1:80-100")
	before, err := w.Dump()
	if err != nil {
		t.Fatal(err)
	}
	e := explain.Explain(w.Snapshot)
	if e.Decision.Code != "PrimaryHealthy" || len(e.WithoutPrimary) != 1 {
		t.Fatalf("%+v", e)
	}
	step := e.WithoutPrimary[0]
	if o := step.Outcome; o.Winner != "c1-3" || o.Code != "PrimaryFailed" || !strings.HasPrefix(step.Assuming, "c1-1 fails now") || len(o.Election.Candidates) != 2 {
		t.Errorf("%+v", step)
	}
	if after, err := w.Dump(); err != nil || string(before) != string(after) {
		t.Errorf("the snapshot was changed: %v", err)
	}
}

func TestExplanationPredictsABlockedFailoverAndItsRemedy(t *testing.T) {
	w := Healthy().Holds(2, "1:1-50", "").Holds(3, "1:1-50", "")
	w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{MaxTransactionsBehind: new(int64(10))}
	o := explain.Explain(w.Snapshot).WithoutPrimary[0].Outcome
	if o.Winner != "" || !o.Blocked || o.Reason != api.ReasonNoSafeCandidate || !strings.Contains(o.WaysOn, "maxTransactionsBehind") {
		t.Errorf("%+v", o)
	}
	if c := o.Election.Candidates; len(c) != 2 || c[0].Missing == nil || *c[0].Missing != 50 {
		t.Errorf("candidates %+v", c)
	}
}

func TestExplanationPredictsTheFailoverAfterTheCooldown(t *testing.T) {
	w := Healthy()
	w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{MinTimeBetweenFailovers: &metav1.Duration{Duration: 10 * time.Minute}}
	at := metav1.NewTime(Now.Add(-time.Minute))
	w.Cluster.Status.LastFailoverTimestamp, w.Cluster.Status.LastFailoverTarget, w.Cluster.Status.LastFailoverGeneration = &at, "c1-1", 3
	steps := explain.Explain(w.Snapshot).WithoutPrimary
	if len(steps) != 2 || steps[0].Outcome.Reason != api.ReasonFailoverBraked || steps[0].Outcome.WaysOn == "" || steps[1].Outcome.Winner == "" {
		t.Errorf("%+v", steps)
	}
	if want := "at " + Now.Add(9*time.Minute).Format(time.RFC3339); !strings.Contains(steps[1].Assuming, want) {
		t.Errorf("assuming %q, want %q", steps[1].Assuming, want)
	}
}

func TestExplanationOfAFailedPrimaryKeepsTheEvidenceAndLetsTheLeaseExpire(t *testing.T) {
	w := Healthy().Crash(1)
	w.Lease.Holder = "c1-1/pod-1"
	e := explain.Explain(w.Snapshot)
	if e.Decision.Reason != api.ReasonLeaseHeld || !strings.Contains(e.Evidence, "killed by signal 9") {
		t.Errorf("%q, %+v", e.Evidence, e.Decision)
	}
	if step := e.WithoutPrimary[0]; step.Outcome.Winner == "" || !strings.Contains(step.Assuming, "does not come back") {
		t.Errorf("%+v", step)
	}
}

func TestExplanationShowsEachConditionThatChanges(t *testing.T) {
	var fields []string
	for _, c := range explain.Explain(Healthy().Crash(1).Snapshot).Decision.Writes {
		fields = append(fields, c.Field)
	}
	// The lease was released, so every instance is queried again before anything is written.
	if fields != nil {
		t.Errorf("written before the instances were queried: %v", fields)
	}
	w := Healthy().Crash(1)
	w.Fresh = true
	for _, c := range explain.Explain(w.Snapshot).Decision.Writes {
		fields = append(fields, c.Field)
	}
	for _, want := range []string{"conditions[Ready]", "primaryTransition", "targetPrimary", "primaryFailingSince"} {
		if !slices.Contains(fields, want) {
			t.Errorf("%s is not among %v", want, fields)
		}
	}
}

func TestExplanationPredictsNothingUntilAllInstancesWereQueried(t *testing.T) {
	w := Healthy().Unreachable(3)
	w.Inst(3).Asked = false
	e := explain.Explain(w.Snapshot)
	if len(e.WithoutPrimary) > 0 || len(e.NotAsked) != 1 || e.NotAsked[0] != "c1-3" || e.Instances[2].Switchover != "not known" {
		t.Errorf("%+v, not queried %v", e.WithoutPrimary, e.NotAsked)
	}
	w.Inst(3).Pod.Running = false // it cannot be queried
	if e = explain.Explain(w.Snapshot); len(e.WithoutPrimary) != 1 || len(e.NotAsked) > 0 {
		t.Errorf("its Pod is not running: %+v, not queried %v", e.WithoutPrimary, e.NotAsked)
	}
	w.Inst(3).Asked, w.Inst(3).Pod.Running = true, true
	if e = explain.Explain(w.Snapshot); len(e.WithoutPrimary) != 1 || len(e.NotAsked) > 0 {
		t.Errorf("queried, but unreachable: %+v, not queried %v", e.WithoutPrimary, e.NotAsked)
	}
}

// The explanation must not describe a wait that the rules do not make.
func TestWaysOnAreGivenOnlyDuringAWait(t *testing.T) {
	delayed := Healthy().Crash(1)
	delayed.Cluster.Spec.FailoverDelay = 60
	for name, tc := range map[string]struct {
		w    *World
		want string
	}{
		"a fenced replica":                {Healthy().Fence(2).StopFenced(2), ""},
		"a fenced primary":                {Healthy().Fence(1), "once the server has stopped"},
		"failoverDelay":                   {delayed, ""},
		"the only instance has failed":    {FailedOnlyInstance(), "there is no replica"},
		"the lease of the failed primary": {func() *World { w := Healthy().Crash(1); w.Lease.Holder = "c1-1/pod-1"; return w }(), "once the lease is released"},
	} {
		if o := explain.Explain(tc.w.Snapshot).Decision; (tc.want == "") != (o.WaysOn == "") || !strings.Contains(o.WaysOn, tc.want) {
			t.Errorf("%s: %q, want %q; %s (%s)", name, o.WaysOn, tc.want, o.Phase, o.Reason)
		}
	}
}

func TestFailoverPredictionIncludesTheCurrentDecision(t *testing.T) {
	w := Healthy().Crash(1)
	w.Fresh = true
	e := explain.Explain(w.Snapshot)
	if len(e.WithoutPrimary) != 0 || len(e.Failover) != 1 || e.Failover[0].Outcome.Winner != e.Decision.Winner || e.Decision.Winner == "" {
		t.Errorf("decided %+v, then %+v", e.Decision, e.Failover)
	}
}

func TestPredictionLetsTheLagGrow(t *testing.T) {
	w := Healthy().Holds(2, "1:1-90", "").Holds(3, "1:1-90", "").Lag(2, 20*time.Second).Lag(3, 20*time.Second)
	w.Cluster.Spec.FailoverPolicy.MaxReplicationLag = &metav1.Duration{Duration: 10 * time.Second}
	e := explain.Explain(w.Snapshot)
	last := e.WithoutPrimary[len(e.WithoutPrimary)-1].Outcome
	if last.Winner != "" || !strings.Contains(last.Message, "more than maxReplicationLag (10s)") {
		t.Errorf("winner %q: %s", last.Winner, last.Message)
	}
	if lag, _ := w.Inst(2).Report.Lag(); lag != 20*time.Second {
		t.Errorf("the snapshot was changed: %s", lag)
	}
}

// The recorded set of a dead primary is up to 30 s old, so its replicas may hold more.
func TestCountsOfAnElectionAgree(t *testing.T) {
	e := explain.Explain(FailedPrimary().Holds(3, "1:1-103", "1:90-103").Snapshot)
	c := e.Decision.Election.Candidates[0]
	if *c.Missing != 3 || c.Reason != "is missing 3 of the transactions of c1-3" || *e.Instances[1].Missing != 3 {
		t.Errorf("the election: missing %d, %q; the instances: missing %d", *c.Missing, c.Reason, *e.Instances[1].Missing)
	}
	if winner := e.Decision.Election.Candidates[1]; *winner.Missing != 0 || *e.Instances[2].Missing != 0 {
		t.Errorf("the winner misses %d and %d", *winner.Missing, *e.Instances[2].Missing)
	}
}
