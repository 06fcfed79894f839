package restore

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/backup/branch"
	"cnmsql.co/operator/instance/internal/backup/format"
	"cnmsql.co/operator/instance/internal/backup/pack"
	"cnmsql.co/operator/instance/internal/backup/repository"
	"cnmsql.co/operator/instance/internal/backup/scratch"
	"cnmsql.co/operator/instance/internal/backup/transfer"
	"cnmsql.co/operator/instance/internal/file"
	"cnmsql.co/operator/instance/protocol"
)

// Restore is one recovery into one data directory.
type Restore struct {
	Repository *repository.Repository
	Plan       format.Plan
	Host       scratch.Host
	// DataDir is the server's data directory and must be empty. LogDir takes the relay logs during replay.
	DataDir, LogDir string
	Progress        transfer.Report
}

// Unpack writes the base backup into the data directory.
func (r Restore) Unpack(ctx context.Context) error {
	// The server that starts next shares this process's memory limit.
	defer debug.FreeOSMemory()
	base := r.Plan.Base
	size, err := pack.Unpack(ctx, r.DataDir, len(base.Parts), parts(r.Repository, base, r.Progress.Start(protocol.StepRestoring, base.Size)))
	return checkSize(base, size, err)
}

func parts(repo *repository.Repository, base format.Manifest, meter *transfer.Meter) pack.Get {
	return func(ctx context.Context, buffer []byte, n int) (data []byte, err error) {
		err = meter.Resume(ctx, func() (progressed bool, err error) {
			data, err = repo.Part(ctx, buffer, base.ID, n, base.Parts[n])
			return false, err
		})
		if err == nil {
			meter.Add(base.Parts[n].Size)
		}
		return data, err
	}
}

// checkSize completes the result of reading all parts of a base backup.
func checkSize(base format.Manifest, size int64, err error) error {
	// A server would initialize nothing in an empty directory, but a manifest without parts deserves a clear cause.
	if err == nil && (size != base.DataSize || size == 0) {
		err = protocol.Failf(protocol.CauseObjectDamaged, "its files have %d bytes, and its manifest says %d; use another backup", size, base.DataSize)
	}
	if err != nil {
		return fmt.Errorf("reading backup %s: %w", base.ID, err)
	}
	return nil
}

// Start starts the server on the unpacked data and checks that it has the base backup's transactions.
func (r Restore) Start(ctx context.Context) (*Server, error) {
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
	if err := requireExecuted(ctx, s.Server, r.Plan.Base.GTIDs, protocol.CauseObjectDamaged); err != nil {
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
	if err != nil || branch.Numbers(got).Equal(branch.Numbers(want)) {
		return err
	}
	if branch.IsPosition(got) {
		return protocol.Failf(cause, "the position is %s, expected %s", got, branch.Text(want))
	}
	return protocol.Failf(cause, "gtid_executed lacks %.300q and has %.300q in excess", branch.Text(want.Minus(got)), got.Minus(want))
}
