// Package watchdog is an instance's dead man's switch. A small process kills mysqld when the manager misses a deadline
// because it hangs, was stopped, or was suspended with the whole machine. It also pauses mysqld while its grant has
// run out; see package lease.
//
// Manager and watchdog share one page of memory, the Board. The manager writes the server's process ID and the
// deadline, in CLOCK_BOOTTIME, which keeps running during a suspend. The watchdog writes a heartbeat. Neither ever
// waits for the other.
//
// Invariants:
//   - The watchdog only polls the Board. It needs nothing else, except permission to send a signal.
//   - A missed deadline kills only the server that was running at that time. It spares a later server, which is
//     read-only until a live manager makes it writable, and an unrelated process that reused the process ID.
//   - The manager replaces a watchdog that exits or stalls, and keeps no server writable without one (Guard.Trusted).
//   - When the manager exits, the kernel kills both the watchdog and the server.
package watchdog
