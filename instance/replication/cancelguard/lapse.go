package cancelguard

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

const (
	// lapseFile holds a protocol.Lapse. It is missing if there is none.
	lapseFile = "lapse.json"
	// reportAfter is how many readings a lapse must outlast to be reported while replicas are connected. On a healthy
	// Cluster, a KILL can hit a commit just before its acknowledgement, and the next commit ends that lapse.
	reportAfter = 2
	// retryPause is the time between two attempts to store a lapse.
	retryPause = time.Second
)

// Lapse returns protocol.Report.Lapse. Callers must not modify it.
func (g *Guard) Lapse() *protocol.Lapse {
	running := g.o.Running()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.unreported > 0 && running {
		return nil
	}
	return g.lapse
}

// Lapsed reports whether this server may have the only copy of a commit that a client saw succeed.
func (g *Guard) Lapsed() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.lapse != nil
}

// Load reads the lapse that an earlier manager stored. Call it once the volume is locked, before the server starts. A
// file that cannot be read counts as a lapse.
func (g *Guard) Load() {
	text, err := os.ReadFile(filepath.Join(g.o.StateDir, lapseFile))
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	stored := &protocol.Lapse{}
	if err == nil {
		err = json.Unmarshal(text, stored)
	}
	if err != nil {
		g.o.Log.Error(err, "cannot read the stored semi-sync lapse; assuming that commits are on no replica")
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.lapse == nil {
		g.lapse, g.watch.Open = stored, true
	}
}

// trackLapse opens, extends or ends the lapse after a reading. stalled is true if no replica answers.
func (g *Guard) trackLapse(ctx context.Context, now mysql.AckCounters, stalled bool) {
	g.mu.Lock()
	was, hidden, grew := g.lapse, g.unreported > 0, false
	if g.inherited {
		open := g.watch.Open
		g.watch, _ = g.watch.Observe(now.Acknowledged, now.Unacknowledged)
		g.watch.Open, g.inherited = open, false
	}
	g.watch, grew = g.watch.Observe(now.Acknowledged, now.Unacknowledged)
	g.unreported = max(g.unreported-1, 0)
	switch {
	case !g.watch.Open:
		g.lapse = nil
	case was == nil:
		g.lapse, g.unreported = &protocol.Lapse{}, reportAfter
	}
	if stalled || now.Replicas == 0 {
		g.unreported = 0
	}
	is, shown := g.lapse, g.unreported == 0
	g.mu.Unlock()
	if grew {
		g.recordPosition(ctx)
	}
	if grew || is != was {
		g.unstored.Set()
	}
	switch reported, reports := was != nil && !hidden, is != nil && shown; {
	case reports && !reported:
		g.o.Log.Info("commits finished without a semi-sync acknowledgement, as after KILL QUERY; this server may have their only copy")
		g.o.Changed()
	case reported && !reports:
		g.o.Log.Info("a replica has the commits that finished without a semi-sync acknowledgement")
		g.o.Changed()
	}
}

// recordPosition sets the lapse's position to the server's, if that can be read.
func (g *Guard) recordPosition(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pace.ReadTimeout)
	defer cancel()
	executed, err := g.server.position(ctx)
	if err != nil {
		g.o.Log.V(1).Info("cannot read the position of a semi-sync lapse", "error", err.Error())
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.lapse != nil {
		g.lapse = &protocol.Lapse{Executed: executed}
	}
}

// settled reports whether a lapse of this server no longer matters. That is so if it replicates from another primary,
// which it does only without errant transactions, or if it is the primary and no failover relies on acknowledgements.
func (g *Guard) settled(m *protocol.MySQL) bool {
	c, instance := g.o.Contact.Cluster(), g.o.Contact.Instance
	switch {
	case c == nil:
		return false
	case c.Status.CurrentPrimary == instance:
		return m.Writable() && !m.SemiSync.SourceEnabled && (!c.SemiSyncEnabled() || c.PrimaryIsAlone())
	}
	return m.Closed() && receivesFrom(m, c.Status.CurrentPrimary) && !slices.Contains(c.Status.DivergedInstances, instance)
}

// forget ends the lapse.
func (g *Guard) forget() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.lapse != nil {
		g.lapse, g.watch.Open = nil, false
		g.unstored.Set()
	}
}

// keepStored keeps the file equal to the lapse until ctx is done. A slow disk must not delay the readings.
func (g *Guard) keepStored(ctx context.Context) {
	for {
		select {
		case <-g.unstored:
		case <-ctx.Done():
			if len(g.unstored) == 0 {
				return
			}
		}
		err := g.store()
		if err != nil {
			g.o.Log.Error(err, "cannot store the semi-sync lapse; retrying")
			g.unstored.Set()
			clock.Sleep(ctx, retryPause)
		}
		if ctx.Err() != nil {
			return
		}
	}
}

func (g *Guard) store() error {
	g.mu.Lock()
	lapse := g.lapse
	g.mu.Unlock()
	path := filepath.Join(g.o.StateDir, lapseFile)
	if lapse == nil {
		if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	text, err := json.Marshal(lapse)
	if err != nil {
		return err
	}
	return file.Replace(path, append(text, '\n'), 0o640)
}

// requestAcks commits a transaction whenever that is signaled, until ctx is done. Its acknowledgement ends a lapse on an
// idle primary. While it waits, later commits queue behind a session that no application can kill.
func (g *Guard) requestAcks(ctx context.Context) {
	for {
		select {
		case <-g.uncovered:
		case <-ctx.Done():
			return
		}
		if !g.Lapsed() {
			continue
		}
		if err := g.server.requestAck(ctx); err != nil {
			g.o.Log.V(1).Info("cannot request an acknowledgement", "error", err.Error())
			clock.Sleep(ctx, retryPause)
		}
	}
}
