package validate

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

var recoverIfExistsPath = spec.Child("bootstrap", "recoverIfExists", "enabled")

// recoverIfExists also checks an established Cluster, whose manifest must be accepted again after a disaster.
func recoverIfExists(c *api.Cluster) field.ErrorList {
	var problem string
	switch {
	case !c.RecoversIfExists():
		return nil
	case c.Recovery() != nil:
		problem = "excludes bootstrap.recovery: disable it until that recovery has completed, then remove bootstrap.recovery"
	case c.Spec.Import() != nil:
		problem = "excludes bootstrap.initdb.import: disable it until that import has completed, then remove the import"
	case c.Spec.WantsReplica():
		problem = "does not apply to a replica cluster, which gets its data from its source: disable it until the promotion"
	case !c.BackupStore().IsSet() || !c.Archiving().Enabled:
		problem = "needs an archive: set spec.backup.objectStore and spec.backup.continuousArchiving.enabled: true"
	case c.Spec.Backup.ReclaimPolicy == api.ReclaimDelete:
		problem = "needs an archive that outlives the Cluster: set spec.backup.reclaimPolicy to Retain"
	default:
		return nil
	}
	return field.ErrorList{field.Forbidden(recoverIfExistsPath, problem)}
}

func recoveryFromVolume(c *api.Cluster) string {
	if !c.RecoversIfExists() || c.BackupStore().VolumeStore == nil {
		return ""
	}
	return "spec.bootstrap.recoverIfExists: the PVC of spec.backup.volumeStore is deleted with the namespace, and an empty one " +
		"gives an empty Cluster. Bind it to a retained PersistentVolume, or use objectStore"
}

// replaceRecovery lets a recovered Cluster return to a manifest with recoverIfExists, if it keeps its application account.
func replaceRecovery(was *api.RecoveryConfiguration, after *api.Cluster) field.ErrorList {
	is := after.Spec.Bootstrap.InitDB
	generated := is.Secret == nil && was.Secret != nil && was.Secret.Name == after.AppSecretName()
	if generated || equality.Semantic.DeepEqual(was.Secret, is.Secret) && (was.Secret == nil || was.Owner == is.Owner) {
		return nil
	}
	return field.ErrorList{field.Forbidden(spec.Child("bootstrap", "initdb", "secret"), "give initdb the owner and secret that bootstrap.recovery had")}
}

// unmanagedOwner returns why recoverIfExists is unsafe to enable, or "". If no Secret has the application's password, as in
// a copy or a recovery of another server, the Cluster that is created after a disaster generates one and sets it.
func unmanagedOwner(before, after *api.Cluster) string {
	if before.RecoversIfExists() || !after.RecoversIfExists() || !before.Established() {
		return ""
	}
	copied := before.ImportsAccounts() || before.Status.Replica != nil || before.Recovery() != nil
	hasSecret := slices.ContainsFunc(before.Status.Passwords, func(p api.BuiltinPassword) bool { return p.Account == api.BuiltinApp })
	if !copied || hasSecret {
		return ""
	}
	return fmt.Sprintf("a recovery would replace the password of an account named %q with a generated one. First create the Secret %s "+
		"with the keys %q and %q of your application's account, and keep it with this manifest",
		defaultOwner(after), after.AppSecretName(), api.SecretKeyUsername, api.SecretKeyPassword)
}

// defaultOwner returns the account that a generated Secret is for.
func defaultOwner(c *api.Cluster) string {
	if initdb := c.Spec.Bootstrap.InitDB; initdb != nil {
		return cmp.Or(initdb.Owner, initdb.Database, api.DefaultDatabase)
	}
	return api.DefaultDatabase
}

// copiedOwnerChange refuses an unmanagedOwner.
func copiedOwnerChange(before, after *api.Cluster) field.ErrorList {
	if problem := unmanagedOwner(before, after); problem != "" {
		return field.ErrorList{field.Forbidden(recoverIfExistsPath, problem)}
	}
	return nil
}

func abandonedArchive(before, after *api.Cluster) []string {
	switch r := after.Recovery(); {
	case before.Established(), !before.RecoversIfExists():
		return nil
	case r != nil && r.Secret == nil:
		return []string{"spec.bootstrap.recovery.secret: is not set, so the application account keeps its password from the backup. " +
			"To log in with the Secret " + before.AppSecretName() + ", name it there"}
	case after.MayRecover(), after.NeedsVacantStore():
		return nil
	}
	return []string{"spec.bootstrap.recoverIfExists: is no longer enabled, so the Cluster starts without the data of its archive. " +
		"Set another path in spec.backup, or a later recovery finds two unrelated archives"}
}
