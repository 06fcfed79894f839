package validate

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

func backupType(o *api.BackupOptions) field.ErrorList {
	if o.Type == api.BackupDifferential && (o.Method == api.BackupMethodVolumeSnapshot || o.Method == api.BackupMethodLogical) {
		return field.ErrorList{field.Invalid(spec.Child("type"), string(o.Type), "requires method clone: remove type or method")}
	}
	return nil
}

func fullSchedule(s *api.ScheduledBackupSpec) field.ErrorList {
	path := spec.Child("fullSchedule")
	switch {
	case s.FullSchedule == "":
		return nil
	case s.Type != api.BackupDifferential:
		return field.ErrorList{field.Forbidden(path, "every Backup of this schedule is full already: set type to differential, or remove it")}
	}
	return cronExpression(path, s.FullSchedule)
}
