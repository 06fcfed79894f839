package relaylog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

var le = binary.LittleEndian

func event(t binlog.EventType, body []byte) []byte {
	e := make([]byte, binlog.HeaderSize)
	e[4], e[5] = byte(t), 1
	le.PutUint32(e[9:], uint32(len(e)+len(body)+binlog.ChecksumSize))
	e = append(e, body...)
	return le.AppendUint32(e, crc32.ChecksumIEEE(e))
}

var (
	description = event(binlog.FormatDescriptionEvent, slices.Concat([]byte{4}, make([]byte, 56), []byte{1}))
	preamble    = slices.Concat([]byte(binlog.Magic), description)
	rotate      = event(binlog.RotateEvent, make([]byte, 20))
	commit      = event(binlog.XIDEvent, make([]byte, 8))
)

func begin(domain uint32, sequence uint64) []byte {
	return slices.Concat(
		event(binlog.MariaDBGTIDEvent, append(le.AppendUint32(le.AppendUint64(nil, sequence), domain), 0)),
		event(binlog.WriteRowsV1Event, []byte("row")),
	)
}

// trx is complete transactions in domain 0.
func trx(sequences ...uint64) (out []byte) {
	for _, n := range sequences {
		out = slices.Concat(out, begin(0, n), commit)
	}
	return out
}

func log(parts ...[]byte) []byte { return slices.Concat(preamble, slices.Concat(parts...)) }

func flipped(b []byte) []byte {
	b = slices.Clone(b)
	b[len(b)-6] ^= 1
	return b
}

func position(t testing.TB, text string) gtid.Set {
	t.Helper()
	s, err := gtid.ParseMariaDB(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// scanned names the files 0, 1 and so on. A nil file is missing.
func scanned(t testing.TB, executed string, contents ...[]byte) backlog {
	t.Helper()
	dir := fstest.MapFS{}
	var names []string
	for i, c := range contents {
		if names = append(names, fmt.Sprint(i)); c != nil {
			dir[names[i]] = &fstest.MapFile{Data: c}
		}
	}
	b, err := scan(dir, names, position(t, executed))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestOnlyCompleteTransactionsThatContinueTheExecutedPositionCount(t *testing.T) {
	// after is the location in a file after n transactions.
	after := func(file string, n int) location { return location{file, int64(len(preamble) + n*len(trx(1)))} }
	large := event(binlog.WriteRowsV1Event, bytes.Repeat([]byte("x"), 1<<20))
	for name, c := range map[string]struct {
		files    [][]byte
		received string
		from, to location
		lost     bool
	}{
		"all applied":          {files: [][]byte{log(trx(4, 5))}},
		"a backlog":            {[][]byte{log(trx(5, 6, 7))}, "0-1-7", after("0", 1), after("0", 3), false},
		"a rotation":           {[][]byte{log(trx(6), rotate), log(trx(7))}, "0-1-7", after("0", 0), after("1", 1), false},
		"no commit":            {[][]byte{log(trx(6), begin(0, 7)), log()}, "0-1-6", after("0", 0), after("0", 1), false},
		"zeros at the end":     {[][]byte{log(trx(6), make([]byte, 5000))}, "0-1-6", after("0", 0), after("0", 1), false},
		"an empty file":        {[][]byte{log(trx(6)), {}}, "0-1-6", after("0", 0), after("0", 1), false},
		"sent again":           {[][]byte{log(trx(6), begin(0, 7), trx(7))}, "0-1-7", after("0", 0), after("0", 1), false},
		"a wrong checksum":     {[][]byte{log(trx(6), flipped(trx(7)), trx(8))}, "0-1-6", after("0", 0), after("0", 1), true},
		"a large bad event":    {files: [][]byte{log(begin(0, 6), flipped(large), commit)}, lost: true},
		"damage was applied":   {[][]byte{log(flipped(trx(4))), log(trx(6))}, "0-1-6", after("1", 0), after("1", 1), false},
		"an applied file gone": {[][]byte{nil, log(trx(6))}, "0-1-6", after("1", 0), after("1", 1), false},
		"a middle file gone":   {[][]byte{log(trx(6)), nil, log(trx(8))}, "0-1-6", after("0", 0), after("0", 1), true},
		"the last file gone":   {[][]byte{log(trx(6)), nil, log()}, "0-1-6", after("0", 0), after("0", 1), true},
		"a gap at the start":   {files: [][]byte{log(trx(7, 8))}, lost: true},
		"no relay log":         {files: [][]byte{[]byte("some other file")}, lost: true},
		"across two files": {
			[][]byte{log(begin(0, 6), large, rotate), log(rotate, description, commit)}, "0-1-6",
			after("0", 0), location{"1", int64(len(log(rotate, description, commit)))}, false,
		},
		"another domain is ahead": {
			[][]byte{log(trx(6), begin(1, 2), commit, trx(7), begin(1, 3), commit)}, "0-1-7,1-1-3", after("0", 0), after("0", 1), false,
		},
	} {
		executed := "0-1-5"
		if name == "another domain is ahead" {
			executed += ",1-1-2"
		}
		b := scanned(t, executed, c.files...)
		if b.received.String() != c.received || b.from != c.from || b.to != c.to || (b.loss != "") != c.lost {
			t.Errorf("%s: got %s from %v to %v, loss %q; want %s from %v to %v, loss %t",
				name, b.received, b.from, b.to, b.loss, c.received, c.from, c.to, c.lost)
		}
	}
}

func TestAFileTornAtAnyByteKeepsItsCompleteTransactions(t *testing.T) {
	whole := log(trx(1, 2, 3))
	for size := range len(whole) + 1 {
		want := position(t, fmt.Sprintf("0-1-%d", max(size-len(preamble), 0)/len(trx(1))))
		if b := scanned(t, "", whole[:size]); !b.received.Equal(want) || b.loss != "" {
			t.Fatalf("%d bytes: got %s, loss %q; want %s", size, b.received, b.loss, want)
		}
	}
}

func FuzzScan(f *testing.F) {
	f.Add(log(trx(5, 6), begin(0, 7)), log(commit, trx(8)))
	f.Add(log(trx(6), flipped(trx(7))), log(trx(7))[:150])
	// The end of a lost transaction must not complete the damaged one.
	f.Add(log(trx(6), flipped(begin(0, 7)), commit, begin(0, 8)), log(commit, trx(9)))
	f.Fuzz(func(t *testing.T, first, second []byte) {
		contents := map[string][]byte{"0": first, "1": second}
		b := scanned(t, "0-1-5", first, second)
		for _, tail := range b.tails {
			contents[tail.file] = contents[tail.file][:tail.offset]
		}
		if cut := scanned(t, "0-1-5", contents["0"], contents["1"]); !cut.received.Equal(b.received) {
			t.Errorf("cutting the tails changed %s to %s", b.received, cut.received)
		}
		if b.received.IsEmpty() {
			return
		}
		if h, err := binlog.ParseHeader(contents[b.from.file][b.from.offset:]); err != nil || h.Type != binlog.MariaDBGTIDEvent {
			t.Errorf("the applier would start at %+v (%v)", h, err)
		}
		if b.to.offset > int64(len(contents[b.to.file])) {
			t.Errorf("the applier would stop beyond the file, at %v", b.to)
		}
	})
}

func TestUnchangedFilesAreReadOnce(t *testing.T) {
	f := files{dir: t.TempDir()}
	write := func(name string, content []byte) {
		if err := os.WriteFile(filepath.Join(f.dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(executed, received string, read bool) {
		t.Helper()
		if b, fresh, err := f.backlog(position(t, executed)); err != nil || b.received.String() != received || fresh != read {
			t.Errorf("at %s: got %s, read %t (%v); want %s, read %t", executed, b.received, fresh, err, received, read)
		}
	}
	write(indexFile, []byte("/another/mount/relay.000001\n"))
	write("relay.000001", log(trx(1)))
	expect("", "0-1-1", true)
	expect("", "0-1-1", false)
	write("relay.000001", log(trx(1, 2)))
	expect("", "0-1-2", true)
	expect("0-1-2", "", true)
	expect("0-2-9", "", false)
	expect("0-1-1", "0-1-2", true)
}
