// Package scale measures a Cluster's life under a client's writes, at a size and at ten times that size.
//
// A case is one Cluster, with one dimension at one size. It runs the steps of steps.go. Each step appends a result to a
// file, and targets.go computes the ratios from that file alone.
//
// The package drives the operator only through its API and its plugin, so it also measures older releases. It changes
// nothing outside its namespace, its bucket and the loop devices of its own volumes.
//
// # Method
//
//   - Volumes: Loop devices, scratch too, with 125 MiB/s and 3,000 IOPS in each direction, including writeback. Each
//     case probes that. A sync adds no latency.
//   - Store: A relay adds 100 ms to each round trip. Except with logs, the Cluster gets its store at the step backup.
//   - Client: Four sessions, each with up to 20 transactions a second that read 40 random rows and write two. The
//     buffer pool has 256 MiB. Percentiles include the transactions that a stall kept from starting.
//   - Binary logs: Generated files without transactions, which are not in the archive. Commits are compared on one
//     instance, with scrapes and rotations.
//   - Archiving: The case burst uploads a backlog of incompressible rows, with and without latency.
//   - Baselines: A backup's is CLONE LOCAL or mariadb-backup, tar, zstd and an upload. A recovery's is a download to a
//     volume, without unpacking.
//   - Rehearsal: kubectl cnmsql upgrade --check with the Cluster's own image.
package scale
