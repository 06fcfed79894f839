package replicacluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/monitoring/lag"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// FollowerOptions configure a Follower.
type FollowerOptions struct {
	Server *mysql.Server
	// Feeds are all feeds whose channel the server may have. Feed returns the one that the spec asks for, or nil.
	Feeds []Feed
	Feed  func() Feed
	// HoldsLease reports whether the primary lease is valid.
	HoldsLease func() bool
	// BeforeHandover must succeed before the handover lock is taken. It may be nil.
	BeforeHandover func() error
	// Changed makes the role loop decide again.
	Changed func()
	Clock   clock.Clock
}

// Follower is the role loop's access to the source. Only that loop calls Observe, Facts, Decided and Do. The other methods
// are safe for concurrent use.
type Follower struct {
	o    FollowerOptions
	lock handoverLock
	poll clock.Signal
	// turn is held while a feed is controlled.
	turn *semaphore.Weighted

	mu     sync.Mutex
	memory role.SourceMemory
	lag    lag.Tracker
	// present has the feeds that may have a channel on the mysqld process pid. owner is the last one that had or got one.
	present map[Feed]bool
	pid     int
	owner   Feed
	// last is the last observation, and replica the intent that it was decided with.
	last    Observation
	replica *role.ReplicaIntent
	// abort ends the running start of a feed; nil for none.
	abort context.CancelFunc
	hold  *Hold
}

// NewFollower returns a Follower that is not running yet.
func NewFollower(o FollowerOptions) *Follower {
	return &Follower{
		o: o, poll: clock.NewSignal(), turn: semaphore.NewWeighted(1),
		lock: handoverLock{server: o.Server, turn: semaphore.NewWeighted(1)},
	}
}

// Observation is the state of the lock and of the channel.
type Observation struct {
	locked  bool
	channel *role.Channel
}

// Observe precedes the read of the server's state. Outside a replica cluster it queries each mysqld process only once.
func (f *Follower) Observe(ctx context.Context, pid int, replica *role.ReplicaIntent) (o Observation, err error) {
	if replica.ReadOnly() || f.lock.taken.Load() {
		if o.locked, err = f.lock.held(ctx, successorOf(replica)); err != nil {
			return o, err
		}
	}
	wanted := f.o.Feed()
	for _, feed := range f.candidates(pid) {
		channel, err := feed.Observe(ctx)
		if err != nil {
			return o, err
		}
		f.note(feed, channel != nil, false)
		if channel != nil && (o.channel == nil || feed != wanted) {
			channel.Obsolete = wanted != nil && feed != wanted
			o.channel = channel
			f.note(feed, true, true)
		}
	}
	return o, nil
}

// successorOf returns the Cluster that a handover is for.
func successorOf(replica *role.ReplicaIntent) string {
	if replica == nil {
		return ""
	}
	return replica.Source
}

// candidates returns the feeds that may have a channel.
func (f *Follower) candidates(pid int) (feeds []Feed) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.present == nil || f.pid != pid {
		f.present, f.pid, f.owner = map[Feed]bool{}, pid, nil
		for _, feed := range f.o.Feeds {
			f.present[feed] = true
		}
	}
	for _, feed := range f.o.Feeds {
		if f.present[feed] {
			feeds = append(feeds, feed)
		}
	}
	return feeds
}

func (f *Follower) note(feed Feed, present, owns bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.present[feed] = present
	if owns {
		f.owner = feed
	} else if !present && f.owner == feed {
		f.owner = nil
	}
}

func (f *Follower) version() protocol.SourceAccessVersion {
	if feed := f.o.Feed(); feed != nil {
		return feed.Version()
	}
	return ""
}

// Facts returns role.Facts.Source. executed is the server's unresolved set, read after o.
func (f *Follower) Facts(o Observation, term role.Term, replica *role.ReplicaIntent, executed gtid.Set) *role.SourceFacts {
	access, now, leftOut := f.version(), f.o.Clock.Now(), f.leftOut()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.last, f.replica = o, replica
	s := f.memory.Facts(role.SourceObservation{Now: now, Term: term, Access: access, Locked: o.locked, Channel: o.channel, Executed: executed}, replica)
	if f.hold != nil && !f.mayHold() {
		f.hold.end(errRoleChanged)
	}
	s.Held, s.LeftOut = f.hold != nil, leftOut
	if s.Read == nil {
		f.lag = lag.Tracker{}
	}
	s.Lag = f.lagOf(s, executed, now)
	return s
}

// lagOf returns the age of the newest read of the source that is executed. Unlike the channel's own estimate, that
// includes the receiver's lag, and keeps growing while the source is unreachable. An archive's reads are already old.
func (f *Follower) lagOf(s *role.SourceFacts, executed gtid.Set, now time.Duration) *time.Duration {
	at, latest, known := f.lag.Reached(executed)
	switch {
	case known && !s.Read.State.Archive && latest && s.Problem == nil:
		return new(time.Duration(0))
	case known && !s.Read.State.Archive:
		return new(now - at)
	}
	return channelLag(s, executed)
}

// channelLag returns the channel's own estimate, unless that cannot be trusted. A server reports 0 before it has read
// a missing transaction, and MariaDB counts a delayed applier's lag from older events.
func channelLag(s *role.SourceFacts, executed gtid.Set) *time.Duration {
	c := s.Channel
	if !c.Streams() || c.Lag == nil {
		return nil
	}
	if r := s.Read; r != nil && !r.State.Archive && !executed.Contains(r.State.Executed) && (*c.Lag == 0 || c.Delay > 0) {
		return nil
	}
	return c.Lag
}

// Decided records the decision that the role loop acts on.
func (f *Follower) Decided(d role.Decision) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.memory.Decided(d, f.o.Clock.Now())
	if f.hold != nil && !f.mayHold() {
		f.hold.end(errRoleChanged)
	}
	if f.memory.ReadDue() {
		f.poll.Set()
	}
}

// Active reports whether the instance leads a replica cluster, or has yet to drop the lock or stop the channel.
func (f *Follower) Active() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.memory.Leading() || f.last.locked || f.last.channel.Runs()
}

// Do runs a step of the handover lock or the source channel.
func (f *Follower) Do(ctx context.Context, step role.Step, delay time.Duration) error {
	switch step.Kind {
	case role.TakeHandover:
		if f.o.BeforeHandover != nil {
			if err := f.o.BeforeHandover(); err != nil {
				return fmt.Errorf("recording the handover: %w", err)
			}
		}
		f.mu.Lock()
		successor := successorOf(f.replica)
		f.mu.Unlock()
		return f.lock.take(ctx, successor, f.leaseValid)
	case role.DropHandover:
		return f.lock.drop(ctx)
	case role.StartSource:
		return f.start(ctx, StartOptions{Delay: delay, Discard: step.Discard})
	case role.DrainSource:
		return f.begin(ctx, f.channelOwner(), func(ctx context.Context, feed Feed) error { return feed.Drain(ctx, delay) })
	case role.StopSource:
		return f.end(ctx, Feed.Stop)
	case role.RemoveSource:
		return f.end(ctx, Feed.Remove)
	default:
		return fmt.Errorf("unknown step %q", step.Kind)
	}
}

func (f *Follower) leaseValid() error {
	if !f.o.HoldsLease() {
		return errors.New("this instance does not hold a valid primary lease")
	}
	return nil
}

func (f *Follower) channelOwner() Feed {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.owner
}

func (f *Follower) start(ctx context.Context, o StartOptions) error {
	err := f.begin(ctx, f.o.Feed(), func(ctx context.Context, feed Feed) error { return feed.Start(ctx, o) })
	if err == nil {
		return nil
	}
	p := problem(api.ReasonSourceReplicationFailed, "Replication from the source cannot start, and is retried: %v", err)
	if e, ok := errors.AsType[*ProblemError](err); ok {
		p = &e.Problem
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.memory.StartFailed(*p)
	return err
}

// begin runs an action that lets a feed apply transactions. It does nothing if a Hold has begun since the decision.
func (f *Follower) begin(ctx context.Context, feed Feed, action func(context.Context, Feed) error) error {
	if feed == nil {
		return errors.New(noSource)
	}
	if err := f.turn.Acquire(ctx, 1); err != nil {
		return err
	}
	defer f.turn.Release(1)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	f.mu.Lock()
	held, other := f.hold != nil, f.owner != nil && f.owner != feed
	if !held && !other {
		f.abort, f.owner, f.present[feed] = cancel, feed, true
	}
	f.mu.Unlock()
	if held || other {
		return nil
	}
	// Withdraw finds the owner and abort if the lease ends after this check.
	if err := f.leaseValid(); err != nil {
		return err
	}
	return action(ctx, feed)
}

// end aborts whatever controls the channel, and then runs an action that stops it.
func (f *Follower) end(ctx context.Context, action func(Feed, context.Context) error) error {
	f.mu.Lock()
	feed := f.owner
	if f.abort != nil {
		f.abort()
	}
	if f.hold != nil {
		f.hold.end(errRoleChanged)
	}
	f.mu.Unlock()
	if feed == nil {
		return nil
	}
	if err := f.turn.Acquire(ctx, 1); err != nil {
		return err
	}
	defer f.turn.Release(1)
	return action(feed, ctx)
}

// Withdraw is for self-fencing. It drops the lock, runs demote and stops the channel. Demoting disconnects clients whose
// locks may block the applier. Outside a replica cluster it only runs demote.
func (f *Follower) Withdraw(ctx context.Context, demote func(context.Context) error) error {
	var unlocked error
	if f.lock.taken.Load() {
		unlocked = f.lock.drop(ctx)
	}
	return errors.Join(unlocked, demote(ctx), f.end(ctx, Feed.Stop))
}
