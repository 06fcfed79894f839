package rollout

import (
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// Poll intervals for changes that cause no event: the trial Pod is not in the operator's cache, and lag does not count
// as a change of a report.
const (
	poll        = time.Second
	pollBlocked = 10 * time.Second
)

// How long a rollout waits before it counts as blocked.
const (
	// validationTimeout is for a manager to validate the configuration.
	validationTimeout = 45 * time.Second
	// issueTimeout is for cert-manager to issue new certificates.
	issueTimeout = 10 * time.Second
)

// check reports whether the next instance may get the target. If not, it has set the state.
func (p *pass) check(pending []*Instance) bool {
	switch {
	case p.SpecProblem != "":
		return p.block(api.ReasonInvalid, "the spec is invalid: "+p.SpecProblem)
	case p.Cluster.WantedImage() == "":
		return p.block(api.ReasonInvalid, "spec.imageCatalogRef is not resolved; see the condition SpecValid")
	case p.impossibleSize() != "":
		return p.block(api.ReasonServerDoesNotStart, p.impossibleSize())
	case !p.r.Checked && (!p.configAccepted() || !p.imageTried()):
		return false
	}
	v := p.verdict()
	p.d.Rehearse = v.Rehearse
	switch {
	case v.Blocked && v.Reason == api.ReasonUpgradeCheckPending:
		p.set(api.RolloutChecking, v.Reason, "%s", v.Message)
		p.recheck(poll)
		return false
	case v.Blocked:
		return p.block(v.Reason, v.Message)
	}
	if p.r.Checked {
		return true
	}
	for _, i := range p.inTurn(pending) {
		if p.needsNewPod(i) {
			p.d.DryRun, p.d.Replaced = true, append(p.d.Replaced, i.Name)
		}
	}
	if !p.replaceable() {
		// The trial keeps its result, since the obstacle may be a quota that still counts its Pod.
		p.d.Trial = p.Trial != nil && p.r.Version == ""
		return false
	}
	if !p.containersTried() {
		return false
	}
	p.r.Checked = true
	if v.Warning != "" {
		p.d.Events = append(p.d.Events, Event{Warning: true, Reason: api.EventUpgradeWarning, Message: v.Warning})
	}
	p.announceStart()
	resizer{p}.retryRejected()
	resizer{p}.recordKnownFallbacks(pending)
	return true
}

func (p *pass) announceStart() {
	switch {
	case len(p.r.NotResized) > 0:
	case p.together():
		p.event(api.EventRolloutStarted, "rolling out revision %s; if it needs a restart, all instances restart together", p.target)
	default:
		p.event(api.EventRolloutStarted, "rolling out revision %s, one instance at a time", p.target)
	}
}

// replaceable reports whether the dry runs have found no obstacle. If they have, it has set the state.
func (p *pass) replaceable() bool {
	switch o := p.Obstacle; {
	case p.PodRefused != "":
		return p.block(api.ReasonPodRefused, "the API server rejects a Pod with the changed spec: "+p.PodRefused+
			"; remove that cause, or correct the spec"+p.suspects())
	case o == nil:
		return true
	case o.Reason == api.ReasonCertificatePending && p.r.StartedAt != nil && !p.elapsed(p.r.StartedAt.Time, issueTimeout):
		p.set(api.RolloutChecking, o.Reason, "%s", o.Message)
		p.recheck(poll)
		return false
	default:
		return p.block(o.Reason, o.Message+p.suspects())
	}
}

// block always returns false.
func (p *pass) block(reason, message string) bool {
	p.set(api.RolloutBlocked, reason, "the rollout is blocked: %s", message)
	p.announce(api.EventRolloutBlocked, true)
	p.recheck(pollBlocked)
	return false
}

// haltOnRejection reports whether a running server rejects the present spec, in which case it has halted the rollout.
func (p *pass) haltOnRejection() bool {
	for _, i := range p.validators() {
		if s := i.Report.Server; s.ConfigGeneration == p.Cluster.Generation && s.ConfigError != "" {
			p.halt(api.ReasonConfigurationRefused, configRejected(i.Name, s.ConfigError), nil)
			return true
		}
	}
	return false
}

// configAccepted waits for one validation of the present spec.
func (p *pass) configAccepted() bool {
	if p.haltOnRejection() {
		return false
	}
	validators := p.validators()
	answered := slices.ContainsFunc(validators, func(i *Instance) bool { return i.Report.Server.ConfigGeneration == p.Cluster.Generation })
	if answered || len(validators) == 0 || p.r.StartedAt == nil {
		return true
	}
	if !p.elapsed(p.r.StartedAt.Time, validationTimeout) {
		p.set(api.RolloutChecking, api.ReasonRollingOut, "validating the changed configuration with mysqld")
		return false
	}
	// Any other reason is that of a later check, so an earlier generation with the same my.cnf was validated.
	unvalidated := []string{api.ReasonRollingOut, api.ReasonConfigurationNotApplied, api.ReasonInvalid, api.ReasonRolloutPaused}
	// If no server runs, the change can do no harm, and may be the repair.
	at := slices.IndexFunc(validators, func(i *Instance) bool { return i.Running() })
	if at < 0 || !slices.Contains(unvalidated, p.r.Reason) {
		return true
	}
	return p.block(api.ReasonConfigurationNotApplied, "it is unknown whether mysqld accepts the configuration, because no instance could validate it"+
		p.suspects()+"; the instances keep trying: see kubectl logs "+validators[at].Name)
}

func configRejected(where, text string) string {
	return "mysqld on " + where + " rejected the configuration: " + strings.TrimSuffix(text, ".")
}

// imageTried finds the server version of an image that some instance lacks. An image that a server already runs needs
// no trial; any other image must pass one.
func (p *pass) imageTried() bool {
	image := p.Cluster.WantedImage()
	stable, ok := p.Cluster.WithInputs(p.r.Stable)
	changes := ok && stable.Spec.ImageName != image ||
		slices.ContainsFunc(p.members, func(i *Instance) bool { return i.Pod != nil && i.Image != image })
	if !changes || p.r.Version != "" {
		return true
	}
	for _, i := range p.members {
		if i.Image == image && i.Running() && i.Report.Server.Version != "" {
			p.r.Version = i.Report.Server.Version
			return true
		}
	}
	if p.trialPassed("the image " + image) {
		p.r.Version = p.Trial.Version
	}
	return p.r.Version != ""
}

// trialPassed asks for a trial Pod until it has a result. Unless it has passed, the state is set.
func (p *pass) trialPassed(what string) bool {
	switch t := p.Trial; {
	case t == nil || t.Version == "" && t.Problem == "":
		p.d.Trial = true
		p.set(api.RolloutChecking, api.ReasonRollingOut, "trying %s in the Pod %s", what, objects.TrialPodName(p.Cluster))
		p.recheck(poll)
	case t.Failed:
		p.halt(t.Reason, t.Problem, nil)
	case t.Problem != "":
		p.d.Trial = true
		p.block(t.Reason, "the trial Pod "+objects.TrialPodName(p.Cluster)+" does not run: "+t.Problem+p.suspects())
	default:
		return true
	}
	return false
}

// tablesOpen reports whether an instance has kept its tables through any change of series. If not, it has set the state.
func (p *pass) tablesOpen(i *Instance) bool {
	if !p.verdict().SeriesChange {
		return true
	}
	switch reason, message := LostTables(p.Cluster, i.Name, i.Report, p.Unreadable); reason {
	case "":
		return true
	case api.ReasonUpgradeCheckPending:
		p.wait(api.ReasonRollingOut, "updating %s: %s", i.Name, message)
		p.recheck(poll)
		return false
	default:
		return p.block(reason, message)
	}
}
