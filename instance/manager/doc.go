// Package manager puts the parts of an instance manager together: the
// supervision of the server, its provisioning, the role, the Lease, the reports
// and the HTTP servers. It is what the program instance runs.
//
// What depends on the replication mode is behind the interface mode, which is chosen once from Config.Mode.
//
// The order of a start: probes, metrics and control API first, so that whoever
// looks sees what is being done; then the volume, its data and the server; the
// role from the beginning on. The order of an end is the mode's.
//
// The package reads no environment and no flags: everything comes in Config.
package manager
