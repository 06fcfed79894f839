package binlog_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func parse(t testing.TB, text string) gtid.Set {
	t.Helper()
	set, err := gtid.Parse(text)
	check(t, err)
	return set
}

// sample is an active file of MySQL 9.7 with the workload, written by the test with a real server and -update.
func sample(t testing.TB, checksum string) []byte {
	t.Helper()
	file, err := os.ReadFile("testdata/" + checksum + ".binlog")
	check(t, err)
	return file
}

type located struct {
	binlog.Transaction
	offset int64
}

// readAll returns the transactions that are copied without an error, and checks each copy against the file.
func readAll(file []byte) (p binlog.Preamble, found []located, err error) {
	in := bytes.NewReader(file)
	if p, err = binlog.ReadPreamble(in); err != nil {
		return p, nil, err
	}
	s, err := binlog.NewScanner(in, p.Description)
	for err == nil {
		var t binlog.Transaction
		var events bytes.Buffer
		if t, err = s.Next(); err != nil {
			break
		}
		if _, err = s.WriteTo(&events); err != nil {
			break
		}
		at := p.Size + s.Offset()
		mariadb := t.Length == 0
		if mariadb {
			t.Length = int64(events.Len())
		}
		if !mariadb && t.GTID.Count() != 1 || !bytes.Equal(events.Bytes(), file[at:at+t.Length]) {
			return p, found, fmt.Errorf("the copy of %s differs from the file", t.GTID)
		}
		found = append(found, located{t, at})
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return p, found, err
}

func TestTagsAndLogicalClocksAreDecoded(t *testing.T) {
	p, found, err := readAll(sample(t, "crc32"))
	check(t, err)
	if len(found) != 10 || !strings.Contains(p.Previous.String(), ":blue:1-2") || !strings.HasSuffix(found[9].GTID.String(), ":blue:4") {
		t.Fatalf("after %s: %+v", p.Previous, found)
	}
	for i, x := range found {
		if x.SequenceNumber != int64(i+1) || x.LastCommitted >= x.SequenceNumber {
			t.Errorf("transaction %d has the clock %d, %d", i+1, x.LastCommitted, x.SequenceNumber)
		}
	}
}

func TestNextSkipsWhatWasNotCopied(t *testing.T) {
	file := sample(t, "none")
	p, found, err := readAll(file)
	check(t, err)
	s, err := binlog.NewScanner(bytes.NewReader(file[p.Size:]), p.Description)
	check(t, err)
	for _, want := range found {
		if got, err := s.Next(); err != nil || !got.GTID.Equal(want.GTID) {
			t.Fatalf("got %s (%v), want %s", got.GTID, err, want.GTID)
		}
	}
	if _, err := s.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("the end is %v", err)
	}
}

func TestATornTailYieldsOnlyWholeTransactions(t *testing.T) {
	for _, checksum := range []string{"crc32", "none"} {
		file := sample(t, checksum)
		p, all, err := readAll(file)
		check(t, err)
		for size := range int64(len(file)) {
			whole, clean := 0, size == p.Size
			for _, x := range all {
				if end := x.offset + x.Length; end <= size {
					whole, clean = whole+1, end == size
				}
			}
			_, found, err := readAll(file[:size])
			if len(found) != whole || clean && err != nil || !clean && !errors.Is(err, binlog.ErrTruncated) {
				t.Fatalf("%s, cut at %d: %d transactions and %v, want %d", checksum, size, len(found), err, whole)
			}
		}
	}
}

func TestEveryChangedByteIsNoticed(t *testing.T) {
	file := sample(t, "crc32")
	for i := range file {
		file[i] ^= 0x10
		if _, _, err := readAll(file); protocol.CauseOf(err) != protocol.CauseBinlogUnreadable {
			t.Errorf("byte %d: %v", i, err)
		}
		file[i] ^= 0x10
	}
}

func FuzzScanner(f *testing.F) {
	f.Add(sample(f, "none"))
	f.Add(sample(f, "crc32"))
	f.Add(sample(f, "mariadb-10.11"))
	f.Add(sample(f, "mariadb-11.8"))
	f.Fuzz(func(t *testing.T, file []byte) {
		if _, _, err := readAll(file); err != nil && protocol.CauseOf(err) != protocol.CauseBinlogUnreadable {
			t.Fatal(err)
		}
	})
}
