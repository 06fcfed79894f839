// Package restore runs the Job of a Restore, and gives it an account in the Cluster for as long as it runs.
//
// Invariants:
//   - The condition CleanedUp is False in the stored status before the account is created, and until it is dropped.
//   - The account's password is only in the Secret of the current Job. An earlier Job cannot log in once the next can.
//   - A Restore whose Job could log in fails only after a clean-up Job has found that nothing was published. Otherwise
//     that Job completes it.
//   - Starting a Job again is always safe: the ledger in the database decides what is left to do.
package restore
