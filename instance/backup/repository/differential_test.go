package repository_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

const archive = "c1/first/"

var immediate = protocol.Target{Kind: protocol.TargetImmediate}

// manifest stores two parts, of which the first holds the ID.
func (f *fixture) manifest(id string) format.Manifest {
	f.now = f.now.Add(time.Second)
	m := format.Manifest{ID: id, Method: format.MethodClone, GTIDs: numbers(1, f.executed), ConsistentAt: f.now}
	for n, content := range []string{id, "more"} {
		part, err := f.PutPart(f.t.Context(), id, n, []byte(content))
		must(f.t, err)
		m.Parts, m.Size = append(m.Parts, part), m.Size+part.Size
	}
	return m
}

func (f *fixture) full(id string) {
	m := f.manifest(id)
	hashes, err := f.PutHashes(f.t.Context(), id, 0, []byte("hashes"))
	must(f.t, err)
	m.Hashes = []format.Part{hashes}
	_, err = f.PutManifest(f.t.Context(), m)
	must(f.t, err)
}

// start begins a differential backup, and returns what completes it.
func (f *fixture) start(id string) (complete func()) {
	base, err := f.ClaimBase(f.t.Context(), id)
	must(f.t, err)
	return func() {
		must(f.t, f.CheckBase(f.t.Context(), base))
		m := f.manifest(id)
		m.Base = base.AsBase()
		_, err := f.PutManifest(f.t.Context(), m)
		must(f.t, err)
		sum, err := repository.ProtectBase(f.t.Context(), f.Repository, base.ID)
		must(f.t, err)
		if want := fmt.Sprintf("%x", sha256.Sum256(f.memory.Bytes(archive+format.ManifestKey(base.ID)))); sum != want {
			f.t.Errorf("the checksum of %s is reported as %s, but is %s", base.ID, sum, want)
		}
	}
}

func (f *fixture) delete(job protocol.DeleteJob) protocol.DeleteResult {
	result, err := f.Delete(f.t.Context(), job, f.now)
	must(f.t, err)
	return result
}

func (f *fixture) flip(key string) {
	data := slices.Clone(f.memory.Bytes(archive + key))
	data[len(data)/2]++
	f.now = f.now.Add(time.Second)
	f.memory.Set(archive+key, data)
}

func (f *fixture) drop(key string) { must(f.t, f.memory.Delete(f.t.Context(), archive+key)) }

func TestWithoutAUsableBaseABackupIsFull(t *testing.T) {
	for name, change := range map[string]func(*fixture){
		"no backup":          func(f *fixture) { f.drop(format.ManifestKey("full")) },
		"no hashes":          func(f *fixture) { f.backup("of-an-earlier-version") },
		"missing part":       func(f *fixture) { f.drop(format.PartKey("full", 0)) },
		"overwritten part":   func(f *fixture) { f.flip(format.PartKey("full", 0)) },
		"missing hashes":     func(f *fixture) { f.drop(format.HashesKey("full", 0)) },
		"damaged hashes":     func(f *fixture) { f.flip(format.HashesKey("full", 0)) },
		"damaged manifest":   func(f *fixture) { f.start("earlier")(); f.flip(format.ManifestKey("full")) },
		"deleted but needed": func(f *fixture) { f.start("earlier")(); f.delete(protocol.DeleteJob{BackupID: "full"}) },
		"another key": func(f *fixture) {
			f.Repository = repository.New(f.memory, newCodec(f.t), format.Info{ID: "first", Cluster: "c1"})
		},
	} {
		f := newFixture(t)
		f.full("full")
		change(f)
		base, err := f.ClaimBase(t.Context(), "next")
		if err == nil {
			for _, err = range f.Hashes(t.Context(), base) {
				continue
			}
		}
		if _, is := errors.AsType[*repository.NoBaseError](err); !is {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestRetentionKeepsABaseUntilItsLastDifferentialIsGone(t *testing.T) {
	f := newFixture(t)
	f.full("full")
	f.commit(3, day)
	f.start("first")()
	f.commit(3, 3*day)
	f.flush()
	f.prune(0)
	f.prune(2 * day)
	f.expect(protocol.Recovery{Target: latest}, "first<4><5><6>")
	f.expect(protocol.Recovery{BackupID: "full", Target: immediate}, "full")
	f.refuses(protocol.Recovery{BackupID: "full", Target: latest}, protocol.CauseBackupNotFound)
	if chunks := f.count(".chunk"); chunks >= 6 {
		t.Errorf("the expired base holds back its %d chunks", chunks)
	}

	// An expired base serves further backups. This one runs for longer than the grace period.
	complete := f.start("slow")
	f.full("next")
	f.prune(8*day, "slow")
	f.prune(2*day, "slow")
	if f.count("base/first/") != 0 {
		t.Errorf("left %v", f.memory.Keys())
	}
	complete()
	f.expect(protocol.Recovery{Target: latest}, "slow")
	f.full("last")
	if f.prune(8 * day); f.count("base/full/") == 0 {
		t.Error("the base is gone during the grace period of its differential backup")
	}
	if f.prune(day); f.count("/base/") != f.count("base/last/") {
		t.Errorf("left %v", f.memory.Keys())
	}
}

func TestADeletedBaseStaysUntilItsLastDifferentialIsDeleted(t *testing.T) {
	for _, live := range []bool{true, false} {
		f := newFixture(t)
		f.full("full")
		f.start("first")()
		f.start("second")()
		f.full("next")
		if got := f.delete(protocol.DeleteJob{BackupID: "full", Live: live}); !got.Kept || got.NeededBy != "second" {
			t.Errorf("live %t: got %+v", live, got)
		}
		f.refuses(protocol.Recovery{BackupID: "full", Target: immediate}, protocol.CauseBackupNotFound)
		f.delete(protocol.DeleteJob{BackupID: "second", Live: live})
		f.expect(protocol.Recovery{BackupID: "first", Target: immediate}, "first")
		if f.delete(protocol.DeleteJob{BackupID: "first", Live: live}); f.count("/base/") != f.count("base/next/") {
			t.Errorf("live %t: left %v", live, f.memory.Keys())
		}
	}
}

func TestABaseIsKeptForADifferentialWithoutAReadableManifest(t *testing.T) {
	for name, begin := range map[string]func(*fixture) (running string){
		"just started": func(f *fixture) string { f.start("d"); return "" },
		"slow":         func(f *fixture) string { f.start("d"); f.now = f.now.Add(2 * day); return "d" },
		"damaged": func(f *fixture) string {
			f.start("d")()
			f.flip(format.ManifestKey("d"))
			f.now = f.now.Add(2 * day)
			return ""
		},
	} {
		f := newFixture(t)
		f.full("full")
		if got := f.delete(protocol.DeleteJob{BackupID: "full", Running: begin(f)}); got.NeededBy != "d" {
			t.Errorf("%s: got %+v", name, got)
		}
		// The other two have failed by now.
		if f.prune(2 * day); (f.count("/base/") > 0) != (name == "damaged") {
			t.Errorf("%s: left %v", name, f.memory.Keys())
		}
	}
}

func TestALostBaseIsNamedAndAnotherPlanIsUsed(t *testing.T) {
	for name, c := range map[string]struct {
		lose func(*fixture)
		want protocol.Cause
	}{
		"missing part":     {func(f *fixture) { f.drop(format.PartKey("weekly", 0)) }, protocol.CauseObjectMissing},
		"missing manifest": {func(f *fixture) { f.drop(format.ManifestKey("weekly")) }, protocol.CauseObjectMissing},
		"damaged part":     {func(f *fixture) { f.flip(format.PartKey("weekly", 1)) }, protocol.CauseObjectDamaged},
		"damaged manifest": {func(f *fixture) { f.flip(format.ManifestKey("weekly")) }, protocol.CauseObjectDamaged},
	} {
		f := newFixture(t)
		f.full("older")
		f.commit(1, time.Minute)
		f.full("weekly")
		f.commit(1, time.Minute)
		f.start("daily")()
		f.commit(1, time.Minute)
		f.flush()
		f.expect(protocol.Recovery{Target: latest}, "daily<3>")
		c.lose(f)
		f.expect(protocol.Recovery{Target: latest}, "older<1><2><3>")

		f.drop(format.ManifestKey("older"))
		found, err := f.Inspector().Inspect(t.Context(), f.catalog())
		must(t, err)
		_, err = f.catalog().With(found.Findings).Latest()
		if protocol.CauseOf(err) != c.want || !strings.Contains(err.Error(), "weekly") {
			t.Errorf("%s: the status has %v", name, err)
		}
	}
}

func TestARefusalOffersNoBackupThatNeedsTheLostOne(t *testing.T) {
	f := newFixture(t)
	f.full("older")
	f.commit(1, time.Minute)
	f.full("weekly")
	for _, id := range []string{"monday", "tuesday"} {
		f.commit(1, time.Minute)
		f.start(id)()
	}
	f.flush()
	f.drop(format.PartKey("weekly", 0))
	for _, id := range []string{"weekly", "monday", "tuesday"} {
		_, err := f.Plan(t.Context(), f.catalog(), id, protocol.Target{Kind: protocol.TargetImmediate})
		if protocol.CauseOf(err) != protocol.CauseObjectMissing || !strings.Contains(err.Error(), "backupID older") {
			t.Errorf("%s: %v", id, err)
		}
	}
}

func TestReadingAheadHidesLatency(t *testing.T) {
	const latency, count = 100 * time.Millisecond, 32
	emptyPools()
	defer emptyPools()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.commit(count, time.Second)
		d := repository.Download{BackupID: "b", Meter: store.ReportProgress(func(protocol.Progress) {}).Start("", 0)}
		for n := range count {
			part, err := f.PutPart(t.Context(), d.BackupID, n, []byte{byte(n)})
			must(t, err)
			d.Parts = append(d.Parts, part)
		}
		f.memory.Before(func(context.Context, storetest.Call) error { time.Sleep(latency); return nil })
		started, parts, chunks := time.Now(), 0, 0
		for data, err := range f.Parts(t.Context(), d) {
			if must(t, err); int(data[0]) == parts {
				parts++
			}
		}
		for e, err := range f.Chunks(t.Context(), f.current.Spans, numbers(1, count)) {
			if must(t, err); int(e.Chunk.Number) == chunks+1 {
				chunks++
			}
		}
		if took := time.Since(started); parts != count || chunks != count || took > 4*latency {
			t.Errorf("%d parts and %d chunks came in order, in %s", parts, chunks, took)
		}
	})
}

func TestALostArchiveFileIsReplacedInTheFormatOfItsBackups(t *testing.T) {
	f := newFixture(t)
	f.full("full")
	before := f.catalog().Info.Format
	f.start("daily")()
	f.drop(format.InfoKey)
	must(t, f.Init(t.Context()))
	if after := f.catalog().Info.Format; before != format.Format || after != format.FormatBases {
		t.Errorf("the format was %d and is %d", before, after)
	}
}

func TestChunksAfterTheIndexAreReadInParallel(t *testing.T) {
	const latency, count = 100 * time.Millisecond, 200
	emptyPools()
	defer emptyPools()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.commit(count, time.Second)
		f.memory.Before(func(context.Context, storetest.Call) error { time.Sleep(latency); return nil })
		started := time.Now()
		if got, took := f.catalog().Archived(), time.Since(started); !got.Equal(numbers(1, count)) || took > count/5*latency {
			t.Errorf("read %s in %s", got, took)
		}
	})
}

// emptyPools drops the pooled zstd coders, whose channels must not enter or leave a synctest bubble. That takes two
// collections.
func emptyPools() {
	runtime.GC()
	runtime.GC()
}
