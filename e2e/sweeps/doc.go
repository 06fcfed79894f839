// Package sweeps makes a user's mistakes on a Cluster of the lab, and checks that the status names each one and that its
// remedy leaves no trace. sweep_test.go runs a sweep, judge_test.go compares the Cluster with its twin, and the two
// coverage tests require a case for each spec field and each runbook.
//
// A Cluster has the production profile, unless its sweep gives a reason against it.
//
// The soak test, and the tests of the failover settings and of a deleted namespace, drive a Cluster in the same way.
//
// Every test on the lab is in the extended tier: `make e2e` runs this package after package suite, and the quick tier
// leaves it out. Without a lab those tests are skipped.
package sweeps
