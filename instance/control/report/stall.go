package report

import (
	"context"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// resumeTimeout bounds the check that mysqld writes again. It is long because an abandoned query keeps its session.
const resumeTimeout = 10 * time.Minute

// resumption follows mysqld after a volume was full. A write that found no space is retried only once a minute, and no
// transaction commits until then.
type resumption struct {
	// pending is set from when the volume is full until mysqld is known not to wait for it.
	pending bool
	// checking is set while that is being checked. again means that the volume was full once more meanwhile.
	checking, again bool
}

// trackResumption takes a new result for a volume. The caller holds the lock.
func (r *Reporter) trackResumption(ctx context.Context, n int) {
	s, full := &r.volumes[n].resumption, false
	for _, v := range r.volumes[n].read {
		full = full || v.Full
	}
	switch {
	case r.o.AwaitBinaryLog == nil:
	case full:
		s.pending, s.again = true, s.checking
	case s.pending && !s.checking:
		s.checking = true
		go r.awaitResumption(ctx, n)
	}
}

func (r *Reporter) awaitResumption(ctx context.Context, n int) {
	ctx, cancel := context.WithTimeout(ctx, resumeTimeout)
	defer cancel()
	// An error is no evidence of a stall: the server may be down.
	if err := r.o.AwaitBinaryLog(ctx); err != nil {
		r.o.Log.V(1).Info("cannot check whether mysqld writes again", "error", err.Error())
	}
	r.mu.Lock()
	s := &r.volumes[n].resumption
	*s = resumption{pending: s.again}
	r.mu.Unlock()
	r.wake.Set()
}

// stalls reports whether clients' commits wait for the retry. Commits that wait for semi-sync acknowledgements can hold
// the binary log too, and a failover would not help them.
func (s resumption) stalls(m *protocol.MySQL) bool {
	return s.pending && m != nil && !m.Closed() && m.SemiSync.Waiting == 0
}
