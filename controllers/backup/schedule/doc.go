// Package schedule creates the Backups of ScheduledBackups and deletes the old ones.
//
// Invariants:
//   - A slot gives at most one Backup, because the slot is in its name.
//   - No Backup is created while an earlier one of the schedule is unfinished. Missed slots give one run together.
//   - Limits never delete an unfinished Backup or the newest completed one.
//
// decide.go and history.go are pure.
package schedule
