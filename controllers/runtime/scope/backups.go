package scope

import (
	"unique"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// trimBackup drops what can make a Backup large and is not read from the cache. There may be tens of thousands.
// Cached Backups must therefore be patched, never updated.
func trimBackup(o any) (any, error) {
	if b, ok := o.(*api.Backup); ok {
		b.ManagedFields = nil
		delete(b.Annotations, corev1.LastAppliedConfigAnnotation)
		b.Status.JobSettings = unique.Make(b.Status.JobSettings).Value() // the Backups of a Cluster share one copy
		if b.Status.Phase.Finished() {
			b.Spec.JobTemplate = nil
		}
	}
	return o, nil
}
