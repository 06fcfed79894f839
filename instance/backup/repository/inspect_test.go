package repository_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
)

func TestRecoverySkipsUnreadableBackup(t *testing.T) {
	for name, spoil := range map[string]func(*fixture, string){
		"missing": func(f *fixture, key string) { must(f.t, f.memory.Delete(f.t.Context(), key)) },
		"damaged": func(f *fixture, key string) { f.memory.Set(key, make([]byte, len(f.memory.Bytes(key)))) },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.backup("old")
			f.commit(2, time.Second)
			f.backup("new")
			f.commit(1, time.Second)
			spoil(f, "c1/first/"+format.PartKey("new", 0))
			f.expect(protocol.Recovery{Target: latest}, "old<1><2><3>")
			if _, err := f.recovered(protocol.Recovery{Target: protocol.Target{Kind: protocol.TargetImmediate}}); err == nil {
				t.Error("an older backup was taken for the newest")
			}
		})
	}
}

func TestAReplacedKeyIsFoundByPlanningAndANewBackupNeedsNothingOlder(t *testing.T) {
	f := newFixture(t)
	f.backup("old")
	f.commit(2, time.Second)
	f.codec = newCodec(t)
	f.Repository = repository.New(f.memory, f.codec, format.Info{ID: "first", Cluster: "c1"})
	f.commit(1, time.Second)
	if _, err := f.Plan(t.Context(), f.catalog(), "", latest); protocol.CauseOf(err) != protocol.CauseWrongEncryptionKey {
		t.Errorf("a dry run gives %v", err)
	}
	f.backup("new")
	f.commit(1, time.Second)
	f.expect(protocol.Recovery{Target: latest}, "new<4>")
}

func TestSeveralLostChunksDoNotMoveTheLatestPoint(t *testing.T) {
	f := newFixture(t)
	f.backup("base")
	f.commit(4, time.Second)
	for _, n := range []int64{2, 3} {
		must(t, f.memory.Delete(t.Context(), "c1/first/"+format.ChunkKey(f.current.Writer, n)))
	}
	f.refuses(protocol.Recovery{Target: latest}, protocol.CauseObjectMissing)
	f.expect(protocol.Recovery{Target: protocol.Target{Kind: protocol.TargetImmediate}}, "base")
}

func TestRetentionKeepsTheBackupBeforeAnUnreadableOne(t *testing.T) {
	f := newFixture(t)
	f.backup("good")
	f.commit(2, time.Second)
	f.backup("bad")
	f.commit(1, time.Second)
	f.flush()
	must(t, f.memory.Delete(t.Context(), "c1/first/"+format.PartKey("bad", 0)))
	for range 3 {
		f.now = f.now.Add(30 * day)
		_, err := f.Prune(t.Context(), protocol.PruneJob{Retention: day}, f.now)
		must(t, err)
	}
	f.expect(protocol.Recovery{Target: latest}, "good<1><2><3>")
}
