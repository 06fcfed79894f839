// Package recoverable turns the primary's report into the condition Recoverable, and decides whether a new base backup
// is the remedy. It is pure. The operator and the recovery model share it.
package recoverable

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Verdict is whether a recovery to the latest point would work now.
type Verdict struct {
	// Known is false while the primary has not checked. The other fields are then empty.
	Known, Recoverable bool
	Reason, Message    string
	// NeedsBackup reports that a new base backup is the remedy. FromPrimary reports that a replica must not be its donor,
	// because it may hold other transactions under the same GTIDs, or run another version.
	NeedsBackup, FromPrimary bool
}

// Judge reads a primary's report, which may be nil.
func Judge(report *protocol.Archive) Verdict {
	if report == nil || report.Check == nil || !report.Check.Done {
		return Verdict{}
	}
	failure, state := report.Check.Failure, report.State
	switch {
	case failure == nil && state == nil:
		return available("the newest backup is readable; point-in-time recovery needs continuousArchiving")
	case failure == nil:
		return available("a base backup reaches the end of the archive, and the objects of that recovery are readable")
	case !report.Check.NeedsBackup:
		return Verdict{Known: true, Reason: string(failure.Cause), Message: failure.Message}
	}
	v := remedy(failure, state)
	v.FromPrimary = state != nil && !state.HistoryStartedAt.IsZero() && state.Bases == 0 ||
		report.Check.OtherVersion || failure.Cause == protocol.CauseIncompatibleServer
	return v
}

// remedy describes a failure that a new base backup ends. state is nil without archiving.
func remedy(failure *protocol.Failure, state *protocol.ArchiveState) Verdict {
	none := failure.Cause == protocol.CauseBackupNotFound || failure.Cause == protocol.CauseTargetDisowned
	switch {
	case none && state != nil && !state.HistoryStartedAt.IsZero():
		return unavailable(api.ReasonHistoryRestarted, "the primary's binary log does not continue the archive, as after a reset or a restored volume, "+
			"so the archive has started a new history; the operator creates a base backup for it")
	case none:
		return noBase()
	case failure.Cause == protocol.CauseTargetInGap && state != nil:
		return gap(state)
	}
	return unavailable(string(failure.Cause), failure.Message+". The operator creates a new base backup")
}

func available(message string) Verdict {
	return Verdict{Known: true, Recoverable: true, Reason: api.ReasonBaseBackupExists, Message: message}
}

func unavailable(reason, message string) Verdict {
	return Verdict{Known: true, Reason: reason, Message: message, NeedsBackup: true}
}

func noBase() Verdict {
	return unavailable(api.ReasonNoBaseBackup, "the archive has no usable base backup; the operator creates one")
}

func gap(state *protocol.ArchiveState) Verdict {
	message := "no base backup reaches the end of the archive; the operator creates one"
	if !state.Missing.IsEmpty() {
		message += ". Missing: " + state.Missing.String()
	}
	return unavailable(api.ReasonArchiveGap, message)
}
