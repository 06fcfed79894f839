package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/server/tempserver"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// identity are the patterns of the files in a data directory that belong to one server.
var identity = []string{"auto.cnf", "mysqld-auto.cnf", "*.pem", "#clone"}

// queryLogs match the donor's slow query log and general log, rotated or not. They are named after the instance, whose
// name ends with its number.
var queryLogs = []string{"*-[0-9]*.log", "*-[0-9]*.log.1", "*-[0-9]*.log.rotating"}

// Require fails with protocol.CauseSnapshotNeeded unless the volume is an unopened copy of a snapshot.
func (v Volume) Require(name string) error {
	if name != "" && v.Mark().Snapshot == name {
		return nil
	}
	return &protocol.Failure{
		Cause: protocol.CauseSnapshotNeeded, Snapshot: name, Message: "the recovery needs a new volume from VolumeSnapshot " + name,
	}
}

// Open moves the data of a snapshot on the host's volume to data, runs crash recovery, and shuts the server down. It
// returns the transactions that the data holds. logs is the server's log directory, which it leaves empty.
func Open(ctx context.Context, h scratch.Host, name, data, logs string) (gtid.Set, error) {
	v := Volume(h.Volume)
	if err := v.Require(name); err != nil {
		return gtid.Set{}, err
	}
	o := opening{volume: v, mark: v.Mark(), host: h, data: data, logs: logs}
	if err := v.Unmark(); err != nil {
		return gtid.Set{}, err
	}
	err := o.arrange()
	var found gtid.Set
	if err == nil {
		found, err = o.recover(ctx)
	}
	if err == nil {
		err = errors.Join(v.remove(recoveryDir), empty(logs), o.removeIdentity())
	}
	if err != nil {
		return gtid.Set{}, fmt.Errorf("opening VolumeSnapshot %s: %w", name, err)
	}
	return found, nil
}

type opening struct {
	volume     Volume
	mark       Mark
	host       scratch.Host
	data, logs string
}

// arrange puts the files where the server expects them.
func (o opening) arrange() error {
	v := o.volume
	if own := v.path(dataDir); own != filepath.Clean(o.data) {
		if err := errors.Join(os.RemoveAll(o.data), os.Rename(own, o.data)); err != nil {
			return err
		}
	}
	if o.mark.Binlog {
		if err := os.Rename(v.path(binlogDir), v.path(recoveryDir)); err != nil {
			return err
		}
		if err := relocateIndex(v.path(recoveryDir)); err != nil {
			return err
		}
	}
	return errors.Join(empty(o.logs), o.removeIdentity())
}

// relocateIndex rewrites the binary log index, which has the donor's absolute paths. The server replaces the index
// through a second file, so a snapshot may have only that one.
func relocateIndex(dir string) error {
	index := filepath.Join(dir, "binlog.index")
	text, err := os.ReadFile(index)
	if errors.Is(err, fs.ErrNotExist) {
		text, err = os.ReadFile(index + "_crash_safe")
	}
	if err != nil {
		return err
	}
	var paths strings.Builder
	for name := range strings.FieldsSeq(string(text)) {
		paths.WriteString(filepath.Join(dir, filepath.Base(name)) + "\n")
	}
	// The server would delete the files that an interrupted purge lists, by the donor's paths.
	return errors.Join(removeMatches(dir, "binlog.index_crash_safe", "binlog.~rec~"), os.WriteFile(index, []byte(paths.String()), 0o600))
}

func (o opening) removeIdentity() error {
	return removeMatches(o.data, slices.Concat(identity, queryLogs, o.host.Dialect.Snapshot().Channels)...)
}

// start runs crash recovery.
func (o opening) start(ctx context.Context) (*scratch.Server, error) {
	f := o.host.Dialect.Snapshot()
	options := append(slices.Clone(f.Recover), "--datadir="+o.data)
	switch {
	case o.mark.Binlog:
		binlog := o.volume.path(recoveryDir, "binlog")
		options = append(options, "--log-bin="+binlog, "--log-bin-index="+binlog+".index")
	case f.RollBackPrepared != "":
		s, err := o.host.Start(ctx, append(slices.Clone(options), f.RollBackPrepared)...)
		// Some versions exit with an error after the rollback. If that was not the cause, the next start fails too.
		if exit, ok := errors.AsType[*tempserver.ExitError](err); !ok || exit.Exit.Signal != 0 {
			return s, err
		}
	}
	return o.host.Start(ctx, options...)
}

func (o opening) recover(ctx context.Context) (gtid.Set, error) {
	s, err := o.start(ctx)
	if err != nil {
		return gtid.Set{}, err
	}
	defer s.Kill()
	found, err := o.executed(ctx, s)
	if err != nil {
		return found, err
	}
	if err := o.mark.check(found); err != nil {
		return found, err
	}
	if s.SQL.SetExecuted != nil {
		if err := s.Exec(ctx, s.SQL.SetExecuted(found.String())); err != nil {
			return found, fmt.Errorf("recording the position: %w", err)
		}
	}
	if err := s.ForgetChannels(ctx); err != nil {
		return found, fmt.Errorf("removing the donor's replication settings: %w", err)
	}
	return found, s.Shutdown(ctx)
}

// executed is what the recovered data holds. MariaDB stores only its replicated transactions with the data, so the
// binary log or the mark supplies the others.
func (o opening) executed(ctx context.Context, s *scratch.Server) (gtid.Set, error) {
	stored, err := s.Executed(ctx)
	switch {
	case err != nil || !o.host.Dialect.IsMariaDB():
		return stored, err
	case !o.mark.Binlog:
		return o.mark.GTIDs.Union(stored), nil
	}
	var text string
	if err := s.Session.QueryRowContext(ctx, o.host.Dialect.Snapshot().Position).Scan(&text); err != nil {
		return gtid.Set{}, fmt.Errorf("reading the position of the binary log: %w", s.Explain(ctx, err))
	}
	logged, err := o.host.Dialect.OrDefault().ParseGTIDs(text)
	if err != nil {
		return gtid.Set{}, fmt.Errorf("reading the position of the binary log: %w", err)
	}
	return logged.Union(stored).WithoutSource(flavor.HeartbeatSource), nil
}

// check compares what crash recovery found with what the donor had executed when it set the mark.
func (m Mark) check(found gtid.Set) error {
	got, want := format.LineNumbers(found), format.LineNumbers(m.GTIDs)
	switch {
	case m.Paused && !got.Equal(want), !got.Contains(want):
		return protocol.Failf(protocol.CauseSnapshotInconsistent, "it holds %.300q, but its instance was at %.300q; take another backup", found, m.GTIDs)
	case format.IsPosition(found) && strings.Contains(found.String(), "-"+scratch.ServerID+"-"):
		// MariaDB's crash recovery completes a DDL statement, and logs it under a GTID that the donor never used.
		return protocol.Failf(protocol.CauseSnapshotInconsistent, "it was cut in the middle of a DDL statement; take another backup")
	}
	return nil
}

func empty(dir string) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	return removeMatches(dir, "*")
}

func removeMatches(dir string, patterns ...string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		matches := func(pattern string) bool {
			ok, _ := filepath.Match(pattern, e.Name()) // The patterns are constants.
			return ok
		}
		if e.Name() != "lost+found" && slices.ContainsFunc(patterns, matches) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	return err
}
