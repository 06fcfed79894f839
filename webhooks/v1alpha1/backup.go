package v1alpha1

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// The paths of the validating webhooks for Backups and ScheduledBackups. Neither kind has stored defaults.
const (
	PathValidateBackup          = "/validate-mysql-cnmsql-co-v1alpha1-backup"
	PathValidateScheduledBackup = "/validate-mysql-cnmsql-co-v1alpha1-scheduledbackup"
)

func backupValidation(scheme *runtime.Scheme) *admission.Webhook {
	w := admission.WithValidator(scheme, checks[*api.Backup]{"Backup", validate.Backup, validate.BackupChange, validate.BackupAdvice})
	w.Handler = readable[api.Backup]{Handler: w.Handler}
	return w.WithRecoverPanic(true)
}

func scheduledBackupValidation(scheme *runtime.Scheme) *admission.Webhook {
	w := admission.WithValidator(scheme, checks[*api.ScheduledBackup]{
		"ScheduledBackup", validate.ScheduledBackup, validate.ScheduledBackupChange, validate.ScheduledBackupAdvice,
	})
	w.Handler = readable[api.ScheduledBackup]{Handler: w.Handler}
	return w.WithRecoverPanic(true)
}

// checks adapts the functions of package validate for one kind.
type checks[T client.Object] struct {
	kind   string
	create func(T) field.ErrorList
	update func(before, after T) field.ErrorList
	advice func(T) []string
}

// ValidateCreate implements admission.Validator.
func (c checks[T]) ValidateCreate(_ context.Context, o T) (admission.Warnings, error) {
	return c.advice(o), invalid(c.kind, o.GetName(), c.create(o))
}

// ValidateUpdate implements admission.Validator.
func (c checks[T]) ValidateUpdate(_ context.Context, before, after T) (admission.Warnings, error) {
	return c.advice(after), invalid(c.kind, after.GetName(), c.update(before, after))
}

// ValidateDelete implements admission.Validator. Deletion is always allowed.
func (checks[T]) ValidateDelete(context.Context, T) (admission.Warnings, error) { return nil, nil }
