package archiver

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const rpo = 10 * time.Second

var errDown = protocol.Failf(protocol.CauseStoreUnreachable, "the store is down")

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func set(text string) gtid.Set {
	s, err := gtid.Parse(text)
	if err != nil {
		panic(err)
	}
	return s
}

// pass advances the clock of a synctest bubble.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func event(kind binlog.EventType, body []byte) []byte {
	e := make([]byte, binlog.HeaderSize)
	e[4] = byte(kind)
	binary.LittleEndian.PutUint32(e[9:], uint32(binlog.HeaderSize+len(body)+binlog.ChecksumSize))
	e = append(e, body...)
	return binary.LittleEndian.AppendUint32(e, crc32.ChecksumIEEE(e))
}

func rawUUID(text string) []byte {
	raw, _ := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	return raw
}

func preamble(previous gtid.Set) []byte {
	le := binary.LittleEndian
	description := make([]byte, 58)
	description[0], description[57] = 4, 1
	sources := strings.FieldsFunc(previous.String(), func(r rune) bool { return r == ',' })
	encoded := le.AppendUint64(nil, uint64(len(sources)))
	for _, source := range sources {
		parts := strings.Split(source, ":")
		encoded = le.AppendUint64(append(encoded, rawUUID(parts[0])...), uint64(len(parts)-1))
		for _, interval := range parts[1:] {
			ends := strings.Split(interval, "-")
			first, _ := strconv.ParseUint(ends[0], 10, 64)
			last, _ := strconv.ParseUint(ends[len(ends)-1], 10, 64)
			encoded = le.AppendUint64(le.AppendUint64(encoded, first), last+1)
		}
	}
	return slices.Concat([]byte(binlog.Magic), event(binlog.FormatDescriptionEvent, description), event(binlog.PreviousGTIDsEvent, encoded))
}

type transaction struct {
	gtid   gtid.Set
	events []byte
}

// world is a Cluster with simulated servers and real archivers, in a synctest bubble.
type world struct {
	t           *testing.T
	store       *storetest.Memory
	destination string

	mu         sync.Mutex
	nodes      []*node
	primary    *node
	generation int64
	revision   int
	numbers    map[string]uint64
	events     map[string][]byte
	// stores are by the path and the encryption key of a destination.
	stores map[string]*storetest.Memory
	// standby is set while the Cluster follows a source.
	standby *Standby
}

// simulate runs a test with n instances, of which the first is the primary.
func simulate(t *testing.T, n int, test func(w *world, nodes ...*node)) {
	t.Helper()
	// Pooled zstd coders have channels, which must not pass from one bubble to the next. Two collections empty a pool.
	defer runtime.GC()
	defer runtime.GC()
	synctest.Test(t, func(t *testing.T) {
		w := &world{
			t: t, store: storetest.NewMemory(), destination: filepath.Join(t.TempDir(), "archive.json"),
			numbers: map[string]uint64{}, events: map[string][]byte{},
		}
		w.stores = map[string]*storetest.Memory{"": w.store}
		w.mount(protocol.Destination{ArchiveID: "u"})
		for i := 1; i <= n; i++ {
			n := &node{w: w, name: fmt.Sprint("c-", i), uuid: fmt.Sprintf("aaaaaaaa-0000-0000-0000-%012d", i), dir: t.TempDir()}
			n.rotate()
			w.nodes = append(w.nodes, n)
		}
		w.promote(w.nodes[0], 1)
		test(w, w.nodes...)
	})
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) mount(d protocol.Destination) {
	text, err := json.Marshal(d)
	check(w.t, err)
	check(w.t, os.WriteFile(w.destination+".new", text, 0o600))
	check(w.t, os.Rename(w.destination+".new", w.destination))
}

func open(s store.Store) *repository.Repository {
	codec, _ := store.NewCodec("")
	return repository.New(s, codec, format.Info{ID: "u", Cluster: "c"})
}

// promote makes n the primary. The former one does not notice: its cache is stale and its server stays writable.
func (w *world) promote(n *node, generation int64) {
	w.locked(func() { w.primary, w.generation, n.cached, n.writable = n, generation, generation, true })
}

// inspecting marks the test's own calls of the store.
type inspecting struct{}

func (w *world) ctx() context.Context {
	return context.WithValue(context.Background(), inspecting{}, true)
}

// hook adapts a hook so that it sees only the archivers' calls.
func hook(h storetest.Hook) storetest.Hook {
	return func(ctx context.Context, c storetest.Call) error {
		if ctx.Value(inspecting{}) != nil {
			return nil
		}
		return h(ctx, c)
	}
}

func (w *world) storeDown() {
	w.store.Before(hook(func(context.Context, storetest.Call) error { return errDown }))
}

func (w *world) backup(id string, of gtid.Set) {
	_, err := open(w.store).PutManifest(w.ctx(), format.Manifest{Format: format.Format, Method: format.MethodClone, ID: id, GTIDs: of, ConsistentAt: time.Now()})
	check(w.t, err)
	w.locked(func() { w.revision++ })
}

func (w *world) catalog() format.Catalog {
	c, err := open(w.store).Catalog(w.ctx())
	if err != nil {
		w.t.Errorf("reading the catalog: %v", err)
	}
	return c
}

// stored reads back every indexed chunk, compares each transaction with the original, and returns their set.
func (w *world) stored() (all gtid.Set) {
	c := w.catalog()
	if c.Index == nil {
		return all
	}
	var events, description []byte
	for _, span := range c.Index.Spans {
		for e, err := range open(w.store).Chunks(w.ctx(), []format.Span{span}, span.GTIDs) {
			if err != nil {
				w.t.Errorf("reading chunks: %v", err)
				return all
			}
			events, description = append(events, e.Data...), e.Chunk.Description
		}
	}
	s, err := binlog.NewScanner(bytes.NewReader(events), description)
	for err == nil {
		var t binlog.Transaction
		var got bytes.Buffer
		if t, err = s.Next(); err == nil {
			_, err = s.WriteTo(&got)
			w.locked(func() {
				if !bytes.Equal(got.Bytes(), w.events[t.GTID.String()]) || all.Contains(t.GTID) {
					w.t.Errorf("%s is stored twice or differs from the original", t.GTID)
				}
			})
			all = all.Union(t.GTID)
		}
	}
	if len(events) > 0 && !errors.Is(err, io.EOF) {
		w.t.Errorf("scanning the archive: %v", err)
	}
	return all
}

func (w *world) expectStored(want gtid.Set) {
	w.t.Helper()
	if got := w.stored(); !got.Equal(want) {
		w.t.Fatalf("the archive holds %q, want %q", got, want)
	}
}

// expectRecovery checks the plan for the latest point.
func (w *world) expectRecovery(want gtid.Set) {
	w.t.Helper()
	plan, err := open(w.store).Plan(w.ctx(), w.catalog(), "", protocol.Target{Kind: protocol.TargetLatest})
	if err != nil || !plan.End.Equal(want) {
		w.t.Fatalf("a recovery ends at %q (%v), want %q", plan.End, err, want)
	}
}

// node is an instance. It is the Manager of its archiver.
type node struct {
	w               *world
	name, uuid, dir string

	files                    []string
	rotations                int
	logged, executed, purged gtid.Set
	// cached is the generation in which it believes to be the primary.
	cached                int64
	writable, down, final bool
	reported              protocol.Archive
	// onReport runs outside the lock.
	onReport func(protocol.Archive)
	// hangs makes requests for its transactions wait; cutAfter ends its answers after so many bytes.
	hangs    bool
	cutAfter int
}

func (n *node) path(file string) string { return filepath.Join(n.dir, file) }

func (n *node) writeIndex() {
	var index string
	for _, f := range n.files {
		index += "/var/lib/mysql/binlog/" + f + "\n"
	}
	check(n.w.t, os.WriteFile(n.path("index.new"), []byte(index), 0o600))
	check(n.w.t, os.Rename(n.path("index.new"), n.path("binlog.index")))
}

func (n *node) rotate() {
	if n.rotations++; n.rotations > 1 {
		n.write(event(binlog.RotateEvent, []byte("next")))
	}
	n.files = append(n.files, fmt.Sprintf("binlog.%06d", n.rotations))
	check(n.w.t, os.WriteFile(n.path(n.files[len(n.files)-1]), preamble(n.logged), 0o600))
	n.writeIndex()
}

func (n *node) write(b []byte) {
	f, err := os.OpenFile(n.path(n.files[len(n.files)-1]), os.O_APPEND|os.O_WRONLY, 0)
	check(n.w.t, err)
	_, err = f.Write(b)
	check(n.w.t, errors.Join(err, f.Close(), os.Chtimes(f.Name(), time.Now(), time.Now())))
}

// purgeTo deletes the files before one.
func (n *node) purgeTo(file string) {
	previous, err := (&Log{Dir: n.dir}).previous(file, format.Line{})
	check(n.w.t, err)
	for n.files[0] != file {
		check(n.w.t, os.Remove(n.path(n.files[0])))
		n.files = n.files[1:]
	}
	n.writeIndex()
	n.w.locked(func() { n.purged = n.purged.Union(previous) })
}

func (n *node) purgeAll() {
	n.rotate()
	n.purgeTo(n.files[len(n.files)-1])
}

func (w *world) newTransaction(source string, size int) (t transaction) {
	w.locked(func() {
		le := binary.LittleEndian
		w.numbers[source]++
		t.gtid = set(fmt.Sprintf("%s:%d", source, w.numbers[source]))
		rest := event(binlog.QueryEvent, bytes.Repeat([]byte(t.gtid.String()), size)[:size])
		fields := le.AppendUint64(append([]byte{0}, rawUUID(source)...), w.numbers[source])
		fields = le.AppendUint64(append(fields, make([]byte, 17)...), uint64(time.Now().UnixMicro()))
		fields[len(fields)-1] = 0xfe // The timestamp has 7 bytes; 8 bytes of length follow.
		fields = le.AppendUint64(fields, uint64(binlog.HeaderSize+len(fields)+8+binlog.ChecksumSize+len(rest)))
		t.events = append(event(binlog.GTIDEvent, fields), rest...)
		w.events[t.gtid.String()] = t.events
	})
	return t
}

// log writes a transaction that is not executed yet.
func (n *node) log(t transaction) {
	n.write(t.events)
	n.logged = n.logged.Union(t.gtid)
}

func (n *node) execute(t transaction) {
	n.w.locked(func() { n.executed = n.executed.Union(t.gtid).WithoutSource(flavor.HeartbeatSource) })
}

// commit executes a transaction of about size bytes here and on the replicas.
func (n *node) commit(size int, replicas ...*node) gtid.Set {
	t := n.w.newTransaction(n.uuid, size)
	for _, on := range append(replicas, n) {
		on.log(t)
		on.execute(t)
	}
	return t.gtid
}

func (n *node) heartbeat() { n.log(n.w.newTransaction(flavor.HeartbeatSource, 10)) }

func (n *node) server() Server {
	return Server{UUID: n.uuid, Executed: n.executed, Purged: n.purged, ReadAt: time.Now(), Standby: n.w.standby}
}

func (n *node) view(live bool) (v View) {
	n.w.locked(func() {
		v = View{Generation: n.cached, RPO: rpo, Revision: strconv.Itoa(n.w.revision), Final: n.final}
		if live && n.w.primary != n {
			v.Generation = 0
		}
		if v.Generation != 0 && n.writable {
			v.Server = new(n.server())
		}
		for _, other := range n.w.nodes {
			if other != n {
				v.Peers = append(v.Peers, other.name)
			}
		}
	})
	return v
}

func (n *node) View(context.Context) (View, error)    { return n.view(false), nil }
func (n *node) Confirm(context.Context) (View, error) { return n.view(true), nil }

func (n *node) Fetch(ctx context.Context, name string, want gtid.Set) (io.ReadCloser, error) {
	var peer node
	n.w.locked(func() {
		p := n.w.nodes[slices.IndexFunc(n.w.nodes, func(p *node) bool { return p.name == name })]
		peer = node{w: &world{}, uuid: p.uuid, dir: p.dir, executed: p.executed, purged: p.purged, down: p.down, hangs: p.hangs, cutAfter: p.cutAfter}
	})
	if peer.hangs {
		<-ctx.Done()
	}
	if peer.down || peer.hangs {
		return nil, errors.New("no answer")
	}
	var answer bytes.Buffer
	err := Export(&answer, peer.dir, peer.server(), want)
	if peer.cutAfter > 0 {
		answer.Truncate(min(peer.cutAfter, answer.Len()))
	}
	return io.NopCloser(&answer), err
}

func (n *node) Report(_ context.Context, a protocol.Archive) error {
	n.w.locked(func() { n.reported = a })
	if n.onReport != nil {
		n.onReport(a)
	}
	return nil
}

func (n *node) report() (a protocol.Archive) {
	n.w.locked(func() { a = n.reported })
	return a
}

// state is the reported state of an archiver that works.
func (n *node) state() protocol.ArchiveState {
	n.w.t.Helper()
	a := n.report()
	if a.State == nil || a.Failure != nil {
		n.w.t.Fatalf("%s reports %+v, %v", n.name, a.State, a.Failure)
	}
	return *a.State
}

// start runs an archiver with chunks of the given size. The function that it returns kills it.
func (n *node) start(chunk int) (kill func()) {
	a := New(Options{
		Manager: n, ClusterUID: "u", BinlogDir: n.dir, DestinationFile: n.w.destination, Log: logr.Discard(),
		Open: func(d protocol.Destination) (r *repository.Repository, err error) {
			n.w.locked(func() { r = open(n.w.stores[d.Store.Path+d.Store.EncryptionKey]) })
			return r, nil
		},
	})
	a.buffer = a.buffer[:0:chunk]
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { a.Run(ctx) })
	kill = func() {
		cancel()
		running.Wait()
	}
	n.w.t.Cleanup(kill)
	return kill
}
