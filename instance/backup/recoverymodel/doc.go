// Package recoverymodel has only tests. They run the shipped archiver, planner, retention and status through random
// histories of a Cluster, on an in-memory store and a fake clock, and compare each recovery with what the servers
// committed. docs/internals/testing.md says how to run them, and what is not modelled.
//
// The oracle compares content. It does not use the archive's catalog, and GTIDs only where a target is one.
package recoverymodel
