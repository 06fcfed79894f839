package role

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// ReplicaIntent is status.replica. Its GTID sets, like those of SourceFacts, are unresolved: the source's history is not
// on this Cluster's timeline.
type ReplicaIntent struct {
	State            api.ReplicaState
	Attempt          api.ReplicaAttempt
	Forced, Handover bool
	// Source is the name of the source, and so of the Cluster that a handover is for.
	Source string
	// Final is finalGTIDSet. Promoted is promotedGTIDSet, as long as the primary of that promotion is the current one.
	// Later primaries were checked against it at their election, where the user can accept a loss.
	Final, Promoted gtid.Set
	// Unreadable is true if one of the two does not parse.
	Unreadable bool
	// Delay is minApplyDelay, rounded up to seconds.
	Delay time.Duration
}

// ReplicaIntentOf returns Intent.Replica.
func ReplicaIntentOf(c *api.Cluster) *ReplicaIntent {
	s := c.Status.Replica
	if s == nil {
		return nil
	}
	r := &ReplicaIntent{
		State: s.State, Attempt: s.Attempt, Forced: s.Forced, Handover: s.Handover, Source: s.Source,
		Delay: (c.Spec.ApplyDelay() + time.Second - 1).Truncate(time.Second),
	}
	parse := func(text string) gtid.Set {
		set, err := gtid.ParseAny(text)
		r.Unreadable = r.Unreadable || err != nil
		return set.Position()
	}
	r.Final = parse(s.FinalGTIDSet)
	if s.State == api.ReplicaPromoted && s.PromotedGeneration == c.Status.CurrentPrimaryGeneration {
		r.Promoted = parse(s.PromotedGTIDSet)
	}
	return r
}

// ReadOnly is ClusterStatus.ReadOnly.
func (r *ReplicaIntent) ReadOnly() bool { return r != nil && r.State != api.ReplicaPromoted }

// FollowsSource is ClusterStatus.FollowsSource.
func (r *ReplicaIntent) FollowsSource() bool { return r.ReadOnly() && r.State != api.ReplicaDemoting }

// Promoting reports whether a promotion of the Cluster is in progress.
func (r *ReplicaIntent) Promoting() bool { return r != nil && r.State == api.ReplicaPromoting }

// Channel is the state of the source channel, or of whatever else applies the source's transactions.
type Channel struct {
	// Receiving and Applying are true while the receiver and the applier run, even if they make no progress.
	Receiving, Applying bool
	// Connected is true if the receiver is getting the source's transactions. SourceUUID identifies that server, if known.
	Connected  bool
	SourceUUID string
	// Received is what the applier can execute without the source. It may include executed transactions, and excludes
	// heartbeat writes.
	Received gtid.Set
	// Delay is the configured delay. Delayed is true while it holds back the next transaction.
	Delay   time.Duration
	Delayed bool
	// Outdated is true if the channel was not configured with the present SourceAccess. Obsolete is true if it is for
	// another kind of source, and must be removed.
	Outdated, Obsolete bool
	// Problem is why the channel makes no more progress until it is started again. ApplierFailed is true if that also
	// holds for what it has received.
	Problem       *protocol.SourceProblem
	ApplierFailed bool
	// Lag is the channel's own estimate, or nil.
	Lag *time.Duration
}

// Runs reports whether the channel can still change the server's data. It is false for nil.
func (c *Channel) Runs() bool { return c != nil && (c.Receiving || c.Applying) }

// Streams reports whether the channel receives and applies transactions. It is false for nil.
func (c *Channel) Streams() bool { return c.works() && c.Connected }

// works reports whether the channel streams, or is making its first attempt to connect.
func (c *Channel) works() bool { return c != nil && c.Receiving && c.Applying && c.Problem == nil }

// SourceFacts is what an instance knows about the source of a replica cluster. SourceMemory.Facts builds it.
type SourceFacts struct {
	// Leading is true if the last decision had ReadOnlyPrimary, with the same lease and the same mysqld process.
	Leading bool
	// Locked is true if a session holds protocol.HandoverLock.
	Locked bool
	// Channel is nil if there is none. It was read before Facts.MySQL.
	Channel *Channel
	// Held is true while a checksum comparison controls the applier.
	Held bool
	// LeftOut is protocol.Following.LeftOut.
	LeftOut string
	// Read is the last successful read of the source, or nil. Problem is set if the last read failed.
	Read    *SourceRead
	Problem *protocol.SourceProblem
	// Goal is nil until a read of the source has ended in a forced promotion.
	Goal *ForcedGoal
	// StartDue is true if the pause after the last start is over, and Read began after the channel stopped working.
	StartDue bool
	// Retried is the problem after which the channel was started again, until it is known to have got past it.
	Retried *protocol.SourceProblem
	// Completed is the attempt that the last decision reported as completed.
	Completed api.ReplicaAttempt
	// Lag is how far this server is behind the source, or nil if that is unknown.
	Lag *time.Duration
}

// SourceRead is one successful read of the source, with the present SourceAccess and lease.
type SourceRead struct {
	State protocol.SourceState
	// Age is how long ago it began.
	Age time.Duration
	// Before is what this server had executed before it began.
	Before gtid.Set
	// Attempt is the promotion that it is evidence for, or empty: it began in that attempt, after the lock was dropped.
	Attempt api.ReplicaAttempt
}

// ForcedGoal is what a forced promotion tries to apply.
type ForcedGoal struct {
	Attempt api.ReplicaAttempt
	// Executed is the source's set at the first read. It is nil if no read has succeeded.
	Executed *gtid.Set
}

// source returns the facts about the source, which are empty if Facts.Source is nil.
func (f Facts) source() SourceFacts {
	if f.Source == nil {
		return SourceFacts{}
	}
	return *f.Source
}

// executed returns the server's unresolved executed set, for comparisons with the source.
func (f Facts) executed() gtid.Set { return f.MySQL.Executed.Position() }

// SourceBacklog reports whether the source channel has received transactions that are not executed.
func SourceBacklog(f Facts) bool {
	c := f.source().Channel
	return c != nil && f.MySQL != nil && !f.executed().Contains(c.Received)
}

func problem(reason protocol.SourceReason, message string) *protocol.SourceProblem {
	return &protocol.SourceProblem{Reason: reason, Message: message}
}
