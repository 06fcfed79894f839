package validate

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/reserved"
)

var importPath = spec.Child("bootstrap", "initdb", "import")

// logicalOptions checks spec.logical of a Backup or a ScheduledBackup.
func logicalOptions(o *api.BackupOptions) field.ErrorList {
	path := spec.Child("logical")
	switch {
	case o.Logical == nil:
		return nil
	case o.Method != api.BackupMethodLogical:
		return field.ErrorList{field.Forbidden(path, "only a logical backup can leave out databases: set method to logical, or remove this field")}
	}
	return dumpedDatabases(path.Child("databases"), o.Logical.Databases)
}

func dumpedDatabases(path *field.Path, databases []api.DatabaseName) field.ErrorList {
	var errs field.ErrorList
	for i, database := range databases {
		if errs = append(errs, name(path.Index(i), string(database), maxDatabaseName)...); reserved.NeverUsers(string(database)) {
			errs = append(errs, field.Invalid(path.Index(i), string(database), "is a system database, which no logical backup has: remove it"))
		}
	}
	return errs
}

// importSource checks bootstrap.initdb.import of a Cluster that is not established yet. Afterwards its source may be
// removed.
func importSource(c *api.Cluster) field.ErrorList {
	i := c.Spec.Import()
	if i == nil {
		return nil
	}
	if c.Spec.ImportServer() != nil {
		return serverImport(i)
	}
	errs := dumpedDatabases(importPath.Child("databases"), i.Databases)
	if i.AllowWritableSource {
		errs = append(errs, field.Forbidden(importPath.Child("allowWritableSource"),
			"applies only to a source with connectionParameters and no store: remove it, or name such an entry of spec.externalClusters"))
	}
	n := slices.IndexFunc(c.Spec.ExternalClusters, func(e api.ExternalCluster) bool { return e.Name == i.Source })
	switch source := importPath.Child("source"); {
	case i.Backup != nil && i.Source != "":
		return append(errs, field.Forbidden(source, "backup and source exclude each other: remove one"))
	case i.Backup != nil && i.BackupID != "":
		return append(errs, field.Forbidden(importPath.Child("backupID"), "backup already selects the backup: remove backupID, or use source"))
	case i.Backup != nil && i.ArchiveID != "":
		return append(errs, field.Forbidden(importPath.Child("archiveID"), "backup already selects the archive: remove archiveID, or use source"))
	case i.Backup != nil:
		return append(errs, named(importPath.Child("backup", "name"), i.Backup.Name)...)
	case i.Source == "":
		return append(errs, field.Required(source, "set source to an entry of spec.externalClusters, or backup.name to a Backup with method logical"))
	case n < 0:
		return append(errs, field.Invalid(source, i.Source,
			fmt.Sprintf("is not in spec.externalClusters: add an entry named %q with connectionParameters or a store", i.Source)))
	case !hasStore(&c.Spec.ExternalClusters[n]):
		return append(errs, field.Invalid(source, i.Source, "has nothing to import from: add connectionParameters, objectStore or volumeStore to that entry of spec.externalClusters"))
	}
	return errs
}

// serverImport refuses the fields that only a backup has.
func serverImport(i *api.Import) field.ErrorList {
	const noStore = "selects a backup, and the source has no store: remove it to copy the running server"
	switch {
	case i.BackupID != "":
		return field.ErrorList{field.Forbidden(importPath.Child("backupID"), noStore)}
	case i.ArchiveID != "":
		return field.ErrorList{field.Forbidden(importPath.Child("archiveID"), noStore)}
	case len(i.Databases) > 0:
		return field.ErrorList{field.Forbidden(importPath.Child("databases"), "a running server is copied whole: remove this field, and drop the other databases in postInitSQL")}
	}
	return nil
}

// ambiguousImport refuses a pending import whose source is both a server and a store. It would load the store's last
// logical backup, and lack the server's newer rows.
func ambiguousImport(c *api.Cluster) field.ErrorList {
	i := c.Spec.Import()
	if i == nil || c.Established() || i.BackupID != "" {
		return nil
	}
	both := func(e api.ExternalCluster) bool {
		return e.Name == i.Source && e.ConnectionParameters != nil && hasStore(&e)
	}
	if !slices.ContainsFunc(c.Spec.ExternalClusters, both) {
		return nil
	}
	return field.ErrorList{field.Invalid(importPath.Child("source"), i.Source, "has both a server and a store: to copy the running server, "+
		"name an entry with only connectionParameters; to load a logical backup, name one with only the store, or set backupID")}
}

// ignoredOwner warns of a pending import of a server that ignores the owner.
func ignoredOwner(c *api.Cluster) string {
	if c.Spec.Import() == nil || c.Established() {
		return ""
	}
	if initdb := c.Spec.Bootstrap.InitDB; c.AwaitsServerImport() && initdb.Owner != "" && initdb.Secret == nil {
		return "spec.bootstrap.initdb.owner: has no effect, because the accounts come from the source. To create it or manage its password, set initdb.secret"
	}
	return ""
}

// importChange refuses to add an import once the first instance may be creating an empty server.
func importChange(before, after *api.Cluster) field.ErrorList {
	if before.Spec.Import() == nil && after.Spec.Import() != nil && before.Recovery() == nil && before.Status.PrimaryTransition != nil {
		return field.ErrorList{field.Forbidden(importPath, "the first instance is already starting without it: delete the Cluster and its PVCs, and create it again")}
	}
	return nil
}
