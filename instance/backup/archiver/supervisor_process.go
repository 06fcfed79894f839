package archiver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// archiverCheckEvery is how often the manager checks whether the archiver should run.
	archiverCheckEvery = 500 * time.Millisecond
	// maxArchiverBackoff is the longest pause before an archiver that exited is restarted.
	maxArchiverBackoff = 30 * time.Second
	// finalReadTimeout bounds the last reading of a stopping primary, finalUploadTimeout the upload that follows it
	// while the server shuts down.
	finalReadTimeout   = 500 * time.Millisecond
	finalUploadTimeout = 5 * time.Second
)

// archiverSettings is what the archiver reads from descriptor 3.
type archiverSettings struct{ Socket, ClusterUID, BinlogDir, DestinationFile string }

// RunProcess is the process that Process.Command starts. It returns when ctx ends or after its final upload.
func RunProcess(ctx context.Context, log logr.Logger) error {
	signals, wake := make(chan os.Signal, 1), clock.NewSignal()
	signal.Notify(signals, syscall.SIGUSR1)
	defer signal.Stop(signals)
	var s archiverSettings
	if err := json.NewDecoder(os.NewFile(3, "settings")).Decode(&s); err != nil {
		return fmt.Errorf("only the instance manager can start the archiver: %w", err)
	}
	go func() {
		select {
		case <-signals:
			wake.Set()
		case <-ctx.Done():
		}
	}()
	New(Options{
		Manager: NewClient(s.Socket), ClusterUID: s.ClusterUID, BinlogDir: s.BinlogDir,
		DestinationFile: s.DestinationFile, Open: repository.Open, Wake: wake, Log: log,
	}).Run(ctx)
	return nil
}

// Process runs the archiver while this instance is the primary of a Cluster with a backup store.
type Process struct {
	*Source
	// Command is the program that calls RunProcess; nil for none.
	Command func() mysqld.Command
	// RunDir holds the socket, StoreDir the mounted settings of the store.
	RunDir, StoreDir string
	Reaper           *mysqld.Reaper
	// Leads reports whether the server serves as the primary.
	Leads func() bool
	Log   logr.Logger

	// checks belongs to the goroutine of Run.
	checks  preconditions
	running atomic.Pointer[mysqld.Process]
	// finishedAt is when the final upload was requested; nil before.
	finishedAt atomic.Pointer[time.Time]
}

// Running returns the archiver, or nil.
func (p *Process) Running() *mysqld.Process { return p.running.Load() }

// Run supervises until ctx ends. No failure of the archiver ends the manager.
func (p *Process) Run(ctx context.Context) error {
	first := clock.Backoff(archiverCheckEvery, maxArchiverBackoff)
	backoff := first
	for p.Command != nil && clock.Tick(ctx, backoff.Duration) && p.finishedAt.Load() == nil {
		c := p.Cluster()
		generation := p.generation(c)
		if generation == 0 || !p.Leads() {
			p.resetChecks()
			backoff = first
			continue
		}
		p.checkOnly.Store(!c.Archiving().Enabled)
		if !p.mayStart(ctx, time.Now()) {
			backoff = first
			continue
		}
		started := time.Now()
		err := p.runOnce(ctx, generation)
		if err == nil || time.Since(started) > maxArchiverBackoff {
			backoff = first
		}
		if err != nil {
			backoff.Step()
			p.Log.Error(err, "restarting the archiver", "after", backoff.Duration.String())
			p.update(func(r *protocol.Archive) {
				if r.Failure == nil {
					r.FailingSince = time.Now()
				}
				r.Failure = protocol.FailureOf(err)
			})
		}
	}
	return nil
}

// runOnce runs one archiver until it exits or the generation is over. It is killed, since nothing it writes can be torn.
func (p *Process) runOnce(ctx context.Context, generation int64) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	socket := filepath.Join(p.RunDir, "archiver.sock")
	listener, err := listenPrivately(ctx, socket)
	if err != nil {
		return fmt.Errorf("starting the archiver: %w", err)
	}
	served := make(chan error, 1)
	go func() {
		defer cancel()
		served <- (&control.Listener{Handler: Handler(p.Source), Errors: control.ErrorLog(p.Log)}).Serve(ctx, listener)
	}()
	err = p.supervise(ctx, socket, generation)
	cancel()
	return errors.Join(err, <-served)
}

func (p *Process) supervise(ctx context.Context, socket string, generation int64) error {
	child, err := p.start(socket)
	if err != nil {
		return fmt.Errorf("starting the archiver: %w", err)
	}
	p.running.Store(child)
	defer p.running.Store(nil)
	for ctx.Err() == nil && p.continues(ctx, generation) {
		select {
		case <-child.Gone():
			if exit, err := child.Wait(ctx); err == nil && p.finishedAt.Load() == nil {
				return fmt.Errorf("the archiver exited with %s", exit)
			}
			return nil
		case <-ctx.Done():
		case <-time.After(clock.UntilTick(archiverCheckEvery)):
		}
	}
	p.update(func(r *protocol.Archive) { *r = protocol.Archive{} })
	return child.Kill()
}

// continues reports whether the archiver that was started in a generation is still the right one.
func (p *Process) continues(ctx context.Context, generation int64) bool {
	c := p.Cluster()
	return p.generation(c) == generation && c.Archiving().Enabled != p.checkOnly.Load() && p.settingsAllow(ctx, time.Now())
}

func (p *Process) start(socket string) (*mysqld.Process, error) {
	settings, out, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer settings.Close()
	err = json.NewEncoder(out).Encode(archiverSettings{
		Socket: socket, ClusterUID: p.ClusterUID, BinlogDir: p.BinlogDir(),
		DestinationFile: filepath.Join(p.StoreDir, protocol.ArchiveFile),
	})
	if err = errors.Join(err, out.Close()); err != nil {
		return nil, err
	}
	command := p.Command()
	command.Files, command.Output = []*os.File{settings}, p.relay
	return p.Reaper.Start(command)
}

// relay logs a line of the archiver's output as the manager's own.
func (p *Process) relay(line string) {
	var fields map[string]any
	if json.Unmarshal([]byte(line), &fields) != nil {
		p.Log.Info(line)
		return
	}
	var values []any
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains([]string{"level", "ts", "logger", "msg", "error", "instance"}, key) {
			values = append(values, key, fields[key])
		}
	}
	if reason, failed := fields["error"].(string); failed {
		p.Log.Error(errors.New(reason), fmt.Sprint(fields["msg"]), values...)
		return
	}
	p.Log.Info(fmt.Sprint(fields["msg"]), values...)
}

// BeginFinalUpload lets a running archiver upload the rest while the server shuts down.
func (p *Process) BeginFinalUpload() {
	p.finishedAt.Store(new(time.Now()))
	child := p.running.Load()
	if child == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), finalReadTimeout)
	defer cancel()
	p.finish(ctx)
	if err := child.Signal(syscall.SIGUSR1); err != nil {
		p.Log.Error(err, "requesting the final upload")
	}
}

// AwaitFinalUpload waits for the archiver to exit, unless the store is known to be failing.
func (p *Process) AwaitFinalUpload() {
	child, since, r := p.running.Load(), p.finishedAt.Load(), p.Status()
	if child == nil || since == nil || r == nil || r.Failure != nil {
		return
	}
	ctx, cancel := context.WithDeadline(context.Background(), since.Add(finalUploadTimeout))
	defer cancel()
	if _, err := child.Wait(ctx); err != nil {
		p.Log.Info("the final upload did not finish in time; the next primary archives the rest")
	}
}

// listenPrivately opens a Unix socket for this user alone, replacing one that a killed container left behind.
func listenPrivately(ctx context.Context, path string) (net.Listener, error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}
