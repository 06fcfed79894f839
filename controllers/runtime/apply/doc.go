// Package apply is how all reconcilers create and update the objects that they own.
// It also recognizes the Secrets that the operator has generated, and pins the rw Services to one instance.
//
// Invariants:
//   - Nothing is written if the live object already matches.
//   - An existing object that the owner does not control is never changed (ForeignError), even if it is not in the
//     caller's cache. New objects are made with a create, which fails if the name is taken. An apply would merge.
//   - The operator owns only the fields of the desired object. Fields that others set (node ports, load balancer fields,
//     annotations) stay. A field that is no longer desired is removed.
//   - The operator owns a selector completely, and removes keys that others add to it.
package apply
