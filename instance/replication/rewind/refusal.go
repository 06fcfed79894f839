package rewind

import "fmt"

// Reason classifies a Refusal.
type Reason string

// The reasons not to rewind.
const (
	// Unreadable: the binary log is encrypted or damaged, or reading the volume failed.
	Unreadable Reason = "Unreadable"
	// Committed: a transaction to remove precedes a rotation or a shutdown, which wait for all commits.
	Committed Reason = "Committed"
	// Interleaved: a transaction to keep follows one to remove.
	Interleaved Reason = "Interleaved"
	// Foreign: a transaction to remove has the GTID of another server, so this one may have acknowledged it as a replica.
	Foreign Reason = "Foreign"
	// NotAtomic: crash recovery would not undo all effects of a transaction to remove.
	NotAtomic Reason = "NotAtomic"
	// NotSaved: the removed transactions could not be saved, for example on a full volume.
	NotSaved Reason = "NotSaved"
)

// Refusal is the error of a rewind that changed nothing. The server can start, and keeps its transactions.
type Refusal struct {
	Reason  Reason
	Message string
}

func (r *Refusal) Error() string { return r.Message }

func refuse(reason Reason, format string, args ...any) error {
	return &Refusal{Reason: reason, Message: fmt.Sprintf(format, args...)}
}
