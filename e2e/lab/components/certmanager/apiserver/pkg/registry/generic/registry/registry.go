// Package registry replaces the package of that name in k8s.io/apiserver. cert-manager's controller imports it for one
// constant, and the original would add CEL, gRPC and the etcd client to the build: minutes of compiling.
package registry

// OptimisticLockErrorMsg is the API server's message for a write conflict.
const OptimisticLockErrorMsg = "the object has been modified; please apply your changes to the latest version and try again"
