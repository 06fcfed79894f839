// Package housekeeping has the small controllers that keep Kubernetes itself in order for the Clusters: they restore
// removed labels, speed up the deletion of a namespace, and check the admission policies.
package housekeeping
