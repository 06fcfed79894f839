package proxy

import (
	"sync"
	"time"

	"cnmsql.co/operator/internal/proxy/rolestream"
	"cnmsql.co/operator/internal/proxy/wire"
)

// These multiply Options.Linger. A session with a lock stays for lockLinger, which leaves time to inspect it even if the
// manager does not extend the drain. It extends the drain for lockExtension, by when that inspection has begun.
const (
	lockLinger    = 15
	lockExtension = 20
)

// namedLocks estimates a session's locks from GET_LOCK. An ordinary account can count them only by releasing them, as
// captureState does. So the estimate decides when a session is inspected, and never whether it may move.
type namedLocks struct {
	held int
	// released is whether the last change was a release.
	released bool
}

func (l *namedLocks) ran(f statementFacts, r *wire.Response) {
	if f.ReleasesAll && r.Err == nil {
		l.held = 0
	}
	refused := !f.Several && (r.Err != nil || r.Negative && !r.OpenedCursor())
	if f.Locks != 0 && !refused {
		l.held, l.released = max(l.held+f.Locks, 0), f.Locks < 0
	}
}

// lockWait is when a drain began to wait for a session's locks.
type lockWait struct {
	drain rolestream.RouteDrain
	began time.Time
}

// awaitRelease returns how much longer a session that could otherwise leave stays for its locks.
func (s *session) awaitRelease() time.Duration {
	drain, linger := s.proxy.router.drain(), s.proxy.options.Linger
	if drain == nil || s.history.locks.held == 0 {
		return 0
	}
	if s.lockWait.drain != drain {
		s.lockWait = lockWait{drain, time.Now()}
		end := sync.OnceFunc(drain.Moving())
		time.AfterFunc(lockExtension*linger, end)
		s.server.cleanups = append(s.server.cleanups, end)
	}
	limit := lockLinger * linger
	if s.history.locks.released { // if the estimate is too high, this is the best moment
		limit = longLinger * linger
	}
	return limit - time.Since(s.lockWait.began)
}
