package validate

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

var undoPath = spec.Child("undo")

// restoreUndo returns what is wrong with a Restore that undoes transactions.
func restoreUndo(s *api.RestoreSpec) (errs field.ErrorList) {
	if s.Undo == nil {
		return nil
	}
	if _, err := protocol.ParseTransactions(s.Undo.GTID); err != nil {
		errs = append(errs, field.Invalid(undoPath.Child("gtid"), field.OmitValueType{}, err.Error()))
	}
	for _, other := range []struct {
		name  string
		isSet bool
	}{
		{"backup", s.Backup != nil},
		{"source", s.Source != ""},
		{"backupID", s.BackupID != ""},
		{"archiveID", s.ArchiveID != ""},
		{"recoveryTarget", s.RecoveryTarget != nil},
		{"databases", len(s.Databases) > 0},
		{"tables", len(s.Tables) > 0},
		{"replace", s.Replace},
		{"exact", s.Exact},
		{"skipUnsupported", s.SkipUnsupported},
	} {
		if other.isSet {
			errs = append(errs, field.Forbidden(spec.Child(other.name), "undo reverts whole transactions of the Cluster's own archive: remove this field, or undo"))
		}
	}
	if s.Into != "" && (s.Undo.SkipConflicts || s.Undo.DryRun) {
		errs = append(errs, field.Forbidden(spec.Child("into"), "changes no live table, and has no conflicts: remove undo.skipConflicts and undo.dryRun, or into"))
	}
	return errs
}

// undoInto returns why a Cluster cannot undo these transactions.
func undoInto(u *api.Undo, c *api.Cluster) field.ErrorList {
	if !c.Archiving().Enabled {
		return field.ErrorList{field.Forbidden(undoPath,
			"needs archived binary logs, and the Cluster does not archive: give it a store in spec.backup, and see kubectl cnmsql status "+c.Name)}
	}
	transactions, _ := protocol.ParseTransactions(u.GTID) // restoreUndo reports that error
	for _, t := range transactions {
		if (protocol.Target{GTIDs: t}).IsPosition() != isMariaDB(c) {
			return field.ErrorList{field.Invalid(undoPath.Child("gtid"), field.OmitValueType{},
				"is a GTID of the other flavor: copy it from kubectl cnmsql backup find "+c.Name)}
		}
	}
	return nil
}
