package settings

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// server is an instance that has reported its settings.
type server struct {
	protocol.Settings
	name string
	// outdated reports that it needs a restart to use the present spec.
	outdated bool
}

// finding is one problem of one instance.
type finding struct{ instance, reason, text string }

// decide returns both conditions. Without the primary's report they stay as they are, so that a failover or a restart of
// the operator causes no writes.
func decide(c *api.Cluster, servers []server) []metav1.Condition {
	at := slices.IndexFunc(servers, func(s server) bool { return s.name == c.Status.CurrentPrimary })
	if at < 0 {
		return nil
	}
	var variables, extensions []finding
	for _, s := range servers {
		for _, d := range s.Deviations {
			reason, text := describe(d)
			variables = append(variables, finding{s.name, reason, text})
		}
		for _, k := range kinds {
			extensions = append(extensions, k.findings(c, s, servers[at])...)
		}
	}
	conditions := []metav1.Condition{
		condition(api.ConditionSettingsInEffect, variables, inEffect(c)),
		condition(api.ConditionExtensionsReady, extensions, "the instances have the same plugins and components"),
	}
	// The instance that has a problem may be the one that is not reporting.
	for i, now := range conditions {
		was := meta.FindStatusCondition(c.Status.Conditions, now.Type)
		if was != nil && now.Status == metav1.ConditionTrue && len(servers) < len(c.Status.InstanceNames) {
			conditions[i] = *was
		}
	}
	return conditions
}

// inEffect returns the message of SettingsInEffect while no server deviates.
func inEffect(c *api.Cluster) string {
	const message = "no server deviates from the configuration that it was started with"
	if c.ManagersOutdated() && c.Spec.MySQL.LoadTimeZones == nil {
		return message + "; outdated instance managers load no time zones by default: set spec.mysql.loadTimeZones: true, or restart the Cluster"
	}
	return message
}

func describe(d protocol.Deviation) (reason, text string) {
	switch d.Kind {
	case protocol.DeviationChanged:
		values := ""
		if d.Expected != "" && d.Actual != "" {
			values = fmt.Sprintf(" from %s to %s", d.Expected, d.Actual)
		}
		return api.ReasonSettingNotPersistent, d.Variable + " was changed" + values +
			" by SET GLOBAL or SET PERSIST, which a restart or failover discards; put it in spec.mysql.parameters or set it back"
	case protocol.DeviationPersisted:
		return api.ReasonSettingNotPersistent, d.Variable +
			" has a persisted value, which the server never loads; put it in spec.mysql.parameters and run RESET PERSIST"
	case protocol.DeviationUnsafe:
		return api.ReasonSettingNotInEffect, fmt.Sprintf("a client has set %s to %s, so a crash can lose data; the instance manager sets it back to %s; "+
			"if this lasts, end the running DDL or backup, or see the instance's log for the cause", d.Variable, d.Actual, d.Expected)
	case protocol.DeviationTimeZonesMissing:
		return api.ReasonSettingNotInEffect, "the time zone tables are not loaded, so named time zones do not work yet; " +
			"if this lasts, see the primary's log for the cause"
	case protocol.DeviationIgnored:
		return api.ReasonSettingNotInEffect, d.Variable +
			" is ignored because the server has no such variable; correct the name, or declare its extension in spec.mysql.plugins or spec.mysql.components"
	default:
		remedy := "use the server's value in spec.mysql, or see the instance's log for the cause"
		if log, is := strings.CutSuffix(d.Variable, "_log"); is && (log == "slow_query" || log == "general") {
			remedy = fmt.Sprintf("check that %s_file can be written, as /var/lib/mysql/%s.log can", d.Variable, strings.TrimSuffix(log, "_query"))
		}
		return api.ReasonSettingNotInEffect, fmt.Sprintf("%s is %s, not %s as configured; %s", d.Variable, d.Actual, d.Expected, remedy)
	}
}

// maxShown bounds the length of a message.
const maxShown = 8

// condition lists each distinct finding once, with the instances that have it.
func condition(conditionType string, findings []finding, healthy string) metav1.Condition {
	if len(findings) == 0 {
		return metav1.Condition{Type: conditionType, Status: metav1.ConditionTrue, Reason: api.ReasonReconciled, Message: healthy}
	}
	var texts []string
	instances := map[string][]string{}
	for _, f := range findings {
		if instances[f.text] == nil {
			texts = append(texts, f.text)
		}
		instances[f.text] = append(instances[f.text], f.instance)
	}
	var parts []string
	for _, text := range texts {
		parts = append(parts, strings.Join(instances[text], ", ")+": "+text)
	}
	message := shortlist.Join(parts, maxShown, ". ", ". %d more not shown")
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: findings[0].reason, Message: message}
}
