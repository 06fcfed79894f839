package tempserver

import (
	"context"
	"fmt"
	"net"
	"time"

	"cnmsql.co/operator/internal/clock"
)

const pollInterval = 20 * time.Millisecond

// Await calls wait, which blocks until the server answers. If the server exits first, wait's context ends and the error
// is an [ExitError].
func (s *Server) Await(ctx context.Context, wait func(context.Context) error) error {
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-s.process.Gone():
			cancel()
		case <-running.Done():
		}
	}()
	err := wait(running)
	if err == nil {
		return nil
	}
	select {
	case <-s.process.Gone():
		return s.exited(ctx)
	default:
		return err
	}
}

// Poll is Await with an attempt that is repeated until it succeeds.
func (s *Server) Poll(ctx context.Context, attempt func(context.Context) error) error {
	return s.Await(ctx, func(ctx context.Context) error {
		for {
			err := attempt(ctx)
			if err == nil {
				return nil
			}
			if !clock.Sleep(ctx, pollInterval) {
				return fmt.Errorf("%w (last attempt: %w)", context.Cause(ctx), err)
			}
		}
	})
}

// AwaitSocket waits until the server listens, which needs no account. It answers a connection once it has started.
func (s *Server) AwaitSocket(ctx context.Context) error {
	return s.Poll(ctx, func(ctx context.Context) error {
		conn, err := (&net.Dialer{}).DialContext(ctx, "unix", s.socket)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}
