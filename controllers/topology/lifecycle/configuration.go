package lifecycle

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// knownWithin is the maximum age, in milliseconds, of an instance's view of the Cluster for it to be expected to
// validate the current spec. An instance with an older view is not waited for.
const knownWithin = 10_000

// configurationRefused is why mysqld would not start with the current spec, as validated by an instance; empty when no
// error is known. A server on another image than the spec's proves nothing about the one that would start.
func configurationRefused(p *plan.Plan) string {
	for _, name := range p.Status.InstanceNames {
		if i := p.Instance(name); validatesConfig(i) && i.Report.Server.ConfigError != "" && i.Report.Server.ConfigGeneration == p.Cluster.Generation {
			return fmt.Sprintf("mysqld on %s rejected the current configuration: %s; %s", name, strings.TrimSuffix(i.Report.Server.ConfigError, "."), health.CorrectParameters)
		}
	}
	return ""
}

// validatesConfig reports whether an instance's validation applies to the servers that would be started.
func validatesConfig(i *snapshot.Instance) bool {
	return i != nil && i.Pod != nil && !i.Pod.OtherImage && i.Report != nil
}

// validatingConfig blocks a restart while the instance is still validating the configuration.
func validatingConfig(p *plan.Plan, name string) string {
	if i := p.Instance(name); validatesConfig(i) && knowsCluster(i) && i.Report.Server.ConfigGeneration < p.Cluster.Generation {
		return "it is validating the current configuration with mysqld"
	}
	return ""
}

// knowsCluster reports whether an instance validates configurations and has, or soon will have, the current Cluster.
func knowsCluster(i *snapshot.Instance) bool {
	age := i.Report.Role.IntentAgeMillis
	return i.Report.Server.ConfigGeneration != 0 && age >= 0 && age < knownWithin
}

// ReportUpToDate sets the condition UpToDate: whether every Pod and volume matches the current spec.
func ReportUpToDate(p *plan.Plan) {
	if reportRollout(p) || reportMove(p) {
		return
	}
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
		why = append(why, "not expanded yet: "+strings.Join(small, ", ")+"; see the condition "+api.ConditionVolumesReady)
	}
	if s := p.Snapshot.Storage; s != nil && len(s.Kept) > 0 {
		reason, why = api.ReasonConfigurationNotApplied, append(why, s.Kept...)
	}
	if text := unmovedClaims(p); text != "" {
		reason, why = api.ReasonConfigurationNotApplied, append(why, text)
	}
	outdated := strings.Join(p.Names(func(i *snapshot.Instance) bool { return i.Pod != nil && i.Pod.Outdated || stale(i) }), ", ")
	refused := configurationRefused(p)
	switch {
	case outdated != "" && refused != "":
		reason = api.ReasonConfigurationRefused
		why = append(why, fmt.Sprintf("outdated, and not restarted: %s; %s", outdated, refused))
		warnRefused(p, refused)
	case outdated != "":
		reason = api.ReasonPodsOutdated
		why = append(why, fmt.Sprintf("created from an earlier spec: %s; kubectl cnmsql restart %s applies the current spec, one instance at a time", outdated, p.Cluster.Name))
	}
	p.SetCondition(api.ConditionUpToDate, len(why) == 0, reason, cmp.Or(strings.Join(why, "; "), "all Pods and volumes match the current spec"))
}

// warnRefused warns of a configuration that mysqld rejects, once per generation of the spec.
func warnRefused(p *plan.Plan, why string) {
	if old := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionUpToDate); old == nil || old.Reason != api.ReasonConfigurationRefused || old.ObservedGeneration != p.Cluster.Generation {
		p.Warn(api.EventInvalidSpec, "%s", why)
	}
}

// stale reports whether a server's running configuration differs from the spec.
func stale(i *snapshot.Instance) bool {
	return i.Report != nil && i.Report.Server.ConfigHash != "" && i.Report.Server.WantedConfigHash != "" && i.Report.Server.ConfigHash != i.Report.Server.WantedConfigHash
}
