package validate

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/protocol"
)

var recoveryPath = spec.Child("bootstrap", "recovery")

func externalClusters(c *api.Cluster) field.ErrorList {
	var errs field.ErrorList
	for i, e := range c.Spec.ExternalClusters {
		path := spec.Child("externalClusters").Index(i)
		errs = append(errs, slices.Concat(named(path.Child("name"), e.Name), externalAccess(c, path, &e))...)
		if slices.ContainsFunc(c.Spec.ExternalClusters[:i], func(other api.ExternalCluster) bool { return other.Name == e.Name }) {
			errs = append(errs, field.Duplicate(path.Child("name"), e.Name))
		}
	}
	return errs
}

// recovery checks bootstrap.recovery of a Cluster that is not established yet. Afterwards its source may be removed.
func recovery(c *api.Cluster, r *api.RecoveryConfiguration) field.ErrorList {
	errs := slices.Concat(recoverySource(c, r), name(recoveryPath.Child("owner"), r.Owner, maxUserName))
	if c.Spec.Bootstrap.InitDB != nil {
		errs = append(errs, field.Forbidden(spec.Child("bootstrap", "initdb"),
			"initdb and recovery exclude each other: remove initdb, which a manifest exported from another Cluster has by default"))
	}
	if t := r.RecoveryTarget; t != nil {
		text := protocol.TargetText{Time: t.TargetTime, GTID: t.TargetGTID, BeforeGTID: t.TargetBeforeGTID, Immediate: t.TargetImmediate}
		target, err := text.Parse()
		if err == nil {
			err = targetFlavor(c, target)
		}
		if err != nil {
			errs = append(errs, field.Invalid(recoveryPath.Child("recoveryTarget"), field.OmitValueType{}, err.Error()))
		}
	}
	switch {
	case reserved.Account(r.Owner):
		errs = append(errs, field.Invalid(recoveryPath.Child("owner"), r.Owner, "is reserved for the server or the operator: name an application account"))
	case r.Owner != "" && r.Secret == nil:
		errs = append(errs, field.Required(recoveryPath.Child("secret"),
			"name the Secret with the owner's new password, or remove owner to keep the password in the backup"))
	}
	return errs
}

func recoverySource(c *api.Cluster, r *api.RecoveryConfiguration) field.ErrorList {
	switch {
	case r.Backup != nil && r.Source != "":
		return field.ErrorList{field.Forbidden(recoveryPath.Child("source"), "backup and source exclude each other: remove one")}
	case r.Backup != nil && r.BackupID != "":
		return field.ErrorList{field.Forbidden(recoveryPath.Child("backupID"), "backup already selects the base backup: remove backupID, or use source")}
	case r.Backup != nil && r.ArchiveID != "":
		return field.ErrorList{field.Forbidden(recoveryPath.Child("archiveID"), "backup already selects the archive: remove archiveID, or use source")}
	case r.Backup != nil:
		return named(recoveryPath.Child("backup", "name"), r.Backup.Name)
	case r.Source == "":
		return field.ErrorList{field.Required(recoveryPath.Child("source"), "set source to an entry of spec.externalClusters, or backup.name to a Backup")}
	case !slices.ContainsFunc(c.Spec.ExternalClusters, func(e api.ExternalCluster) bool { return e.Name == r.Source }):
		return field.ErrorList{field.Invalid(recoveryPath.Child("source"), r.Source,
			fmt.Sprintf("is not in spec.externalClusters: add an entry named %q with the store of that Cluster", r.Source))}
	case slices.ContainsFunc(c.Spec.ExternalClusters, func(e api.ExternalCluster) bool {
		return e.Name == r.Source && e.ConnectionParameters != nil && !hasStore(&e)
	}):
		return field.ErrorList{field.Invalid(recoveryPath.Child("source"), r.Source,
			"has no store to recover from: add objectStore or volumeStore to that entry of spec.externalClusters")}
	}
	return nil
}

// recoveryChange checks an established Cluster. Whether it was recovered decides which Secrets it has, so that stays.
func recoveryChange(before, after *api.Cluster) field.ErrorList {
	was, is := before.Recovery(), after.Recovery()
	switch {
	case was == nil:
		return field.ErrorList{field.Forbidden(recoveryPath, "recovery never overwrites an existing Cluster: create a new Cluster with it")}
	case is == nil && after.RecoversIfExists() && before.Status.Recovery != nil:
		return replaceRecovery(was, after)
	case is == nil:
		return field.ErrorList{field.Forbidden(recoveryPath,
			"records that this Cluster has no generated application account: keep it. It is not run again, and its source may be removed")}
	case !equality.Semantic.DeepEqual(was.Secret, is.Secret) || was.Owner != is.Owner:
		return field.ErrorList{field.Forbidden(recoveryPath.Child("secret"),
			"owner and secret were applied during recovery: revert the change, and change the password in the Secret that it names")}
	case after.Spec.Bootstrap.InitDB != nil && before.Spec.Bootstrap.InitDB == nil:
		return field.ErrorList{field.Forbidden(spec.Child("bootstrap", "initdb"), "initdb and recovery exclude each other: remove initdb")}
	}
	return nil
}

// repeatedRecovery warns that a new source or target does not recover an established Cluster again.
func repeatedRecovery(before, after *api.Cluster) []string {
	if after.RecoversIfExists() || equality.Semantic.DeepEqual(before.Recovery(), after.Recovery()) {
		return nil
	}
	return []string{"spec.bootstrap.recovery: the Cluster is already recovered, so this change has no effect. To recover to another point, create a new Cluster"}
}
