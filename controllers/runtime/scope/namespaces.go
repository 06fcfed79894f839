package scope

// The code in namespaces*.go keeps the operator quiet in a namespace that is being deleted.
//
// Kubernetes deletes a Cluster's Pods, Services and Secrets before or alongside the Cluster, and refuses to create
// anything in their place. That is expected, so it is neither retried at once nor logged as an error.
//
// The operator has no permission to read Namespaces: it learns of the deletion from a refused create. Reconcilers
// keep running, because they release finalizers and forget deleted Clusters.
//
// Tested by TestADeletedNamespaceGetsNoObjectsAndNoErrors in package controllers.
