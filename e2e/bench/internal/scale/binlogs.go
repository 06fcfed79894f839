package scale

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

const (
	fewLogs      = 40
	rotate       = "FLUSH BINARY LOGS"
	scrapePeriod = 5 * time.Second
	// rotationPeriod is that of 100 GiB a day in files of 16 MiB.
	rotationPeriod = 13500 * time.Millisecond
)

// scraped lets the client write while the primary is scraped and rotates its log.
func (l *life) scraped(ctx context.Context, f figures) error {
	primary, _, err := l.roles(ctx)
	pod := &corev1.Pod{}
	if err := errors.Join(err, l.e.Client.Get(ctx, key(primary), pod)); err != nil {
		return err
	}
	window, cancel := context.WithTimeout(ctx, 3*l.window)
	defer cancel()
	rotated := make(chan error, 1)
	go func() { rotated <- every(window, rotationPeriod, func() error { return l.execute(ctx, rotate) }) }()
	err = every(window, scrapePeriod, func() error {
		const slowest = "slowest scrape s"
		started := time.Now()
		err := l.scrape(ctx, pod.Status.PodIP)
		f[slowest] = max(f[slowest], time.Since(started).Seconds())
		return err
	})
	return errors.Join(err, <-rotated, ctx.Err())
}

func (l *life) scrape(ctx context.Context, ip string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://%s:%d/metrics", ip, api.PortMetrics), nil)
	if err != nil {
		return err
	}
	response, err := (&http.Transport{DialContext: l.network.Dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	if _, err = io.Copy(io.Discard, response.Body); response.StatusCode != http.StatusOK {
		err = fmt.Errorf("the scrape returned %s", response.Status)
	}
	return errors.Join(err, response.Body.Close())
}

func (l *life) addFewLogs(ctx context.Context) error { return l.addLogs(ctx, fewLogs) }

func (l *life) addManyLogs(ctx context.Context, _ figures) error {
	return l.addLogs(ctx, l.benchCase.of(logs))
}

// addLogs gives the only instance at least total binary logs, with archiving on. A rotation takes time in proportion to
// the number of logs, so the server only skips a range of numbers, which is then filled with logs without transactions.
func (l *life) addLogs(ctx context.Context, total int) error {
	primary, _, err := l.roles(ctx)
	if err := errors.Join(err, l.ensureBackup(ctx)); err != nil {
		return err
	}
	volume, err := l.monitor.volumeOf(primary)
	if err != nil {
		return err
	}
	dir := filepath.Join(volume, "binlog")
	if err := os.WriteFile(filepath.Join(dir, logName(total)), nil, 0o600); err != nil {
		return err
	}
	if l.flavor.Name == api.FlavorMariaDB { // it looks for the highest number only when it starts
		if err := l.crash(ctx, primary); err != nil {
			return err
		}
	}
	if err := l.execute(ctx, rotate, rotate, rotate); err != nil {
		return err
	}
	if err := fillLogs(dir, total+1); err != nil {
		return fmt.Errorf("writing binary logs: %w", err)
	}
	// The server reads the index when it starts. The client then warms its buffer pool again.
	if err := errors.Join(l.crash(ctx, primary), l.awaitReady(ctx), pass(ctx, l.window)); err != nil {
		return err
	}
	listed, err := l.root.QueryContext(ctx, "SHOW BINARY LOGS")
	if err != nil {
		return err
	}
	defer listed.Close()
	count := 0
	for listed.Next() {
		count++
	}
	if count < total {
		return errors.Join(listed.Err(), fmt.Errorf("the server lists %d binary logs instead of %d", count, total))
	}
	return nil
}

func logName(n int) string { return fmt.Sprintf("binlog.%06d", n) }

// fillLogs writes the logs that are missing before the closed log number next, and adds them to the index.
func fillLogs(dir string, next int) error {
	index := filepath.Join(dir, "binlog.index")
	text, indexErr := os.ReadFile(index)
	info, statErr := os.Stat(index)
	model, err := os.ReadFile(filepath.Join(dir, logName(next)))
	if err := errors.Join(indexErr, statErr, err); err != nil {
		return err
	}
	paths := strings.Fields(string(text))
	at := slices.IndexFunc(paths, func(p string) bool { return filepath.Base(p) == logName(next) })
	owner, known := info.Sys().(*syscall.Stat_t)
	if at < 1 || !known {
		return fmt.Errorf("the server did not skip to %s", logName(next))
	}
	previous, err := strconv.Atoi(strings.TrimPrefix(filepath.Ext(paths[at-1]), "."))
	if err != nil {
		return err
	}
	var added []string
	for n := previous + 1; n < next; n++ {
		file := filepath.Join(dir, logName(n))
		if err := errors.Join(os.WriteFile(file, emptyLog(model, logName(n+1)), 0o600), os.Chown(file, int(owner.Uid), int(owner.Gid))); err != nil {
			return err
		}
		added = append(added, filepath.Join(filepath.Dir(paths[at]), logName(n)))
	}
	defer syscall.Sync() // the writeback must not disturb the next step
	return os.WriteFile(index, []byte(strings.Join(slices.Insert(paths, at, added...), "\n")+"\n"), 0o600)
}

// emptyLog returns a log with the first two events of model, which are the format and the previous GTIDs, and a rotation
// to the log next.
func emptyLog(model []byte, next string) []byte {
	const magicSize, typeAt, sizeAt, headerSize, positionSize, rotateEvent = 4, 4, 9, 19, 8, 4
	le, start := binary.LittleEndian, uint32(magicSize)
	for range 2 {
		start += le.Uint32(model[start+sizeAt:])
	}
	size := uint32(headerSize + positionSize + len(next) + crc32.Size)
	event := slices.Clone(model[magicSize : magicSize+sizeAt])
	event[typeAt] = rotateEvent
	event = le.AppendUint16(le.AppendUint32(le.AppendUint32(event, size), start+size), 0)
	event = append(le.AppendUint64(event, magicSize), next...)
	return slices.Concat(model[:start], le.AppendUint32(event, crc32.ChecksumIEEE(event)))
}
