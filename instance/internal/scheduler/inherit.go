package scheduler

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/internal/source"
)

const (
	// sourceEvery is how often a replica cluster's primary reads the source's events, sourceTimeout how long that may take.
	sourceEvery   = 10 * time.Second
	sourceTimeout = 5 * time.Second
)

// Heir gives a promoted replica cluster the scheduled events of a source that is not a Cluster. Replication disables
// every event that the source creates or alters, and such a source keeps no record of which ones ran. So the primary
// reads them from the source at the promotion, and remembers an earlier reading in case the source is gone by then.
type Heir struct {
	// Current returns the current report. Follows reports whether the Cluster follows a source through a connection.
	Current func() protocol.Report
	Follows func() bool
	// Read reads the source.
	Read func(context.Context) (source.Events, error)
	// Keep is mysql.Server's KeepEvents, and Inherit is mysql.InheritEvents.
	Keep    func(context.Context) error
	Inherit func(ctx context.Context, enabled [][2]string) error
	Log     logr.Logger

	// followed is true from this primary's following of a source until it has taken over the events.
	followed atomic.Bool
	last     atomic.Pointer[source.Events]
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
	h.last.Store(&events)
}

func (h *Heir) forget() {
	h.followed.Store(false)
	h.last.Store(nil)
}

// KeepEvents is the Scheduler's keep. It runs only on a writable primary.
func (h *Heir) KeepEvents(ctx context.Context) error {
	if !h.followed.Load() {
		return h.Keep(ctx)
	}
	if last := h.last.Load(); last == nil || !last.Managed {
		h.read(ctx)
	}
	if last := h.last.Load(); last != nil && !last.Managed {
		if err := h.Inherit(ctx, last.Enabled); err != nil {
			return err
		}
	}
	h.forget()
	return h.Keep(ctx)
}
