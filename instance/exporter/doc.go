// Package exporter serves mysqld's own metrics, under the names that dashboards and alerts for MySQL expect: those of
// github.com/prometheus/mysqld_exporter. A test holds them against what that makes of the same servers.
//
// What must stay true:
//
//   - A scrape ends. A server that hangs, is down or fenced costs it no more than Options.Deadline, and what was
//     collected by then is served: mysql_up is 0, and nobody else's metrics are missing.
//   - Connections do not pile up. There is one scrape at a time, with one connection. When it was cut off, what it left
//     behind in the server is ended before the next one begins; as long as something of it is left, none begins.
//   - It costs little: one statement for each collector, on a connection that stays; what changes seldom is asked for once a
//     minute; no table of a user is looked at; and what takes long on a large server is left out. That is why the collectors are
//     not those of mysqld_exporter itself, which take twice the time: the benchmark in this package compares them.
//
// When clients have used up all connections a scrape that must connect anew takes the one that is kept for administrators.
// That is worth it: how many connections there are is what one then wants to know.
//
// The queries come from instance/flavor; package mysql runs them.
package exporter
