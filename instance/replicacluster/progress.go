package replicacluster

import (
	"context"
	"database/sql"
	"time"

	"cnmsql.co/operator/internal/mysql/sqlconn"
)

const (
	// progressEvery is the least time between two updates. A promotion polls more often.
	progressEvery = 200 * time.Millisecond
	// progressTimeout bounds an update, which delays the next read of the source.
	progressTimeout = 2 * time.Second
)

// progressSession is the session in which the source sees this Cluster's progress. It is held, because the pool replaces
// its connections periodically.
type progressSession struct {
	conn    *sql.Conn
	shownAt time.Duration
	// wanted is true if the last read found a writable Cluster.
	wanted bool
}

func (s *progressSession) close() {
	if s.conn != nil {
		sqlconn.Discard(s.conn)
		s.conn = nil
	}
}

// showProgress lets the source wait with its demotion until this Cluster has caught up. A channel that is broken or
// delayed would not catch up, so it shows nothing. A failure is retried after the next read, which reports its cause.
func (f *Follower) showProgress(ctx context.Context) {
	c, connects := f.o.Feed().(*Connection)
	if !connects {
		return
	}
	f.mu.Lock()
	follows := f.last.channel.Streams() && f.last.channel.Delay == 0
	f.mu.Unlock()
	s, now := &c.progress, f.o.Clock.Now()
	if !follows || !s.wanted || c.pool == nil {
		s.close()
		return
	}
	if now-s.shownAt < progressEvery {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	var err error
	if s.shownAt = now; s.conn == nil {
		s.conn, err = c.pool.Conn(ctx)
	}
	if err != nil || f.o.Server.ShowProgress(ctx, s.conn, c.self()) != nil {
		s.close()
	}
}
