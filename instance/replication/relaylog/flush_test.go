package relaylog

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// volume is a relay log without a server.
type volume struct {
	*WithT

	dir string
}

func newVolume(t *testing.T) volume {
	t.Helper()
	v := volume{NewWithT(t), t.TempDir()}
	v.write(indexFile, "relay.000001\n")
	v.write("relay.000001", "a")
	return v
}

func (v volume) write(name, content string) {
	v.Expect(os.WriteFile(filepath.Join(v.dir, name), []byte(content), 0o600)).To(Succeed())
}

// start returns the Guard of a new container.
func (v volume) start(cache string) *Guard {
	server := mysql.Open(mysql.Options{})
	server.Close() // Only its dialect is used.
	g := NewGuard(Options{
		Server: server, StateDir: v.dir, DataDir: v.dir, LogDir: v.dir, Cache: cache,
		Policy: func() (Policy, bool) { return Policy{SemiSync: true}, true },
	})
	v.Expect(g.CheckFiles()).To(Succeed())
	return g
}

func (v volume) debt() debt {
	d, _, err := (&record{path: filepath.Join(v.dir, recordFile)}).get()
	v.Expect(err).NotTo(HaveOccurred())
	return d
}

func TestOnlyChangedFilesAreFlushed(t *testing.T) {
	v := newVolume(t)
	var synced []string
	f := flusher{dir: v.dir, sync: func(path string) error {
		name, _ := filepath.Rel(v.dir, path)
		synced = append(synced, name)
		return syncFile(path)
	}}
	flush := func() []string {
		synced = nil
		v.Expect(f.flush()).To(Succeed())
		return synced
	}
	v.Expect(flush()).To(Equal([]string{"relay.000001", indexFile, "."}))
	v.Expect(flush()).To(BeEmpty())
	v.write("relay.000001", "ab")
	v.Expect(flush()).To(Equal([]string{"relay.000001"}))
	v.write("relay.000001", "abc")
	v.write("relay.000002", "a")
	v.write(indexFile, "relay.000001\nrelay.000002\n")
	v.Expect(flush()).To(Equal([]string{"relay.000001", "relay.000002", indexFile, "."}))
	v.Expect(os.Remove(filepath.Join(v.dir, "relay.000001"))).To(Succeed())
	v.Expect(flush()).NotTo(ContainElement("relay.000002"))
}

func TestFailedFlushIsALossAndKeepsTheMark(t *testing.T) {
	v := newVolume(t)
	g := v.start("a")
	g.flusher.sync = func(string) error { return &fs.PathError{Err: syscall.EIO} }
	v.Expect(g.flushInBackground()).To(Succeed(), "an unmarked volume is not flushed")
	v.Expect(g.record.setMark("a")).To(Succeed())
	v.Expect(g.flushInBackground()).To(MatchError(syscall.EIO))
	v.Expect(v.debt()).To(Equal(debt{Unknown: true, Damaged: true}))
	v.Expect(g.AfterStop()).To(MatchError(syscall.EIO))
	v.Expect(g.record.mark()).To(Equal("a"))
}

func TestMarkBecomesADebtOnlyIfThePageCacheWasLost(t *testing.T) {
	v := newVolume(t)
	v.Expect(v.start("a").record.setMark("a")).To(Succeed())
	g := v.start("a")
	v.Expect(v.debt()).To(BeZero(), "a killed container")
	v.Expect(g.AfterStop()).To(Succeed())
	v.Expect(v.start("b").record.setMark("b")).To(Succeed())
	v.Expect(v.debt()).To(BeZero(), "a clean stop")

	fenced := NewGuard(Options{StateDir: v.dir, LogDir: v.dir, Cache: "c"})
	v.Expect(fenced.AfterStop()).To(Succeed())
	v.Expect(v.start("d").AfterStop()).To(Succeed())
	v.Expect(v.debt().Unknown).To(BeTrue(), "a node crash, and a Pod that started no server")
	v.start("e")
	v.Expect(v.debt().Unknown).To(BeTrue(), "a further restart")
}

func TestGoalIncludesCommitsThatThePrimaryHasNotExecuted(t *testing.T) {
	g := NewWithT(t)
	const uuid = "11111111-1111-1111-1111-111111111111"
	set := func(numbers string) gtid.Set {
		s, err := gtid.Parse(uuid + ":" + numbers)
		g.Expect(err).NotTo(HaveOccurred())
		return s
	}
	replica := func(received string) *protocol.MySQL {
		return &protocol.MySQL{Executed: set("1"), Replication: &protocol.Replication{Connected: true, SourceUUID: uuid, Received: set(received)}}
	}
	var target goal
	target.update(&protocol.MySQL{ServerUUID: uuid, Executed: set("1-5"), Committing: set("6-7")}, 1)
	g.Expect(target.reachedBy(replica("1-6"), debt{})).To(BeFalse())
	target.update(&protocol.MySQL{ServerUUID: uuid, Executed: set("1-9")}, 1)
	g.Expect(target.reachedBy(replica("1-7"), debt{})).To(BeTrue(), "the goal does not grow")
	g.Expect(target.reachedBy(replica("1-7"), debt{Damaged: true})).To(BeFalse(), "a damaged relay log does not count")
	g.Expect(target.reachedBy(replica("1-7"), debt{Truncation: &truncation{Handoff: set("1-2")}})).To(BeFalse(), "a truncated commit is not applied")
	g.Expect(target.reachedBy(replica("1-7"), debt{Truncation: &truncation{Handoff: set("1")}})).To(BeTrue(), "all truncated commits are applied")
	target.update(&protocol.MySQL{ServerUUID: uuid, Executed: set("1-9"), Committing: set("20")}, 2)
	g.Expect(target.reachedBy(replica("1-9"), debt{})).To(BeFalse())
	target.update(&protocol.MySQL{ServerUUID: uuid, Executed: set("1-9")}, 2)
	g.Expect(target.reachedBy(replica("1-9"), debt{})).To(BeTrue(), "a reserved GTID was not committed")
}

func TestParameterWinsOverRelayLogFlush(t *testing.T) {
	for _, tc := range []struct {
		flush     api.RelayLogFlush
		parameter string
		want      Policy
	}{
		{"", "", Policy{SemiSync: true, EveryEvent: true}},
		{api.FlushEveryEvent, "", Policy{SemiSync: true, EveryEvent: true}},
		{api.FlushBackground, "", Policy{SemiSync: true, Background: true}},
		{api.FlushBackground, "1", Policy{SemiSync: true, EveryEvent: true}},
		{api.FlushBackground, "100", Policy{SemiSync: true}},
		{api.FlushEveryEvent, "0", Policy{SemiSync: true}},
	} {
		c := &api.Cluster{Spec: api.ClusterSpec{Instances: 3, MinSyncReplicas: 1}}
		c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true), RelayLogFlush: tc.flush}
		if tc.parameter != "" {
			c.Spec.MySQL.Parameters = map[string]string{"sync_relay_log": tc.parameter}
		}
		if got := PolicyOf(c); got != tc.want {
			t.Errorf("%q with parameter %q: got %+v", tc.flush, tc.parameter, got)
		}
	}
}

func TestIndexIsRebuiltFromTheFiles(t *testing.T) {
	v := newVolume(t)
	for _, name := range []string{"relay.000004", "relay.000005", "relay.000006", "relay.index.new", "binlog.000007"} {
		v.write(name, "a")
	}
	all := []string{"relay.000004", "relay.000005", "relay.000006"}
	for _, index := range [][]string{nil, all, all[:1], {"relay.000003", "relay.000004"}, {"relay.000003"}, {"relay.000004", "relay.00"}} {
		v.Expect(sequence(v.dir, index)).To(Equal(all), "%q", index)
	}
}

func TestEncryptedRelayLogIsNotRepaired(t *testing.T) {
	const encryptedMagic = "\xfdbin"
	v := newVolume(t)
	v.write("relay.000001", encryptedMagic+"secret")
	v.Expect(repair(v.dir)).To(BeEmpty())
	v.Expect(os.ReadFile(filepath.Join(v.dir, "relay.000001"))).To(BeEquivalentTo(encryptedMagic + "secret"))
}

func TestGrowingRelayLogIsFlushedTenTimesASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVolume(t)
		g := v.start("a")
		v.Expect(g.record.setMark("a")).To(Succeed())
		flushes := 0
		g.flusher.sync = func(path string) error {
			if filepath.Base(path) == "relay.000001" {
				flushes++
				v.write("relay.000001", strings.Repeat("a", 1+flushes))
			}
			return nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second+flushInterval/2)
		defer cancel()
		v.Expect(g.Run(ctx)).To(Succeed())
		v.Expect(flushes).To(Equal(10))
	})
}

func TestFlushingStartsWithTheMark(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVolume(t)
		g := v.start("a")
		const markAt = time.Minute + time.Millisecond
		time.AfterFunc(markAt, func() { v.Expect(g.record.setMark("a")).To(Succeed()) })
		ctx, cancel := context.WithTimeout(t.Context(), markAt+flushInterval)
		defer cancel()
		flushed := false
		g.flusher.sync = func(string) error { flushed = flushed || ctx.Err() == nil; return nil }
		v.Expect(g.Run(ctx)).To(Succeed())
		v.Expect(flushed).To(BeTrue())
	})
}

func TestRepairFinishesAnInterruptedChangeOfTheIndex(t *testing.T) {
	v := newVolume(t)
	whole := slices.Clone(log(trx(1)))
	copy(whole[len(binlog.Magic)+binlog.HeaderSize+2:], "MariaDB")
	v.write("relay.000002", string(whole))
	v.write("relay.000003", string(whole))
	v.write(indexFile, "relay.000002\n")
	v.write("relay.index_crash_safe", "relay.000002\nrelay.000003\n")
	v.write("relay.~rec~", "relay.000001\nrelay.000003\n")
	v.Expect(repair(v.dir)).To(BeEmpty())
	v.Expect(fs.Glob(os.DirFS(v.dir), "*")).To(Equal([]string{"relay.000002", "relay.000003", indexFile}))
	v.Expect(listed(filepath.Join(v.dir, indexFile))).To(Equal([]string{"relay.000002", "relay.000003"}))
}

func TestRelayLogIsListedDuringARotation(t *testing.T) {
	g, dir := NewWithT(t), t.TempDir()
	g.Expect(os.WriteFile(filepath.Join(dir, indexCopy), []byte("./relay.000007\n"), 0o600)).To(Succeed())
	names, _, err := list(dir)
	g.Expect(names, err).To(Equal([]string{"relay.000007"}))
}
