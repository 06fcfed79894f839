package recoverymodel

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"cnmsql.co/operator/instance/backup/archiver"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// A directory holds the binary logs of one instance. It is written only when the shipped code is about to read it.
type directory struct {
	path  string
	files map[string]file
}

type file struct {
	content []byte
	written time.Time
}

func (d *directory) sync(want map[string]file) {
	for name := range d.files {
		if want[name].content == nil {
			check(os.Remove(filepath.Join(d.path, name)))
		}
	}
	for name, f := range want {
		if old := d.files[name]; !bytes.Equal(old.content, f.content) || !old.written.Equal(f.written) {
			check(os.WriteFile(filepath.Join(d.path, name), f.content, 0o600))
			check(os.Chtimes(filepath.Join(d.path, name), f.written, f.written))
		}
	}
	d.files = want
}

type logFile struct {
	file
	number int
	// previous is what the server had logged before the file.
	previous gtid.Set
}

func (f logFile) name() string { return fmt.Sprintf("binlog.%06d", f.number) }

// A volume is all that a snapshot of an instance preserves.
type volume struct {
	// uuid is the decimal server ID on MariaDB.
	uuid  string
	state *state
	files []logFile
	// logged lacks what came by a clone on MySQL.
	logged, purged gtid.Set
	// origins is the instance manager's record.
	origins *protocol.Origins
}

func (v volume) snapshot() volume {
	v.files = slices.Clone(v.files)
	return v
}

// A release is a server version.
type release struct{ series, patch int }

// opens reports whether a server of this release starts on another's data.
func (r release) opens(data release) bool { return r.series == data.series && r.patch >= data.patch }

type server struct {
	volume
	cluster *cluster
	id      uint32
	release release
	dir     *directory

	reading  archiver.Server
	readWith inputs
}

// inputs changes whenever a reading of the server does.
type inputs struct {
	state    *state
	active   *byte
	files    int
	timeline gtid.Timeline
	release  release
	origins  *protocol.Origins
}

func (s *server) String() string { return fmt.Sprint("c-", s.id) }

// load replaces the volume with a copy of a state, as a clone or a recovery does.
func (s *server) load(from *state) {
	w := s.cluster.world
	s.volume = volume{uuid: fmt.Sprint(s.id), state: from, purged: from.executed, logged: from.executed, origins: &protocol.Origins{History: 1}}
	if !w.mariadb {
		s.uuid, s.logged = fmt.Sprintf("%08d-0000-0000-0000-000000000000", w.next()), gtid.Set{}
	}
	s.rotate()
}

func (s *server) write(events []byte) {
	f := &s.files[len(s.files)-1]
	f.content = append(slices.Clip(f.content), events...) // A copy, because snapshots share the array.
	f.written = time.Now()
}

func (s *server) rotate() {
	next := 1
	if n := len(s.files); n > 0 {
		next = s.files[n-1].number + 1
		s.write(event(binlog.RotateEvent, time.Now(), s.id, []byte("next")))
	}
	s.files = append(s.files, logFile{file{preamble(s.cluster.world.mariadb, s.id, s.logged), time.Now()}, next, s.logged})
}

// purge deletes all but the newest files.
func (s *server) purge(keep int) {
	s.files = s.files[max(len(s.files)-keep, 0):]
	s.purged = s.purged.Union(s.files[0].previous)
}

// reset is RESET BINARY LOGS AND GTIDS, or MariaDB's RESET MASTER.
func (s *server) reset() {
	s.volume = volume{uuid: s.uuid, state: &state{parent: s.state, data: s.state.data, at: time.Now()}}
	s.origins = &protocol.Origins{History: time.Now().Unix()}
	s.openWrites()
	s.rotate()
}

func (s *server) apply(next *state) {
	s.write(next.events)
	s.state, s.logged = next, next.id.after(s.logged)
}

func (s *server) nextID() transactionID {
	if s.cluster.world.mariadb {
		return transactionID{s.uuid, s.state.id.number + 1}
	}
	return transactionID{s.uuid, cmp.Or(s.state.executed.FirstGap(s.uuid), s.state.executed.Last(s.uuid)+1)}
}

// diverged reports whether the server cannot replicate from the primary.
func (s *server) diverged() bool {
	_, ok := s.cluster.primary.state.since(s.state)
	return !ok
}

func (s *server) catchUp() {
	path, follows := s.cluster.primary.state.since(s.state)
	for _, next := range path {
		s.apply(next)
	}
	if follows {
		s.inherit()
	}
}

func (s *server) openWrites() { s.origins = format.OpenOrigin(s.origins, s.state.executed, time.Now()) }

func (s *server) inherit() {
	primary := s.cluster.primary
	s.origins = format.InheritOrigins(format.OriginAt(primary.origins, primary.state.executed), s.state.executed)
}

// reportedOrigins is nil for a manager of an earlier release.
func (s *server) reportedOrigins() *protocol.Origins {
	if s.cluster.world.withoutOrigins {
		return nil
	}
	return format.OriginAt(s.origins, s.state.executed)
}

// read is the instance manager's reading of the server.
func (s *server) read(ctx context.Context) archiver.Server {
	if now := (inputs{s.state, &s.files[len(s.files)-1].content[0], len(s.files), s.cluster.timeline, s.release, s.origins}); now != s.readWith {
		s.reading, s.readWith = must(s.readAgain(ctx)), now
	}
	s.reading.ReadAt = time.Now()
	return s.reading
}

func (s *server) readAgain(ctx context.Context) (archiver.Server, error) {
	w := s.cluster.world
	files, index := map[string]file{}, ""
	for _, f := range s.files {
		files[f.name()], index = f.file, index+"./"+f.name()+"\n"
	}
	files["binlog.index"] = file{content: []byte(index)}
	s.dir.sync(files)
	software := w.software(s.release)
	reading := archiver.Server{UUID: s.uuid, Executed: s.state.executed, Purged: s.purged, Flavor: software.Flavor, Version: software.Version}
	reading.Origins = s.reportedOrigins()
	active := s.files[len(s.files)-1]
	return (&archiver.Log{Dir: s.dir.path}).Complete(ctx, reading, w.dialect, s.cluster.timeline.Entries(),
		func(_ context.Context, _ string, row func([]string, []sql.RawBytes)) error {
			row(nil, []sql.RawBytes{[]byte("Binlog_snapshot_file"), []byte(active.name())})
			row(nil, []sql.RawBytes{[]byte("Binlog_snapshot_position"), []byte(strconv.Itoa(len(active.content)))})
			return nil
		})
}
