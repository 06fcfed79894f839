package lifecycle

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// knownWithin is how old an instance's view of the Cluster may be for it to be about to judge the present one, in
// milliseconds. One that has not heard of the Cluster for longer is not waited for.
const knownWithin = 10_000

// configurationRefused is what keeps servers from starting with what is specified, as an instance found that asked its own;
// empty when nothing is known. A server of another image than the specification's says nothing of the one that would start.
func configurationRefused(p *plan.Plan) string {
	for _, name := range p.Status.InstanceNames {
		if i := p.Instance(name); validatesConfig(p, i) && i.Report.Server.ConfigError != "" && i.Report.Server.ConfigGeneration == p.Cluster.Generation {
			return fmt.Sprintf("no server would start with the present specification, as %s finds: %s; %s", name, strings.TrimSuffix(i.Report.Server.ConfigError, "."), health.CorrectParameters)
		}
	}
	return ""
}

// validatesConfig reports whether what an instance says of a configuration holds for the servers that would be started.
func validatesConfig(p *plan.Plan, i *snapshot.Instance) bool {
	return i != nil && i.Pod != nil && !i.Pod.OtherImage && i.Report != nil
}

// validatingConfig keeps an instance from being restarted into a configuration that it may be about to find refused.
func validatingConfig(p *plan.Plan, name string) string {
	if i := p.Instance(name); validatesConfig(p, i) && knowsCluster(p, i) && i.Report.Server.ConfigGeneration < p.Cluster.Generation {
		return "it is asking its server whether it would start with the present specification"
	}
	return ""
}

// knowsCluster reports whether an instance that judges configurations knows the present Cluster, or is about to.
func knowsCluster(p *plan.Plan, i *snapshot.Instance) bool {
	age := i.Report.Role.IntentAgeMillis
	return i.Report.Server.ConfigGeneration != 0 && age >= 0 && age < knownWithin
}

// ReportUpToDate says whether every Pod and volume is as the present specification asks for.
func ReportUpToDate(p *plan.Plan) {
	var small, why []string
	for _, i := range p.Snapshot.Instances {
		for _, v := range i.Volumes {
			if v.Small != "" && p.IsMember(i.Name) {
				small = append(small, v.Name+" "+v.Small)
			}
		}
	}
	reason := api.ReasonReconciled
	if len(small) > 0 {
		reason = api.ReasonConfigurationNotApplied
		why = append(why, "volumes are not grown by the operator yet: "+strings.Join(small, ", ")+
			"; raise spec.resources.requests.storage of these claims yourself, if their class allows it")
	}
	outdated := strings.Join(p.Names(func(i *snapshot.Instance) bool { return i.Pod != nil && i.Pod.Outdated || stale(i) }), ", ")
	refused := configurationRefused(p)
	switch {
	case outdated != "" && refused != "":
		reason = api.ReasonConfigurationRefused
		why = append(why, fmt.Sprintf("made from an earlier specification, and left so: %s; %s", outdated, refused))
		warnRefused(p, refused)
	case outdated != "":
		reason = api.ReasonPodsOutdated
		why = append(why, fmt.Sprintf("made from an earlier specification: %s; kubectl cnmsql restart %s applies the present one, one instance after the other", outdated, p.Cluster.Name))
	}
	p.SetCondition(api.ConditionUpToDate, len(why) == 0, reason, cmp.Or(strings.Join(why, "; "), "every Pod and volume is as the present specification asks for"))
}

// warnRefused tells of a configuration that no server starts with, once per generation of the spec.
func warnRefused(p *plan.Plan, why string) {
	if old := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionUpToDate); old == nil || old.Reason != api.ReasonConfigurationRefused || old.ObservedGeneration != p.Cluster.Generation {
		p.Warn(api.EventInvalidSpec, "%s", why)
	}
}

// stale reports whether a server runs with another configuration than the specification asks for.
func stale(i *snapshot.Instance) bool {
	return i.Report != nil && i.Report.Server.ConfigHash != "" && i.Report.Server.WantedConfigHash != "" && i.Report.Server.ConfigHash != i.Report.Server.WantedConfigHash
}
