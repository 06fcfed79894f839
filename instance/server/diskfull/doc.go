// Package diskfull keeps a full volume recoverable. A server without any disk space can neither drop a table, purge a
// binary log nor start, and its hanging commits use up max_connections.
//
// So a volume counts as full shortly before that. The Guard then blocks a primary's writes with the global read lock,
// releases the volume's reserve file, and lets only statements pass that free space. The lock belongs to a session and
// changes no setting, so reads, the instance's role and its step-down work as usual.
package diskfull
