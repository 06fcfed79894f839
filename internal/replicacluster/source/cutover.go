package source

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// surveyEvery is how often the accounts of a source are read while it cannot be cut over anyway.
const surveyEvery = 10 * time.Second

// Cutover reads a source repeatedly, and checks whether its writes have ended. The zero value is ready for use. It is not
// safe for concurrent use.
type Cutover struct {
	// server is the one that the other fields describe.
	server string

	readOnly readOnlyHistory

	memory     bypassMemory
	found      bypassers
	unreadable error
	surveyDue  time.Duration

	// tail is nil unless only housekeeping has followed settled.
	tail    *logTail
	settled gtid.Set
}

// Reader describes the Cluster that reads a source.
type Reader struct {
	Dialect *flavor.Dialect
	// Self is spec.replica.self.
	Self      string
	Confirmed Confirmed
	// Now is the time of a monotonic clock.
	Now time.Duration
	// Prepared counts the Cluster's prepared XA transactions. known is false until it has executed the given set.
	Prepared func(context.Context, gtid.Set) (n int, known bool)
}

// Read is [Read] that also sets Obstacle and Settled for a source that is not a Cluster.
func (c *Cutover) Read(ctx context.Context, db *sql.DB, r Reader) (protocol.SourceState, error) {
	s, err := connect(ctx, db)
	if err != nil {
		return protocol.SourceState{}, err
	}
	defer s.close()
	state, v, err := s.read(ctx, r.Dialect, r.Self)
	if err != nil || state.Managed {
		return state, err
	}
	if c.server != state.ServerUUID {
		*c = Cutover{server: state.ServerUUID}
	}
	if err := c.noteReadOnly(ctx, s, state.ReadOnly, r.Now); err != nil {
		return state, err
	}
	state.Obstacle = both(state.Obstacle, c.readOnly.advice())
	stopped := state.ReadOnly && !state.Replicating
	if !v.on("super_read_only") {
		if stopped || r.Now >= c.surveyDue {
			c.survey(ctx, s, v, r.Now)
		}
		state.Obstacle = both(state.Obstacle, c.bypassed(r.Confirmed))
	}
	if !stopped || state.Obstacle != nil {
		c.tail = nil
		return state, nil
	}
	state, err = c.finish(ctx, s, state, r)
	state.Obstacle = cmp.Or(state.Obstacle, c.readOnly.unproven())
	return state, err
}

// noteReadOnly records one read of read_only. It looks for another operator at the first read and at each change.
func (c *Cutover) noteReadOnly(ctx context.Context, s *session, on bool, now time.Duration) error {
	if h := &c.readOnly; !h.known || h.on != on {
		provider, err := s.provider(ctx)
		if err != nil {
			return err
		}
		h.bitpoke = provider == hosted.Bitpoke
	}
	c.readOnly.add(on, now)
	return nil
}

// both returns one obstacle with the first one's reason and the messages of the two. Either may be nil.
func both(first, second *protocol.SourceProblem) *protocol.SourceProblem {
	if first == nil || second == nil {
		return cmp.Or(first, second)
	}
	return new(problem(first.Reason, "%s; %s", first.Message, second.Message))
}

// survey keeps its error for the promotion, because following needs none of this.
func (c *Cutover) survey(ctx context.Context, s *session, v variables, now time.Duration) {
	b, err := s.surveyBypass(ctx, v)
	if c.unreadable, c.surveyDue = err, now+surveyEvery; err == nil {
		c.found = c.memory.judge(b)
	}
}

func (c *Cutover) bypassed(confirmed Confirmed) *protocol.SourceProblem {
	text := c.found.describe(confirmed)
	if c.unreadable != nil && !confirmed.coversAll() {
		text = fmt.Sprintf("it is unknown which accounts bypass read_only on the source (%v); grant SELECT, EVENT and PROCESS on *.* to this "+
			"Cluster's account there, or confirm that nothing writes with the annotation %s=*", c.unreadable, api.AnnotationConfirmIdle)
	}
	if text == "" {
		return nil
	}
	return &protocol.SourceProblem{Reason: api.ReasonSourceWritable, Message: text}
}

// finish reads the final set of a source on which no client can begin a write.
func (c *Cutover) finish(ctx context.Context, s *session, state protocol.SourceState, r Reader) (protocol.SourceState, error) {
	prepared, err := s.rows(ctx, "XA RECOVER")
	n, known := len(prepared), err == nil
	// Without the binary log, the promotion waits for housekeeping too.
	end, _ := s.tailAtEnd(ctx)
	if state.Executed, err = s.executed(ctx); err != nil {
		return state, err
	}
	if c.onlyHousekeeping(ctx, s, state.Executed) {
		state.Settled = new(c.settled)
	} else {
		c.tail, c.settled = end, state.Executed
	}
	if !known {
		// MySQL fails without XA_RECOVER_ADMIN. XA PREPARE is replicated, so the Cluster has the same ones.
		n, known = r.Prepared(ctx, c.settled)
	}
	switch {
	case !known:
		state.Obstacle = new(problem(api.ReasonSourceNotChecked, "the promotion waits for a check of prepared XA transactions"))
	case n > 0:
		state.Obstacle = new(problem(api.ReasonSourceWritable, "the source has prepared XA transactions (%d), which can still commit; "+
			"list them there with XA RECOVER, and end each with XA COMMIT or XA ROLLBACK", n))
	}
	return state, nil
}

// onlyHousekeeping reports whether the source has committed since settled, and nothing but housekeeping.
func (c *Cutover) onlyHousekeeping(ctx context.Context, s *session, executed gtid.Set) bool {
	if c.tail == nil || executed.Equal(c.settled) || !executed.Contains(c.settled) {
		return false
	}
	change, err := c.tail.nextChange(ctx, s, History{Executed: c.settled})
	return err == nil && change == "" && c.settled.Union(c.tail.passed).Contains(executed)
}
