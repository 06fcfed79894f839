package scheduler

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

const (
	// sourceEvery is how often a replica cluster's primary reads the source's events, sourceTimeout how long that may take.
	sourceEvery   = 10 * time.Second
	sourceTimeout = 5 * time.Second
	// sourceGrace is how long a promoted primary without a reading retries. The replicated events then stay disabled.
	sourceGrace = time.Minute
	// cutoverWindow is how long before a promotion the source's scheduler may be turned off as a step of the cutover.
	cutoverWindow = time.Hour
)

// Heir gives a promoted replica cluster the scheduled events of a source that is not a Cluster. Replication disables
// every event that the source creates or alters, and such a source keeps no record of which ones ran. So the primary
// reads them from the source at the promotion, and remembers an earlier reading in case the source is gone by then.
type Heir struct {
	// Current returns the current report. Follows reports whether the Cluster follows a source through a connection.
	Current func() protocol.Report
	Follows func() bool
	// Promoted reports whether the Cluster has been promoted, and its spec still names the connection to the source.
	Promoted func() bool
	// Unrecorded is mysql.EventsUnrecorded.
	Unrecorded func(context.Context) (bool, error)
	// Read reads the source.
	Read func(context.Context) (source.Events, error)
	// Keep is mysql.Server's KeepEvents, and Inherit is mysql.InheritEvents.
	Keep    func(context.Context) error
	Inherit func(ctx context.Context, running, dormant [][2]string) error
	Log     logr.Logger

	// followed is true from this primary's following of a source until it has taken over the events.
	followed atomic.Bool
	last     atomic.Pointer[source.Events]
	// live is the last reading with the scheduler on.
	live atomic.Pointer[reading]
	// settled is true once KeepEvents has dealt with a promotion. Until then it retries up to deadline.
	settled  bool
	deadline time.Time
}

// reading is the source's enabled events at one time.
type reading struct {
	at      time.Time
	enabled [][2]string
}

// Run reads the source's events while this instance is the primary of a replica cluster, until ctx is done.
func (h *Heir) Run(ctx context.Context) error {
	var read time.Time
	for clock.Sleep(ctx, time.Second) {
		switch r := h.Current(); {
		case r.Role.ReadOnlyPrimary && h.Follows():
			if h.followed.Store(true); time.Since(read) >= sourceEvery {
				read = time.Now()
				h.read(ctx)
			}
		case r.MySQL != nil && r.MySQL.Replication != nil:
			// Another instance is the primary now, and its record will be newer.
			h.forget()
		}
	}
	return nil
}

func (h *Heir) read(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	events, err := h.Read(ctx)
	if err != nil {
		h.Log.V(1).Info("cannot read the source's scheduled events", "error", err.Error())
		return
	}
	if !events.SchedulerOff {
		h.live.Store(&reading{time.Now(), events.Enabled})
	}
	h.last.Store(&events)
}

func (h *Heir) forget() {
	h.followed.Store(false)
	h.last.Store(nil)
	h.live.Store(nil)
}

// KeepEvents is the Scheduler's keep. It runs only on a writable primary, and its calls do not overlap.
func (h *Heir) KeepEvents(ctx context.Context) error {
	if h.followed.Load() || !h.settled && h.Promoted() {
		if err := h.inherit(ctx); err != nil {
			return err
		}
		h.forget()
		h.settled, h.deadline = true, time.Time{}
	}
	return h.Keep(ctx)
}

// inherit also serves a primary that restarted or was elected during the promotion, and has no reading of its own.
func (h *Heir) inherit(ctx context.Context) error {
	unrecorded, err := h.Unrecorded(ctx)
	if err != nil || !unrecorded && !h.followed.Load() {
		return err
	}
	if last := h.last.Load(); last == nil || !last.Managed {
		h.read(ctx)
	}
	if h.deadline.IsZero() {
		h.deadline = time.Now().Add(sourceGrace)
	}
	switch last := h.last.Load(); {
	case last == nil && unrecorded && time.Now().Before(h.deadline):
		return errors.New("the former source does not report which of its events are enabled")
	case last == nil || last.Managed:
		return nil
	default:
		running, dormant := h.split(last)
		return h.Inherit(ctx, running, dormant)
	}
}

// split separates the enabled events that the source ran until the cutover from those that were dormant.
func (h *Heir) split(last *source.Events) (running, dormant [][2]string) {
	live := h.live.Load()
	for _, e := range last.Enabled {
		if !last.SchedulerOff || live != nil && time.Since(live.at) < cutoverWindow && slices.Contains(live.enabled, e) {
			running = append(running, e)
		} else {
			dormant = append(dormant, e)
		}
	}
	return running, dormant
}
