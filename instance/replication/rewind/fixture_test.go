package rewind

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

const (
	own     = "11111111-1111-1111-1111-111111111111"
	other   = "22222222-2222-2222-2222-222222222222"
	logName = "binlog.000002"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func set(t testing.TB, text string) gtid.Set {
	t.Helper()
	s, err := gtid.Parse(text)
	check(t, err)
	return s
}

func read(t testing.TB, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	check(t, err)
	return content
}

func write(t testing.TB, path string, content []byte) {
	t.Helper()
	check(t, os.MkdirAll(filepath.Dir(path), 0o750))
	check(t, os.WriteFile(path, content, 0o600))
}

func reasonOf(err error) Reason {
	if r, refused := errors.AsType[*Refusal](err); refused {
		return r.Reason
	}
	return ""
}

var le = binary.LittleEndian

func flagged(kind binlog.EventType, flags uint16, body []byte) []byte {
	e := make([]byte, binlog.HeaderSize)
	e[4] = byte(kind)
	le.PutUint32(e[9:], uint32(binlog.HeaderSize+len(body)+binlog.ChecksumSize))
	le.PutUint16(e[17:], flags)
	e = append(e, body...)
	return le.AppendUint32(e, crc32.ChecksumIEEE(e))
}

func event(kind binlog.EventType, body []byte) []byte { return flagged(kind, 0, body) }

func rawUUID(text string) []byte {
	raw, _ := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	return raw
}

// preamble begins a file that is in use, after the transactions own:1 to own:previous.
func preamble(version string, previous uint64) []byte {
	fields := make([]byte, 2+50+4+1+1)
	fields[0], fields[len(fields)-1] = 4, 1
	copy(fields[2:], version)
	description := event(binlog.FormatDescriptionEvent, fields)
	description[17] = 1
	earlier := append(le.AppendUint64(nil, 1), rawUUID(own)...)
	earlier = le.AppendUint64(le.AppendUint64(le.AppendUint64(earlier, 1), 1), previous+1)
	return slices.Concat([]byte(binlog.Magic), description, event(binlog.PreviousGTIDsEvent, earlier))
}

// transaction puts a GTID event before the events.
func transaction(source string, number uint64, events ...[]byte) []byte {
	fields := le.AppendUint64(append([]byte{0}, rawUUID(source)...), number)
	fields = append(append(fields, make([]byte, 1+8+8+7)...), 0xfe)
	rest := slices.Concat(events...)
	length := binlog.HeaderSize + len(fields) + 8 + binlog.ChecksumSize + len(rest)
	return append(event(binlog.GTIDEvent, le.AppendUint64(fields, uint64(length))), rest...)
}

func queryBody(status []byte, statement string) []byte {
	return slices.Concat(le.AppendUint16(make([]byte, 11), uint16(len(status))), status, []byte{0}, []byte(statement))
}

func query(statement string) []byte { return event(binlog.QueryEvent, queryBody(nil, statement)) }

// withXID are the status variables of atomic DDL: flags, a catalog, one database and the XID.
var withXID = []byte("\x00\x00\x00\x00\x00" + "\x06\x03std" + "\x0c\x01d\x00" + "\x11\x01\x00\x00\x00\x00\x00\x00\x00")

var rows = event(binlog.WriteRowsEvent, bytes.Repeat([]byte("r"), 40))

func dml(source string, number uint64) []byte {
	return transaction(source, number, query("BEGIN"), rows, event(binlog.XIDEvent, []byte("12345678")))
}

func ddl(number uint64) []byte {
	return transaction(own, number, event(binlog.QueryEvent, queryBody(withXID, "DROP TABLE t")))
}

func xa(number uint64, xid string) []byte {
	return transaction(own, number, query("XA START "+xid), rows, query("XA END "+xid), event(binlog.XAPrepareEvent, []byte{0}))
}

// newVolume returns the files of a crashed server in dir.
func newVolume(t testing.TB, dir string, log ...[]byte) Volume {
	t.Helper()
	v := Volume{DataDir: filepath.Join(dir, "data"), LogDir: filepath.Join(dir, "binlog")}
	write(t, filepath.Join(v.DataDir, uuidFile), []byte("[auto]\nserver-uuid="+own+"\n"))
	write(t, filepath.Join(v.DataDir, "mysql", "general_log_213.sdi"), nil)
	write(t, filepath.Join(v.LogDir, "binlog.index"), []byte("/var/binlog.000001\n/var/"+logName+"\n"))
	write(t, filepath.Join(v.LogDir, logName), slices.Concat(log...))
	return v
}

// files returns the content of the files that a rewind can change. That of a record is left out, because it has a time.
func files(t testing.TB, v Volume) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, root := range []string{v.LogDir + "/", v.dir(), filepath.Join(v.DataDir, uuidFile)} {
		check(t, filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return ignoreMissing(err)
			}
			if all[d.Name()] = ""; filepath.Ext(path) != ".json" {
				all[d.Name()] = string(read(t, path))
			}
			return nil
		}))
	}
	return all
}

// transactions returns the complete transactions of a file, and the error that follows them.
func transactions(t testing.TB, path string) (all []located, err error) {
	t.Helper()
	file, err := os.Open(path)
	check(t, err)
	defer file.Close()
	info, err := file.Stat()
	check(t, err)
	f := logFile{File: file, size: info.Size()}
	f.Preamble, err = binlog.ReadPreamble(file)
	check(t, err)
	_, err = f.each(t.Context(), f.Size, f.size, func(found located) error {
		all = append(all, found)
		return nil
	})
	return all, err
}

func union(all []located) (s gtid.Set) {
	for _, t := range all {
		s = s.Union(t.GTID)
	}
	return s
}

// upTo is own:1-n.
func upTo(t testing.TB, n int) gtid.Set {
	t.Helper()
	return set(t, own+":1-"+strconv.Itoa(n))
}

// interrupt runs the first n steps of a rewind, and reports whether that was all of them.
func interrupt(t testing.TB, v Volume, keep gtid.Set, n int) (finished bool) {
	t.Helper()
	r, err := v.plan(t.Context(), keep)
	check(t, err)
	steps := append(v.commitSteps(r), v.finishSteps(r)...)
	check(t, run(steps[:n]))
	return n == len(steps)
}
