package validate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// advice are the checks for valid settings that are rarely intended. Each returns the field, the consequence and the
// remedy, or "".
var advice = []func(*api.Cluster) string{
	profileInstances,
	profileBackups,
	recoveryFromVolume,
	unacknowledged,
	everyReplicaNeeded,
	oneAcknowledgement,
	semiSyncTimeout,
	slowRelayLogFlush,
	evenGroup,
	asyncOnlyFields,
	absentNeverPromote,
	noSpareAcker,
	groupCooldown,
	recreateOutage,
	ignoredFailureTimeout,
	untestedSeries,
	ignoredImageVariables,
	sharedNode,
	noMemoryLimit,
	tooLittleMemory,
	smallPackets,
	smallVolume,
	unknownOptions,
	unwritablePaths,
	overriddenVolumeSize,
	openMaintenance,
	missingRunAsUser,
	unsupervisedSidecar,
	exposedSecrets,
	privilegedPods,
	unscrapedMetrics,
	ignoredName,
	backupWithoutStore,
	longTermWithoutWindow,
	ignoredXtrabackupOptions,
	insecureBackupStore,
	unencryptedSnapshots,
	plainVolumeStore,
	missingKeyring,
	missingKeyPlugin,
	missingKeyFile,
	missingAzureIdentity,
	insecureSource,
	ignoredOwner,
}

// Advice returns warnings about the surprising settings of a valid Cluster. They are shown when the Cluster is written,
// and block nothing.
func Advice(c *api.Cluster) []string {
	c = c.Resolved()
	var all []string
	for _, look := range advice {
		if text := look(c); text != "" {
			all = append(all, text)
		}
	}
	return slices.Concat(all, settingAdvice(c), RolesExposure(c).Warnings)
}

// NewAdvice returns the warnings that a change introduces.
func NewAdvice(before, after *api.Cluster) []string {
	known := Advice(before)
	all := slices.DeleteFunc(Advice(after), func(text string) bool { return slices.Contains(known, text) })
	all = slices.Concat(all, abandonedArchive(before, after))
	return slices.Concat(all, keptRelayLogFlush(before, after), demotion(before, after), removedKey(before, after), storageMove(before, after))
}

// unacknowledged names the parameter that turns the default semi-sync off.
func unacknowledged(c *api.Cluster) string {
	if c.Spec.Instances < 2 || c.UsesGroup() || c.Spec.MySQL.SemiSync.Enabled != nil || !c.Spec.MySQL.RelaxesFlush() {
		return ""
	}
	return "spec.mysql: sync_binlog or innodb_flush_log_at_trx_commit is not 1, which rules out semi-sync, so a crash or a failover " +
		"may lose the last committed transactions. Remove the setting"
}

func everyReplicaNeeded(c *api.Cluster) string {
	needed := c.SyncReplicas()
	if !c.SemiSyncEnabled() || c.MayGoAlone() || c.Spec.Instances < 2 || needed < c.Spec.Instances-1 {
		return ""
	}
	if s := c.Spec.MySQL.SemiSync; s.DataDurability != api.DurabilityRequired {
		if c.Spec.Instances > 2 {
			return "" // commits wait only for the available replicas
		}
		atMost := ""
		if s.TimeoutMillis < api.DefaultSemiSyncTimeout {
			atMost = fmt.Sprintf(", for up to mysql.semiSync.timeoutMillis (%s)", time.Duration(s.TimeoutMillis)*time.Millisecond)
		}
		return "spec.minSyncReplicas: the only replica must acknowledge each commit, so writes block while it is down or restarting" + atMost + ". Raise instances"
	}
	remedy := "Raise instances"
	if needed > 1 {
		remedy += ", or lower it"
	}
	return fmt.Sprintf("spec.minSyncReplicas: %d of %d replicas must acknowledge each commit and dataDurability is "+
		"required, so writes block while one is down or restarting. %s", needed, c.Spec.Instances-1, remedy)
}

func sharedNode(c *api.Cluster) string {
	if c.Spec.Instances < 2 || *c.Spec.Affinity.EnablePodAntiAffinity || len(c.Spec.TopologySpreadConstraints) > 0 || c.Spec.Affinity.AdditionalPodAntiAffinity != nil {
		return ""
	}
	return "spec.affinity.enablePodAntiAffinity: is false, so instances may share a node and fail together"
}

// tooLittleMemory warns that a server is OOM-killed during startup.
func tooLittleMemory(c *api.Cluster) string {
	limit := c.Spec.Resources.Limits.Memory()
	smaller := func(s mycnf.UserSetting) bool { return strings.HasPrefix(s.Name, "performance_schema") }
	least := int64(target(c).LeastMemory()) // #nosec G115 -- below 1 GiB
	if limit.IsZero() || limit.Value() >= least || slices.ContainsFunc(userSettings(c), smaller) {
		return ""
	}
	return fmt.Sprintf("spec.resources.limits[memory]: with %s, mysqld may be OOM-killed at startup. Set %dMi or more, "+
		"or reduce its memory use with performance_schema_* parameters", limit, least>>20)
}

// smallVolume warns that a new server fills its volume before any client writes.
func smallVolume(c *api.Cluster) string {
	if size := c.Spec.Storage.Size; size.Cmp(resource.MustParse("512Mi")) < 0 {
		return fmt.Sprintf("spec.storage.size: a new server takes about 190Mi, and %s will soon be full. Use 1Gi or more", &size)
	}
	return ""
}

// unknownOptions warns that the server will not start, unless it is of another series that has these options. It skips
// Percona Server, which has many more.
func unknownOptions(c *api.Cluster) string {
	if strings.Contains(c.WantedImage(), "percona") {
		return ""
	}
	var names []string
	for _, s := range target(c).Strangers(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles) {
		if s.Meant != "" {
			s.Key += " (did you mean " + s.Meant + "?)"
		}
		names = append(names, s.Key)
	}
	if len(names) == 0 {
		return ""
	}
	return "spec.mysql: " + target(c).Product() + " has no " + strings.Join(names, ", no ") + ". mysqld does not start with an unknown " +
		"option; prefix options of plugins and components with loose_"
}

// missingRunAsUser warns about a missing runAsUser. The container must not run as root, which mysqld also refuses. It is
// rejected if the image sets no user, or sets one by name.
func missingRunAsUser(c *api.Cluster) string {
	pod, container := c.Spec.PodSecurityContext, c.Spec.SecurityContext
	if pod == nil || pod.RunAsUser != nil || container != nil && container.RunAsUser != nil {
		return ""
	}
	return "spec.podSecurityContext: has no runAsUser and replaces the operator's default. That is correct if your platform assigns the user, as OpenShift does. " +
		"Otherwise the Pods may not start: set runAsUser and fsGroup to any non-root ID, or remove spec.podSecurityContext"
}

func openMaintenance(c *api.Cluster) string {
	if !c.MaintenanceInProgress() {
		return ""
	}
	return "spec.nodeMaintenanceWindow.inProgress: is true, so nothing blocks evictions, even of the last instance. Set " +
		"it to false after the maintenance"
}

func recreateOutage(c *api.Cluster) string {
	switch strategy := c.Spec.PrimaryUpdateStrategy; {
	case c.Spec.PrimaryUpdateMethod != api.UpdateByRecreate || c.UsesGroup():
		return ""
	case strategy == api.UpdateSupervised || strategy == api.UpdateManual:
		return "spec.primaryUpdateMethod: recreate has no effect unless primaryUpdateStrategy is unsupervised. Set that, or remove it"
	}
	return "spec.primaryUpdateMethod: recreate restarts all instances together, so reads and writes stop and no replica tries a change first. " +
		"Use switchover to stay available"
}
