// Package suite holds one file for each promise to the user, tried on a real
// cluster: the lab. `make e2e` runs it. Without a lab every test is skipped, so
// that `go test ./...` needs no set-up.
//
// Every test has a tier: a feature, and whether make test runs it. See tiers_test.go.
//
// The tests run on the flavor that FLAVOR selects. See flavor_test.go.
//
// The tests share one Cluster of three where they can, and leave it Ready. Those
// that disturb nothing but their own Cluster run beside one another, see
// TestOnClustersOfTheirOwn. What the demonstration shows (a switchover, a killed
// server and a deleted Pod of the primary) it also tests, and it is not here.
//
// While the tests run, a watch sees every change of every Pod and fails the test
// during which two Pods of one Cluster carried the primary's label.
package suite
