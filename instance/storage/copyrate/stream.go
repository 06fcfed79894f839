package copyrate

import (
	"context"
	"io"
	"sync/atomic"
	"time"
)

const (
	// burst is how far a stream may be ahead of its limit, so that it need not sleep after each write.
	burst = 20 * time.Millisecond
	// catchUp is the longest pause that a stream makes up for. mariadb-backup sends nothing while it reads a block.
	catchUp = time.Second
)

// LimitStream returns a writer that limits a copy of about size bytes to out. Call stop after the last write.
func (d Donor) LimitStream(ctx context.Context, out io.Writer, size int64) (limited io.Writer, stop func()) {
	s := &stream{out: out, size: size}
	return s, d.start(ctx, s)
}

// stream is the throttle of mariadb-backup, which reads no faster than its output is consumed.
type stream struct {
	out           io.Writer
	size          int64
	written, rate atomic.Int64
	// due is when the limit allows the next write.
	due time.Time
}

func (s *stream) progress(context.Context) (copied, total int64) { return s.written.Load(), s.size }

// delaysDDL is false, because mariadb-backup blocks DDL only after the InnoDB files, within tailBytes of its end.
func (*stream) delaysDDL(context.Context) bool { return false }

func (s *stream) limit(_ context.Context, rate float64) { s.rate.Store(int64(rate)) }

func (s *stream) Write(p []byte) (int, error) {
	if rate := s.rate.Load(); rate > 0 {
		if time.Since(s.due) > catchUp {
			s.due = time.Now()
		}
		s.due = s.due.Add(time.Duration(int64(len(p)) * int64(time.Second) / rate))
		if ahead := time.Until(s.due); ahead > burst {
			time.Sleep(ahead)
		}
	}
	n, err := s.out.Write(p)
	s.written.Add(int64(n))
	return n, err
}
