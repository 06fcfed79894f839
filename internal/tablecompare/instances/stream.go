package instances

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/tablecompare"
)

// silenceTimeout is how long an instance may send no message.
const silenceTimeout = 30 * tablecompare.Period

var errSilent = fmt.Errorf("no response for %s", silenceTimeout)

// Client calls the control API. It returns an error response as an error.
type Client interface {
	Do(ctx context.Context, instance, method, path string, body []byte) (*http.Response, error)
}

// stream is the connection to one instance.
type stream struct {
	client  Client
	name    string
	stop    context.CancelCauseFunc
	percent atomic.Int32
	// replies is closed after ended is set.
	replies chan Reply
	ended   error

	// last is the outcome of the last step, unless err has ended the instance's part.
	last Reply
	err  error
}

func open(ctx context.Context, client Client, name string, q Request) *stream {
	s := &stream{client: client, name: name, replies: make(chan Reply, 1)}
	ctx, s.stop = context.WithCancelCause(ctx)
	go func() {
		s.stop(s.receive(ctx, q))
		s.ended = context.Cause(ctx)
		close(s.replies)
	}()
	return s
}

func call[T Request | Command](ctx context.Context, s *stream, method string, argument T) (*http.Response, error) {
	body, err := json.Marshal(argument)
	if err != nil {
		return nil, err
	}
	return s.client.Do(ctx, s.name, method, Path, body)
}

// receive returns why the stream has ended.
func (s *stream) receive(ctx context.Context, q Request) error {
	silence := time.AfterFunc(silenceTimeout, func() { s.stop(errSilent) })
	defer silence.Stop()
	response, err := call(ctx, s, http.MethodPost, q)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	var objects []*tablecompare.Object
	for decoder := protocol.NewStreamDecoder(response.Body, 256<<20); ; silence.Reset(silenceTimeout) {
		var m Message
		switch err := decoder.Decode(&m); {
		case err != nil:
			return fmt.Errorf("the connection ended before the result: %w", err)
		case m.Error != "":
			return errors.New(m.Error)
		case m.Progress != nil:
			s.percent.Store(m.Progress.Percent)
		case m.Reply != nil:
			m.Reply.Inventory.Objects = objects
			s.replies <- *m.Reply
		default:
			objects = append(objects, m.Objects...)
		}
	}
}

// run sends a command and waits for its reply.
func (s *stream) run(ctx context.Context, c Command) {
	ctx, cancel := context.WithTimeout(ctx, silenceTimeout)
	defer cancel()
	if response, err := call(ctx, s, http.MethodPut, c); err != nil {
		s.stop(err)
	} else {
		_ = response.Body.Close()
	}
	s.await()
}

func (s *stream) await() {
	var ok bool
	if s.last, ok = <-s.replies; !ok {
		s.err = s.ended
	}
}

// drop ends the instance's part.
func (s *stream) drop(why error) {
	s.err = why
	s.stop(why)
}
