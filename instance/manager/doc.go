// Package manager wires the parts of an instance manager together: the supervision of mysqld, provisioning, the role
// loop, the lease, the reports and the HTTP servers. The program instance runs it.
//
// Everything that depends on the replication mode is behind the interface mode, which is chosen once from Config.Mode.
//
// The probes, the metrics and the control API start first, so that progress is visible from the beginning. The volume,
// its data and the server follow. The role loop runs from the start. The mode determines the order of a shutdown.
//
// The package reads no environment variables and no flags: all input is in Config.
package manager
