package copyrate

import (
	"context"
	"database/sql"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
)

const (
	poll         = 100 * time.Millisecond
	queryTimeout = 2 * time.Second
)

// Donor is the server that is copied.
type Donor struct {
	Dialect *flavor.Dialect
	// Open returns a new pool of any account. It is not called for a small copy.
	Open func() (*sql.DB, error)
	// Critical reports whether commits wait for the donor although it is read-only. A writable one is always spared.
	Critical func() bool
	Log      logr.Logger
}

// throttle is a running copy.
type throttle interface {
	// progress returns the copied bytes and their estimated total; zeros if they are unknown.
	progress(ctx context.Context) (copied, total int64)
	// delaysDDL reports whether the donor's DDL waits for the present stage of the copy, which is then not limited.
	delaysDDL(ctx context.Context) bool
	// limit sets the bytes per second; 0 for no limit.
	limit(ctx context.Context, rate float64)
}

// start limits a copy until stop is called.
func (d Donor) start(ctx context.Context, t throttle) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for clock.Sleep(ctx, poll) {
			if copied, total := t.progress(ctx); total > smallCopy && copied >= headBytes {
				d.govern(ctx, t)
			}
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

// govern adjusts the limit until ctx ends.
func (d Donor) govern(ctx context.Context, t throttle) {
	db, err := d.Open()
	if err != nil {
		d.Log.Error(err, "cannot read the donor's load, so it counts as busy")
	} else {
		defer db.Close()
	}
	var g governor
	var last sample
	var streamedRedo int64
	announced := false
	for began, pause := time.Now(), time.Duration(0); clock.Sleep(ctx, pause); {
		copied, total := t.progress(ctx)
		if pause = poll; copied <= last.copied {
			continue
		}
		now, writable := sample{at: time.Since(began), copied: copied}, false
		now.load, writable = d.read(ctx, db)
		if d.Dialect.IsMariaDB() && now.known && last.known {
			streamedRedo += int64(now.redoBytes - last.redoBytes) // It is in the stream, and not in the estimate.
		}
		rate := 0.0
		spare, nearEnd := writable || d.Critical(), total+streamedRedo-copied <= tailBytes
		if spare && !nearEnd && !t.delaysDDL(ctx) {
			rate = g.next(now)
		} else {
			g = governor{}
		}
		if rate > 0 && !announced {
			d.Log.Info("slowing the copy to spare the donor's clients", "MiBPerSecond", int(rate/mib))
			announced = true
		}
		t.limit(ctx, rate)
		last, pause = now, window
	}
}

// read returns the donor's counters, which are unknown after an error. Heartbeat writes do not count. db may be nil.
func (d Donor) read(ctx context.Context, db *sql.DB) (l load, writable bool) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var text, readOnly string
	if db == nil || db.QueryRowContext(ctx, d.Dialect.Facts.Executed+", @@global.read_only").Scan(&text, &readOnly) != nil {
		return load{}, false
	}
	executed, err := d.Dialect.ParseGTIDs(text)
	l = load{known: err == nil, commits: float64(executed.WithoutSource(flavor.HeartbeatSource).Count())}
	if db.QueryRowContext(ctx, "SHOW GLOBAL STATUS LIKE 'Innodb_os_log_written'").Scan(new(string), &l.redoBytes) != nil {
		l = load{}
	}
	return l, readOnly == "0" || readOnly == "OFF"
}
