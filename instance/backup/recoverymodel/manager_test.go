package recoverymodel

import (
	"bytes"
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/backup/archiver"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	rpo       = time.Second
	chunkSize = 1 << 10
	// roundTimeout ends a round that retries an upload during an outage.
	roundTimeout = 10 * time.Second
)

// A manager is an instance manager with a shipped archiver.
type manager struct {
	server     *server
	generation int64
	archiver   *archiver.Archiver
	report     protocol.Archive
	// final is set when the instance shuts down.
	final bool
	// unread is set if the server did not answer its last reading.
	unread bool
}

func (c *cluster) restartArchiver() {
	m := &manager{server: c.primary, generation: c.generation}
	m.archiver = archiver.New(archiver.Options{
		Manager: m, ClusterUID: c.info.ID, BinlogDir: c.primary.dir.path, ChunkSize: chunkSize, Log: logr.Discard(),
		DestinationFile: filepath.Join(c.secret.path, protocol.ArchiveFile),
		Open: func(d protocol.Destination) (*repository.Repository, error) {
			return repository.WithSnapshots(c.open(c.world.link, d.Store.EncryptionKey), d.Snapshots), nil
		},
	})
	c.manager = m
}

// round runs one round, and the check of the store if it starts one.
func (m *manager) round() {
	ctx, cancel := context.WithTimeout(m.server.cluster.world.ctx, roundTimeout)
	defer cancel()
	m.archiver.Step(ctx)
	synctest.Wait()
	time.Sleep(time.Millisecond)
}

// settle runs the rounds after which the report must be up to date.
func (c *cluster) settle() {
	c.manager.round()
	time.Sleep(rpo)
	c.manager.round()
	if c.stale != nil {
		c.world.logf("the archiver of the former primary %s runs once more", c.stale.server)
		c.stale.round()
		c.stale = nil
		if w := c.world; w.damaged { // Fencing needs the earlier indexes. Without them, only the next check ends the confusion.
			w.forgetArchived()
			w.backedUpAt, w.staleUntil = time.Time{}, time.Now().Add(checkInterval)
		}
	}
	c.manager.round()
	if s := c.manager.report.State; s != nil {
		c.oldest = s.Oldest
	}
	if check := c.manager.report.Check; check != nil && check.Done {
		c.oldestBase = check.OldestBase
	}
	c.pruneTimeline()
}

func (m *manager) View(ctx context.Context) (archiver.View, error) {
	c := m.server.cluster
	v := archiver.View{Generation: m.generation, Server: new(m.server.read(ctx)), RPO: rpo, Revision: strconv.Itoa(c.revision), CheckOnly: !c.archiving}
	v.Final, v.Heartbeat = m.final, c.recoversIfExists
	if m.unread {
		v.Server = nil
	}
	for _, peer := range c.servers {
		if peer != m.server {
			v.Peers = append(v.Peers, peer.String())
		}
	}
	return v, nil
}

func (m *manager) Confirm(ctx context.Context) (archiver.View, error) {
	v, err := m.View(ctx)
	if m.generation != m.server.cluster.generation {
		v.Generation, v.Server = 0, nil
	}
	return v, err
}

func (m *manager) Fetch(ctx context.Context, name string, want gtid.Set) (io.ReadCloser, error) {
	c := m.server.cluster
	peer := c.servers[slices.IndexFunc(c.servers, func(s *server) bool { return s.String() == name })]
	if c.world.mariadb && peer.diverged() {
		return nil, errors.New("this instance has diverged")
	}
	var answer bytes.Buffer
	err := archiver.Export(&answer, peer.dir.path, peer.read(ctx), want)
	c.world.logf("%s answers a request for %s with %d bytes", peer, want, answer.Len())
	return io.NopCloser(&answer), err
}

func (m *manager) Report(_ context.Context, report protocol.Archive) error {
	m.report = report
	return nil
}
