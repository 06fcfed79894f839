// Package monitoring serves mysqld's own metrics under the names that MySQL dashboards and alerts expect: those of
// github.com/prometheus/mysqld_exporter. A test compares both exporters on the same servers.
// It also runs the user's custom queries.
//
// Invariants:
//
//   - Every scrape finishes. A server that hangs, is down or is fenced delays it by at most ExporterOptions.Deadline. The
//     metrics collected by then are served with mysql_up 0, and other collectors are unaffected.
//   - Connections do not pile up. One scrape runs at a time, on one connection. After a timeout, its leftover sessions
//     are killed, and no scrape starts until they are gone.
//   - A scrape is cheap. Each collector runs one statement on a persistent connection. Values that rarely change are
//     read once a minute. No user table is read, and queries that are slow on a large server are omitted. The
//     collectors of mysqld_exporter take twice the time, which is why they are not used; see BenchmarkScrape.
//
// If clients have used up all connections, a scrape that must reconnect takes the one reserved for administrators. That
// is worth it, because the connection count is exactly what the user then needs to see.
//
// The queries come from internal/mysql/flavor; package mysql runs them.
package monitoring
