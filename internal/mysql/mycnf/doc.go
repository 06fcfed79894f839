// Package mycnf renders a server's option file, my.cnf, and checks which settings a user may choose.
//
// # Guarantees of the file
//
//   - A server always starts read-only and not replicating (super_read_only, skip_replica_start, both sides of
//     semi-sync off). The primary is chosen only at run time. Variables stored with SET PERSIST are not loaded,
//     because they would override the file: a primary with a persisted super_read_only = OFF would be writable
//     after a crash.
//   - Semi-sync can be enabled on a running server, because its plugins are always loaded.
//   - A replica keeps what it acknowledged through a crash of mysqld, its container or its node, and can apply it
//     without its source. docs/reference/benchmarks.md has the experiment, and crash_test.go the part that every test run
//     repeats. relay_log_recovery is OFF, because ON discards unapplied transactions. To survive a node crash, the
//     relay log must be on disk before the acknowledgement, so with semi-sync sync_relay_log is 1 unless the user
//     chooses otherwise. relayLogFlush: background does not change the file: the instance manager lowers the
//     variable at run time, once it can report a loss. See docs/internals/adr/0005-relay-log.md.
//   - No managed option has the prefix loose-, so a server that lacks one fails to start instead of running without
//     it. mysqld --initialize also rejects unknown options, and loads no plugins, so it needs a copy of the file
//     with loose options.
//   - Managed settings come last, and so override everything before them.
//
// In the mode [GroupReplication] the file loads that plugin instead of semi-sync's, and makes commits durable. A server
// starts outside any group. The file names no other member, so scaling does not change it.
//
// These are MySQL's names. The options of each flavor are in [flavor.Options].
//
// # Refused settings
//
// [Check] refuses settings that are managed here or that would break the guarantees above. The server accepts many
// spellings of an option: dashes for underscores; the prefixes loose-, skip-, enable-, disable-, maximum- and plugin-;
// and former names (slave, master). Check treats them all as one option. The same holds for capitals and unambiguous
// abbreviations, which some versions accept. A managed option is accepted with the value that it always has, such as
// gtid_mode = ON.
//
// A setting is refused rather than dropped, because the user expects it to take effect. The exception is a server that
// already has data and would otherwise stay down; see [Input.Fit].
//
// Values are quoted so that the server reads them exactly. Text with line breaks or control characters cannot be
// written, and is refused.
//
// Imports: the standard library and internal/mysql/flavor. Pure: no Kubernetes, clock or files.
package mycnf
