package v1alpha1

import (
	"context"
	"slices"

	autoscalingv1 "k8s.io/api/autoscaling/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// The paths of the Cluster webhooks. They must match markers.go.
const (
	PathDefault  = "/mutate-mysql-cnmsql-co-v1alpha1-cluster"
	PathValidate = "/validate-mysql-cnmsql-co-v1alpha1-cluster"
)

// SetupWithManager serves the webhooks of our kinds on the manager's webhook server.
func SetupWithManager(mgr manager.Manager) {
	register(mgr.GetWebhookServer(), mgr.GetScheme(), newReviewer(mgr))
	live := newClient(mgr)
	delay := &admission.Webhook{Handler: deletionDelayer{reader: live, writer: live}}
	mgr.GetWebhookServer().Register(pathDelayDeletion, oneRequestEach(delay.WithRecoverPanic(true)))
}

func register(server webhook.Server, scheme *runtime.Scheme, r accessReviewer) {
	serve := func(path string, empty runtime.Object, w *admission.Webhook) {
		server.Register(path, oneRequestEach(enforceLimits(empty, w)))
	}
	serve(PathDefault, &api.Cluster{}, defaults(r.Objects))
	serve(pathScale, &autoscalingv1.Scale{}, scaleWarnings(r.Objects))
	serve(PathValidate, &api.Cluster{}, warnOfRelated(r.Objects, authorized[api.Cluster](r, validation(scheme))))
	serve(PathValidateBackup, &api.Backup{}, authorized[api.Backup](r, backupValidation(scheme)))
	serve(PathValidateScheduledBackup, &api.ScheduledBackup{}, authorized[api.ScheduledBackup](r, scheduledBackupValidation(scheme)))
	serve(PathValidateRestore, &api.Restore{}, authorized[api.Restore](r, restoreValidation(scheme)))
	serve(PathValidateDatabase, &api.Database{}, authorized[api.Database](r, databaseValidation(scheme, r.Objects)))
	serve(PathValidateDatabaseUser, &api.DatabaseUser{}, authorized[api.DatabaseUser](r, databaseUserValidation(scheme, r.Objects)))
}

func validation(scheme *runtime.Scheme) *admission.Webhook {
	w := admission.WithValidator[*api.Cluster](scheme, validator{})
	w.Handler = readable[api.Cluster]{Handler: knownConnectionKeys{Handler: w.Handler}}
	return w.WithRecoverPanic(true)
}

// validator refuses invalid Clusters.
type validator struct{}

// ValidateCreate implements admission.Validator.
func (validator) ValidateCreate(_ context.Context, c *api.Cluster) (admission.Warnings, error) {
	if errs := validate.Create(c); len(errs) > 0 {
		return nil, invalid("Cluster", c.Name, errs)
	}
	return validate.Advice(c), nil
}

// ValidateUpdate implements admission.Validator. An existing error, stored while the webhook was unavailable, is only a
// warning, so that it does not block a fix to something else.
func (validator) ValidateUpdate(_ context.Context, before, after *api.Cluster) (admission.Warnings, error) {
	if after.DeletionTimestamp != nil {
		return nil, nil
	}
	refused, known := validate.Change(before, after)
	warnings := admission.Warnings(slices.Concat(validate.NewAdvice(before, after), validate.Unfollowed(before, after)))
	for _, e := range known {
		warnings = append(warnings, "still invalid: "+e.Error())
	}
	return warnings, invalid("Cluster", after.Name, refused)
}

// ValidateDelete implements admission.Validator. Deletion is always allowed, and the webhook is not called for it.
func (validator) ValidateDelete(context.Context, *api.Cluster) (admission.Warnings, error) {
	return nil, nil
}

func invalid(kind, name string, errs field.ErrorList) error {
	if len(errs) == 0 {
		return nil
	}
	return apierrors.NewInvalid(schema.GroupKind{Group: api.GroupVersion.Group, Kind: kind}, name, firstErrors(errs))
}
