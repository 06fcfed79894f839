// Package suite tests each promise to the user on a real cluster, the lab, with one file per promise. `make e2e` runs
// it. Without a lab every test is skipped, so that `go test ./...` needs no setup.
//
// The sweeps of a user's mistakes are in package sweeps. What both use is in package labtest; see labtest_test.go.
//
// Every test has a tier: a feature, and whether make ci runs it. See tiers_test.go.
//
// The tests run on the flavor that FLAVOR selects. See flavor_test.go.
//
// The tests share one Cluster of three where they can, and leave it Ready. Those that affect only their own Cluster run
// in parallel; see TestOnClustersOfTheirOwn. The demo tests what it shows (a switchover, a killed primary server and a
// deleted primary Pod), so those cases are not repeated here.
//
// The tests may run in any order, and none limits a duration or memory: the benchmarks measure those.
//
// While the tests run, a watch sees every change of every Pod. It fails the test during which two Pods of one Cluster
// had the primary's label. After the last test, the run fails if the log of any Pod shows a missing permission.
package suite
