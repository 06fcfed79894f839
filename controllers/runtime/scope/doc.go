// Package scope limits what reconcilers see of the API server. It has the caches, which hold only the objects of
// Clusters, the read of a Cluster with its defaults, and the filters for a Cluster's changes.
// It also holds what a reconciler remembers of each Cluster, and keeps the operator quiet in a namespace that is being deleted.
//
// Memory must not grow with foreign objects. The user may name any Secret of the namespace, so all Secrets are watched,
// but only their metadata is cached.
package scope
