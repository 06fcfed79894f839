package mariabackup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// writeTimeout bounds each write to the caller. It is short because the last writes happen while commits are blocked.
	writeTimeout = 30 * time.Second
	// retryWithin is how long a caller may take to try again: more than the longest backoff of provisioning.
	retryWithin = 45 * time.Second
	// watchEvery is how often a running copy is checked, and stallAfter how long it may pause before it counts as stalled.
	watchEvery = 250 * time.Millisecond
	stallAfter = 5 * time.Second
)

// Donor serves protocol.PathCopy to one caller at a time. It does not authorize the caller.
type Donor struct {
	// Version returns the version of the local server, or why it cannot be copied now.
	Version func(context.Context) (flavor.Version, error)
	// Stream writes the copy, and Size estimates its bytes.
	Stream func(ctx context.Context, out io.Writer) error
	Size   func() int64
	// Waiting reports whether commits wait for a semi-sync acknowledgement.
	Waiting func() bool
	// Timeline returns the result of FollowedTimeline. It may be nil.
	Timeline func() format.LineTimeline
	Log      logr.Logger

	running sync.Mutex

	mu sync.Mutex
	// blockedUntil is how long Blocked is true.
	blockedUntil time.Time
}

// Blocked reports whether waiting commits have stalled a copy, and no copy has finished since. It ends by itself when no
// caller tries again.
//
// A copy cannot finish while commits wait for an acknowledgement, and the instance that could send one may be the
// caller. The operator then has the primary step down (protocol.SemiSyncSettings.LetGo), which restarts the server and
// so aborts the copy. New commits would stall every further attempt too, unless [Tools.PauseWrites] keeps them back.
func (d *Donor) Blocked() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return time.Now().Before(d.blockedUntil)
}

func (d *Donor) blockUntil(t time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.blockedUntil = t
}

// ServeHTTP implements http.Handler.
func (d *Donor) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	own, err := d.Version(r.Context())
	if err != nil {
		refuse(w, http.StatusServiceUnavailable, err.Error())
		return
	}
	if want := r.URL.Query().Get(protocol.CopySeries); want != series(own) {
		refuse(w, http.StatusConflict, fmt.Sprintf(
			"cannot clone series %s into %.20q: give both instances the same series with spec.imageName", series(own), want))
		return
	}
	if !d.running.TryLock() {
		refuse(w, http.StatusTooManyRequests, "another copy is in progress")
		return
	}
	defer d.running.Unlock()
	d.send(r.Context(), w)
}

func (d *Donor) send(ctx context.Context, w http.ResponseWriter) {
	h := w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set(protocol.CopySize, strconv.FormatInt(d.Size(), 10))
	h["Trailer"] = []string{protocol.CopyStatus, protocol.CopySHA256, protocol.CopyTimeline}
	out := &response{w: w, control: http.NewResponseController(w)}
	out.meter.add(0)
	if err := errors.Join(out.extend(), out.control.Flush()); err != nil {
		return
	}
	started, sum := time.Now(), sha256.New()
	timeline := d.timelineOr(nil)
	stop := every(watchEvery, func() {
		timeline = d.timelineOr(timeline)
		if d.Blocked() || out.meter.idle() >= stallAfter && d.Waiting() {
			d.blockUntil(time.Now().Add(retryWithin))
		}
	})
	err := d.Stream(ctx, io.MultiWriter(sum, out))
	stop()
	_ = out.extend() // if this fails, the caller gets no trailer
	if err != nil {
		d.Log.Error(err, "sending a copy of the data")
		h.Set(protocol.CopyStatus, strconv.QuoteToASCII(fmt.Sprintf("%.1500s", err)))
		return
	}
	d.blockUntil(time.Time{})
	h.Set(protocol.CopyStatus, protocol.CopyOK)
	h.Set(protocol.CopySHA256, hex.EncodeToString(sum.Sum(nil)))
	h.Set(protocol.CopyTimeline, encodeTimeline(d.timelineOr(timeline)))
	d.Log.Info("sent a copy of the data", "bytes", out.meter.bytes.Load(), "took", time.Since(started).Round(time.Millisecond).String())
}

// response gives each write its own deadline.
type response struct {
	w       io.Writer
	control *http.ResponseController
	meter   meter
}

func (r *response) extend() error { return r.control.SetWriteDeadline(time.Now().Add(writeTimeout)) }

func (r *response) Write(p []byte) (int, error) {
	if err := r.extend(); err != nil {
		return 0, err
	}
	n, err := r.w.Write(p)
	r.meter.add(n)
	return n, err
}

func refuse(w http.ResponseWriter, code int, text string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(protocol.Problem{Error: text})
}

func series(v flavor.Version) string { return fmt.Sprintf("%d.%d", v.Major, v.Minor) }

// Size estimates the bytes in a copy of a data directory. It skips what it cannot read: the server is running.
func Size(dir string) int64 {
	var total int64
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() && e.Name() != "ib_logfile0" && e.Name() != "ibtmp1" {
			if info, err := e.Info(); err == nil {
				total += info.Size()
			}
		}
		return nil
	})
	return total
}
