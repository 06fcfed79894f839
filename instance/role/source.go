package role

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// followSource keeps the source channel running. It starts the channel only after a recent read has shown that the
// source has this server's transactions.
func followSource(f Facts, i Intent) Decision {
	s := f.source()
	c := s.Channel
	if p := divergence(f); p != nil {
		if c.Runs() {
			return do(Primary, StopSource, "stopping replication: "+p.Message).with(p)
		}
		return wait(Primary, "").with(p, s.Problem)
	}
	var d Decision
	switch {
	case s.Held:
		return rest(Primary, "the applier is paused for a checksum comparison").with(s.Problem)
	case needsStart(s, i.Replica) && mayStart(f):
		d = do(Primary, StartSource, "replicating from the source")
		d.Step.Discard = c != nil && !s.Read.State.Archive && !lackedBy(s.Read.State, c.Received).IsEmpty()
	case c.Streams():
		d = rest(Primary, fmt.Sprintf("read-only primary in generation %d, replicating from the source", i.Generation))
	case s.Read == nil:
		d = wait(Primary, "reading the source")
	default:
		d = wait(Primary, "connecting to the source")
	}
	d = d.with(s.Problem)
	if c != nil {
		d = d.with(c.Problem)
	}
	return d.with(s.Retried, sourceBehind(f, i.Replica))
}

// needsStart reports whether the channel is stopped, broken, misconfigured or connected to a former primary of the source.
func needsStart(s SourceFacts, r *ReplicaIntent) bool {
	c := s.Channel
	if !c.works() || c.Outdated || c.Delay != r.Delay {
		return true
	}
	return s.Read != nil && isPrimary(s.Read.State) && c.Connected && c.SourceUUID != "" && c.SourceUUID != s.Read.State.ServerUUID
}

func mayStart(f Facts) bool {
	s := f.source()
	if !s.StartDue || !s.current() {
		return false
	}
	source := s.Read.State
	if c := s.Channel; c != nil && c.Problem != nil && c.Problem.Reason == api.ReasonSourceDiverged && !c.Outdated &&
		!writtenBy(source, f.executed()).IsEmpty() {
		// The source lost its own transactions. It would accept this server once it has reused their GTIDs.
		return false
	}
	return source.Archive || lackedBy(source, f.executed()).IsEmpty()
}

// current reports whether the last read succeeded and is recent.
func (s SourceFacts) current() bool {
	return s.Read != nil && s.Problem == nil && (s.Read.State.Archive || s.Read.Age <= readLasts)
}

// divergence returns the problem if a writable source lacks transactions that this server had before it was read.
func divergence(f Facts) *protocol.SourceProblem {
	r := f.source().Read
	if r == nil || r.State.Archive || r.State.ReadOnly {
		return nil
	}
	if extra := lackedBy(r.State, r.Before); !extra.IsEmpty() {
		return diverged(extra)
	}
	return nil
}

func diverged(extra gtid.Set) *protocol.SourceProblem {
	return problem(api.ReasonSourceDiverged, fmt.Sprintf("this Cluster has transactions that the source lacks (%s); "+
		"if the source's host is correct, they may exist only here: take a backup and recreate the Cluster with new PVCs, or keep them with kubectl cnmsql replica promote --force", extra))
}

// sourceBehind returns why the channel is not started although a read-only source is reachable, or nil.
func sourceBehind(f Facts, r *ReplicaIntent) *protocol.SourceProblem {
	s := f.source()
	if s.Read == nil || !s.Read.State.ReadOnly || s.Channel.works() {
		return nil
	}
	switch extra := lackedBy(s.Read.State, s.Read.Before); {
	case extra.IsEmpty():
		return nil
	case r.Final.Contains(extra):
		return problem(api.ReasonApplyingBacklog, "the source has not applied this Cluster's last transactions yet; replication starts once it has")
	default:
		return diverged(extra)
	}
}

// lackedBy returns the part of an unresolved set that a source does not have. A source sends its own transactions before
// it has executed them, so those are left out. If it has lost some, it refuses the connection.
func lackedBy(source protocol.SourceState, set gtid.Set) gtid.Set {
	extra := set.Minus(source.Executed)
	if source.ReadOnly {
		return extra
	}
	return extra.Minus(writtenBy(source, extra))
}

func writtenBy(source protocol.SourceState, set gtid.Set) gtid.Set {
	return gtid.Timeline{}.BySource(set, source.ServerUUID)
}

// isPrimary reports whether a source server has everything that its topology has kept.
func isPrimary(source protocol.SourceState) bool {
	return !source.Archive && (!source.ReadOnly || source.HandsOver)
}
