package supervisor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sys/unix"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/backup/archiver"
	"cnmsql.co/operator/instance/internal/backup/branch"
	"cnmsql.co/operator/instance/internal/backup/format"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/control/peers"
	"cnmsql.co/operator/instance/mycnf"
	"cnmsql.co/operator/instance/protocol"
)

const (
	// purgeCheckEvery is how often the volume is checked, purgeEvery how often files expire while it has space.
	purgeCheckEvery = time.Second
	purgeEvery      = 30 * time.Second
	purgeTimeout    = 30 * time.Second
)

// Purger replaces the server's expiry of binary logs while archiving is enabled.
type Purger struct {
	*Source
	Execute func(ctx context.Context, statement string) error
	Peers   peers.Asker
	// ReadRetention reads the running server's settings.
	ReadRetention func(context.Context) (mycnf.BinlogRetention, error)
	// ServerSince is when the server began to run; zero while it does not, or has no complete data.
	ServerSince func() time.Time
	// Configure updates my.cnf, and reports whether archiving has ever been in it while this process ran.
	Configure func(mycnf.Archiving) (bool, error)
	Log       logr.Logger

	// applied is what was last set in a running server.
	applied struct {
		server    time.Time
		retention mycnf.BinlogRetention
	}
	purgedAt time.Time
}

// Run purges until ctx ends.
func (p *Purger) Run(ctx context.Context) error {
	// Not waited for: a volume that hangs must not keep the manager from exiting.
	go func() {
		failing := false
		for clock.Sleep(ctx, purgeCheckEvery) {
			err := p.round(ctx)
			if err != nil && !failing && ctx.Err() == nil {
				p.Log.Error(err, "managing the binary log files")
			}
			failing = err != nil
		}
	}()
	return nil
}

func (p *Purger) round(ctx context.Context) error {
	c, since := p.Cluster(), p.ServerSince()
	if c == nil || since.IsZero() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	if err := p.setRetention(ctx, c, since); err != nil || !c.Archiving().Enabled {
		return err
	}
	usage, err := VolumeUsage(p.BinlogDir())
	if err != nil || !usage.AtLeast(archiver.EarlyPurgeAt) && time.Since(p.purgedAt) < purgeEvery {
		return err
	}
	p.purgedAt = time.Now()
	return p.Purge(ctx, c, usage)
}

// Options is the part of my.cnf that archiving adds.
func Options(c *api.Cluster) mycnf.Archiving {
	a := c.Archiving()
	if !a.Enabled {
		return mycnf.Archiving{}
	}
	return mycnf.Archiving{Enabled: true, MaxBinlogSize: int64(a.MaxBinlogSizeMB) << 20}
}

// setRetention applies or reverts the archiving options without a restart. It never touches a server that has not had
// them.
func (p *Purger) setRetention(ctx context.Context, c *api.Cluster, since time.Time) error {
	options := Options(c)
	own := c.ForInstance(p.Instance).Spec.MySQL
	want := mycnf.Retention(own.Parameters, own.AdditionalConfigFiles, options)
	if p.applied.server.Equal(since) && p.applied.retention == want {
		return nil
	}
	touched, err := p.Configure(options)
	if err != nil {
		return err
	}
	if touched {
		if done, err := p.applyRetention(ctx, want); !done {
			return err
		}
	}
	p.applied.server, p.applied.retention = since, want
	return nil
}

// Purge deletes the binary logs that may go now.
func (p *Purger) Purge(ctx context.Context, c *api.Cluster, usage archiver.Usage) error {
	server, _, err := p.readServer(ctx, c)
	if err != nil {
		return err
	}
	a := c.Archiving()
	facts := archiver.Purge{
		Now: time.Now(), Server: server, Usage: usage,
		Expiry: time.Duration(*a.BinlogExpireSeconds) * time.Second, DropUncovered: a.OnFullVolume == api.FullVolumePurge,
	}
	facts.Covered, facts.Healthy = p.coverage(c, server)
	p.recordUncovered(gtid.Set{}, facts.Covered)
	// The peers are asked only if there is something to purge without them.
	log := archiver.Log{Dir: p.BinlogDir()}
	d, err := log.Purgeable(facts)
	if err == nil && d.Before != "" {
		facts.Peers = p.holdings(ctx, c, server)
		d, err = log.Purgeable(facts)
	}
	if err != nil || d.Before == "" {
		return err
	}
	// Recorded first: a statement that fails may have deleted some of the files.
	p.recordUncovered(d.Uncovered, facts.Covered)
	if err := p.Execute(ctx, p.Dialect.OrDefault().Replication.Purge(d.Before)); err != nil {
		return fmt.Errorf("purging the binary logs before %s: %w", d.Before, err)
	}
	if d.Uncovered.IsEmpty() {
		p.Log.V(1).Info("purged archived binary logs", "before", d.Before)
	} else {
		p.Log.Info("purged unarchived binary logs because the volume is full", "before", d.Before, "gtids", branch.Text(d.Uncovered))
	}
	return nil
}

// recordUncovered keeps the purged transactions that the archive still lacks. Another instance may supply them later.
func (p *Purger) recordUncovered(more, covered gtid.Set) {
	p.update(func(*protocol.Archive) { p.purgedUncovered = p.purgedUncovered.Union(more).Minus(covered) })
}

// coverage is the covered set and whether archiving works: by this instance's archiver if it has taken over, else by
// the status.
func (p *Purger) coverage(c *api.Cluster, server archiver.Server) (covered gtid.Set, healthy bool) {
	if r := p.Status(); r != nil && r.State != nil {
		return server.Among(r.State.Covered.String()), r.Failure == nil
	}
	if s := c.Status.ContinuousArchiving; s != nil && !p.ambiguous(c, server) {
		covered = withoutReused(server.Among(s.LastArchivedGTID), s.LastArchivedTime, server.Group)
	}
	return covered, meta.IsStatusConditionTrue(c.Status.Conditions, api.ConditionContinuousArchiving)
}

// withoutReused returns what is left of a covered set after the recoveries of a group that followed the last upload.
// uploaded and g may be nil.
func withoutReused(covered gtid.Set, uploaded *metav1.Time, g *format.Group) gtid.Set {
	if g == nil {
		return covered
	}
	for _, r := range g.Recoveries {
		if uploaded == nil || !uploaded.After(r.At) {
			covered = covered.Intersect(r.Kept)
		}
	}
	return covered
}

// holdings is what each other instance has: by its own report, else by the status. A diverged one cannot replicate.
func (p *Purger) holdings(ctx context.Context, c *api.Cluster, server archiver.Server) []archiver.Peer {
	names := slices.DeleteFunc(p.peers(c), func(name string) bool { return slices.Contains(c.Status.DivergedInstances, name) })
	reports := p.Peers.Ask(ctx, names)
	peers := make([]archiver.Peer, len(names))
	for i, name := range names {
		at := slices.IndexFunc(reports, func(r protocol.Report) bool { return r.Instance == name && r.MySQL != nil })
		if at < 0 {
			peers[i].Held = server.Among(c.Status.GTIDExecutedByInstance[name])
			continue
		}
		// Executed, not received: a replica discards its relay log when it changes its source.
		m := reports[at].MySQL
		peers[i] = archiver.Peer{Held: server.Among(m.Executed.String()), Current: m.Settled()}
	}
	return peers
}

// VolumeUsage returns the space on the volume of a directory.
func VolumeUsage(dir string) (archiver.Usage, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return archiver.Usage{}, fmt.Errorf("reading the free space of %s: %w", dir, err)
	}
	block := uint64(max(s.Bsize, 0))
	return archiver.Usage{Used: (s.Blocks - s.Bfree) * block, Available: s.Bavail * block}, nil
}
