package objects

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Azure's webhook gives a new Pod with LabelAzureIdentity a projected token and the environment for the identity in
// its ServiceAccount's AnnotationAzureClientID.
const (
	LabelAzureIdentity      = "azure.workload.identity/use"
	AnnotationAzureClientID = "azure.workload.identity/client-id"
)

// UsesAzureIdentity reports whether Pods that use the store need LabelAzureIdentity.
func UsesAzureIdentity(s api.Store) bool {
	return s.ObjectStore != nil && s.ObjectStore.Provider == api.ProviderAzure && s.ObjectStore.Credentials.WorkloadIdentity
}

// BootstrapsWithAzureIdentity reports whether a pending recovery or import of a Backup may need an Azure identity. The
// Backup's store is not known here, so an identity in the ServiceAccount's template stands for its use.
func BootstrapsWithAzureIdentity(c *api.Cluster) bool {
	r, i := c.Recovery(), c.Spec.Import()
	named := r != nil && r.Backup != nil || i != nil && i.Backup != nil
	return named && !c.Established() && ServiceAccount(c, "").Annotations[AnnotationAzureClientID] != ""
}

func needsAzureIdentity(c *api.Cluster) bool {
	return UsesAzureIdentity(c.BackupStore()) || BootstrapsWithAzureIdentity(c) ||
		slices.ContainsFunc(c.Spec.ExternalClusters, func(e api.ExternalCluster) bool { return UsesAzureIdentity(e.Store) })
}
