// Package cancelguard protects a MariaDB primary's commits from KILL QUERY and KILL.
//
// One session waits for the acknowledgements of its whole commit group. If it is killed, the server ends the wait and
// reports success. No setting or privilege prevents that. KILL SOFT, max_statement_time and a closed socket do not end
// the wait. There are two defenses:
//
//   - A driver cancels a statement on a second connection. So while commits wait and no replica answers, the Guard limits
//     each account to one connection, and disconnects the open ones (role.CommitStall, probe.go, streams.go).
//   - A commit that finishes without an acknowledgement anyway is a lapse. The Guard reports it and stores it on the
//     volume (lapse.go). It then commits a transaction of its own, whose acknowledgement ends the lapse.
//
// Invariants:
//
//   - Logins are not limited while a replica that acknowledges runs and receives its stream, however long commits wait.
//   - The limit is a state of the server apart from refusing clients (ADR 7). It never admits a refused client, and
//     does not affect readiness or routing.
//   - A new Guard lifts a limit that it finds, and the manager does not exec while one is set.
//   - Time is counted in readings of the server, so a manager that gets no CPU concludes nothing.
package cancelguard
