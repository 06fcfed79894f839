package repository_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	source = "11111111-0000-0000-0000-000000000000"
	day    = 24 * time.Hour
)

var latest = protocol.Target{Kind: protocol.TargetLatest}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func numbers(from, to int) gtid.Set {
	s, _ := gtid.Parse(fmt.Sprintf("%s:%d-%d", source, from, to)) // Empty if from > to.
	return s
}

func newCodec(t *testing.T) *store.Codec {
	t.Helper()
	identity, err := age.GenerateX25519Identity()
	must(t, err)
	codec, err := store.NewCodec(identity.String())
	must(t, err)
	return codec
}

// fixture writes an archive in which each chunk holds one transaction.
type fixture struct {
	*repository.Repository
	codec    *store.Codec
	t        *testing.T
	memory   *storetest.Memory
	now      time.Time
	current  format.Index
	executed int
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, memory: storetest.NewMemory(), now: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)}
	f.memory.SetClock(func() time.Time { return f.now })
	f.begin(newCodec(t), format.Info{ID: "first", Cluster: "c1"})
	return f
}

func (f *fixture) begin(codec *store.Codec, info format.Info) {
	f.Repository, f.codec = repository.New(f.memory, codec, info), codec
	must(f.t, f.Init(f.t.Context()))
	f.takeOver()
}

func (f *fixture) catalog() format.Catalog {
	c, err := f.Catalog(f.t.Context())
	must(f.t, err)
	return c
}

func (f *fixture) takeOver() {
	f.current = f.catalog().Takeover(1, numbers(1, f.executed), source)
	must(f.t, f.PutIndex(f.t.Context(), f.current, true))
}

func (f *fixture) commit(n int, interval time.Duration) {
	for range n {
		f.now, f.executed = f.now.Add(interval), f.executed+1
		sealed, err := f.Seal(format.Chunk{
			Writer: f.current.Writer, Number: f.current.Next, Before: numbers(1, f.executed-1), GTIDs: numbers(f.executed, f.executed),
			FirstCommit: f.now, LastCommit: f.now, Until: f.now,
		}, fmt.Appendf(nil, "<%d>", f.executed))
		must(f.t, err)
		must(f.t, f.PutChunk(f.t.Context(), sealed))
		f.current.Append(sealed.Chunk)
	}
}

func (f *fixture) flush() { must(f.t, f.PutIndex(f.t.Context(), f.current, false)) }

func (f *fixture) backup(id string) {
	f.now = f.now.Add(time.Second)
	part, err := f.PutPart(f.t.Context(), id, 0, []byte(id))
	must(f.t, err)
	_, err = f.PutManifest(f.t.Context(), format.Manifest{
		ID: id, Method: format.MethodClone, GTIDs: numbers(1, f.executed), ConsistentAt: f.now, Parts: []format.Part{part},
	})
	must(f.t, err)
}

// recovered is the base's content followed by that of the replayed chunks.
func (f *fixture) recovered(q protocol.Recovery) (string, error) {
	q.Cluster = "c1"
	r, plan, err := repository.ResolveIn(f.t.Context(), f.memory, f.codec, q, format.Server{})
	if err != nil {
		return "", err
	}
	data, err := r.Part(f.t.Context(), nil, plan.Base.ID, 0, plan.Base.Parts[0])
	if err != nil {
		return "", err
	}
	for e, err := range r.Chunks(f.t.Context(), plan.Spans, plan.End.Minus(plan.Base.GTIDs)) {
		if err != nil {
			return "", err
		}
		data = append(data, e.Data...)
	}
	return string(data), nil
}

func (f *fixture) expect(q protocol.Recovery, want string) {
	f.t.Helper()
	if got, err := f.recovered(q); got != want || err != nil {
		f.t.Errorf("recovered %q (%v), want %q", got, err, want)
	}
}

func (f *fixture) refuses(q protocol.Recovery, want protocol.Cause) {
	f.t.Helper()
	if got, err := f.recovered(q); protocol.CauseOf(err) != want {
		f.t.Errorf("recovered %q (%v), want the cause %s", got, err, want)
	}
}

func (f *fixture) count(part string) int {
	return len(slices.DeleteFunc(f.memory.Keys(), func(key string) bool { return !strings.Contains(key, part) }))
}

func (f *fixture) prune(after time.Duration, active ...string) protocol.PruneResult {
	f.now = f.now.Add(after)
	result, err := f.Prune(f.t.Context(), protocol.PruneJob{Retention: 7 * day, Active: active}, f.now)
	must(f.t, err)
	return result
}

func TestARecoveryOnlyReadsAndFindsChunksThatTheIndexLacks(t *testing.T) {
	f := newFixture(t)
	f.commit(2, time.Minute)
	f.backup("base")
	f.commit(1, time.Minute)
	f.flush()
	f.commit(2, time.Minute)
	f.memory.SetReadOnly(true)
	f.expect(protocol.Recovery{Target: latest}, "base<3><4><5>")
}

func TestAStaleWriterChangesNoPlan(t *testing.T) {
	f := newFixture(t)
	f.backup("base")
	f.commit(1, time.Minute)
	stale := *f
	f.takeOver()
	stale.commit(2, time.Minute)
	stale.flush()
	f.expect(protocol.Recovery{Target: latest}, "base<1>")
}

func TestDamageToAnyObjectIsAnErrorOrHarmless(t *testing.T) {
	f := newFixture(t)
	f.backup("base")
	f.commit(2, time.Minute)
	f.flush()
	f.commit(2, time.Minute)
	const want = "base<1><2><3><4>"
	for _, key := range f.memory.Keys() {
		whole := f.memory.Bytes(key)
		damages := [][]byte{{}, whole[:len(whole)/2]}
		for at := 0; at < len(whole); at += 23 {
			flipped := bytes.Clone(whole)
			flipped[at] ^= 1
			damages = append(damages, flipped)
		}
		for _, damaged := range damages {
			f.memory.Set(key, damaged)
			if got, err := f.recovered(protocol.Recovery{Target: latest}); err == nil && got != want || protocol.CauseOf(err) == protocol.CauseOther {
				t.Fatalf("with %s damaged: recovered %q (%v)", key, got, err)
			}
		}
		// Only the very last chunk can vanish unnoticed, until the next index lists it.
		must(t, f.memory.Delete(t.Context(), key))
		if got, err := f.recovered(protocol.Recovery{Target: latest}); err == nil && got != want && !strings.HasSuffix(key, "4.chunk") {
			t.Errorf("without %s: recovered %q", key, got)
		}
		f.memory.Set(key, whole)
	}
	f.codec = newCodec(t)
	f.refuses(protocol.Recovery{Target: latest}, protocol.CauseWrongEncryptionKey)
}

func TestAnUnknownFormatIsReportedAndNeverDeleted(t *testing.T) {
	f := newFixture(t)
	f.backup("base")
	f.memory.Set("c1/first/"+format.ManifestKey("future"), []byte(`{"format":2}`))
	f.memory.Set("c1/first/"+format.PartKey("future", 0), []byte("data"))
	f.memory.Set("c1/first/"+format.PartKey("failed", 0), []byte("data"))
	f.memory.Set("c1/first/"+format.PartKey("running", 0), []byte("data"))
	f.refuses(protocol.Recovery{BackupID: "future", Target: latest}, protocol.CauseUnknownFormat)
	f.refuses(protocol.Recovery{BackupID: "failed", Target: latest}, protocol.CauseBackupNotFound)
	f.expect(protocol.Recovery{Target: latest}, "base")
	result := f.prune(30*day, "running")
	if _, err := f.Delete(t.Context(), protocol.DeleteJob{BackupID: "future"}, f.now); protocol.CauseOf(err) != protocol.CauseUnknownFormat {
		t.Errorf("deleting it gave %v", err)
	}
	if f.count("/future/") != 2 || f.count("/failed/") != 0 || f.count("/running/") != 1 || !strings.Contains(result.Warning, "format 2") {
		t.Errorf("left %v with the warning %q", f.memory.Keys(), result.Warning)
	}
}

// aged has two backups from before the window of a week, each with three spans after it.
func aged(t *testing.T) *fixture {
	f := newFixture(t)
	for _, id := range []string{"old", "kept"} {
		f.backup(id)
		f.commit(3, 3*day)
	}
	f.flush()
	return f
}

func TestRetentionDeletesADayAfterItExpiresAndOnlyInItsOwnArchive(t *testing.T) {
	f := aged(t)
	f.memory.Set("c1-old/first/base/old/000000.part", []byte("a neighbor's"))
	if result := f.prune(0); result.Deleted != 0 || !result.KeptFrom.Equal(f.catalog().Bases[0].ConsistentAt) {
		t.Errorf("the first run gave %+v", result)
	}
	f.refuses(protocol.Recovery{BackupID: "old", Target: latest}, protocol.CauseBackupNotFound)
	f.prune(day)
	if f.count("c1/first/base/old/") != 0 || f.count(".chunk") != 4 || f.count("c1-old/") != 1 {
		t.Errorf("left %v", f.memory.Keys())
	}
	f.expect(protocol.Recovery{Target: latest}, "kept<4><5><6>")
	f.takeOver()
	f.prune(day)
	if c := f.catalog(); len(c.Expired.Bases)+len(c.Expired.Spans) != 0 || f.count("/index/") != 1 || !c.Covered().Equal(numbers(1, 6)) {
		t.Errorf("expired %+v, covered %s, objects %v", c.Expired, c.Covered(), f.memory.Keys())
	}
}

func TestWithoutAReadableIndexBasesExpireAndNoChunkIsDeleted(t *testing.T) {
	f := aged(t)
	f.memory.Before(func(_ context.Context, c storetest.Call) error {
		if c.Op == storetest.Get && strings.Contains(c.Key, "/index/") {
			return protocol.Failf(protocol.CauseStoreAccessDenied, "denied")
		}
		return nil
	})
	f.prune(0)
	if result := f.prune(day); result.Warning == "" || f.count("/old/") != 0 || f.count(".chunk") != 6 {
		t.Errorf("warning %q, objects %v", result.Warning, f.memory.Keys())
	}
	f.memory.Before(nil)
	f.prune(0)
	if f.prune(day); f.count(".chunk") != 4 {
		t.Errorf("with the index back: %v", f.memory.Keys())
	}
}

func TestDeletingKeepsWhatALiveWindowNeeds(t *testing.T) {
	f := aged(t)
	f.memory.Set("c1/first-other/archive.json", []byte("{}"))
	for _, c := range []struct {
		id   string
		kept bool
	}{{"kept", true}, {"old", false}, {"absent", false}} {
		result, err := f.Delete(t.Context(), protocol.DeleteJob{BackupID: c.id, Live: true, Retention: 7 * day}, f.now)
		if err != nil || result.Kept != c.kept || (f.count("/"+c.id+"/") > 0) != c.kept {
			t.Errorf("%s: %+v, %v, objects %v", c.id, result, err, f.memory.Keys())
		}
	}
	if _, err := f.Delete(t.Context(), protocol.DeleteJob{}, f.now); err != nil || len(f.memory.Keys()) != 1 {
		t.Errorf("deleting the archive: %v, objects %v", err, f.memory.Keys())
	}
	if _, err := f.Delete(t.Context(), protocol.DeleteJob{BackupID: "../x"}, f.now); protocol.CauseOf(err) != protocol.CauseStoreMisconfigured {
		t.Errorf("an ID with a path gave %v", err)
	}
}

func TestTheLastDescendantIsRecoveredAndItsParentOnlyForEarlierTargets(t *testing.T) {
	f := newFixture(t)
	f.backup("parent")
	f.commit(1, time.Minute)
	early := protocol.Target{Kind: protocol.TargetTime, Time: f.now}
	f.begin(f.codec, format.Info{ID: "second", Cluster: "c1", Parent: "first"})
	f.commit(1, time.Minute)
	f.refuses(protocol.Recovery{Target: latest}, protocol.CauseAmbiguousArchive) // The parent would be older data.
	f.backup("child")
	f.expect(protocol.Recovery{Target: latest}, "child")
	f.expect(protocol.Recovery{Target: early}, "parent<1>")
	f.begin(f.codec, format.Info{ID: "third", Cluster: "c1"})
	f.backup("stranger")
	f.refuses(protocol.Recovery{Target: latest}, protocol.CauseAmbiguousArchive)
	f.expect(protocol.Recovery{ArchiveID: "second", Target: latest}, "child")
	f.expect(protocol.Recovery{BackupID: "parent", Target: latest}, "parent<1>")
}
