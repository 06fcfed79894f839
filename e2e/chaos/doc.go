// Command chaos injects rounds of faults into a Cluster of three on the lab, and checks the invariants after each
// round. Run it with `make chaos` from the root of the checkout; docs/internals/testing.md describes its faults and checks.
//
// Package plan turns a seed into rounds of faults. The files fault_*.go inject and repair them. Meanwhile clients write
// (clients.go), five kinds of applications read, cancel and retry (apps.go), and every change of the Cluster and its
// Pods is recorded (history.go). Package judge decides whether the records violate an invariant (checks.go, apps_checks.go).
//
// Every injected fault is repaired, even if the program is interrupted. A fault that could not be injected is reported,
// and never counted as done. No check relies on the Cluster's status alone.
package main
