// Package objects builds every Kubernetes object that the operator creates for a Cluster, except the contents of
// Secrets.
// It also finds the finalizers that hold back a deletion.
//
// The package is pure: the same Cluster gives the same object, byte for byte. Every builder takes a Cluster on which
// Default was called, and never panics on a spec that admission would have rejected.
//
// Invariants:
//   - Every object carries the Cluster's label and its owner reference.
//   - inheritedMetadata never replaces one of the operator's labels or annotations, and never enters a selector.
//   - A Pod's template hash does not depend on the number of instances, on roles or on inherited metadata:
//     neither scaling nor a change of primary makes a Pod outdated.
//   - Pods are accepted under the restricted Pod Security level, unless the user replaces a security context.
package objects
