package replicacluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// verdict is the condition ReplicaReady, and its effect on the phase.
type verdict struct {
	reason, message string
	// phase replaces that of an otherwise healthy Cluster; empty leaves it.
	phase api.Phase
	// lastError is why the source cannot be copied or followed.
	lastError string
}

// Report sets the condition ReplicaReady and status.replica.lastError, and adds them to the outcome. A problem of the
// instances keeps its phase and reason.
func Report(p *plan.Plan) {
	healthy := slices.Contains([]api.Phase{api.PhaseReady, api.PhaseUpgrading, api.PhaseWaitingForUser}, p.Outcome.Phase)
	v := judge(p)
	if r := p.Status.Replica; r != nil {
		r.LastError = v.lastError
	}
	if v.reason == "" {
		p.RemoveCondition(api.ConditionReplicaReady)
		if p.Cluster.Status.ReadOnly() && healthy && !p.PrimaryWritable() {
			p.SetOutcome(api.PhaseSwitchover, api.ReasonNoPrimary, "%s is about to be writable", p.Status.CurrentPrimary)
		}
		return
	}
	p.SetCondition(api.ConditionReplicaReady, v.reason == api.ReasonFollowing, v.reason, v.message)
	switch {
	case p.Status.CurrentPrimary == "" && v.phase == api.PhaseBlocked && p.Outcome.Phase == api.PhaseProvisioning:
		p.SetOutcome(v.phase, v.reason, "%s", v.message)
	case !p.Primary().Leads(p.Status) || p.Pending() != nil:
		// The primary rules have described the situation.
	case healthy && v.phase != "":
		p.SetOutcome(v.phase, v.reason, "%s", plan.Join(v.message, p.Outcome.Message))
	default:
		p.AddNote(v.message)
	}
}

// judge returns the zero verdict for a Cluster that is meant to be the only writer, and is.
func judge(p *plan.Plan) verdict {
	r, spec, primary := p.Status.Replica, &p.Cluster.Spec, p.Primary()
	switch {
	case !p.Status.ReadOnly() && !spec.WantsReplica():
		return judgeWriter(p)
	case !p.Status.ReadOnly() && p.Status.CurrentPrimary == "":
		return verdict{reason: api.ReasonSourceNotChecked, message: "the Cluster has no primary yet"}
	case p.Status.DemotionWait != nil:
		return verdict{reason: api.ReasonDemoting, message: fmt.Sprintf("writes continue until %s has caught up, for up to maxSwitchoverDelay (%d s)", spec.Replica.Source, spec.MaxSwitchoverDelay)}
	case !p.Status.ReadOnly():
		return verdict{reason: api.ReasonInvalid, phase: api.PhaseBlocked, message: "the Cluster is not demoted and still accepts writes: " + demotionBlocker(p)}
	case spec.ReplicaSource() == nil:
		return fault(api.ReasonInvalid, api.PhaseBlocked,
			"the Cluster stays read-only, because spec.replica or its source %s was removed; restore both, and set spec.replica.enabled to false to promote the Cluster", r.Source)
	case r.State == api.ReplicaSeeding:
		return judgeSeeding(p)
	case r.State == api.ReplicaDemoting:
		return verdict{reason: api.ReasonDemoting, phase: api.PhaseSwitchover, message: fmt.Sprintf("the primary %s is stopping writes to follow %s", p.Status.CurrentPrimary, spec.Replica.Source)}
	case p.PrimaryWritable():
		return fault(api.ReasonConfigurationNotApplied, api.PhaseDegraded, "the primary %s accepts writes although the Cluster follows %s; see kubectl logs %s", primary.Name, r.Source, primary.Name)
	case r.State == api.ReplicaPromoting:
		return judgePromotion(p)
	}
	return judgeFollowing(p)
}

func fault(reason string, phase api.Phase, format string, args ...any) verdict {
	message := fmt.Sprintf(format, args...)
	return verdict{reason: reason, message: message, phase: phase, lastError: message}
}

// seeder is the instance that copies the source.
func seeder(p *plan.Plan) *snapshot.Instance { return p.InstanceOrEmpty(p.Cluster.InstanceName(1)) }

func judgeSeeding(p *plan.Plan) verdict {
	i, source := seeder(p), p.Status.Replica.Source
	var pr protocol.Provision
	if i.Report != nil && i.Report.Provision != nil {
		pr = *i.Report.Provision
	}
	problems := secretProblem(p)
	if pr.Source != nil {
		problems = append(problems, *pr.Source...)
	}
	switch {
	case len(problems) > 0 && !i.Joined():
		return fault(string(problems[0].Reason), api.PhaseBlocked, "%s cannot be copied: %s", source, health.DescribeSourceProblems(problems))
	case pr.LastError != "":
		return fault(api.ReasonSeedingFailed, "", "copying %s failed, and is retried: %s", source, pr.LastError)
	}
	return verdict{reason: api.ReasonSeeding, message: fmt.Sprintf("seeding from %s by %s: %s", source, p.Cluster.Spec.SeedMethod(), health.Progress(i.Name, i))}
}

func judgeFollowing(p *plan.Plan) verdict {
	f, source := following(p), p.Status.Replica.Source
	if broken := faults(sourceProblems(p)); len(broken) > 0 {
		return fault(string(broken[0].Reason), api.PhaseDegraded, "the Cluster is read-only, and does not follow %s: %s", source, health.DescribeSourceProblems(broken))
	}
	if f == nil || f.Source == nil || !f.Streaming {
		return verdict{reason: api.ReasonSourceNotChecked, message: fmt.Sprintf("the Cluster is read-only, and does not follow %s yet: %s", source, whyUnchecked(p))}
	}
	v := verdict{reason: api.ReasonFollowing, message: "the Cluster is read-only, and follows " + source}
	if first, _, _ := strings.Cut(p.Status.Replica.LeftOut, "\n"); first != "" {
		v.message += fmt.Sprintf(". %.500s (see status.replica.leftOut)", first)
	}
	return v
}

func judgePromotion(p *plan.Plan) verdict {
	r, problems := p.Status.Replica, sourceProblems(p)
	v := verdict{reason: api.ReasonSourceNotChecked, phase: api.PhaseSwitchover, lastError: health.DescribeSourceProblems(faults(problems))}
	if len(problems) > 0 {
		v.reason = string(problems[0].Reason)
	}
	why := cmp.Or(health.DescribeSourceProblems(problems), whyUnchecked(p))
	if r.Handover && v.reason == api.ReasonSourceAccessDenied {
		why += "; if the password was changed during the handover, restore the former one, because a read-only source cannot apply it"
	}
	switch {
	case r.Forced:
		v.message = fmt.Sprintf("the forced promotion is applying what it can get from %s: %s", r.Source, why)
	case r.Superseded:
		v.phase = api.PhaseBlocked
		v.message = fmt.Sprintf("the Cluster stopped writes because %s was promoted by force; set spec.replica.enabled to true to make it the standby; "+
			"until then, a promotion waits: %s", r.Source, why)
	case v.reason == api.ReasonSourceNotChecked || v.reason == api.ReasonApplyingBacklog:
		v.message = fmt.Sprintf("the promotion waits for %s: %s", r.Source, why)
	default:
		v.phase = api.PhaseBlocked
		v.message = fmt.Sprintf("the promotion waits for %s: %s; to promote anyway, which can lose transactions and leave two writers, run kubectl cnmsql replica promote %s --force", r.Source, why, p.Cluster.Name)
	}
	return v
}

func whyUnchecked(p *plan.Plan) string {
	switch {
	case p.Hibernated():
		return "this Cluster is hibernated"
	case following(p) == nil:
		return "no primary is serving"
	case len(following(p).Problems) > 0:
		return health.DescribeSourceProblems(following(p).Problems)
	}
	return "the primary " + p.Status.CurrentPrimary + " is checking the source"
}

// sourceProblems returns the primary's problems with the source. An unusable Secret comes first, unless the primary
// still follows with the values that it has.
func sourceProblems(p *plan.Plan) []protocol.SourceProblem {
	switch f := following(p); {
	case f == nil:
		return nil
	case f.Streaming:
		return f.Problems
	default:
		return append(secretProblem(p), f.Problems...)
	}
}

func secretProblem(p *plan.Plan) []protocol.SourceProblem {
	if c := p.FailedCondition(api.ConditionSourceSecretsReady); c != nil && c.Reason == api.ReasonSourceSecretInvalid {
		return []protocol.SourceProblem{{Reason: api.ReasonSourceSecretInvalid, Message: c.Message}}
	}
	return nil
}

// waits are the reasons that delay a promotion or the start of replication, but are no failure.
var waits = []protocol.SourceReason{
	api.ReasonSourceNotChecked, api.ReasonSourceWritable, api.ReasonSourceNotDemoted, api.ReasonSourceUnverifiable,
	api.ReasonApplyingBacklog, api.ReasonApplyDelayed,
}

// faults returns the problems that keep the Cluster from following its source.
func faults(problems []protocol.SourceProblem) []protocol.SourceProblem {
	return slices.DeleteFunc(slices.Clone(problems), func(s protocol.SourceProblem) bool { return slices.Contains(waits, s.Reason) })
}
