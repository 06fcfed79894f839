package role

import (
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// backlogPoll is how often a promotion checks the applier. No event reports its progress.
const backlogPoll = 20 * time.Millisecond

// promoteCluster keeps following until the source is read-only and has nothing more. The handover lock is not held.
//
// Two Clusters that follow each other cannot both complete: each drops its lock before it reads the other's, so at least
// one finds no lock.
func promoteCluster(f Facts, i Intent) Decision {
	if i.Replica.Forced {
		return forcePromotion(f, i)
	}
	p := promotionBlocker(f, i.Replica)
	if p == nil {
		return complete(f, i, "has all transactions of the read-only source; waiting for the operator to record the promotion")
	}
	d := followSource(f, i).with(p)
	if p.Reason == api.ReasonApplyingBacklog {
		return hurry(f, d)
	}
	return d
}

// promotionBlocker returns the first condition of a promotion that is not met, or nil.
func promotionBlocker(f Facts, r *ReplicaIntent) *protocol.SourceProblem {
	s := f.source()
	switch {
	case s.Problem != nil:
		return s.Problem
	case !s.current() || r.Attempt == "" || s.Read.Attempt != r.Attempt:
		return problem(api.ReasonSourceNotChecked, "the promotion waits for a read of the source")
	case r.Unreadable:
		return problem(api.ReasonSourceUnverifiable, "status.replica.finalGTIDSet is not a valid GTID set; "+useForce)
	}
	source, executed := s.Read.State, f.executed()
	if p := sourceMayWrite(source); p != nil {
		return p
	}
	if source.Settled != nil && source.Executed.Contains(s.Read.Before) && executed.Contains(source.Settled.Union(r.Final)) {
		// The provider's own writes never end, so the two sets may never be equal.
		return source.Obstacle
	}
	if extra := executed.Minus(source.Executed); !r.Final.Contains(extra) {
		return diverged(extra.Minus(r.Final))
	} else if !extra.IsEmpty() && !knownPrefix(source.Executed, f.MySQL.ServerUUID) {
		return problem(api.ReasonApplyingBacklog, "the source has not applied this Cluster's last transactions yet, so their histories cannot be compared")
	}
	missing := executed.Union(source.Executed).Count() - executed.Count()
	switch {
	case !executed.Contains(source.Executed) && r.Delay > 0:
		return problem(api.ReasonApplyDelayed, fmt.Sprintf("minApplyDelay holds back the source's last transactions (%d); remove spec.replica.minApplyDelay", missing))
	case !executed.Contains(source.Executed):
		return problem(api.ReasonApplyingBacklog, fmt.Sprintf("applying the source's last transactions (%d left)", missing))
	case !executed.Contains(r.Final):
		return problem(api.ReasonSourceUnverifiable, fmt.Sprintf("neither the primary nor the source has transactions that this Cluster committed before "+
			"its demotion (%s); bring back the instance that has them, or %s", r.Final.Minus(executed), useForce))
	}
	return source.Obstacle
}

const useForce = "accept a possible loss with kubectl cnmsql replica promote --force"

// sourceMayWrite returns why the source can still get transactions, or nil.
func sourceMayWrite(source protocol.SourceState) *protocol.SourceProblem {
	switch {
	case source.Archive:
		return problem(api.ReasonSourceUnverifiable, "an archive cannot show that the source has stopped writing; add connectionParameters to the source")
	case !source.ReadOnly && source.Managed:
		return problem(api.ReasonSourceWritable, "the source still accepts writes; demote it by setting its spec.replica")
	case !source.ReadOnly:
		p := problem(api.ReasonSourceWritable, "the source still accepts writes; make it read-only "+
			"(SET GLOBAL super_read_only = ON on MySQL, SET GLOBAL read_only = ON on MariaDB)")
		if source.Obstacle != nil {
			p.Message += "; " + source.Obstacle.Message
		}
		return p
	case source.OtherSuccessor:
		return problem(api.ReasonSourceNotDemoted, "the source hands over to the Cluster in its spec.replica.source, and this one has another name; "+
			"if it means this Cluster, set spec.replica.self to that name")
	case source.Managed && !source.HandsOver && source.Replicating:
		return problem(api.ReasonSourceNotDemoted, "the source is a Cluster that follows another server, which may accept writes, or it is being "+
			"promoted too; cancel one of the promotions, or make that server this Cluster's source")
	case source.Managed && !source.HandsOver:
		return problem(api.ReasonSourceNotDemoted, "the source is a Cluster that is not demoted, or is being promoted too; "+
			"set its spec.replica.enabled to true")
	case !source.Managed && source.Obstacle != nil && source.Obstacle.Reason == api.ReasonSourceNotDemoted:
		return source.Obstacle // a member of a group has no channel to stop
	case !source.Managed && source.Replicating:
		return problem(api.ReasonSourceNotDemoted, "the source is read-only but replicates from another server; stop its replication")
	case needsUser(source.Obstacle):
		return source.Obstacle
	}
	return nil
}

// needsUser reports whether there is an obstacle that does not end by itself.
func needsUser(obstacle *protocol.SourceProblem) bool {
	return obstacle != nil && obstacle.Reason != api.ReasonSourceNotChecked
}

// knownPrefix reports whether a set that this server's contains is certainly part of its history. A lower MariaDB position
// can be on another branch, unless this server wrote it.
func knownPrefix(set gtid.Set, server string) bool {
	_, positional := gtid.ParseServerID(server)
	return !positional || gtid.Timeline{}.BySource(set, server).Equal(set)
}

// forcePromotion applies what it can get, and then completes without the conditions: the source's set as of one read
// while the channel works, and otherwise the relay log.
func forcePromotion(f Facts, i Intent) Decision {
	const done = "forced: has applied what it could get; waiting for the operator to record the promotion"
	s, r := f.source(), i.Replica
	c := s.Channel
	switch {
	case s.Completed != "" && s.Completed == r.Attempt:
		return complete(f, i, done)
	case s.Goal == nil || s.Goal.Attempt != r.Attempt:
		return wait(Primary, "").with(problem(api.ReasonSourceNotChecked, "the forced promotion waits for one attempt to read the source"))
	case divergence(f) != nil, c != nil && c.Delayed && c.Delay == r.Delay:
		return complete(f, i, done)
	}
	applying := problem(api.ReasonApplyingBacklog, "forced: applying the transactions that can still be obtained")
	if goal := s.Goal.Executed; goal != nil && (s.Problem == nil || c.Streams()) {
		if f.executed().Contains(*goal) {
			return complete(f, i, done)
		}
		if d := followSource(f, i); !d.idle() || c.works() {
			return hurry(f, d.with(applying))
		}
	}
	switch {
	case c == nil || c.ApplierFailed:
	case c.Connected, SourceBacklog(f) && (!c.Applying || c.Delay != r.Delay):
		return do(Primary, DrainSource, "forced: applying the relay log without the source").with(applying)
	case SourceBacklog(f):
		return hurry(f, wait(Primary, "").with(applying))
	}
	return complete(f, i, done)
}

// hurry turns a wait for the applier into one that ends promptly.
func hurry(f Facts, d Decision) Decision {
	switch {
	case !d.idle() || !f.source().Channel.Runs():
	case f.ApplierLocked:
		d.Step.Kind, d.Why = EndSessions, "disconnecting clients whose locks block the applier during the promotion"
	default:
		d.Again = backlogPoll
	}
	return d
}
