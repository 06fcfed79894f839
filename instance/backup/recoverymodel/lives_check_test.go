package recoverymodel

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/search"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

const disagreement code = "P10: a reader of the store sees another history"

// directoryStore copies the bucket, with the fake clock's times, to where the readers open it as they do a volume store.
func (s *lives) directoryStore() protocol.Store {
	root := filepath.Join(s.root, "store")
	check(os.RemoveAll(root))
	for o, err := range s.bucket.List(s.ctx, "", store.Recursive) {
		check(err)
		path, content := filepath.Join(root, o.Key), must(io.ReadAll(must(s.bucket.Get(s.ctx, o.Key, store.Range{}))))
		check(errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600), os.Chtimes(path, o.Modified, o.Modified)))
	}
	return protocol.Store{Directory: root, EncryptionKey: s.key}
}

// checkLife judges the readers that start from one Cluster's archive.
func (s *lives) checkLife(l *life) {
	d := protocol.Destination{
		Store: s.directoryStore(), Cluster: clusterName, Namespace: l.info.Namespace, ArchiveID: l.info.ID,
		Parent: l.info.Parent, ParentEnd: l.info.ParentEnd, Adopted: l.info.Adopted, AdoptedEarlier: l.info.AdoptedEarlier,
	}
	s.checkTargets(l, protocol.Recovery{Store: d.Store, Cluster: clusterName, ArchiveID: l.info.ID})
	s.checkFind(l, d)

	var backups, windows = []string{}, []protocol.Window{}
	listed := must(search.History(s.ctx, d))
	for _, archive := range append(listed.Earlier, *listed) {
		windows = append(windows, archive.Windows...)
		for _, b := range archive.Backups {
			backups = append(backups, b.ID)
		}
	}
	want := []string{}
	for _, b := range l.backups() {
		want = append(want, b.manifest.ID)
	}
	if slices.Sort(backups); !slices.Equal(backups, slices.Sorted(slices.Values(want))) {
		s.violate(disagreement, "backup list --store of %s has %v, want %v", l.info.ID, backups, want)
	}
	s.checkWindows(l, d, "backup list --store", windows)
	verified, holder := must(must(search.Open(s.ctx, d)).WithNewestBase(s.ctx)), l.cluster
	if b := l.adoptedBackup(); b != nil && len(l.stored) == 0 {
		holder = b.cluster
	}
	if verified.ID() != holder.info.ID {
		s.violate(disagreement, "%s verifies archive %s, want %s", l.info.ID, verified.ID(), holder.info.ID)
	}
	s.checkStatus(l, d)
}

// backups returns those of a life's history, newest life first.
func (l *life) backups() (all []*backup) {
	for _, earlier := range l.history() {
		for _, b := range earlier.stored {
			if l.inherits(earlier, b.state) {
				all = append(all, b)
			}
		}
	}
	return all
}

// adoptedBackup returns the newest backup of the volumes that a life has adopted; nil if there is none.
func (l *life) adoptedBackup() *backup {
	for ; l.adopted; l = l.from {
		if n := len(l.from.stored); n > 0 {
			return l.from.stored[n-1]
		}
	}
	return nil
}

func (s *lives) checkStatus(l *life, d protocol.Destination) {
	report := l.manager.report
	inherited, want := protocol.Inherited{}, time.Time{}
	if report.Check.Inherited != nil {
		inherited = *report.Check.Inherited
	}
	if b := l.adoptedBackup(); b != nil {
		want = b.manifest.ConsistentAt
	}
	if !inherited.NewestBaseAt.Equal(want) {
		s.violate(disagreement, "the status of %s has an adopted backup of %s, want %s", l.info.ID, inherited.NewestBaseAt, want)
	}
	s.checkWindows(l, d, "the status", slices.Concat(inherited.Windows, report.State.Windows))
}

// checkWindows requires that windows hold each recoverable commit of a life's history, and that their ends are recoverable.
func (s *lives) checkWindows(l *life, d protocol.Destination, reader string, windows []protocol.Window) {
	for _, m := range l.moments() {
		// A window of an archive that was recovered from ends with the last inherited commit.
		if m.recoverable && !(status{windows: windows}).covers(m.state.at.Add(-time.Second)) && !(status{windows: windows}).covers(m.state.at) {
			s.violate(disagreement, "%s of %s lacks %s of %s: %v", reader, l.info.ID, s.clock(m.state.at), m.life.info.ID, windows)
		}
	}
	for _, w := range windows {
		for _, at := range []time.Time{w.From, w.To} {
			q := protocol.Recovery{Store: d.Store, Cluster: clusterName, ArchiveID: l.info.ID, Target: protocol.Target{Kind: protocol.TargetTime, Time: at}}
			if _, _, err := repository.Resolve(s.ctx, q, format.Server{}); err != nil {
				s.violate(brokenPromise, "%s of %s has %s: %v", reader, l.info.ID, s.clock(at), err)
			}
		}
	}
}

func (s *lives) checkFind(l *life, d protocol.Destination) {
	var got, want []string
	for _, m := range must(search.Find(s.ctx, must(search.Open(s.ctx, d)), protocol.FindQuery{Limit: 100})).Matches {
		got = append(got, m.GTID.String())
	}
	for _, m := range l.moments() {
		// The model logs no row events on MariaDB, so two transactions of one GTID look alike.
		if id := m.state.id.set().String(); !s.mariadb || !slices.Contains(want, id) {
			want = append(want, id)
		}
	}
	if s.mariadb {
		got = slices.Compact(slices.Sorted(slices.Values(got)))
		slices.Sort(want)
	}
	if !slices.Equal(got, want) {
		s.violate(disagreement, "backup find of %s has %v, want %v", l.info.ID, got, want)
	}
}

// checkTargets recovers each commit by its time and its GTID, as a Restore, a recovery and the local restore do. What
// is not in the life's history, or has no backup before it, may only be refused or give the data of that moment.
func (s *lives) checkTargets(l *life, q protocol.Recovery) {
	own := l.moments()
	for _, m := range own {
		q.Target = protocol.Target{Kind: protocol.TargetTime, Time: m.at}
		s.expectFrom(q, m.state, m.recoverable)

		// A GTID means its newest transaction. MariaDB numbers them without regard to the server ID.
		reused := func(later moment) bool { return later.state.id == m.state.id && later.at.After(m.at) }
		if !slices.ContainsFunc(own, reused) {
			unique := q.ArchiveID != "" || !s.mariadb
			q.Target = protocol.Target{Kind: protocol.TargetBeforeGTID, GTIDs: m.state.id.set()}
			s.expectFrom(q, m.state.parent, m.named && unique)
		}
	}
	if b := l.adoptedBackup(); b != nil && len(l.stored) == 0 {
		q.Target = protocol.Target{Kind: protocol.TargetImmediate}
		s.expectFrom(q, b.state, true)
	}
	q.Target = protocol.Target{Kind: protocol.TargetLatest}
	s.expectFrom(q, l.primary.state, l.endIsStored())
	if q.ArchiveID == "" {
		return
	}
	for _, b := range l.backups() {
		q.BackupID, q.Target = b.manifest.ID, protocol.Target{Kind: protocol.TargetImmediate}
		s.expectFrom(q, b.state, true)
	}
	for _, other := range s.all {
		for _, m := range other.commits {
			q.BackupID, q.Target = "", protocol.Target{Kind: protocol.TargetTime, Time: m.at}
			if r, err := s.recoverFrom(q); !slices.Contains(own, m) && err == nil && r.data == m.state.data {
				s.violate(disagreement, "archive %s reaches %q of archive %s", l.info.ID, m.state.statement, other.info.ID)
			}
		}
	}
}

func (s *lives) recoverFrom(q protocol.Recovery) (recovered, error) {
	repo, plan, err := repository.ResolveBootstrap(s.ctx, q, format.Server{})
	if err == nil && len(plan.Continuations) > 0 && q.Successor == nil {
		q.ArchiveID = search.Plan(plan).ArchiveID // The plugin writes this into the manifest.
		repo, plan, err = repository.ResolveBootstrap(s.ctx, q, format.Server{})
	}
	if err != nil {
		return recovered{}, err
	}
	return s.carryOut(repo, plan, "")
}

func (s *lives) expectFrom(q protocol.Recovery, want *state, promised bool) {
	what := fmt.Sprintf("%s %s %s (archiveID %q, backupID %q)", q.Target.Kind, q.Target.GTIDs, s.clock(q.Target.Time), q.ArchiveID, q.BackupID)
	switch r, err := s.recoverFrom(q); {
	case err != nil && promised:
		s.violate(brokenPromise, "%s: %v", what, err)
	case err == nil && r.data != want.data:
		s.violate(wrongData, "%s: got [%s], want [%s]", what, r.data, want.data)
	}
}

// checkName judges the readers that know only the name. If every archive belongs to production's history, they find it.
// Otherwise they must ask, and offer its archive.
func (s *lives) checkName() {
	l, q := s.now, protocol.Recovery{Store: s.directoryStore(), Cluster: clusterName, Target: protocol.Target{Kind: protocol.TargetLatest}}
	successor := q
	time.Sleep(longestWait)
	successor.Successor = &protocol.Successor{Namespace: l.info.Namespace, CreatedAt: time.Now()}
	if !slices.ContainsFunc(s.all, func(other *life) bool { return !other.isEmpty() && !slices.Contains(l.history(), other) }) {
		s.checkTargets(l, q)
		s.expectFrom(successor, l.primary.state, l.endIsStored())
		return
	}
	for _, q := range []protocol.Recovery{q, successor} {
		r, err := s.recoverFrom(q)
		asks := protocol.CauseOf(err) == protocol.CauseAmbiguousArchive && strings.Contains(err.Error(), l.info.ID)
		if !asks && (err != nil || r.data != l.primary.state.data) {
			s.violate(disagreement, "the name alone gives [%s] (%v), want a choice with %s", r.data, err, l.info.ID)
		}
	}
}
