package archiver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// The code in supervisor*.go is the instance manager's side of continuous archiving. It runs the archiver as a child process
// while the instance is the primary, serves that process and the peers, and purges the binary logs.

// Source serves the archiver, answers the primary's requests for transactions, and keeps Report.Archive.
type Source struct {
	ClusterName, ClusterUID, Instance string
	Dialect                           *flavor.Dialect
	// Cluster returns the cached Cluster. LiveCluster reads it from the API server.
	Cluster     func() *api.Cluster
	LiveCluster func(context.Context) (*api.Cluster, error)
	// Read and Ask query the server.
	Read func(context.Context) (*protocol.MySQL, error)
	Ask  Asker
	// FromPeer requests transactions from another instance.
	FromPeer  func(ctx context.Context, peer string, want gtid.Set) (io.ReadCloser, error)
	BinlogDir func() string
	// Version is the running server's version text. It may be nil.
	Version func() string
	// ReadOnlyPrimary reports whether the instance serves as the primary of a replica cluster. AppliedUntil is then a time
	// up to which it has every commit of its source, or zero. Both may be nil.
	ReadOnlyPrimary func() bool
	AppliedUntil    func() time.Time
	// Changed is called when Status may have changed.
	Changed func()

	// exporting admits one request of a peer at a time, which bounds the manager's memory.
	exporting sync.Mutex

	// checkOnly is set while the running archiver was started without archiving, and so without its preconditions.
	checkOnly atomic.Bool

	mu sync.Mutex
	// reported is the archiver's last report, purgedUncovered this instance's own addition.
	reported        protocol.Archive
	purgedUncovered gtid.Set
	// final is the view that the archiver gets once the instance stops.
	final *View
}

// usesStore reports whether the primary runs an archiver. Without archiving, that only checks the store.
func usesStore(c *api.Cluster) bool {
	return c != nil && (c.Archiving().Enabled || c.BackupStore().IsSet())
}

// generation is the one in which this instance should run an archiver; 0 if it should not.
func (a *Source) generation(c *api.Cluster) int64 {
	if !usesStore(c) || string(c.UID) != a.ClusterUID || c.Status.CurrentPrimary != a.Instance {
		return 0
	}
	return c.Status.CurrentPrimaryGeneration
}

// viewOf is the view without the server.
func (a *Source) viewOf(c *api.Cluster) View {
	if c == nil {
		return View{}
	}
	var pruned, backedUp time.Time
	if t := c.Status.LastRetentionRunTime; t != nil {
		pruned = t.Time
	}
	if b := c.Status.Backup; b != nil && b.LastSuccessful != nil {
		backedUp = b.LastSuccessful.Time
	}
	return View{
		Generation: a.generation(c), CheckOnly: !c.Archiving().Enabled || a.checkOnly.Load(), Heartbeat: c.RecoversIfExists(),
		RPO:      time.Duration(c.Archiving().TargetRPOSeconds) * time.Second,
		Revision: fmt.Sprintf("%d/%d", pruned.Unix(), backedUp.Unix()), BackedUp: backedUp, Peers: a.peers(c),
	}
}

func (a *Source) peers(c *api.Cluster) []string {
	return slices.DeleteFunc(slices.Clone(c.Status.InstanceNames), func(name string) bool { return name == a.Instance })
}

func (a *Source) readServer(ctx context.Context, c *api.Cluster) (s Server, leads bool, err error) {
	started, standby := time.Now(), a.standby(c)
	m, err := a.Read(ctx)
	if err != nil {
		return s, false, err
	}
	s = Server{UUID: m.ServerUUID, Executed: m.Executed, Purged: m.Purged, Origins: m.Origins, ReadAt: started, Standby: standby}
	if a.Version != nil {
		program := format.ServerOf(a.Version())
		s.Flavor, s.Version = program.Flavor, program.Version
	}
	s.Defaults = ReadDefaults(ctx, a.Ask)
	var timeline format.LineTimeline
	if c != nil {
		timeline = protocol.ArchiveTimeline(&c.Status)
	}
	if m.Group != nil {
		if s.Group, err = groupOf(c, m.Group.Name); err != nil {
			return s, false, err
		}
		s.Received, s.Member = m.Group.Received, m.Group.Serves()
	}
	s, err = (&Log{Dir: a.BinlogDir()}).Complete(ctx, s, a.Dialect, timeline, a.Ask)
	readOnlyPrimary := c != nil && c.Status.ReadOnly() && a.ReadOnlyPrimary != nil && a.ReadOnlyPrimary()
	return s, m.Writable() || readOnlyPrimary && m.Closed(), err
}

// standby is nil unless the Cluster follows a source. Call it before the server is read.
func (a *Source) standby(c *api.Cluster) *Standby {
	switch {
	case c == nil || !c.Status.FollowsSource():
		return nil
	case a.AppliedUntil == nil:
		return &Standby{}
	}
	return &Standby{Until: a.AppliedUntil()}
}

// groupOf returns the group with the recoveries that the Cluster records.
func groupOf(c *api.Cluster, name string) (*format.Group, error) {
	g := &format.Group{Name: name}
	if c == nil || c.Status.GroupReplication == nil {
		return g, nil
	}
	for _, r := range c.Status.GroupReplication.Recoveries {
		kept, err := gtid.Parse(r.GTIDSet)
		if err != nil {
			return nil, fmt.Errorf("status.groupReplication.recoveries: %w", err)
		}
		g.Recoveries = append(g.Recoveries, format.GroupRecovery{At: r.Time.Time, Kept: kept})
	}
	return g, nil
}

// withServer is the view, with the server if it serves as the primary. A server that is down is not a failure of
// archiving, and is reported elsewhere.
func (a *Source) withServer(ctx context.Context, c *api.Cluster) View {
	v := a.viewOf(c)
	if v.Generation != 0 {
		if s, leads, err := a.readServer(ctx, c); err == nil && leads {
			v.Server = &s
		}
	}
	return v
}

// View implements Manager.
func (a *Source) View(ctx context.Context) (View, error) {
	a.mu.Lock()
	final := a.final
	a.mu.Unlock()
	if final != nil {
		return *final, nil
	}
	return a.withServer(ctx, a.Cluster()), nil
}

// Confirm implements Manager.
func (a *Source) Confirm(ctx context.Context) (View, error) {
	c, err := a.LiveCluster(ctx)
	if err != nil {
		return View{}, fmt.Errorf("confirming that this instance is the primary: %w", err)
	}
	return a.withServer(ctx, c), nil
}

// Fetch implements Manager.
func (a *Source) Fetch(ctx context.Context, peer string, want gtid.Set) (io.ReadCloser, error) {
	if _, is := api.InstanceOrdinal(a.ClusterName, peer); !is {
		return nil, fmt.Errorf("%q is not an instance of this Cluster", peer)
	}
	return a.FromPeer(ctx, peer, want)
}

// Report implements Manager.
func (a *Source) Report(_ context.Context, r protocol.Archive) error {
	a.update(func(now *protocol.Archive) { *now = r })
	return nil
}

func (a *Source) update(change func(*protocol.Archive)) {
	a.mu.Lock()
	change(&a.reported)
	a.mu.Unlock()
	a.Changed()
}

// Status is Report.Archive.
func (a *Source) Status() *protocol.Archive {
	c := a.Cluster()
	if !usesStore(c) {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	r := a.reported
	generation := a.generation(c)
	if generation == 0 || r.State != nil && r.State.Generation != generation {
		r = protocol.Archive{}
	}
	if generation != 0 && r.State == nil && (r.Check == nil || r.Check.Generation != generation) {
		r.Check = &protocol.StoreCheck{Generation: generation} // An empty check distinguishes this manager from one that never checks.
	}
	r.PurgedUncovered = format.PlainPosition(a.purgedUncovered)
	return &r
}

// finish fixes the archiver's last view, before the server stops. The server is read-only by now. Its last
// transactions are included unless a successor will archive them: that one alone knows which of them survive.
func (a *Source) finish(ctx context.Context) {
	c := a.Cluster()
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
// reuses the numbers of a dead branch, and so does a group that was recovered without this instance.
func (a *Source) ambiguous(c *api.Cluster, s Server) bool {
	if c == nil {
		return s.Group != nil
	}
	diverged := slices.Contains(c.Status.DivergedInstances, a.Instance)
	return s.MariaDB != nil && diverged || s.Group != nil && (diverged || c.Status.GroupReplication.Exclusion(a.Instance) != nil)
}

// Export implements control.Binlogs.
func (a *Source) Export(ctx context.Context, want gtid.Set, out io.Writer) error {
	if !a.exporting.TryLock() {
		return errors.New("another request for transactions is in progress")
	}
	defer a.exporting.Unlock()
	c := a.Cluster()
	s, _, err := a.readServer(ctx, c)
	if err != nil {
		return err
	}
	if a.ambiguous(c, s) {
		return errors.New("this instance has diverged")
	}
	// Its view of the Cluster may be too old to show that the group was recovered without it.
	if s.Group != nil && !s.Member {
		return errors.New("this instance is not an ONLINE member of the group")
	}
	return Export(out, a.BinlogDir(), s, want)
}
