// Package unlogged finds changes that bypassed the binary log, which GTID sets cannot show.
//
// The primary lists its catalog, and asks each replica for its own once it has applied what the primary had. Nothing is
// paused. If they differ, the primary lists its catalog again: an object that is the same in both of its listings was
// not changed by a transaction in between. Only DDL that undoes itself could hide there, so while DDL is frequent a
// difference must also persist.
//
// Rows are not compared. The only sign of an unlogged row is a client that sets sql_log_bin.
package unlogged
