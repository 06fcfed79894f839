package rewind

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/testing/disktest"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/flavor"
)

type log = [][]byte

func heartbeat(number uint64) []byte { return dml(flavor.HeartbeatSource, number) }

// In these tests the file follows own:1-9, and the new primary has own:1-10.
var head = preamble("8.4.2", 9)

func TestCutRemovesAndSavesTheTail(t *testing.T) {
	torn := dml(own, 13)
	for name, c := range map[string]struct {
		kept, saved, dropped log
		removed              string
	}{
		"DML":                      {kept: log{dml(own, 10)}, saved: log{dml(own, 11), dml(own, 12)}, removed: "11-12"},
		"the whole file":           {saved: log{dml(own, 11)}, removed: "11"},
		"heartbeats":               {kept: log{heartbeat(1), dml(own, 10), heartbeat(2)}, saved: log{dml(own, 11), heartbeat(3), dml(own, 12), heartbeat(4)}, removed: "11-12"},
		"an empty transaction":     {saved: log{transaction(own, 11, query("BEGIN"), query("COMMIT"))}, removed: "11"},
		"DDL":                      {saved: log{ddl(11)}, removed: "11"},
		"XA PREPARE":               {kept: log{xa(10, "a")}, saved: log{xa(11, "b")}, removed: "11"},
		"XA COMMIT":                {kept: log{xa(10, "a")}, saved: log{transaction(own, 11, query("XA COMMIT a"))}, removed: "11"},
		"a kept MyISAM write":      {kept: log{transaction(own, 10, query("BEGIN"), rows, query("COMMIT"))}, saved: log{dml(own, 11)}, removed: "11"},
		"a torn header":            {saved: log{dml(own, 11)}, dropped: log{torn[:7]}, removed: "11"},
		"a torn last event":        {saved: log{dml(own, 11)}, dropped: log{torn[:len(torn)-1]}, removed: "11"},
		"zeros":                    {saved: log{dml(own, 11)}, dropped: log{make([]byte, 200_000)}, removed: "11"},
		"a torn event, then zeros": {saved: log{dml(own, 11)}, dropped: log{torn[:len(torn)-40], make([]byte, 4096)}, removed: "11"},
	} {
		t.Run(name, func(t *testing.T) {
			v := newVolume(t, t.TempDir(), slices.Concat(log{head}, c.kept, c.saved, c.dropped)...)
			done, err := v.Cut(t.Context(), upTo(t, 10), 7)
			check(t, err)
			if done == nil || !done.Removed.Equal(set(t, own+":"+c.removed)) || done.Generation != 7 {
				t.Fatalf("got %+v", done)
			}
			closed := slices.Clone(head)
			closed[len(binlog.Magic)+17] = 0
			after := files(t, v)
			if after[logName] != string(head)+string(slices.Concat(c.kept...)) {
				t.Error("the log is not what was to be kept")
			}
			if !bytes.Equal(read(t, done.File), append(closed, slices.Concat(c.saved...)...)) {
				t.Error("the saved file is not what was removed")
			}
			if _, kept := after[uuidFile]; kept {
				t.Error("the server keeps its server_uuid")
			}
			if last, err := v.Last(); err != nil || !last.Removed.Equal(done.Removed) || last.File != done.File || !last.At.Equal(done.At) {
				t.Errorf("the last rewind is %+v (%v), want %+v", last, err, done)
			}
			if again, err := v.Cut(t.Context(), upTo(t, 10), 7); again != nil || err != nil || !maps.Equal(files(t, v), after) {
				t.Errorf("a second cut gave %+v, %v", again, err)
			}
		})
	}
}

func TestCutChangesNothing(t *testing.T) {
	closed, damaged := slices.Clone(head), dml(own, 12)
	closed[len(binlog.Magic)+17] = 0
	damaged[len(damaged)-50]++
	rotate := event(binlog.RotateEvent, []byte("12345678binlog.000003"))
	for name, c := range map[string]struct {
		log  log
		file string // an additional one, or one to remove
		want Reason
	}{
		"nothing is lacking":        {log: log{head, dml(own, 10)}},
		"only a heartbeat":          {log: log{head, dml(own, 10), heartbeat(1)}},
		"only a torn transaction":   {log: log{head, dml(own, 10), dml(own, 11)[:100]}},
		"a new file":                {log: log{preamble("8.4.2", 10)}},
		"a rotation of kept ones":   {log: log{head, dml(own, 10), rotate}},
		"an earlier file":           {log: log{preamble("8.4.2", 11), dml(own, 12)}, want: Committed},
		"a rotation has begun":      {log: log{head, dml(own, 11), rotate}, want: Committed},
		"a closed file":             {log: log{closed, dml(own, 11)}, want: Committed},
		"a kept one follows":        {log: log{head, dml(own, 11), dml(own, 10)}, want: Interleaved},
		"a replicated transaction":  {log: log{head, dml(own, 11), dml(other, 1)}, want: Foreign},
		"MyISAM":                    {log: log{head, dml(own, 11), transaction(own, 12, query("BEGIN"), rows, query("COMMIT"))}, want: NotAtomic},
		"MyISAM as a statement":     {log: log{head, transaction(own, 11, query("BEGIN"), query("DELETE FROM m"), query("COMMIT"))}, want: NotAtomic},
		"a statement without XID":   {log: log{head, transaction(own, 11, query("OPTIMIZE TABLE t"))}, want: NotAtomic},
		"CREATE DATABASE":           {log: log{head, transaction(own, 11, flagged(binlog.QueryEvent, 8, queryBody(withXID, "CREATE DATABASE d")))}, want: NotAtomic},
		"DDL with a MyISAM table":   {log: log{head, ddl(11)}, file: "data/d/m_360.sdi", want: NotAtomic},
		"a reused XID":              {log: log{head, transaction(own, 10, query("XA COMMIT a")), xa(11, "a")}, want: NotAtomic},
		"XA before 8.0.30":          {log: log{preamble("8.0.29", 9), xa(11, "a")}, want: NotAtomic},
		"damage":                    {log: log{head, dml(own, 11), damaged, dml(own, 13)}, want: Unreadable},
		"encryption":                {log: log{[]byte("\xfdbin"), head[4:], dml(own, 11)}, want: Unreadable},
		"a torn preamble":           {log: log{head[:30]}, want: Unreadable},
		"no server_uuid":            {log: log{head, dml(own, 11)}, file: "data/" + uuidFile, want: Unreadable},
		"the record is unwriteable": {log: log{head, dml(own, 11)}, file: "rewind", want: NotSaved},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			v := newVolume(t, dir, c.log...)
			if path := filepath.Join(dir, c.file); c.file != "" && os.Remove(path) != nil {
				write(t, path, nil)
			}
			before := files(t, v)
			done, err := v.Cut(t.Context(), upTo(t, 10), 7)
			if done != nil || reasonOf(err) != c.want || c.want == "" && err != nil {
				t.Errorf("got %+v and %v (%s), want %q", done, err, reasonOf(err), c.want)
			}
			if !maps.Equal(files(t, v), before) {
				t.Error("the files have changed")
			}
		})
	}
}

// The samples are from a server. They have DML, XA, a compressed transaction, DDL and tagged GTIDs.
func TestCutAtEachTransactionOfARealLog(t *testing.T) {
	for _, sample := range []string{"crc32", "none"} {
		path := "../../../internal/mysql/binlog/testdata/" + sample + ".binlog"
		content := read(t, path)
		all, err := transactions(t, path)
		check(t, err)
		p, err := binlog.ReadPreamble(bytes.NewReader(content))
		check(t, err)
		for n, first := range all {
			v := newVolume(t, t.TempDir(), content)
			write(t, filepath.Join(v.DataDir, uuidFile), []byte("server-uuid="+first.GTID.String()[:len(own)]))
			r, err := v.plan(t.Context(), p.Previous.Union(union(all[:n])))
			if err != nil || r.Offset != first.offset || !r.Removed.Equal(union(all[n:])) {
				t.Errorf("%s, from %s: got %+v, %v", sample, first.GTID, r, err)
			}
		}
	}
}

func TestTheIndexIsFoundWhileTheServerReplacesIt(t *testing.T) {
	v := newVolume(t, t.TempDir(), head, dml(own, 11))
	index := filepath.Join(v.LogDir, "binlog.index")
	check(t, os.Rename(index, index+"_crash_safe"))
	if done, err := v.Cut(t.Context(), upTo(t, 10), 7); done == nil {
		t.Errorf("nothing was cut: %v", err)
	}
}

func TestACanceledCutIsNoRefusal(t *testing.T) {
	v := newVolume(t, t.TempDir(), head, dml(own, 11))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := v.Cut(ctx, upTo(t, 10), 7); !errors.Is(err, context.Canceled) || reasonOf(err) != "" {
		t.Errorf("got %v", err)
	}
}

var crashed = log{head, dml(own, 10), dml(own, 11), dml(own, 12)}

// expectAllOrNothing checks the volume after an interrupted rewind, and that another attempt completes it.
func expectAllOrNothing(t *testing.T, v Volume, finished bool) {
	t.Helper()
	model := newVolume(t, t.TempDir(), crashed...)
	before := files(t, model)
	_, err := model.Cut(t.Context(), upTo(t, 10), 7)
	check(t, err)
	after := files(t, model)

	check(t, v.Finish())
	if got := files(t, v); !maps.Equal(got, after) && (finished || !maps.Equal(got, before)) {
		t.Errorf("a server would start on %v", slices.Sorted(maps.Keys(got)))
	}
	_, err = v.Cut(t.Context(), upTo(t, 10), 7)
	check(t, err)
	if got := files(t, v); !maps.Equal(got, after) {
		t.Errorf("the second attempt left %v", slices.Sorted(maps.Keys(got)))
	}
}

func TestAKillAtAnyStepLeavesAllOrNothing(t *testing.T) {
	for n, finished := 0, false; !finished; n++ {
		t.Run(fmt.Sprint("after step ", n), func(t *testing.T) {
			finished = true // after a failure
			v := newVolume(t, t.TempDir(), crashed...)
			finished = interrupt(t, v, upTo(t, 10), n)
			expectAllOrNothing(t, v, finished)
		})
	}
	for _, name := range []string{savingFile, pendingFile + ".new"} {
		t.Run("inside "+name, func(t *testing.T) {
			v := newVolume(t, t.TempDir(), crashed...)
			write(t, v.path(name), []byte("{"))
			expectAllOrNothing(t, v, false)
		})
	}
}

// onDisk returns a disk with a crashed server's files, and where its copies are mounted.
func onDisk(t *testing.T, content ...[]byte) (*disktest.Disk, Volume) {
	t.Helper()
	mysqltest.Extended(t)
	source, mount := t.TempDir(), filepath.Join(t.TempDir(), "mount")
	newVolume(t, source, content...)
	check(t, os.Mkdir(mount, 0o750))
	return disktest.New(t, source, mount), Volume{DataDir: filepath.Join(mount, "data"), LogDir: filepath.Join(mount, "binlog")}
}

func TestAPowerLossAtAnyStepLeavesAllOrNothing(t *testing.T) {
	original, v := onDisk(t, crashed...)
	for n, finished := 0, false; !finished; n++ {
		t.Run(fmt.Sprint("after step ", n), func(t *testing.T) {
			finished = true // after a failure
			disk := original.Copy(t)
			finished = interrupt(t, v, upTo(t, 10), n)
			disk.CutPower(t)
			disk.Remount(t)
			expectAllOrNothing(t, v, finished)
		})
	}
}

func TestAFullVolume(t *testing.T) {
	original, v := onDisk(t, crashed...)
	fill := func(t *testing.T) {
		t.Helper()
		f, err := os.Create(filepath.Join(v.DataDir, "fill"))
		check(t, err)
		defer f.Close()
		for size, at := int64(256<<20), int64(0); size >= 1024; {
			if unix.Fallocate(int(f.Fd()), 0, at, size) == nil {
				at += size
			} else {
				size /= 2
			}
		}
	}
	t.Run("prevents a rewind", func(t *testing.T) {
		original.Copy(t)
		check(t, os.Mkdir(v.dir(), 0o750))
		before := files(t, v)
		fill(t)
		if _, err := v.Cut(t.Context(), upTo(t, 10), 7); reasonOf(err) != NotSaved || !maps.Equal(files(t, v), before) {
			t.Errorf("got %v and %v", err, slices.Sorted(maps.Keys(files(t, v))))
		}
	})
	t.Run("does not hold up a committed one", func(t *testing.T) {
		original.Copy(t)
		interrupt(t, v, upTo(t, 10), len(v.commitSteps(nil)))
		fill(t)
		expectAllOrNothing(t, v, true)
	})
}

func TestAPendingRewindIsDroppedAfterAServerHasRun(t *testing.T) {
	v := newVolume(t, t.TempDir(), crashed...)
	write(t, filepath.Join(v.LogDir, "binlog.000003"), preamble("8.4.2", 12))
	interrupt(t, v, upTo(t, 10), len(v.commitSteps(nil)))
	write(t, filepath.Join(v.LogDir, "binlog.index"), []byte(logName+"\nbinlog.000003\n"))
	check(t, v.Finish())
	after := files(t, v)
	if _, pending := after[pendingFile]; pending || after[logName] != string(slices.Concat(crashed...)) || after[uuidFile] == "" {
		t.Errorf("the volume has %v", slices.Sorted(maps.Keys(after)))
	}
}

func TestOnlyTheNewestSavedFilesAreKept(t *testing.T) {
	v := newVolume(t, t.TempDir(), crashed...)
	for n := range 7 {
		path := v.path(fmt.Sprint("binlog.00000", 9-n, savedInfix, 200))
		write(t, path, nil)
		check(t, os.Chtimes(path, time.Time{}, time.Now().Add(time.Duration(n+1)*time.Hour))) // The clock was set back since.
	}
	done, err := v.Cut(t.Context(), upTo(t, 10), 7)
	check(t, err)
	saved := slices.DeleteFunc(slices.Sorted(maps.Keys(files(t, v))), func(name string) bool { return !strings.Contains(name, savedInfix) })
	want := []string{filepath.Base(done.File), "binlog.000003.from-200", "binlog.000004.from-200", "binlog.000005.from-200", "binlog.000006.from-200"}
	if !slices.Equal(saved, want) {
		t.Errorf("got %v, want %v", saved, want)
	}
}
