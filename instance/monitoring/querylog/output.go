package querylog

import (
	"bytes"
	"encoding/json"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/internal/protocol"
)

const (
	// At this rate, the 10 MiB that kubectl logs can show by default hold ten minutes of the manager's own lines.
	bytesPerSecond = 16 << 10
	burstBytes     = 512 << 10
	// reservedBytes of the burst are for queries of at least reservedSeconds, so that a flood of fast ones hides none.
	reservedBytes   = burstBytes / 4
	reservedSeconds = 1
	// maxUnread and one line are all that slow queries occupy of the output pipe's 64 KiB.
	maxUnread = 4 << 10
	// maxWait is how long one pass waits for the pipe's reader in total.
	maxWait = 50 * time.Millisecond
)

// output writes lines within a rate limit. It bypasses the logger, so the log level does not hide them. The two never
// interleave, because they share an os.File.
type output struct {
	file     *os.File
	instance string
	// spent is the part of the burst that is used up.
	spent float64
	// began is the start of the current pass.
	began  time.Time
	buffer bytes.Buffer
}

func (o *output) beginPass() {
	now := time.Now()
	o.spent = max(o.spent-now.Sub(o.began).Seconds()*bytesPerSecond, 0)
	o.began = now
}

// admits reports whether the rate limit allows a query of this duration.
func (o *output) admits(seconds float64) bool {
	return o.spent < burstBytes-reservedBytes || o.spent < burstBytes && seconds >= reservedSeconds
}

// ready reports whether a line can be written without blocking.
func (o *output) ready() bool {
	for o.unread() > maxUnread {
		if time.Since(o.began) >= maxWait {
			return false
		}
		time.Sleep(time.Millisecond) // no event reports that a pipe is nearly empty
	}
	return true
}

// unread returns the bytes in the pipe, or 0 for another kind of output.
func (o *output) unread() int {
	n, err := unix.IoctlGetUint32(int(o.file.Fd()), unix.TIOCINQ)
	if err != nil {
		return 0
	}
	return int(n)
}

func (o *output) write(line protocol.SlowQueryLine) error {
	line.Level, line.Time, line.Logger, line.Instance = "info", time.Now(), protocol.SlowQueryLogger, o.instance
	o.buffer.Reset()
	encoder := json.NewEncoder(&o.buffer)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(line); err != nil {
		return err
	}
	o.spent += float64(o.buffer.Len())
	_, err := o.file.Write(o.buffer.Bytes())
	return err
}
