package recovery

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/snapshot"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Restore is one recovery into one data directory.
type Restore struct {
	Repository *repository.Repository
	Plan       format.Plan
	Host       scratch.Host
	// DataDir is the server's data directory and must be empty, unless CanResume. LogDir takes the relay logs during replay.
	DataDir, LogDir string
	Progress        store.ReportProgress
	// Resumable records the progress in DataDir, so that a later Restore can continue.
	Resumable bool
}

// Unpack writes the base backup into the data directory. A differential one is merged with its full backup.
func (r Restore) Unpack(ctx context.Context) error {
	// The server that starts next shares this process's memory limit.
	defer debug.FreeOSMemory()
	from, _ := r.checkpoint()
	if from.Replayed != nil {
		return nil
	}
	if r.Plan.Base.Snapshot != "" {
		r.Progress.Start(protocol.StepRestoring, 0)
		_, err := snapshot.Open(ctx, r.Host, r.Plan.Base.Snapshot, r.DataDir, r.LogDir)
		return err
	}
	if err := r.checkSpace(); err != nil {
		return err
	}
	base := r.Plan.Base
	backup := repository.Files(r.Repository, base, from.Unpacked, r.Progress.Start(protocol.StepRestoring, repository.StoredSize(base)))
	if r.Resumable {
		return r.unpackResumably(ctx, backup)
	}
	size, err := backup.Unpack(ctx, r.DataDir)
	return repository.CheckSize(base, size, err)
}

// checkSpace asks for a larger volume before hours of download would fill this one. If there is none to be had, the
// download is tried: the size includes holes, and a file system may compress.
func (r Restore) checkSpace() error {
	base := r.Plan.Base
	if free := scratch.FreeSpace(r.DataDir); r.Host.VolumeGrows && base.Snapshot == "" && base.DataSize > free {
		return protocol.Failf(protocol.CauseVolumeFull, "backup %s has %d MiB, and the scratch volume has %d MiB free", base.ID, base.DataSize>>20, free>>20)
	}
	return nil
}

// Start starts the server on the unpacked data and checks that it has the base backup's transactions.
func (r Restore) Start(ctx context.Context) (*Server, error) {
	want := r.Plan.Base.GTIDs
	if from, _ := r.checkpoint(); from.Replayed != nil {
		want = from.Replayed.Executed
	}
	// This server does not flush, so a crash leaves data that no checkpoint describes.
	if err := Forget(r.DataDir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(r.relayDir(), 0o750); err != nil {
		return nil, fmt.Errorf("creating the relay log directory: %w", err)
	}
	relay := filepath.Join(r.relayDir(), relayName)
	workers := min(max(2*runtime.GOMAXPROCS(0), 4), 16)
	options := []string{"--relay-log=" + relay, "--relay-log-index=" + relay + ".index", "--sync-relay-log=0"}
	s, err := startServer(ctx, r.Host, r.Plan.Base.Settings, append(options, r.Host.Dialect.Recovery().Applier(workers)...))
	if err != nil {
		return nil, fmt.Errorf("backup %s: %w", r.Plan.Base.ID, err)
	}
	if err := requireExecuted(ctx, s.Server, want, protocol.CauseObjectDamaged); err != nil {
		s.Kill()
		return nil, fmt.Errorf("backup %s does not match its manifest: %w", r.Plan.Base.ID, err)
	}
	return s, nil
}

// Finish shuts the server down cleanly and removes what only replay needed. It does not sync.
func (r Restore) Finish(ctx context.Context, s *Server) error {
	position, err := s.Executed(ctx)
	if err != nil {
		return err
	}
	if err := s.Shutdown(ctx); err != nil {
		return err
	}
	// Without auto.cnf, the next start generates a new server_uuid.
	for _, path := range []string{r.relayDir(), filepath.Join(r.DataDir, "auto.cnf")} {
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("cleaning up after replay: %w", err)
		}
	}
	return r.writeState(s.SQL.StateFile, position)
}

// writeState makes the first binary log name the position before it. The server then refuses a replica that needs
// earlier transactions, and the archiver does not look for them.
func (r Restore) writeState(name string, position gtid.Set) error {
	if name == "" || position.IsEmpty() {
		return nil
	}
	text := strings.ReplaceAll(position.String(), ",", "\n") + "\n"
	if err := file.Replace(filepath.Join(r.LogDir, name), []byte(text), 0o640); err != nil {
		return fmt.Errorf("recording the recovered position: %w", err)
	}
	return nil
}

func (r Restore) relayDir() string { return filepath.Join(r.LogDir, "#replay") }

func requireExecuted(ctx context.Context, s *scratch.Server, want gtid.Set, cause protocol.Cause) error {
	got, err := s.Executed(ctx)
	if err != nil || format.LineNumbers(got).Equal(format.LineNumbers(want)) {
		return err
	}
	if format.IsPosition(got) {
		return protocol.Failf(cause, "the position is %s, expected %s", got, format.PositionText(want))
	}
	return protocol.Failf(cause, "gtid_executed lacks %.300q and has %.300q in excess", format.PositionText(want.Minus(got)), got.Minus(want))
}
