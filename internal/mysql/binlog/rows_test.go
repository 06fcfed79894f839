package binlog

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/onsi/gomega"
)

// plainDescription is a format description event of MySQL without checksums.
func plainDescription() []byte {
	b := make([]byte, HeaderSize+2+50+4, 128)
	b[typeOffset], b[HeaderSize] = byte(FormatDescriptionEvent), 4
	copy(b[HeaderSize+2:], "8.4.0")
	b = append(append(append(b, HeaderSize), bytes.Repeat([]byte{8}, 41)...), 0, 0, 0, 0, 0)
	b[sizeOffset] = byte(len(b))
	return b
}

var ordersMap = TableMap{ID: 7, Database: "app", Table: "orders", Columns: []Column{
	{Type: TypeShort}, {Type: TypeVarchar, Meta: [2]byte{20}, Nullable: true}, {Type: TypeTiny, Nullable: true},
}}

func TestAnotherDecoderReadsTheRowsOfAStatement(t *testing.T) {
	g, s := gomega.NewWithT(t), NewRowsStatement(plainDescription(), &ordersMap, time.Unix(1700000000, 0))
	tea, none := AppendImage(nil, []Value{{1, 0}, Value("\x03tea"), {9}}), AppendImage(nil, []Value{{2, 0}, nil, {9}})
	s.Omit = []bool{false, false, true}
	for _, c := range []Change{{After: tea}, {After: none}, {Before: tea, After: none}, {Before: none}} {
		s.Add(c)
	}
	events, err := base64.StdEncoding.DecodeString(strings.Split(s.Text(), "'")[1])
	g.Expect(err).NotTo(gomega.HaveOccurred())

	var got []string
	err = replication.NewBinlogParser().ParseReader(bytes.NewReader(append(plainDescription(), events...)), func(e *replication.BinlogEvent) error {
		if rows, is := e.Event.(*replication.RowsEvent); is {
			got = append(got, fmt.Sprint(rows.Type(), " ", rows.Rows))
		}
		return nil
	})
	g.Expect(err).NotTo(gomega.HaveOccurred())
	g.Expect(got).To(gomega.Equal([]string{"insert [[1 tea <nil>] [2 <nil> <nil>]]", "update [[1 tea <nil>] [2 <nil> <nil>]]", "delete [[2 <nil> <nil>]]"}))
}

func FuzzRows(f *testing.F) {
	f.Add(ordersMap.body(), []byte("\x07\x00\x00\x00\x00\x00\x01\x00\x02\x00\x03\x03\x05\x00\x01\x00\x03tea\x00\x02\x00\x09"), byte(UpdateRowsEvent))
	f.Fuzz(func(t *testing.T, tableMap, event []byte, kind byte) {
		m, err := ParseTableMap(tableMap)
		if err != nil || EventType(kind).Operation() == "" {
			return
		}
		if again, err := ParseTableMap(m.body()); err != nil || !reflect.DeepEqual(again.Columns, m.Columns) {
			t.Fatalf("an encoded table map has the columns %v (%v), want %v", again.Columns, err, m.Columns)
		}
		if rows, err := ParseRows(EventType(kind), event); err == nil {
			_ = rows.Each(&m, func(c Change) { m.Split(c.After, make([]Value, len(m.Columns))) }) // It must only not panic.
		}
	})
}
