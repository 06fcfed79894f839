package recoverymodel

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	clusterName = "c"
	retention   = 7 * day
	day         = 24 * time.Hour
	// donorLag is how far the planner allows a backup to be behind the primary.
	donorLag = 2 * time.Minute
	// restartTime is the least time that a failover, a restart or a reset takes. It exceeds the clocks' tolerance.
	restartTime = 3 * time.Second
)

// A cluster is a Cluster with the parts of the operator that matter to its archive.
type cluster struct {
	world      *world
	info       format.Info
	production bool
	secret     *directory

	servers    []*server
	primary    *server
	generation int64
	timeline   gtid.Timeline
	archiving  bool
	// recoversIfExists is set if the manifest has bootstrap.recoverIfExists.
	recoversIfExists bool
	// revision counts completed backups and retention runs.
	revision int
	// oldest is status.continuousArchiving.oldestGTIDPosition, and oldestBase status.backup.oldestGTIDPosition.
	oldest, oldestBase gtid.Set
	// manager is the primary's. stale is a former primary's that has not noticed the failover; it may be nil.
	manager, stale *manager

	// running is a backup that has copied its donor and is not stored yet; it may be nil.
	running *backup
	// lost are the transactions that the last failover lost, oldest first.
	lost []*state
	// snapshot is of the primary's volume in this generation; it may be nil.
	snapshot *volume
	// restored is when the archive was last complete before a volume was put back, until the archiver has seen that.
	restored time.Time
	// kept is what the last retention run reported.
	kept *protocol.LongTermBackups
}

// clusterSpec is what differs between Clusters.
type clusterSpec struct {
	namespace, parent     string
	production, archiving bool
	instances             int
	data                  *state
	release               release
	// parentBackup is the backup that the recovery began with. It may be empty, as in an older archive.
	parentBackup string
}

func (w *world) newCluster(spec clusterSpec) *cluster {
	prefix := "rehearsal"
	if spec.production {
		prefix = "production"
	}
	c := &cluster{
		world: w, production: spec.production, archiving: spec.archiving, secret: w.directory(prefix),
		// The random part keeps the order of IDs from being that of creation.
		info: format.Info{ID: fmt.Sprintf("%c%d", 'p'+w.random.IntN(8), w.next()), Cluster: clusterName, Namespace: spec.namespace, Parent: spec.parent},
	}
	c.info.ParentBackup, c.info.ParentEnd = spec.parentBackup, spec.data.executed.String()
	for id := 1; id <= spec.instances; id++ {
		s := &server{cluster: c, id: uint32(id), release: spec.release, dir: w.directory(fmt.Sprint(prefix, id))}
		s.load(spec.data)
		c.servers = append(c.servers, s)
	}
	w.logf("Cluster %s/%s is created: archive %s, %d instances, archiving %t", spec.namespace, clusterName, c.info.ID, spec.instances, spec.archiving)
	c.mountSecret()
	c.promote(c.servers[0])
	return c
}

func (c *cluster) mountSecret() {
	c.secret.sync(map[string]file{protocol.ArchiveFile: {content: must(json.Marshal(protocol.Destination{
		Store: protocol.Store{EncryptionKey: c.world.key}, Cluster: clusterName, Namespace: c.info.Namespace, ArchiveID: c.info.ID, Parent: c.info.Parent,
		ParentEnd: c.info.ParentEnd, ParentBackup: c.info.ParentBackup, Snapshots: c.world.snapshotNames(),
		Adopted: c.info.Adopted, AdoptedEarlier: c.info.AdoptedEarlier,
	}))}})
}

func (c *cluster) open(s store.Store, key string) *repository.Repository {
	return repository.WithSnapshots(repository.New(s, c.world.codec(key), c.info), c.world.snapshotNames())
}

func (c *cluster) replicas() []*server {
	return slices.DeleteFunc(slices.Clone(c.servers), func(s *server) bool { return s == c.primary })
}

func (c *cluster) promote(s *server) {
	time.Sleep(restartTime)
	c.primary, c.snapshot, c.restored = s, nil, time.Time{}
	c.generation++
	s.openWrites()
	if c.world.mariadb {
		c.timeline = gtid.NewTimeline(c.timeline.Entries()...).Append(gtid.TimelineEntry{Generation: c.generation, ServerID: s.id, Handoff: s.state.executed})
	}
	if c.production {
		c.world.begin(s.state)
	}
	c.restartArchiver()
}

func (c *cluster) failOver(s *server) {
	c.lost, _ = c.primary.state.since(s.state)
	c.world.logf("failover to %s, which has %q (diverged: %t)", s, s.state.executed, s.diverged())
	c.stale = nil
	c.world.noteAbandoned(s.state)
	c.promote(s)
}

func (c *cluster) reset() {
	time.Sleep(restartTime)
	c.world.logf("%s resets its binary logs and GTIDs", c.primary)
	c.primary.reset()
	c.world.record(c.primary.state)
}

func (c *cluster) putBack(v volume) {
	time.Sleep(restartTime)
	c.primary.volume, c.restored = v.snapshot(), c.world.archivedAt
	c.world.logf("the volume of %s is put back to %q", c.primary, v.state.executed)
	c.primary.rotate()
	c.primary.openWrites()
	c.world.begin(v.state)
	c.world.noteAbandoned(v.state)
	c.restartArchiver()
}

// pruneTimeline follows controllers/topology/divergence, which this package may not import.
func (c *cluster) pruneTimeline() {
	var needed []gtid.Set
	for _, s := range c.servers {
		needed = append(needed, s.state.executed)
	}
	if c.archiving || !c.oldest.IsEmpty() {
		needed = append(needed, c.oldest)
	}
	if !c.archiving && c.revision > 0 {
		needed = append(needed, c.oldestBase)
	}
	c.timeline, _ = c.timeline.Prune(needed...)
}

// commit executes a statement on the primary. stamp is the session's timestamp.
func (c *cluster) commit(id transactionID, stamp time.Time, statement string) {
	w, before := c.world, c.primary.state
	time.Sleep(time.Millisecond)
	s := &state{
		parent: before, data: before.data + execute(statement, w.sourceSettings()), executed: id.after(before.executed),
		at: time.Now(), id: id, statement: statement, events: encode(id, stamp, statement),
	}
	c.primary.apply(s)
	if c.production {
		w.record(s)
	}
	w.logf("%s commits %s as %s (%d bytes, session time %s)", c.primary, strings.TrimSpace(statement), id.set(), len(s.events), stamp)
	time.Sleep(time.Millisecond)
}

func (c *cluster) insert() {
	c.commit(c.primary.nextID(), time.Now(), fmt.Sprint("row", c.world.next()))
}

func (c *cluster) replicate() {
	for _, s := range c.replicas() {
		s.catchUp()
	}
}

// A backup is a base backup. Its parts are the donor's data and executed set.
type backup struct {
	manifest format.Manifest
	state    *state
	release  release
	key      string
	// base is the full backup of a differential one. deleted is set once the Backup object is gone.
	base    *format.Manifest
	deleted bool
	// lag is how far the planner may take the backup to be behind the primary.
	lag time.Duration
	// archive is set for a snapshot backup.
	archive string
	cluster *cluster
	// abandoned is set once a primary has lacked some of its transactions.
	abandoned bool
}

func (c *cluster) startBackup(donor *server) {
	c.finishBackup()
	w := c.world
	m := format.Manifest{
		ID: fmt.Sprint("b", w.next()), Instance: donor.String(), Method: format.MethodClone, Server: w.software(donor.release),
		GTIDs: donor.state.executed, Timeline: c.timeline.Entries(), Settings: w.sourceSettings(), StartedAt: time.Now(),
		Origins: c.primary.reportedOrigins(),
	}
	if w.mariadb {
		m.Method = format.MethodMariaDBBackup
	}
	time.Sleep(time.Second)
	m.ConsistentAt = time.Now()
	c.running = &backup{cluster: c, manifest: m, state: donor.state, release: donor.release, key: w.key, lag: donorLag}
	if donor == c.primary && !w.withoutOrigins {
		c.running.lag = 0
	}
	w.logf("backup %s copies %s (%s) at %s", m.ID, donor, m.Server.Version, m.GTIDs)
}

func (c *cluster) finishBackup() {
	w, b := c.world, c.running
	if b == nil {
		return
	}
	time.Sleep(2 * time.Second)
	r, m := c.open(w.bucket, b.key), &b.manifest
	check(r.Init(w.ctx))
	for n, content := range b.parts(w, r) {
		part := must(r.PutPart(w.ctx, m.ID, n, []byte(content)))
		m.Parts, m.Size, m.DataSize = append(m.Parts, part), m.Size+part.Size, m.DataSize+int64(len(content))
	}
	must(r.PutManifest(w.ctx, *m))
	c.running = nil
	c.revision++
	if c.production {
		w.backups = append(w.backups, b)
		if b.key == w.key && b.release == c.primary.release && (m.Snapshot == "" || slices.Contains(w.snapshots, b)) {
			w.backedUpAt = m.StartedAt.Add(-b.lag)
		}
	}
	w.logf("backup %s completes", m.ID)
}

func (c *cluster) backUp(donor *server) {
	c.startBackup(donor)
	c.finishBackup()
}

// donor returns a replica that follows the primary and may lag, else the primary.
func (c *cluster) donor() *server {
	if replicas := slices.DeleteFunc(c.replicas(), (*server).diverged); len(replicas) > 0 {
		s := pick(c.world, replicas...)
		// The operator does not choose a replica that lags by more than a minute.
		if path, _ := c.primary.state.since(s.state); len(path) > 0 && time.Since(path[0].at) > time.Minute {
			s.catchUp()
		}
		return s
	}
	return c.primary
}

func (c *cluster) prune() {
	w := c.world
	job := protocol.PruneJob{Retention: retention, LongTerm: w.longTerm}
	if c.running != nil {
		job.Active = []string{c.running.manifest.ID}
	}
	result, err := c.open(w.bucket, w.key).Prune(w.ctx, job, time.Now())
	c.revision++
	w.logf("retention deletes %d objects (error: %v)", result.Deleted, err)
	if err == nil {
		c.checkTiers(result.LongTerm)
	}
	c.expireSnapshots(result.KeptFrom)
	c.checkBases()
}
