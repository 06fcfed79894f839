// Package provision creates an instance's data directory. The first instance of a Cluster starts empty, from a base
// backup, from a logical backup, or as a copy of the source of a replica cluster. Every other instance clones the primary.
//
// Invariants:
//
//   - The state file is durable before the data directory is touched. It names the Cluster's UID and the instance, so
//     data that was moved here is recognized.
//   - A data directory is wiped only if the same instance of the same Cluster left it incomplete. Any other data is
//     refused with a Refusal.
//   - A server never becomes an independent database unless the Cluster decides so. The clone replaces whatever was
//     initialized while waiting.
//   - Recovered or seeded data has this Cluster's accounts and is marked complete before any reachable server starts on it.
//   - A lock ensures that only one manager uses the volume at a time.
//
// All paths come from the caller.
package provision
