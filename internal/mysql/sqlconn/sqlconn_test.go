package sqlconn

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"reflect"
	"testing"

	"github.com/go-sql-driver/mysql"
)

// server answers one query with one row in each result.
type server struct {
	driver.Conn
	driver.Connector
	results int
	// end follows the row.
	end error

	sent     bool
	canceled func() error
	// abandoned is whether the query was canceled before its rows were closed.
	abandoned bool
}

func (s *server) open(t *testing.T) *sql.DB {
	t.Helper()
	db := sql.OpenDB(s)
	t.Cleanup(func() { db.Close() })
	return db
}

func (s *server) Connect(context.Context) (driver.Conn, error) { return s, nil }
func (s *server) Close() error                                 { return nil }

func (s *server) QueryContext(ctx context.Context, _ string, _ []driver.NamedValue) (driver.Rows, error) {
	s.canceled = ctx.Err
	return answer{s}, nil
}

type answer struct{ *server }

func (a answer) Columns() []string      { return []string{"null", "empty", "number"} }
func (a answer) HasNextResultSet() bool { return a.results > 1 }

func (a answer) NextResultSet() error {
	a.results, a.sent = a.results-1, false
	return nil
}

func (a answer) Next(row []driver.Value) error {
	if a.sent {
		return a.end
	}
	a.sent = true
	copy(row, []driver.Value{nil, []byte{}, int64(a.results)})
	return nil
}

func (a answer) Close() error {
	a.abandoned = a.canceled() != nil
	return nil
}

func expect[T any](t *testing.T, err error, got, want T) {
	t.Helper()
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, %v; want %#v", got, err, want)
	}
}

func TestOnlyRowsByPositionTurnNULLIntoTheEmptyString(t *testing.T) {
	open := func(results int) *sql.DB { return (&server{results: results, end: io.EOF}).open(t) }

	rows, err := Rows(t.Context(), open(1), "")
	expect(t, err, rows, [][]string{{"", "", "1"}})

	named, err := NamedResults(t.Context(), open(2), "")
	expect(t, err, named, [][]map[string]string{{{"empty": "", "number": "2"}}, {{"empty": "", "number": "1"}}})

	var values []sql.NullString
	err = Each(t.Context(), open(1), "", func(rows *sql.Rows) (err error) {
		values, err = Values(rows)
		return err
	})
	expect(t, err, values, []sql.NullString{{}, {Valid: true}, {String: "1", Valid: true}})

	var null []bool
	err = Stream(t.Context(), open(1), "", func(_ []string, values []sql.RawBytes) error {
		null = []bool{values[0] == nil, values[1] == nil}
		return nil
	})
	expect(t, err, null, []bool{true, false})
}

func TestAnInterruptedResultReturnsNoRows(t *testing.T) {
	killed := &mysql.MySQLError{Number: 1317}
	if rows, err := Rows(t.Context(), (&server{end: killed}).open(t), ""); rows != nil || !errors.Is(err, killed) {
		t.Errorf("Rows returned %v, %v", rows, err)
	}
	if rows, err := NamedRows(t.Context(), (&server{end: killed}).open(t), ""); rows != nil || !errors.Is(err, killed) {
		t.Errorf("NamedRows returned %v, %v", rows, err)
	}
}

func TestStreamAbandonsTheQueryOnlyIfItsVisitorFails(t *testing.T) {
	for _, failure := range []error{nil, io.ErrShortWrite} {
		s := &server{end: io.EOF}
		err := Stream(t.Context(), s.open(t), "", func([]string, []sql.RawBytes) error { return failure })
		if !errors.Is(err, failure) || s.abandoned != (failure != nil) {
			t.Errorf("after %v: error %v, abandoned %t", failure, err, s.abandoned)
		}
	}
}

func TestOnlyAServerErrorHasANumber(t *testing.T) {
	denied := fmt.Errorf("logging in: %w", &mysql.MySQLError{Number: 1045})
	expect(t, nil, []uint16{Errno(denied), Errno(io.EOF), Errno(nil)}, []uint16{1045, 0, 0})
	expect(t, nil, []bool{HasErrno(denied, 1044, 1045), HasErrno(denied, 1044), HasErrno(nil, 0)}, []bool{true, false, false})
}

func TestAnUnsetMaxPacketKeepsTheDriversDefault(t *testing.T) {
	for given, want := range map[int]int{0: 64 << 20, ServerMaxPacket: 0, 1 << 30: 1 << 30} {
		expect(t, nil, Config{MaxPacket: given}.forDriver().MaxAllowedPacket, want)
	}
}
