// Package dumpfilter passes an SQL script on to a server, without the statements that would damage a Cluster.
//
// It skips what a dump holds of the mysql schema and of the heartbeat tables. It refuses statements that turn off the
// binary log or change an internal account. On MariaDB it also skips a dump's replication position, and refuses
// statements that choose GTIDs or grant READ_ONLY ADMIN. It passes only whole statements, and fails if the script ends early.
// Everything else passes byte for byte, and on the same line. Only UTF-16 is converted, and a byte order mark removed.
//
// It guards against mistakes and is no access control: root can still run such statements in other ways.
package dumpfilter
