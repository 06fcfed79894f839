// Package mycnf renders a server's option file, my.cnf, and judges which settings a user may choose.
//
// # What the file promises
//
//   - A server that starts with it accepts no writes and follows nobody (super_read_only, skip_replica_start, both sides
//     of semi-sync off) whatever it was before: who is primary is decided at run time only. Variables that somebody
//     persisted with SET PERSIST are not loaded, because they would win over the file: a primary whose
//     super_read_only = OFF was persisted would come back writable after a crash.
//   - Semi-synchronous replication can be switched on in a server that runs: its plugins are loaded in any case.
//   - What a replica has acknowledged it still holds after mysqld, its container or its machine crashes, and applies without
//     its source: docs/benchmarks.md has the experiment, crash_test.go the part of it that every test run repeats.
//     relay_log_recovery is OFF, since ON throws away what was received and not yet applied. Against a crash of the
//     machine the relay log must be on disk at the time of the acknowledgement, so with semi-sync sync_relay_log is 1
//     unless the user chooses otherwise. relayLogFlush: background does not change the file: the instance manager lowers
//     the variable at run time, once it can report a loss. See docs/adr/0005-relay-log.md.
//   - What the file configures exists: no managed option carries the prefix loose-, so a server that lacks one
//     does not start, instead of running without it. mysqld --initialize, too, refuses what it does not know, and it
//     loads no plugins: who initialises with the file makes options loose in a copy of it.
//   - Managed settings come last in the file and so win over anything before them.
//
// In the mode [GroupReplication] the file loads that plugin instead of semi-sync's, and makes commits durable. A server
// that starts with it is in no group. It names no other member, so scaling does not change it.
//
// These are MySQL's names. The options of each flavor are in [flavor.Options].
//
// # Refused settings
//
// [Check] refuses settings that are managed here or that would undo the promises above. The server accepts an option in
// many spellings: dashes for underscores, behind loose-, skip-, enable-, disable-, maximum- and plugin-, under its former
// name (slave, master). All are the same option to Check, and so are capitals and unambiguous abbreviations, which some
// versions accept. A managed option is accepted with the value that it always has, such as gtid_mode = ON.
//
// A setting is refused rather than dropped: who writes it expects an effect. Only a server that has data and
// would otherwise stay away starts without it: see [Input.Fit].
//
// Values are quoted so that the server reads exactly what was given. Text with line breaks or control characters cannot
// be written and is refused.
//
// Imports: the standard library and instance/flavor. Pure: knows no Kubernetes, no clock, no files.
package mycnf
