// Package querylog bounds the slow query log and the general log, and copies slow queries to the manager's output. It
// handles only the files with the server's default names, so it needs no option and no query to find them.
//
// What must stay true:
//   - A file is renamed, reopened by the server and only then read to its end. Truncating it would lose entries.
//   - Every client's entry is written or reported as dropped.
//   - No write to the output blocks, because the manager's logger, and with it the lease, would wait behind it.
//   - The file is the only queue, and an entry that is dropped allocates nothing.
//   - All state is on the volume, so the manager may be replaced at any point. That repeats at most one line.
package querylog
