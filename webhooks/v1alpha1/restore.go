package v1alpha1

import (
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// PathValidateRestore is the path of the validating webhook for Restores.
const PathValidateRestore = "/validate-mysql-cnmsql-co-v1alpha1-restore"

func restoreValidation(scheme *runtime.Scheme) *admission.Webhook {
	w := admission.WithValidator(scheme, checks[*api.Restore]{"Restore", validate.CreateRestore, validate.RestoreChange, validate.RestoreAdvice})
	w.Handler = readable[api.Restore]{Handler: w.Handler}
	return w.WithRecoverPanic(true)
}
