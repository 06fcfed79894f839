package manager

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/archiver"
	"cnmsql.co/operator/instance/internal/branch"
	"cnmsql.co/operator/instance/protocol"
)

// archiving is the manager's side of continuous archiving: it serves the archiver, answers the primary's requests for
// transactions, and keeps Report.Archive.
type archiving struct {
	Config
	// cluster is the cached Cluster, liveCluster reads it from the API server.
	cluster     func() *api.Cluster
	liveCluster func(context.Context) (*api.Cluster, error)
	read        func(context.Context) (*protocol.MySQL, error)
	ask         archiver.Asker
	fetch       func(ctx context.Context, peer string, want gtid.Set) (io.ReadCloser, error)
	binlogDir   func() string
	changed     func()
	// exporting admits one request of a peer at a time, which bounds the manager's memory.
	exporting sync.Mutex

	mu sync.Mutex
	// reported is the archiver's last report, purgedUncovered this instance's own addition.
	reported        protocol.Archive
	purgedUncovered gtid.Set
	// final is the view that the archiver gets once the instance stops.
	final *archiver.View
}

// generation is the one in which this instance should archive; 0 if it should not.
func (a *archiving) generation(c *api.Cluster) int64 {
	if c == nil || string(c.UID) != a.ClusterUID || !c.Archiving().Enabled || c.Status.CurrentPrimary != a.Instance {
		return 0
	}
	return c.Status.CurrentPrimaryGeneration
}

// viewOf is the view without the server.
func (a *archiving) viewOf(c *api.Cluster) archiver.View {
	if c == nil {
		return archiver.View{}
	}
	var pruned, backedUp int64
	if t := c.Status.LastRetentionRunTime; t != nil {
		pruned = t.Unix()
	}
	if b := c.Status.Backup; b != nil && b.LastSuccessful != nil {
		backedUp = b.LastSuccessful.Unix()
	}
	return archiver.View{
		Generation: a.generation(c), RPO: time.Duration(c.Archiving().TargetRPOSeconds) * time.Second,
		Revision: fmt.Sprintf("%d/%d", pruned, backedUp), Peers: a.peers(c),
	}
}

func (a *archiving) peers(c *api.Cluster) []string {
	return slices.DeleteFunc(slices.Clone(c.Status.InstanceNames), func(name string) bool { return name == a.Instance })
}

func (a *archiving) readServer(ctx context.Context, c *api.Cluster) (s archiver.Server, writable bool, err error) {
	started := time.Now()
	m, err := a.read(ctx)
	if err != nil {
		return s, false, err
	}
	s = archiver.Server{UUID: m.ServerUUID, Executed: m.Executed, Purged: m.Purged, ReadAt: started}
	var timeline gtid.Timeline
	if c != nil {
		timeline = protocol.TimelineOf(&c.Status)
	}
	s, err = (&archiver.Log{Dir: a.binlogDir()}).Complete(ctx, s, a.Dialect, timeline.Entries(), a.ask)
	return s, m.Writable(), err
}

// withServer is the view, with the server if it is the writable primary. A server that is down is not a failure of
// archiving, and is reported elsewhere.
func (a *archiving) withServer(ctx context.Context, c *api.Cluster) archiver.View {
	v := a.viewOf(c)
	if v.Generation != 0 {
		if s, writable, err := a.readServer(ctx, c); err == nil && writable {
			v.Server = &s
		}
	}
	return v
}

// View implements archiver.Manager.
func (a *archiving) View(ctx context.Context) (archiver.View, error) {
	a.mu.Lock()
	final := a.final
	a.mu.Unlock()
	if final != nil {
		return *final, nil
	}
	return a.withServer(ctx, a.cluster()), nil
}

// Confirm implements archiver.Manager.
func (a *archiving) Confirm(ctx context.Context) (archiver.View, error) {
	c, err := a.liveCluster(ctx)
	if err != nil {
		return archiver.View{}, fmt.Errorf("confirming that this instance is the primary: %w", err)
	}
	return a.withServer(ctx, c), nil
}

// Fetch implements archiver.Manager.
func (a *archiving) Fetch(ctx context.Context, peer string, want gtid.Set) (io.ReadCloser, error) {
	if _, is := api.InstanceOrdinal(a.Cluster, peer); !is {
		return nil, fmt.Errorf("%q is not an instance of this Cluster", peer)
	}
	return a.fetch(ctx, peer, want)
}

// Report implements archiver.Manager.
func (a *archiving) Report(_ context.Context, r protocol.Archive) error {
	a.update(func(now *protocol.Archive) { *now = r })
	return nil
}

func (a *archiving) update(change func(*protocol.Archive)) {
	a.mu.Lock()
	change(&a.reported)
	a.mu.Unlock()
	a.changed()
}

// report is Report.Archive.
func (a *archiving) report() *protocol.Archive {
	c := a.cluster()
	if c == nil || !c.Archiving().Enabled {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	r := a.reported
	if generation := a.generation(c); generation == 0 || r.State != nil && r.State.Generation != generation {
		r = protocol.Archive{}
	}
	r.PurgedUncovered = branch.Plain(a.purgedUncovered)
	return &r
}

// finish fixes the archiver's last view, before the server stops. The server is read-only by now. Its last
// transactions are included unless a successor will archive them: that one alone knows which of them survive.
func (a *archiving) finish(ctx context.Context) {
	c := a.cluster()
	v := a.viewOf(c)
	if v.Final = true; v.Generation != 0 && c.Status.PrimaryTransition == nil {
		if s, _, err := a.readServer(ctx, c); err == nil {
			v.Server = &s
		}
	}
	a.mu.Lock()
	a.final = &v
	a.mu.Unlock()
}

// ambiguous reports whether the server's GTIDs may stand for other transactions than the Cluster's. A MariaDB primary
// reuses the numbers of a dead branch.
func (a *archiving) ambiguous(c *api.Cluster, s archiver.Server) bool {
	return s.MariaDB != nil && slices.Contains(c.Status.DivergedInstances, a.Instance)
}

// Export implements server.Binlogs.
func (a *archiving) Export(ctx context.Context, want gtid.Set, out io.Writer) error {
	if !a.exporting.TryLock() {
		return errors.New("another request for transactions is in progress")
	}
	defer a.exporting.Unlock()
	c := a.cluster()
	s, _, err := a.readServer(ctx, c)
	if err != nil {
		return err
	}
	if a.ambiguous(c, s) {
		return errors.New("this instance has diverged")
	}
	return archiver.Export(out, a.binlogDir(), s, want)
}
