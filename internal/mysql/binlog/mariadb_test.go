package binlog_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/protocol"
)

// mariadbSamples are closed files that each server wrote for testdata/mariadb.sql.
var mariadbSamples = []string{"mariadb-10.11", "mariadb-11.8"}

func TestEveryKindOfMariaDBTransactionIsDelimited(t *testing.T) {
	var want []string
	for n := 1; n <= 24; n++ {
		want = append(want, fmt.Sprintf("0-7-%d", n))
	}
	want = append(want, "5-7-1", "0-7-25")
	for _, name := range mariadbSamples {
		file := sample(t, name)
		p, found, err := readAll(file)
		check(t, err)
		s, err := binlog.NewScanner(bytes.NewReader(file[p.Size:]), p.Description)
		check(t, err)
		var got []string
		for _, x := range found {
			got = append(got, x.GTID.String())
			_, err := s.Next()
			check(t, err)
			if end, err := s.Skip(); err != nil || p.Size+end != x.offset+x.Length {
				t.Errorf("%s: skipping %s ends at %d (%v), copying at %d", name, x.GTID, p.Size+end, err, x.offset+x.Length)
			}
		}
		if !slices.Equal(got, want) || !binlog.IsMariaDB(p.Description) {
			t.Errorf("%s: found %s", name, got)
		}
	}
}

func TestATornMariaDBTailYieldsOnlyWholeTransactions(t *testing.T) {
	file := sample(t, "mariadb-11.8")
	_, all, err := readAll(file)
	check(t, err)
	for size := int64(0); size < int64(len(file)); size += 3 {
		whole := slices.DeleteFunc(slices.Clone(all), func(x located) bool { return x.offset+x.Length > size })
		inside := len(whole) < len(all) && size > all[len(whole)].offset
		_, found, err := readAll(file[:size])
		if len(found) != len(whole) || (inside || err != nil) && !errors.Is(err, binlog.ErrTruncated) {
			t.Fatalf("cut at %d: %d transactions and %v, want %d", size, len(found), err, len(whole))
		}
	}
}

func TestTheGTIDListIsAPosition(t *testing.T) {
	p, err := binlog.ReadPreamble(bytes.NewReader(sample(t, "mariadb-next")))
	if err != nil || p.Previous.String() != "0-7-25,5-7-1" {
		t.Errorf("got %s, %v", p.Previous, err)
	}
}

func TestAnEncryptedMariaDBFileIsRefused(t *testing.T) {
	file := sample(t, "mariadb-11.8")
	p, err := binlog.ReadPreamble(bytes.NewReader(file))
	check(t, err)
	file[len(binlog.Magic)+len(p.Description)+4] = byte(binlog.StartEncryptionEvent)
	_, _, err = readAll(file)
	if protocol.CauseOf(err) != protocol.CauseBinlogUnreadable || !strings.Contains(err.Error(), "encrypt_binlog") {
		t.Errorf("got %v", err)
	}
}
