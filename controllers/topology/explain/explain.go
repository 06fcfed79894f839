package explain

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// Explanation describes the decision for a snapshot, and what would happen without the primary.
type Explanation struct {
	Cluster string    `json:"cluster"`
	At      time.Time `json:"at"`
	// Primary is the current primary; empty while there is none.
	Primary    string `json:"primary,omitempty"`
	Generation int64  `json:"generation,omitempty"`
	// Evidence describes the primary's state.
	Evidence string `json:"evidence,omitempty"`
	// Lease describes the primary lease; it is empty with Group Replication, where Group describes the agreed view.
	Lease string `json:"lease"`
	Group string `json:"group,omitempty"`
	// Fencing describes how a failover would fence the primary, and Fallback is why it would wait for the lease. Both are
	// empty unless the spec asks for fencing by acknowledgements.
	Fencing  string             `json:"fencing,omitempty"`
	Fallback plan.FallbackCause `json:"fallback,omitempty"`
	// Decision is the result of Decide for the snapshot.
	Decision Outcome `json:"decision"`
	// Instances are the candidates, by ordinal.
	Instances []Prospect `json:"instances"`
	// WithoutPrimary lists, in order, the decisions that would follow if the primary died now, or if a failed one did
	// not come back. It is empty if there is no primary, or if that is the current decision.
	WithoutPrimary []Step `json:"withoutPrimary,omitempty"`
	// NotAsked are the other instances that were not queried, which makes a prediction impossible.
	NotAsked []string `json:"notAsked,omitempty"`
	// Failover is like WithoutPrimary, but is also set if its first step is the current decision.
	Failover []Step `json:"-"`
	// Downtime is how long that failover would stop writes; nil if it promotes no instance.
	Downtime *Downtime `json:"-"`
}

// Outcome describes a decision for the user.
type Outcome struct {
	// Number is the rule's position in PrimaryRules or GroupRules, from 1; 0 when no rule was evaluated.
	Number int    `json:"number"`
	Rule   string `json:"rule"`
	// Code is the stable code of the rule.
	Code string `json:"code"`
	// Does is what this rule does in general.
	Does   string    `json:"does,omitempty"`
	Phase  api.Phase `json:"phase,omitempty"`
	Reason string    `json:"reason,omitempty"`
	// Message is the reason in a sentence; empty when nothing is wrong.
	Message string `json:"message,omitempty"`
	// Progress is the part of Message that describes status.catchUp.
	Progress string `json:"-"`
	// Blocked reports whether a failover is blocked.
	Blocked bool `json:"blocked,omitempty"`
	// WaysOn is the remedy when the operator is waiting and no instance is being promoted.
	WaysOn string `json:"waysOn,omitempty"`
	// Winner is the instance that is being promoted or resumes; empty for none. Election is the candidates and their
	// verdicts; nil when there was no election.
	Winner   string        `json:"winner,omitempty"`
	Election *api.Election `json:"election,omitempty"`
	// Writes are the status fields that change, Actions the actions taken, and Events the events emitted.
	Writes  []Change `json:"writes,omitempty"`
	Actions []string `json:"actions,omitempty"`
	Events  []string `json:"events,omitempty"`
	// Recheck is when the operator reconciles again even if nothing changes.
	Recheck *metav1.Duration `json:"recheck,omitempty"`
}

// Step is one of the predicted decisions.
type Step struct {
	// Assuming is the assumption behind this step.
	Assuming string  `json:"assuming"`
	Outcome  Outcome `json:"outcome"`
}

// Explain runs Decide on the snapshot, and again on the state that losing the primary would produce. It changes
// nothing.
func Explain(s snapshot.Snapshot) Explanation {
	p := decide.Observe(&s)
	st, m := p.Status, modeOf(s.Cluster)
	e := Explanation{
		Cluster: s.Cluster.Namespace + "/" + s.Cluster.Name, At: s.Now,
		Primary: st.CurrentPrimary, Generation: st.CurrentPrimaryGeneration,
		Decision: outcomeOf(&s, decide.Run(s)),
	}
	m.describe(p, &e)
	for n := range s.Instances {
		e.Instances = append(e.Instances, prospect(p, &s.Instances[n], m))
	}
	if st.CurrentPrimary == "" || s.Cluster.DeletionTimestamp != nil {
		return e
	}
	v := m.evidence(p)
	e.Evidence = plan.WithCause(v.State.String(), v.Why)
	e.NotAsked = p.Names(func(i *snapshot.Instance) bool {
		return i.Name != st.CurrentPrimary && i.Pod != nil && i.Pod.Running && i.Report == nil && !i.Asked
	})
	if len(e.NotAsked) > 0 {
		return e
	}
	e.Failover = m.failover(p, v)
	e.WithoutPrimary, e.Downtime = e.Failover, downtimeOf(p, v, e.Failover, m)
	if e.Failover[0].Outcome.same(e.Decision) {
		e.WithoutPrimary = e.Failover[1:]
	}
	return e
}

// follow returns the decision for a snapshot and, if the failover cooldown blocks it, the decision after the cooldown.
func follow(s snapshot.Snapshot, assuming string) []Step {
	d := decide.Run(s)
	steps := []Step{{assuming, outcomeOf(&s, d)}}
	if steps[0].Outcome.Reason != api.ReasonFailoverBraked || d.Brake <= 0 {
		return steps
	}
	advance(&s, d.Brake)
	s.Cluster = s.Cluster.DeepCopy()
	s.Cluster.Status = d.Status
	assuming = fmt.Sprintf("the primary is not back when minTimeBetweenFailovers expires, at %s", failover.CeilSecond(s.Now).UTC().Format(time.RFC3339))
	return append(steps, Step{assuming, outcomeOf(&s, decide.Run(s))})
}

// advance simulates idle time, without heartbeat writes or peer lease confirmations.
func advance(s *snapshot.Snapshot, d time.Duration) {
	s.Now = s.Now.Add(d)
	s.Instances = slices.Clone(s.Instances)
	for n := range s.Instances {
		s.Instances[n] = withoutConfirmation(lagging(s.Instances[n], d))
	}
}

// withoutPrimary returns the snapshot in which the primary is dead, its lease has expired, failoverDelay has passed,
// and every instance was queried again. What is known of an already failed primary is kept.
func withoutPrimary(p *plan.Plan, v health.Verdict) (s snapshot.Snapshot, assuming string) {
	s = *p.Snapshot
	s.Fresh, s.Cluster, s.Instances = true, s.Cluster.DeepCopy(), slices.Clone(s.Instances)
	st := &s.Cluster.Status
	delay := time.Duration(s.Cluster.Spec.FailoverDelay) * time.Second
	if st.PrimaryFailingSince == nil {
		now := metav1.NewMicroTime(s.Now)
		st.PrimaryFailingSince = &now
	}
	advance(&s, max(delay, api.PrimaryLeaseTTL))
	if api.HolderInstance(s.Lease.Holder) == st.CurrentPrimary {
		s.Lease.Unchanged = max(s.Lease.Unchanged, api.PrimaryLeaseTTL)
	}
	assuming = fmt.Sprintf("%s does not come back, its lease is free and failoverDelay (%d s) has passed", st.CurrentPrimary, s.Cluster.Spec.FailoverDelay)
	if v.State == health.Failed {
		return s, assuming
	}
	if p.RequestedPrimary() != "" {
		// A requested switchover would be decided earlier.
		st.TargetPrimary = st.CurrentPrimary
	}
	for n := range s.Instances {
		s.Instances[n] = withoutSource(s.Instances[n], st.CurrentPrimary)
	}
	if i := s.Instance(st.CurrentPrimary); i != nil {
		markDead(i)
	}
	return s, fmt.Sprintf("%s fails now, %s and failoverDelay (%d s) has passed", st.CurrentPrimary, fencedWhen(p), s.Cluster.Spec.FailoverDelay)
}

// withoutSource returns the instance as it would be if its source were dead.
func withoutSource(i snapshot.Instance, source string) snapshot.Instance {
	if i.Source() != source {
		return i
	}
	report, mysql, replication := *i.Report, *i.Report.MySQL, *i.Report.MySQL.Replication
	replication.Connected, replication.HeartbeatAgeMillis, replication.SecondsBehind = false, api.PrimaryLeaseTTL.Milliseconds(), nil
	mysql.Replication, report.MySQL, i.Report = &replication, &mysql, &report
	return i
}

// remedies are the remedies for a blocked failover, by the condition's reason.
var remedies = map[string]string{
	api.ReasonNoSafeCandidate:   "bring back the primary or the named instances, and the operator continues automatically; or raise failoverPolicy.maxTransactionsBehind or maxReplicationLag if that limit blocks the failover; or accept a loss with kubectl cnmsql accept-loss",
	api.ReasonWitnessesMissing:  "bring back the primary, or bring back (or unfence) enough of the named instances, and the operator continues automatically; or accept a loss with kubectl cnmsql accept-loss",
	api.ReasonWitnessesAwaited:  "the failover continues automatically, with or without the named instances",
	api.ReasonHistoryUnreadable: "correct or remove one copy of the last failover's record, as the message describes",
	api.ReasonFailoverBraked:    "the failover continues automatically at that time; or bring the primary back, request a switchover, or lower failoverPolicy.minTimeBetweenFailovers",
	api.ReasonBootstrapRefused:  "bring back the named instances or volume; an instance that is still writable becomes read-only within a minute; if the instances hold different transactions, choose one with kubectl cnmsql accept-loss. Only if no volume is left, delete the Cluster and recreate it from a backup",
	api.ReasonLeaseHeld:         "the operator continues automatically once the lease is released or has not been renewed for its full duration",
	api.ReasonVolumeNotWritable: "if the named volume is full, free disk space or expand it; if it is read-only, failing or hung, check the disk",
	api.ReasonFenced:            "the failover continues automatically once the server has stopped; if there is no other instance, unfence it with kubectl cnmsql fence off",
	api.ReasonPrimaryFailed:     "bring the instance back: there is no replica to promote",
}

// WaysOn returns the remedy for a Cluster that is waiting while no instance is being promoted, and "" otherwise.
func WaysOn(st *api.ClusterStatus) string {
	ready := meta.FindStatusCondition(st.Conditions, api.ConditionReady)
	switch {
	case ready == nil:
		return ""
	case st.GroupReplication != nil:
		return groupRemedy(st, ready.Reason)
	case st.PendingTransition() != nil:
		return ""
	case ready.Reason == api.ReasonFenced && !slices.Contains(st.FencedInstances, st.CurrentPrimary):
		return "" // only a replica is fenced, which blocks nothing
	case ready.Reason == api.ReasonPrimaryFailed && st.Phase == api.PhaseFailingOver:
		return "" // there are others, and one is promoted after failoverDelay
	}
	return remedies[ready.Reason]
}

// lagging returns the instance after a period without heartbeat writes.
func lagging(i snapshot.Instance, d time.Duration) snapshot.Instance {
	lag, known := i.Report.Lag()
	if !known {
		return i
	}
	report := *i.Report
	report.Heartbeat = &protocol.Heartbeat{LagMillis: new((lag + d).Milliseconds())}
	i.Report = &report
	return i
}

// withoutConfirmation returns the instance after it has stopped confirming the primary's lease.
func withoutConfirmation(i snapshot.Instance) snapshot.Instance {
	if i.Report != nil && i.Report.Lease.Vouching {
		report := *i.Report
		report.Lease.Vouching, i.Report = false, &report
	}
	return i
}
