package v1alpha1

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// The paths of the validating webhooks for Databases and DatabaseUsers. The CRDs enforce their immutable fields.
const (
	PathValidateDatabase     = "/validate-mysql-cnmsql-co-v1alpha1-database"
	PathValidateDatabaseUser = "/validate-mysql-cnmsql-co-v1alpha1-databaseuser"
)

// clusterLookupTimeout is well below the webhooks' timeoutSeconds.
const clusterLookupTimeout = 2 * time.Second

func databaseValidation(scheme *runtime.Scheme, clusters client.Reader) *admission.Webhook {
	w := admission.WithValidator(scheme, accountChecks[*api.Database]{
		kind: "Database", clusters: clusters, check: validate.Database, exposure: validate.DatabaseExposure,
		clusterName: func(d *api.Database) string { return d.Spec.Cluster.Name },
	})
	w.Handler = readable[api.Database]{Handler: w.Handler}
	return w.WithRecoverPanic(true)
}

func databaseUserValidation(scheme *runtime.Scheme, clusters client.Reader) *admission.Webhook {
	w := admission.WithValidator(scheme, accountChecks[*api.DatabaseUser]{
		kind: "DatabaseUser", clusters: clusters, check: validate.DatabaseUser, exposure: validate.UserExposure,
		clusterName: func(u *api.DatabaseUser) string { return u.Spec.Cluster.Name },
	})
	w.Handler = readable[api.DatabaseUser]{Handler: w.Handler}
	return w.WithRecoverPanic(true)
}

// accountChecks validates an object together with the Cluster that it names.
type accountChecks[T client.Object] struct {
	kind        string
	clusters    client.Reader
	clusterName func(T) string
	check       func(T, *api.Cluster) field.ErrorList
	exposure    func(T) validate.Exposure
}

// faults returns why a new object would be refused.
func (c accountChecks[T]) faults(o T, cluster *api.Cluster) field.ErrorList {
	return append(c.check(o, cluster), c.exposure(o).Implicit...)
}

// ValidateCreate implements admission.Validator.
func (c accountChecks[T]) ValidateCreate(ctx context.Context, o T) (admission.Warnings, error) {
	return c.exposure(o).Warnings, invalid(c.kind, o.GetName(), c.faults(o, c.cluster(ctx, o)))
}

// ValidateUpdate implements admission.Validator.
func (c accountChecks[T]) ValidateUpdate(ctx context.Context, before, after T) (admission.Warnings, error) {
	cluster := c.cluster(ctx, after)
	known := c.exposure(before).Warnings
	warnings := slices.DeleteFunc(c.exposure(after).Warnings, func(text string) bool { return slices.Contains(known, text) })
	return warnings, invalid(c.kind, after.GetName(), validate.Introduced(c.faults(before, cluster), c.faults(after, cluster)))
}

// ValidateDelete implements admission.Validator. Deletion is always allowed.
func (accountChecks[T]) ValidateDelete(context.Context, T) (admission.Warnings, error) {
	return nil, nil
}

// cluster is nil if it cannot be read. An object may be created before its Cluster, and the reconciler checks it again.
func (c accountChecks[T]) cluster(ctx context.Context, o T) *api.Cluster {
	ctx, cancel := context.WithTimeout(ctx, clusterLookupTimeout)
	defer cancel()
	cluster := &api.Cluster{}
	if c.clusters.Get(ctx, client.ObjectKey{Namespace: o.GetNamespace(), Name: c.clusterName(o)}, cluster) != nil {
		return nil
	}
	return cluster
}
