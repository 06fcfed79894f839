// Package job is "instance job": the process of a Job that takes, verifies, prunes or deletes backups, or restores
// tables from one.
// It also has "instance query", which answers a question about the store, and "instance store", the server of a volumeStore.
//
// It has no access to the Kubernetes API. It reads a protocol.Job from a file, serves its progress on the probe port,
// and writes a protocol.JobResult as its termination message.
//
// Invariants:
//
//   - Every run leaves a result that fits into a termination message, also after SIGTERM.
//   - Running a Job again is safe.
package job
