package scale

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// archiverRound exceeds the time between two uploads with framework.Archiving.
const archiverRound = 2 * time.Second

// archive measures how fast the archiver uploads a backlog, without and with the store's latency.
func (l *life) archive(ctx context.Context, f figures) (err error) {
	if err := l.execute(ctx, "CREATE TABLE burst (id SERIAL, body BLOB)"); err != nil {
		return err
	}
	if f[figureArchiveNear], err = l.archiveRate(ctx, 0); err != nil {
		return err
	}
	f[figureArchiveFar], err = l.archiveRate(ctx, l.latency)
	return err
}

// archiveRate writes incompressible rows while the link to the store is paused. It returns the MiB per second at which
// the link then carries them, without the first and the last tenth, which include the archiver's timers.
func (l *life) archiveRate(ctx context.Context, latency time.Duration) (float64, error) {
	const randomBytes, partsPerRow = 1024, 4
	insert := fmt.Sprintf("INSERT INTO burst (body) SELECT CONCAT(%s) FROM orders_0 WHERE id < %d",
		list(partsPerRow, func(int) string { return fmt.Sprintf("RANDOM_BYTES(%d)", randomBytes) }), mebibyte/randomBytes/partsPerRow)
	link, count := l.store.link, max(1, l.benchCase.of(burst)/mebibyte)
	link.latency.Store(int64(latency))
	link.paused.Lock()
	l.monitor.throttle(diskLimit{})
	// The archiver first blocks on the client's few writes, so that its next round has the whole backlog.
	err := errors.Join(pass(ctx, archiverRound), l.execute(ctx, slices.Repeat([]string{insert}, count)...))
	l.monitor.throttle(l.disk)
	before, tenth := link.sent.Load(), int64(count)*mebibyte/10
	link.paused.Unlock()
	if err != nil {
		return 0, err
	}
	if err := link.awaitSent(ctx, before+tenth); err != nil {
		return 0, err
	}
	started := time.Now()
	err = link.awaitSent(ctx, before+9*tenth)
	rate := float64(8*tenth) / mebibyte / time.Since(started).Seconds()
	return rate, errors.Join(err, link.awaitSent(ctx, before+10*tenth), pass(ctx, archiverRound))
}
