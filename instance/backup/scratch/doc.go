// Package scratch runs a mysqld that only its caller can reach, to take, restore or verify a backup.
//
// Invariants:
//
//   - The server has no network, no event scheduler and no running replication. It generates no GTID, and opens a
//     binary log only for the crash recovery of a volume snapshot.
//   - The caller logs in with a temporary account, so it needs no password of the data. Shutdown drops that account.
//   - The server does not flush. Its data is valid only after Shutdown, and durable only after a sync of the volume.
package scratch
