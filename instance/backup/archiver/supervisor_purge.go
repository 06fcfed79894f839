package archiver

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/control/peers"
	"cnmsql.co/operator/instance/server/diskfull"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// purgeCheckEvery is how often the volume is checked, purgeEvery how often files expire while it has space.
	purgeCheckEvery = time.Second
	purgeEvery      = 30 * time.Second
	purgeTimeout    = 30 * time.Second
	// busyCheckEvery replaces purgeCheckEvery while the usage changes quickly: a bulk load fills a small volume in seconds.
	busyCheckEvery = 200 * time.Millisecond
	// peersTimeout keeps a frozen instance from delaying each purge. The status then gives a lower bound of what it has.
	peersTimeout = 500 * time.Millisecond
)

// Purger keeps the binary logs from filling their volume. With archiving it replaces the server's expiry. Without, it
// adds to it: the server expires files only when it rotates one, and ignores the free space.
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
	gauge    gauge
	// rotating is the file whose rotation timed out. That statement still waits in the server, and is not repeated.
	rotating string
	binlogs  atomic.Pointer[protocol.Binlogs]
}

// Run purges until ctx ends.
func (p *Purger) Run(ctx context.Context) error {
	// Not waited for: a volume that hangs must not keep the manager from exiting.
	go func() {
		failing := false
		for clock.Tick(ctx, p.pause()) {
			err := p.round(ctx)
			if err != nil && !failing && ctx.Err() == nil {
				p.Log.Error(err, "managing the binary log files")
			}
			failing = err != nil
		}
	}()
	return nil
}

func (p *Purger) pause() time.Duration {
	if p.gauge.busy {
		return busyCheckEvery
	}
	return purgeCheckEvery
}

func (p *Purger) round(ctx context.Context) error {
	c, since := p.Cluster(), p.ServerSince()
	if c == nil || since.IsZero() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	if err := p.setRetention(ctx, c, since); err != nil {
		return err
	}
	usages, err := p.gauge.read(p.BinlogDir(), volume.RequestedLogSpace(c), time.Now())
	if err != nil {
		return err
	}
	for _, usage := range usages {
		if !usage.AtLeast(EarlyPurgeAt) && time.Since(p.purgedAt) < purgeEvery {
			continue
		}
		p.purgedAt = time.Now()
		// A purge outdates the other usage.
		if purged, err := p.purge(ctx, c, usage); purged || err != nil {
			return err
		}
	}
	return nil
}

// setRetention applies or reverts the archiving options without a restart. It never touches a server that has not had
// them.
func (p *Purger) setRetention(ctx context.Context, c *api.Cluster, since time.Time) error {
	options := volume.LogsArchived(c)
	own := c.ForInstance(p.Instance).Spec.MySQL
	want := mycnf.Retention(own.Parameters, own.AdditionalConfigFiles, options)
	if !options.Enabled && !mycnf.Sets(own.Parameters, own.AdditionalConfigFiles, "max_binlog_size") {
		want.MaxSize = mycnf.LogFileSize(volume.RequestedLogSpace(c))
	}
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
func (p *Purger) Purge(ctx context.Context, c *api.Cluster, usage Usage) error {
	_, err := p.purge(ctx, c, usage)
	return err
}

// purge reports whether it has deleted a file. If none may go, it rotates the active one where that helps.
func (p *Purger) purge(ctx context.Context, c *api.Cluster, usage Usage) (bool, error) {
	log := Log{Dir: p.BinlogDir()}
	files, err := p.gauge.logs.measure(log.Dir)
	if err != nil || files.Len() == 0 {
		return false, err
	}
	facts, allowed, err := p.gather(ctx, c, usage)
	facts.LogBytes = files.Bytes
	var d Purged
	defer func() { p.publish(files, facts.Expiry, d) }()
	if err != nil {
		return false, err
	}
	if !allowed {
		d.KeptBy = protocol.HoldSettings
		return false, nil
	}
	// The peers are asked only if there is something to purge without them, or if a crowded replica waits for the archive.
	d, err = log.Purgeable(facts)
	waits := d.KeptBy == protocol.HoldArchive && usage.AtLeast(EarlyPurgeAt) && c.Status.CurrentPrimary != p.Instance
	if err == nil && (d.Before != "" || waits) {
		p.askPeers(ctx, c, &facts)
		d, err = log.Purgeable(facts)
	}
	if err != nil {
		return false, err
	}
	if d.Before == "" {
		return false, p.rotate(ctx, files, usage)
	}
	// Recorded first: a statement that fails may have deleted some of the files.
	p.recordUncovered(d.Uncovered, facts.Covered)
	if held, err := p.purgeBefore(ctx, d.Before, usage); err != nil {
		err = fmt.Errorf("purging the binary logs before %s: %w", d.Before, err)
		d = Purged{KeptBy: held}
		return false, err
	}
	// The statement succeeds even if the server keeps a file that a replica is reading.
	left, err := p.gauge.logs.measure(log.Dir)
	if err != nil || left.Len() == 0 {
		return false, err
	}
	if left.Oldest() != d.Before {
		d.KeptBy, d.NeededBy = protocol.HoldServer, nil
	}
	if left.Oldest() == files.Oldest() {
		return false, nil
	}
	files = left
	switch before := left.Oldest(); {
	case !d.Uncovered.IsEmpty():
		p.Log.Info("purged unarchived binary logs because the volume is full", "before", before, "gtids", format.PositionText(d.Uncovered))
	case len(d.GivenUp) > 0:
		p.Log.Info("purged binary logs that other instances may need, because the volume is almost full; re-clone those that cannot catch up",
			"before", before, "instances", d.GivenUp)
	default:
		p.Log.V(1).Info("purged binary logs", "before", before)
	}
	return true, nil
}

// purgeBefore runs the statement, and returns what keeps the files if it fails. It has no timeout: an abandoned statement
// would keep waiting in the server, and each repeat would take another connection.
func (p *Purger) purgeBefore(ctx context.Context, file string, usage Usage) (protocol.BinlogHold, error) {
	err := diskfull.WithPurgeSpace(filepath.Dir(p.BinlogDir()), func() error {
		return p.Execute(context.WithoutCancel(ctx), p.Dialect.OrDefault().Replication.Purge(file))
	})
	if err == nil || usage.Nominal == 0 && usage.Available < spaceToRotate {
		return "", err // A purge needs disk space too.
	}
	return protocol.HoldServer, err
}

// gather reads the facts of a purge, except the peers and the size of the logs. allowed is false if the user keeps all binary logs.
func (p *Purger) gather(ctx context.Context, c *api.Cluster, usage Usage) (facts Purge, allowed bool, err error) {
	a := c.Archiving()
	facts = Purge{Now: time.Now(), Usage: usage, NoArchive: !a.Enabled, Diverged: slices.Contains(c.Status.DivergedInstances, p.Instance)}
	if facts.NoArchive {
		if facts.Expiry, err = p.serverExpiry(ctx, c); facts.Expiry == 0 {
			return facts, false, err
		}
	}
	if facts.Server, _, err = p.readServer(ctx, c); err != nil {
		return facts, false, err
	}
	if a.Enabled {
		facts.Expiry, facts.DropUncovered = time.Duration(*a.BinlogExpireSeconds)*time.Second, a.OnFullVolume == api.FullVolumePurge
		facts.Covered, facts.Healthy = p.coverage(c, facts.Server)
		p.recordUncovered(gtid.Set{}, facts.Covered)
	}
	return facts, true, nil
}

// serverExpiry is the age at which the server deletes binary logs; 0 if it never does.
func (p *Purger) serverExpiry(ctx context.Context, c *api.Cluster) (time.Duration, error) {
	const autoPurge = "binlog_expire_logs_auto_purge"
	own := c.ForInstance(p.Instance).Spec.MySQL
	if mycnf.Sets(own.Parameters, own.AdditionalConfigFiles, autoPurge) && !mycnf.Enabled(own.Parameters, own.AdditionalConfigFiles, autoPurge) {
		return 0, nil
	}
	r, err := p.ReadRetention(ctx)
	return time.Duration(r.ExpireSeconds) * time.Second, err
}

// recordUncovered keeps the purged transactions that the archive still lacks. Another instance may supply them later.
func (p *Purger) recordUncovered(more, covered gtid.Set) {
	p.update(func(*protocol.Archive) { p.purgedUncovered = p.purgedUncovered.Union(more).Minus(covered) })
}

// coverage is the covered set and whether archiving works: by this instance's archiver if it has taken over, else by
// the status.
func (p *Purger) coverage(c *api.Cluster, server Server) (covered gtid.Set, healthy bool) {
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

// askPeers adds to the facts what the other instances report. A diverged one is left out, because it cannot replicate.
func (p *Purger) askPeers(ctx context.Context, c *api.Cluster, facts *Purge) {
	names := slices.DeleteFunc(p.peers(c), func(name string) bool { return slices.Contains(c.Status.DivergedInstances, name) })
	ctx, cancel := context.WithTimeout(ctx, peersTimeout)
	defer cancel()
	reports := p.Peers.Ask(ctx, names)
	facts.Peers = holdings(c, facts.Server, names, reports)
	// The status is up to 30 s old, and is not updated while the primary fails, as it does on a full volume.
	if s := primaryArchive(c, reports); s != nil && !p.ambiguous(c, facts.Server) {
		facts.Covered = withoutReused(facts.Server.Among(s.Covered.String()), &metav1.Time{Time: s.LastUpload}, facts.Server.Group)
	}
}

// primaryArchive returns the archive as the current primary reports it, or nil.
func primaryArchive(c *api.Cluster, reports []protocol.Report) *protocol.ArchiveState {
	for _, r := range reports {
		if a := r.Archive; r.Instance == c.Status.CurrentPrimary && a != nil && a.State != nil && a.State.Generation == c.Status.CurrentPrimaryGeneration {
			return a.State
		}
	}
	return nil
}

// holdings returns what each of the instances has: by its own report, else by the status.
func holdings(c *api.Cluster, server Server, names []string, reports []protocol.Report) []Peer {
	peers := make([]Peer, len(names))
	for i, name := range names {
		at := slices.IndexFunc(reports, func(r protocol.Report) bool { return r.Instance == name && r.MySQL != nil })
		if at < 0 {
			peers[i] = Peer{Name: name, Held: server.Among(c.Status.GTIDExecutedByInstance[name])}
			continue
		}
		// Executed, not received: a replica discards its relay log when it changes its source.
		m := reports[at].MySQL
		peers[i] = Peer{Name: name, Held: server.Among(m.Executed.String()), Current: m.Settled()}
	}
	return peers
}
