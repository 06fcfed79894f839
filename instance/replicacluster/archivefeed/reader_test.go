package archivefeed

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	first  = "aaaaaaaa-0000-0000-0000-000000000001"
	second = "aaaaaaaa-0000-0000-0000-000000000002"
)

func set(text string) gtid.Set {
	s, err := gtid.ParseAny(text)
	if err != nil {
		panic(err)
	}
	return s
}

func event(kind binlog.EventType, body []byte) []byte {
	e := make([]byte, binlog.HeaderSize)
	e[4] = byte(kind)
	binary.LittleEndian.PutUint32(e[9:], uint32(binlog.HeaderSize+len(body)+binlog.ChecksumSize))
	e = append(e, body...)
	return binary.LittleEndian.AppendUint32(e, crc32.ChecksumIEEE(e))
}

func description() []byte {
	body := make([]byte, 58)
	body[0], body[57] = 4, 1
	return event(binlog.FormatDescriptionEvent, body)
}

func transaction(source string, n uint64, commit time.Time) []byte {
	le, rest := binary.LittleEndian, event(binlog.QueryEvent, []byte("statement"))
	uuid, _ := hex.DecodeString(strings.ReplaceAll(source, "-", ""))
	fields := le.AppendUint64(append([]byte{0}, uuid...), n)
	fields = le.AppendUint64(append(fields, make([]byte, 17)...), uint64(commit.UnixMicro()))
	fields[len(fields)-1] = 0xfe // The timestamp has 7 bytes; 8 bytes of length follow.
	fields = le.AppendUint64(fields, uint64(binlog.HeaderSize+len(fields)+8+binlog.ChecksumSize+len(rest)))
	return append(event(binlog.GTIDEvent, fields), rest...)
}

// world is a source's archive in a store, and a server that follows it.
type world struct {
	*WithT
	t     *testing.T
	store *storetest.Memory
	repo  *repository.Repository
	index format.Index
	// logged is what the source's primary has, now the commit time of its next transaction.
	logged gtid.Set
	now    time.Time

	reader   Reader
	request  Request
	requests atomic.Int64
}

type reading struct{}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{WithT: NewWithT(t), t: t, store: storetest.NewMemory(), now: time.Now().Truncate(time.Second)}
	w.store.Before(func(ctx context.Context, c storetest.Call) error {
		if ctx.Value(reading{}) != nil {
			w.requests.Add(1)
			w.Expect(c.Op).To(BeElementOf(storetest.Get, storetest.List))
		}
		return nil
	})
	w.repo = w.archive(format.Info{ID: "source"})
	w.takeOver(gtid.Set{})
	dir := t.TempDir()
	w.request = Request{
		Followed:  repository.Followed{Cluster: "demo", Own: "own"},
		StoreFile: filepath.Join(dir, "recovery.json"), BinlogDir: dir, RelayLog: filepath.Join(dir, "relay"),
	}
	settings, err := json.Marshal(protocol.Recovery{Cluster: "demo"})
	w.Expect(err).To(Succeed())
	w.Expect(os.WriteFile(w.request.StoreFile, settings, 0o600)).To(Succeed())
	w.Expect(os.WriteFile(filepath.Join(dir, "binlog.index"), nil, 0o600)).To(Succeed())
	w.restart()
	return w
}

func (w *world) restart() {
	w.reader = Reader{Open: func(protocol.Store) (store.Store, error) { return w.store, nil }}
}

func (w *world) archive(info format.Info) *repository.Repository {
	codec, _ := store.NewCodec("")
	info.Cluster = "demo"
	r := repository.New(w.store, codec, info)
	w.Expect(r.Init(w.t.Context())).To(Succeed())
	return r
}

// takeOver starts the term of a primary that has executed a set.
func (w *world) takeOver(executed gtid.Set) {
	w.index, w.logged = format.Catalog{Index: &w.index}.Takeover(1, executed, ""), executed
	w.putIndex()
}

func (w *world) putIndex() { w.Expect(w.repo.PutIndex(w.t.Context(), w.index, false)).To(Succeed()) }

func (w *world) put(c format.Chunk, events []byte, n int64) {
	c.Writer, c.Number, c.Before, c.Source, c.Description = w.index.Writer, n, w.logged, "binlog", description()
	c.FirstCommit, c.LastCommit = w.now, w.now
	sealed, err := w.repo.Seal(c, events)
	w.Expect(err).To(Succeed())
	w.Expect(w.repo.PutChunk(w.t.Context(), sealed)).To(Succeed())
	w.index.Append(sealed.Chunk)
	w.logged = w.logged.Union(c.GTIDs)
}

// commit archives count transactions of a server, each in a chunk of its own.
func (w *world) commit(server string, count int) {
	for range count {
		n := w.logged.Last(server) + 1
		w.put(format.Chunk{GTIDs: set(fmt.Sprintf("%s:%d", server, n))}, transaction(server, n, w.now), w.index.Next)
	}
}

// read makes one request, and applies what it yields.
func (w *world) read() Reply {
	w.requests.Store(0)
	reply := w.reader.Read(context.WithValue(w.t.Context(), reading{}, true), w.request)
	w.Expect(reply.Written.Intersect(w.request.Executed).String()).To(BeEmpty())
	w.request.Executed = w.request.Executed.Union(reply.Written)
	return reply
}

// follow applies all that it can, and returns the reason for which it stopped.
func (w *world) follow() protocol.SourceReason {
	for {
		switch reply := w.read(); {
		case reply.Problem != nil:
			return reply.Problem.Reason
		case reply.Written.IsEmpty() && !reply.More:
			return ""
		}
	}
}

func (w *world) expect(reason protocol.SourceReason, executed string) {
	w.t.Helper()
	w.Expect(w.follow()).To(Equal(reason))
	w.Expect(w.request.Executed.String()).To(Equal(executed))
}

func TestPollsCostABoundedNumberOfRequests(t *testing.T) {
	w := newWorld(t)
	w.commit(first, 300)
	w.putIndex()
	w.request.Executed = set(first + ":1-298")
	w.Expect(w.read().Written.String()).To(Equal(first + ":299-300"))
	w.Expect(w.requests.Load()).To(BeNumerically("<=", 20))

	idle := w.read()
	w.Expect(idle).To(Equal(Reply{Read: true, Archived: w.logged}))
	w.Expect(w.requests.Load()).To(BeEquivalentTo(2))

	w.commit(first, 1)
	w.Expect(w.read().Written.String()).To(Equal(first + ":301"))
	w.Expect(w.requests.Load()).To(BeNumerically("<=", 6))
}

func TestFollowingContinuesFromAnyTransaction(t *testing.T) {
	w := newWorld(t)
	w.put(format.Chunk{GTIDs: set(first + ":1-2")}, slices.Concat(transaction(first, 1, w.now), transaction(first, 2, w.now)), 1)
	large := transaction(first, 3, w.now)
	w.put(format.Chunk{Partial: set(first + ":3")}, large[:30], 2)
	w.expect("", first+":1-2")
	w.put(format.Chunk{Partial: set(first + ":3"), Continued: true}, large[30:60], 3)
	w.put(format.Chunk{GTIDs: set(first + ":3"), Continued: true}, large[60:], 4)
	w.commit(first, 1)
	w.expect("", first+":1-4")
	w.takeOver(w.logged)
	w.commit(second, 2)
	for _, from := range []string{"", first + ":1", first + ":1-2", first + ":1-3", first + ":1-4," + second + ":1"} {
		w.restart()
		w.request.Executed = set(from)
		w.expect("", first+":1-4,"+second+":1-2")
	}
}

func TestAKnownDeadBranchIsNotApplied(t *testing.T) {
	w := newWorld(t)
	w.commit(first, 2)
	w.expect("", first+":1-2")
	w.commit(first, 3)
	w.takeOver(set(first + ":1-3"))
	w.Expect(w.reader.Read(t.Context(), Request{
		Followed: w.request.Followed, StoreFile: w.request.StoreFile, Executed: w.request.Executed, Pending: set(first + ":3-5"),
	})).To(HaveField("Revoked", true))
	w.commit(second, 1)
	w.expect("", first+":1-3,"+second+":1")
}

func TestAnAppliedDeadBranchStopsFollowing(t *testing.T) {
	for name, adopted := range map[string]bool{"disowned": true, "stored after the successor read the archive": false} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.commit(first, 2)
			before := w.index
			w.commit(first, 1)
			w.expect("", first+":1-3")
			if !adopted {
				w.index = before
			}
			w.takeOver(set(first + ":1-2"))
			w.commit(second, 1)
			w.expect(api.ReasonSourceDiverged, first+":1-3")
		})
	}
}

func TestReusedGTIDsStopOnlyAServerWithTheAbandonedTransactions(t *testing.T) {
	w := newWorld(t)
	w.commit(first, 2)
	w.expect("", first+":1-2")
	abandoned := w.now
	w.now = w.now.Add(time.Minute)
	w.index = *format.Catalog{Index: &w.index}.Restart(abandoned.Add(time.Second)).Index
	w.takeOver(gtid.Set{})
	w.commit(first, 3)

	logAt := func(commit time.Time) {
		file := slices.Concat([]byte(binlog.Magic), description(), event(binlog.PreviousGTIDsEvent, make([]byte, 8)), transaction(first, 2, commit))
		w.Expect(os.WriteFile(filepath.Join(w.request.BinlogDir, "binlog.000001"), file, 0o600)).To(Succeed())
		w.Expect(os.WriteFile(filepath.Join(w.request.BinlogDir, "binlog.index"), []byte("./binlog.000001\n"), 0o600)).To(Succeed())
		w.restart()
	}
	w.expect(api.ReasonSourceDiverged, first+":1-2")
	logAt(abandoned)
	w.expect(api.ReasonSourceDiverged, first+":1-2")
	logAt(w.now)
	w.expect("", first+":1-3")
}

func TestNothingIsAppliedBeyondAGap(t *testing.T) {
	w := newWorld(t)
	w.commit(first, 1)
	w.takeOver(set(first + ":1-2"))
	w.commit(second, 1)
	w.expect(api.ReasonSourcePurged, first+":1")

	w.logged = set(first + ":1")
	w.commit(first, 1) // A peer supplies it.
	w.expect("", first+":1-2,"+second+":1")
}

func TestLostAndPrunedChunksAreReportedAsPurged(t *testing.T) {
	w := newWorld(t)
	w.commit(first, 1)
	pruned := w.index.Writer
	w.takeOver(w.logged)
	w.commit(first, 1)
	w.Expect(w.store.Delete(t.Context(), "demo/source/"+format.ChunkKey(pruned, 1))).To(Succeed())
	w.expect(api.ReasonSourcePurged, "")
	w.index.Drop(format.Expired{Spans: []format.ExpiredSpan{{Writer: pruned, First: 1, Last: 1}}})
	w.putIndex()
	w.expect(api.ReasonSourcePurged, "")
}

func TestAnOutageOfTheStoreIsReportedAndEnds(t *testing.T) {
	w := newWorld(t)
	w.commit(first, 1)
	w.expect("", first+":1")
	w.commit(first, 1)
	w.store.Before(func(context.Context, storetest.Call) error {
		return protocol.Failf(protocol.CauseStoreAccessDenied, "denied")
	})
	w.expect(api.ReasonSourceUnreachable, first+":1")
	w.store.Before(func(context.Context, storetest.Call) error { return nil })
	w.expect("", first+":1-2")
}

func TestAStoppedArchiverIsNotTakenForAnIdleSource(t *testing.T) {
	w := newWorld(t)
	w.now = w.now.Add(-time.Hour)
	w.store.SetClock(func() time.Time { return w.now })
	w.commit(first, 1)
	w.putIndex()
	w.expect(api.ReasonSourceUnreachable, first+":1")
	w.Expect(w.read()).To(HaveField("Read", true))

	w.now = time.Now()
	w.putIndex()
	w.expect("", first+":1")
}

func TestTheDelayHoldsBackRecentTransactions(t *testing.T) {
	w := newWorld(t)
	w.now = w.now.Add(-40 * time.Minute)
	w.commit(first, 2)
	w.now = w.now.Add(20 * time.Minute)
	w.commit(first, 1)
	w.request.Delay = 30 * time.Minute
	w.expect("", first+":1-2")
	w.Expect(w.read()).To(And(HaveField("Held", true), HaveField("Oldest", BeTemporally("==", w.now))))
	w.Expect(w.requests.Load()).To(BeEquivalentTo(2))
	w.request.Delay = 0
	w.expect("", first+":1-3")
}

func TestTheSourceIsFoundAmongArchivesOfTheSameName(t *testing.T) {
	for name, c := range map[string]struct {
		others   []format.Info
		followed repository.Followed
		want     string
	}{
		"never its own":                     {others: []format.Info{{ID: "own", Parent: "source"}}, want: "source"},
		"its seed":                          {others: []format.Info{{ID: "sibling", Parent: "source"}}, followed: repository.Followed{Seed: "source"}, want: "source"},
		"never that of its adopted volumes": {others: []format.Info{{ID: "earlier", Parent: "source"}, {ID: "own", Adopted: "earlier"}}, want: "source"},
		"a standby of its adopted volumes": {
			others:   []format.Info{{ID: "earlier"}, {ID: "own", Adopted: "earlier"}, {ID: "child", Parent: "earlier"}},
			followed: repository.Followed{Demoted: true}, want: "child",
		},
		"its former standby": {others: []format.Info{{ID: "child", Parent: "own"}}, followed: repository.Followed{Seed: "source", Demoted: true}, want: "child"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			for _, info := range c.others {
				w.archive(info)
			}
			codec, _ := store.NewCodec("")
			c.followed.Cluster, c.followed.Own = "demo", "own"
			r, err := repository.OpenFollowed(t.Context(), w.store, codec, c.followed)
			w.Expect(err).To(Succeed())
			w.Expect(r.ID()).To(Equal(c.want))
		})
	}
}

func TestAMariaDBTransactionWithALocalServerIDIsRefused(t *testing.T) {
	g, q := NewWithT(t), Request{ServerIDs: []uint32{1, 2}}
	g.Expect(problemOf(q.checkServerID(binlog.Transaction{GTID: set("0-2-7")}))).To(HaveField("Reason", BeEquivalentTo(api.ReasonSourceServerID)))
	g.Expect(q.checkServerID(binlog.Transaction{GTID: set("0-3-7")})).To(Succeed())
}
