package top

import (
	"context"
	"errors"
	"io"

	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/mysql/errno"
)

// sqlSource keeps one client running, and starts another after a failure.
type sqlSource struct {
	Collector
	instance string
	more     []Addition
	reader   *activity.Reader
	stop     func()
}

func (s *sqlSource) read(ctx context.Context) Reading {
	if s.reader == nil {
		s.connect(ctx)
	}
	defer context.AfterFunc(ctx, s.stop)()
	sample, err := s.reader.Read()
	for _, add := range s.more {
		if err == nil {
			err = add(s.reader, &sample)
		}
	}
	// A full server has one connection left for administrators, which the user needs for KILL.
	if err != nil || sample.Counters.Full() {
		s.close()
	}
	if err != nil {
		return s.failed(problemOf(err))
	}
	return Reading{Instance: s.instance, Source: SQL, Sample: sample}
}

func (s *sqlSource) connect(ctx context.Context) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // the client outlives this read
	stdin, queries := io.Pipe()
	rows, stdout := io.Pipe()
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		_ = stdout.CloseWithError(s.Client(ctx, s.instance, stdin, stdout))
		_ = stdin.Close()
	}()
	s.reader = activity.NewReader(s.Dialect, queries, rows)
	s.stop = func() {
		_, _ = queries.Close(), rows.Close()
		cancel()
		<-exited
	}
}

func (s *sqlSource) close() {
	if s.reader != nil {
		s.stop()
		s.reader = nil
	}
}

func (s *sqlSource) failed(p *Problem) Reading {
	return Reading{Instance: s.instance, Source: SQL, Problem: p}
}

func problemOf(err error) *Problem {
	if _, is := errors.AsType[ForbiddenError](err); is {
		return &Problem{Reason: Forbidden, Message: err.Error()}
	}
	if failure, is := errors.AsType[*activity.Error](err); is && failure.Number == int(errno.TooManyConnections) {
		return &Problem{Reason: TooManyConnections, Message: "no free connection, even for root: stop clients or raise max_connections"}
	}
	return &Problem{Reason: Unavailable, Message: err.Error()}
}
