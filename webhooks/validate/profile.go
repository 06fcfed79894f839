package validate

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// profileNeeds refuses what the profile cannot work with. The CRD refuses an explicit false or 0 that it would override,
// because the Go types do not show those.
func profileNeeds(c *api.Cluster) field.ErrorList {
	switch s := &c.Spec; {
	case s.Profile == "":
	case s.Profile != api.ProfileProduction:
		return field.ErrorList{field.NotSupported(spec.Child("profile"), s.Profile, []api.Profile{api.ProfileProduction})}
	case s.Resources.Limits.Memory().IsZero():
		return field.ErrorList{field.Required(spec.Child("resources", "limits", "memory"), "the profile sizes the server by it: set it, for example to 4Gi")}
	}
	return nil
}

// profileChange refuses a profile whose retention would delete backups that were kept so far. It reads the specs as they
// are written.
func profileChange(before, after *api.Cluster) field.ErrorList {
	if before.Spec.Profile != "" || after.Spec.Profile == "" || !before.BackupStore().IsSet() || !after.BackupStore().IsSet() {
		return nil
	}
	if after.Spec.Backup.RetentionPolicy != "" || before.Spec.Backup.RetentionPolicy == after.Resolved().Spec.Backup.RetentionPolicy {
		return nil
	}
	return field.ErrorList{field.Required(spec.Child("backup", "retentionPolicy"),
		"the profile would delete this Cluster's backups after 30 days: set 30d to confirm that, or the period that you need")}
}

// profileInstances names the guarantee that a single instance gives up.
func profileInstances(c *api.Cluster) string {
	if c.Spec.Profile == "" || c.Spec.Instances > 1 {
		return ""
	}
	return "spec.instances: one instance has no failover, and the loss of its volume loses all that is not backed up. Use 3 or more"
}

func profileBackups(c *api.Cluster) string {
	if c.Spec.Profile == "" || c.BackupStore().IsSet() {
		return ""
	}
	return "spec.backup: has no store, so the profile takes no backups and nothing can undo a dropped table. Set backup.objectStore"
}
