// Package scale measures a Cluster's life under a client's writes, at a size and at ten times that size.
// docs/internals/testing.md describes the method.
//
// A case is one Cluster, with one dimension at one size. It runs the steps of steps.go. Each step appends a result to a
// file, and targets.go computes the ratios from that file alone.
//
// The package drives the operator only through its API and its plugin, so it also measures older releases. It changes
// nothing outside its namespace, its bucket and the loop devices of its own volumes.
package scale
