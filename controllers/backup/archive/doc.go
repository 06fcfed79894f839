// Package archive reconciles what a Cluster needs to write to and recover from a backup store: the Secret
// <cluster>-store, the servers of volume stores, the backup status and metrics, automatic Backups, the Jobs that prune
// and verify, and the deletion of the archive. It never talks to a store. Package bootstrap has the rules of a recovery
// and an import.
//
// Invariants:
//   - Only the current primary's report of the current generation changes the archive's status. Without one the last
//     values stay, so disownedGTIDs outlasts a primary.
//   - The status is written with the resource version that was read. A write that a promotion overtakes fails.
//   - During a change of primary only a change of disownedGTIDs is written at once.
//   - A user's Secret that goes missing does not remove the settings that instances already have.
//   - A Cluster without backups or a recovery gets no object, no status and no polling.
//   - Job and Backup names follow from stored state, so a repeated pass or a restarted operator creates no second one.
//   - The archive is deleted only after everything that could write to it has stopped.
package archive
