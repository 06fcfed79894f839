package scale

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"time"
)

func (l *life) quiet(ctx context.Context, _ figures) error { return pass(ctx, l.window) }

func (l *life) join(ctx context.Context, _ figures) error {
	if err := l.setSpec(ctx, "instances", instances); err != nil {
		return err
	}
	return l.awaitReady(ctx)
}

func (l *life) reclone(ctx context.Context, _ figures) error {
	return l.disturb(ctx, func(_, replica string) error { return l.plugin(ctx, "reinit", l.name, replica, "--yes") })
}

func (l *life) switchover(ctx context.Context, _ figures) error {
	return l.disturb(ctx, func(_, replica string) error { return l.plugin(ctx, "promote", l.name, replica) })
}

// failover kills the primary's server. The primary can take its role back, so the figures show whether it changed.
func (l *life) failover(ctx context.Context, f figures) error {
	return l.disturb(ctx, func(old, _ string) error {
		if err := l.crash(ctx, old); err != nil {
			return err
		}
		primary, _, err := l.roles(ctx)
		if primary != old {
			f["changes of primary"] = 1
		}
		return err
	})
}

// disturb calls do, and waits until the Cluster is Ready and every instance has a later write.
func (l *life) disturb(ctx context.Context, do func(primary, replica string) error) error {
	primary, replica, err := l.roles(ctx)
	if err != nil {
		return err
	}
	if primary == replica {
		return errors.New("there is no replica: add join to -steps")
	}
	if err := do(primary, replica); err != nil {
		return err
	}
	// The first Ready can be from before the disturbance.
	return errors.Join(l.awaitCommit(ctx), l.awaitReady(ctx), l.awaitWrites(ctx), l.awaitReady(ctx))
}

// crash kills the primary's server, and waits for the client's next commit.
func (l *life) crash(ctx context.Context, primary string) error {
	if err := l.e.KillServer(ctx, key(primary)); err != nil {
		return err
	}
	return l.awaitCommit(ctx)
}

// awaitCommit waits until the client has committed a transaction that begins from now on.
func (l *life) awaitCommit(ctx context.Context) error {
	now := time.Now()
	return l.retry(ctx, "a commit", func(context.Context) error { return l.client.committedSince(now) })
}

func (l *life) rehearse(ctx context.Context, _ figures) error {
	return l.plugin(ctx, "upgrade", l.name, "--image", l.flavor.Image, "--check")
}

// openSessions replaces the case's idle sessions on the primary. Every tenth has an open transaction.
func (l *life) openSessions(ctx context.Context) error {
	l.closeSessions()
	l.idle = make([]*sql.Conn, l.benchCase.of(sessions))
	return inParallel(4, len(l.idle), func(n int) error {
		err := l.retry(ctx, "a session", func(ctx context.Context) (err error) {
			l.idle[n], err = l.app.Conn(ctx)
			return err
		})
		if err != nil || n%10 != 0 {
			return err
		}
		_, err = l.idle[n].ExecContext(ctx, "START TRANSACTION WITH CONSISTENT SNAPSHOT")
		return err
	})
}

func (l *life) closeSessions() {
	for _, c := range l.idle {
		if c != nil {
			_ = c.Raw(func(any) error { return driver.ErrBadConn }) // Close would return it to the pool
		}
	}
	l.idle = nil
}

// check stops the client, and fails unless every instance has every acknowledged write.
func (l *life) check(ctx context.Context, f figures) error {
	l.client.stop()
	f["acknowledged writes"] = float64(len(l.client.acknowledged()))
	return l.awaitWrites(ctx)
}

// awaitWrites waits until every instance has the writes that are acknowledged by now.
func (l *life) awaitWrites(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	commits := l.client.acknowledged()
	c, err := l.e.Cluster(ctx, key(l.name))
	if err != nil {
		return err
	}
	for _, name := range c.Status.InstanceNames {
		db, err := l.account.Open(name)
		if err != nil {
			return err
		}
		err = l.retry(ctx, "the acknowledged writes on "+name, func(ctx context.Context) error { return holdsAll(ctx, db, commits) })
		if err := errors.Join(err, db.Close()); err != nil {
			return err
		}
	}
	return nil
}

// holdsAll returns an error unless a server's ledger has all commits. The newest come first, so that lag is cheap to detect.
func holdsAll(ctx context.Context, db *sql.DB, commits []commit) error {
	for len(commits) > 0 {
		count, found := min(len(commits), 1000), 0
		ids := list(count, func(n int) string { return fmt.Sprint(commits[len(commits)-1-n].id) })
		if err := db.QueryRowContext(ctx, "SELECT COUNT(*) FROM ledger WHERE id IN ("+ids+")").Scan(&found); err != nil {
			return err
		}
		if found != count {
			return fmt.Errorf("at least %d acknowledged writes are missing", count-found)
		}
		commits = commits[:len(commits)-count]
	}
	return nil
}
