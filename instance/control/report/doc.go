// Package report builds an instance's protocol.Report and streams it to the operator.
//
// A change that affects decisions is sent immediately, a change of the GTID sets within a second, and an unchanged
// report every protocol.WatchHeartbeat. Older server state never replaces newer state.
package report
