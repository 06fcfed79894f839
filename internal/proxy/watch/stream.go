package watch

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

var (
	errStreamEnded = errors.New("the connection to the instance manager has ended")
	errUnanswered  = errors.New("the instance manager did not find the session, or its drain has ended")
)

// stream is one connection to a manager.
type stream struct {
	conn     *tls.Conn
	requests chan rolestream.Request
	// slots has an element for each unanswered question.
	slots chan struct{}
	// progressed signals a change of what progress returns. ended is closed with the connection.
	progressed, ended chan struct{}

	mu       sync.Mutex
	done     uint64
	question uint64
	pending  map[uint64]chan<- rolestream.Answer
	// moving counts the sessions that extend a drain, and movingIn is the latest such drain.
	moving   int
	movingIn uint64
}

func newStream(conn *tls.Conn) *stream {
	return &stream{
		conn: conn, requests: make(chan rolestream.Request, rolestream.MaxQuestions), slots: make(chan struct{}, rolestream.MaxQuestions),
		progressed: make(chan struct{}, 1), ended: make(chan struct{}), pending: map[uint64]chan<- rolestream.Answer{},
	}
}

// run passes on each state, and returns why the stream ended.
func (s *stream) run(ctx context.Context, changed func(rolestream.State)) error {
	defer close(s.ended)
	both, ctx := errgroup.WithContext(ctx)
	context.AfterFunc(ctx, func() { _ = s.conn.NetConn().Close() })
	both.Go(func() error { return s.send(ctx) })
	both.Go(func() error { return s.receive(changed) })
	return both.Wait()
}

func (s *stream) send(ctx context.Context) error {
	heartbeat := time.NewTicker(rolestream.Heartbeat)
	defer heartbeat.Stop()
	requests := json.NewEncoder(s.conn)
	var repeat <-chan time.Time
	for next := (rolestream.Request{}); ; {
		_ = s.conn.SetWriteDeadline(time.Now().Add(rolestream.Timeout))
		if err := requests.Encode(next); err != nil {
			return err
		}
		if next.Moving != 0 {
			repeat = time.After(rolestream.MovingEvery)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case next = <-s.requests:
		case <-s.progressed:
			next = s.progress()
		case <-repeat:
			next = s.progress()
		case <-heartbeat.C:
			next = rolestream.Request{}
		}
	}
}

func (s *stream) progress() rolestream.Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.done >= s.movingIn:
		return rolestream.Request{Done: s.done}
	case s.moving > 0:
		return rolestream.Request{Moving: s.movingIn}
	}
	return rolestream.Request{Settled: s.movingIn}
}

func (s *stream) signalProgress() {
	select {
	case s.progressed <- struct{}{}:
	default:
	}
}

func (s *stream) receive(changed func(rolestream.State)) error {
	updates := protocol.NewStreamDecoder(s.conn, rolestream.MaxUpdate)
	for {
		var u rolestream.Update
		_ = s.conn.SetReadDeadline(time.Now().Add(rolestream.Timeout))
		if err := updates.Decode(&u); err != nil {
			return err
		}
		if u.State != nil {
			changed(*u.State)
		}
		if u.Answer != nil {
			s.deliver(*u.Answer)
		}
	}
}

// ask needs a slot, which guarantees room in requests.
func (s *stream) ask(marker string) <-chan rolestream.Answer {
	answer := make(chan rolestream.Answer, 1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.question++
	s.pending[s.question] = answer
	s.requests <- rolestream.Request{Question: s.question, Marker: marker}
	return answer
}

func (s *stream) deliver(a rolestream.Answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if answer := s.pending[a.Question]; answer != nil {
		delete(s.pending, a.Question)
		answer <- a
		<-s.slots
	}
}

// drain implements rolestream.RouteDrain. Values for the same drain are equal.
type drain struct {
	stream *stream
	id     uint64
}

func (d drain) HasUserVariables(ctx context.Context, marker string) (bool, error) {
	var answer <-chan rolestream.Answer
	for slots := d.stream.slots; ; {
		select {
		case slots <- struct{}{}:
			slots, answer = nil, d.stream.ask(marker)
		case a := <-answer:
			if a.HasUserVariables == nil {
				return false, errUnanswered
			}
			return *a.HasUserVariables, nil
		case <-d.stream.ended:
			return false, errStreamEnded
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}
}

func (d drain) Moving() (end func()) {
	d.addMoving(1)
	return func() { d.addMoving(-1) }
}

func (d drain) addMoving(n int) {
	s := d.stream
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.moving == 0 || s.moving+n == 0 || d.id > s.movingIn {
		s.signalProgress()
	}
	s.moving, s.movingIn = s.moving+n, max(s.movingIn, d.id)
}

func (d drain) Done() {
	s := d.stream
	s.mu.Lock()
	defer s.mu.Unlock()
	if d.id > s.done {
		s.done = d.id
		s.signalProgress()
	}
}
