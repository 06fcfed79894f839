package recoverymodel

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// This file generates the lives of one Cluster name. lives_check_test.go judges the readers of their store.

var livesRuns = flag.Uint64("lives", 20, "how many sequences of lives to run")

// A life is one Cluster, from its creation to its deletion.
type life struct {
	*cluster
	// from is the life whose volumes it adopted, or whose archive it was recovered from; nil if it began with new data.
	from    *life
	adopted bool
	// start is the data that it began with.
	start *state
	// stored are its backups in the store, and commits its archived transactions. Both are oldest first.
	stored  []*backup
	commits []moment
	// earlyVolume is a copy of its volume from before its last commits; it may be nil.
	earlyVolume *volume
}

// A moment is a time at which a life had some data. It is recoverable if an earlier backup of that life is stored.
type moment struct {
	life        *life
	state       *state
	at          time.Time
	recoverable bool
	// named is set if its GTID is a target, which also holds where the binary logs continue an earlier life's backup.
	named bool
}

// lives is the model: it knows which Cluster continued which, and what each has stored.
type lives struct {
	*world
	all []*life
	// now is production's present life.
	now *life
}

// history returns a life and those that it continues, newest first.
func (l *life) history() (all []*life) {
	for ; l != nil; l = l.from {
		all = append(all, l)
	}
	return all
}

// inherits reports whether a state of an earlier life belongs to this one's history. A recovery leaves behind what
// follows its target. Adopted volumes bring the whole archive.
func (l *life) inherits(earlier *life, s *state) bool {
	for ; l != nil && l != earlier; l = l.from {
		if l.from == earlier {
			return l.adopted || s.shared(l.start) == s
		}
	}
	return l != nil
}

// endIsStored reports whether a backup and unbroken binary logs lead to the life's last commit.
func (l *life) endIsStored() bool {
	if len(l.stored) > 0 || l.from == nil {
		return len(l.stored) > 0
	}
	return !l.adopted || l.start == l.from.primary.state && l.from.endIsStored()
}

func (l *life) isEmpty() bool { return len(l.stored)+len(l.commits) == 0 }

// write commits a row, and lets the archiver store it.
func (l *life) write() {
	l.insert()
	l.settle()
	time.Sleep(mariadbSlack + time.Second)
	at := time.Now()
	time.Sleep(format.IndexEvery)
	l.settle()
	l.commits = append(l.commits, moment{life: l, state: l.primary.state, at: at, recoverable: len(l.stored) > 0, named: l.endIsStored()})
}

func (l *life) takeBackup() {
	l.startBackup(l.primary)
	l.stored = append(l.stored, l.running)
	l.finishBackup()
	l.settle()
}

// work runs a life for a while. Some end before their first backup.
func (l *life) work() {
	w := l.world
	l.settle()
	if w.chance(50) {
		l.write()
	}
	if w.chance(80) {
		l.takeBackup()
	}
	for range 1 + w.random.IntN(3) {
		l.earlyVolume = new(l.primary.snapshot())
		l.write()
	}
}

func (s *lives) create(namespace string, from *life, data *state, parentBackup string) *life {
	time.Sleep(time.Hour)
	spec := clusterSpec{namespace: namespace, production: namespace == "shop", archiving: true, instances: 1, data: data, parentBackup: parentBackup}
	if from != nil {
		spec.parent = from.info.ID
	}
	l := &life{cluster: s.newCluster(spec), from: from, start: data}
	if s.all = append(s.all, l); spec.production {
		s.now, s.production = l, l.cluster
	}
	return l
}

// adopt deletes the Cluster, and creates one on its volume or on an earlier copy.
func (s *lives) adopt(earlyCopy bool) *life {
	time.Sleep(time.Hour)
	old := s.now
	c := &cluster{world: s.world, production: true, archiving: true, secret: old.secret}
	c.info = format.Info{ID: fmt.Sprintf("%c%d", 'p'+s.random.IntN(8), s.next()), Cluster: clusterName, Namespace: old.info.Namespace, Adopted: old.info.ID}
	for l := old; l.adopted; l = l.from {
		c.info.AdoptedEarlier = append(c.info.AdoptedEarlier, l.from.info.ID)
	}
	primary := &server{cluster: c, id: old.primary.id, dir: old.primary.dir, volume: old.primary.snapshot()}
	if earlyCopy && old.earlyVolume != nil {
		primary.volume = old.earlyVolume.snapshot()
	}
	if s.chance(50) {
		primary.purge(1)
	}
	s.logf("archive %s adopts the volume of %s at %q", c.info.ID, old.info.ID, primary.state.executed)
	c.servers = []*server{primary}
	primary.rotate()
	c.mountSecret()
	c.promote(primary)
	s.now, s.production = &life{cluster: c, from: old, adopted: true, start: primary.state}, c
	s.all = append(s.all, s.now)
	return s.now
}

// recoverInto creates a Cluster from a recoverable moment of production's history; nil if there is none.
func (s *lives) recoverInto(namespace string, latest bool) *life {
	moments := slices.DeleteFunc(s.now.moments(), func(m moment) bool { return !m.recoverable })
	if len(moments) == 0 {
		return nil
	}
	m := moments[len(moments)-1]
	if !latest {
		m = pick(s.world, moments...)
	}
	return s.create(namespace, m.life, m.state, m.life.stored[0].manifest.ID)
}

// moments returns the archived commits of a life's history, oldest first.
func (l *life) moments() (all []moment) {
	for _, earlier := range slices.Backward(l.history()) {
		for _, m := range earlier.commits {
			if l.inherits(earlier, m.state) {
				all = append(all, m)
			}
		}
	}
	return all
}

// step ends production's life in one of several ways, or copies it to another namespace.
func (s *lives) step() {
	var next *life
	switch n := s.random.IntN(100); {
	case n < 35:
		next = s.adopt(false)
	case n < 45:
		next = s.adopt(true)
	case n < 55: // It is deleted again before it has reached the store.
		s.adopt(false)
		next = s.adopt(false)
	case n < 80:
		next = s.recoverInto("shop", s.chance(50))
	case n < 88: // An import has the rows, and no GTID or parent.
		next = s.create("shop", nil, &state{data: s.now.primary.state.data, executed: gtid.Set{}, at: time.Now()}, "")
	default:
		if copied := s.recoverInto("staging", s.chance(50)); copied != nil {
			copied.work()
			s.checkLife(copied)
			s.now.write()
		}
	}
	if next != nil {
		next.work()
	}
}

// expire lets retention run until the recovery window lies within production's present life. Earlier archives must stay.
func (s *lives) expire() {
	l := s.now
	prune := func() {
		must(l.open(s.bucket, s.key).Prune(s.ctx, protocol.PruneJob{Retention: retention}, time.Now()))
		l.revision++
		l.settle()
	}
	l.takeBackup()
	prune()
	s.checkLife(l) // Everything is within the window.
	for range 3 {
		time.Sleep(retention/2 + day)
		l.write()
		prune()
	}
	prune()
	time.Sleep(2 * day)
	prune()
	for _, other := range s.all {
		hasData := slices.ContainsFunc(s.bucket.Keys(), func(key string) bool {
			return strings.Contains(key, "/"+other.info.ID+"/") && (strings.Contains(key, "/base/") || strings.Contains(key, "/binlog/"))
		})
		if want := !other.isEmpty(); hasData != want {
			s.violate(disagreement, "after retention, archive %s has data: %t, want %t", other.info.ID, hasData, want)
		}
	}
	request := protocol.Recovery{Cluster: clusterName, ArchiveID: l.info.ID, Target: protocol.Target{Kind: protocol.TargetLatest}}
	s.expect(query{request, []*state{l.primary.state}, true})
	if err := repository.CheckVacant(s.ctx, s.bucket, clusterName, "new"); protocol.CauseOf(err) != protocol.CauseArchiveExists {
		s.violate(disagreement, "a new, empty Cluster is not blocked: %v", err)
	}
}

func TestAllReadersAgreeOnTheLivesOfAName(t *testing.T) {
	const done code = "done"
	host, left := newHost(t), *failures
	for seed := *firstSeed; seed < *firstSeed+*livesRuns && left > 0; seed++ {
		var trace strings.Builder
		bubble(t, func() {
			v := history{seed: seed}.play(host, &trace, func(w *world) {
				if w.chance(10) {
					w.key = w.identity(0)
				}
				s := &lives{world: w}
				s.create("shop", nil, &state{}, "").work()
				for range 1 + w.random.IntN(4) {
					s.step()
					s.checkLife(s.now)
				}
				s.checkName()
				s.expire()
				w.violate(done, "")
			})
			if v.code != done {
				left--
				t.Errorf("%s%s: %s\nrepeat it with -seed %d -lives 1", &trace, v.code, v.message, seed)
			}
		})
	}
}
