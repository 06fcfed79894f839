// Package labtest has what the test packages suite and sweeps share: the setup of the lab, the tiers, the checks of a
// whole run, and the helpers that stop a test at an error. What needs no testing.T belongs in package framework.
//
// A package that uses it calls [Main] from its TestMain, and gives the helpers short names in its labtest_test.go.
//
// The setup restarts the operator and recreates a namespace, so two such packages must never run at once on one lab.
// make runs them with go test -p 1.
package labtest
