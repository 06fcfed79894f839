// Package mysqld runs the server process: it starts, stops, kills, reaps and restarts it, and forwards its log.
//
// Invariants:
//
//   - The Reaper does all waiting for child processes, and there is one per process. The manager must start every
//     child through it: a child started with os/exec loses its exit status.
//   - No signal is sent to a process ID after the process was reaped, so none reaches a process that reused the ID.
//   - No server outlives its manager. It is killed when the manager exits for any reason.
//   - The server's exit is noticed as soon as the kernel reports it, without polling.
//
// All paths come from the caller. The package uses no SQL.
package mysqld
