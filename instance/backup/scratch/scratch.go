package scratch

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/server/tempserver"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/mysql/randompassword"
	"cnmsql.co/operator/internal/mysql/timezone"
	"cnmsql.co/operator/internal/protocol"
)

// small fixes what a Job's server needs besides its data and its buffer pool, whatever the Cluster's parameters say.
var small = []string{
	"--innodb-log-buffer-size=16M", "--loose-innodb-log-file-size=48M",
	"--key-buffer-size=1M", "--max-connections=20", "--table-open-cache=400", "--table-open-cache-instances=1",
	"--innodb-read-io-threads=4", // the default follows the node's CPUs, and uses up its fs.aio-max-nr
}

// Scratch is the container of a Job.
type Scratch struct {
	Reaper *mysqld.Reaper
	// Mysqld is the server's program with these arguments.
	Mysqld func(args ...string) mysqld.Command
	// Program is another program of the image. Nil looks it up in PATH.
	Program func(name string, args ...string) mysqld.Command
	// Dir is the scratch volume, RunDir takes the socket and the option file, TmpDir the server's temporary files
	// (default: on the scratch volume, since replaying an ALTER TABLE may need as much space as the table).
	Dir, RunDir, TmpDir string
	// Memory, VolumeGrows and StartTimeout are passed to the Host.
	Memory       Memory
	VolumeGrows  bool
	StartTimeout time.Duration
	Log          logr.Logger
}

// Workspace is an empty data directory and the server for it.
type Workspace struct {
	Host
	// Server is what the data directory depends on.
	Server format.Server
	// DataDir is the server's data directory, LogDir takes relay logs. Both are in Dir.
	Dir, DataDir, LogDir string

	// namedZone is the Cluster's default time zone if that is a name. A server starts without it.
	namedZone string
}

// Prepare removes what an earlier attempt left and writes an option file with the Cluster's settings. A clone requires
// the donor's page size, character set and plugins, and replay requires the source's limits.
func (s Scratch) Prepare(ctx context.Context, settings protocol.ServerSettings) (Workspace, error) {
	server, err := s.detect(ctx)
	if err != nil {
		return Workspace{}, err
	}
	dir := s.workDir()
	w := Workspace{Dir: dir, DataDir: filepath.Join(dir, "data"), LogDir: filepath.Join(dir, "log")}
	if err := s.Empty(); err != nil {
		return Workspace{}, err
	}
	tmp := cmp.Or(s.TmpDir, filepath.Join(dir, "tmp"))
	for _, d := range []string{w.DataDir, w.LogDir, tmp} {
		if err := os.MkdirAll(d, 0o750); err != nil {
			return Workspace{}, fmt.Errorf("preparing the scratch volume: %w", err)
		}
	}
	in := mycnf.Input{
		Server: server, InstanceName: "a Job", ServerID: 1, ReportHost: "localhost", Port: 3306,
		DataDir: w.DataDir, BinlogDir: w.LogDir, TmpDir: tmp,
		SocketPath: filepath.Join(s.RunDir, "mysql.sock"), PidFile: filepath.Join(s.RunDir, "mysqld.pid"),
		SemiSync:   mycnf.SemiSync{TimeoutMillis: 1, WaitForReplicaCount: 1},
		Parameters: settings.Parameters, AdditionalFiles: settings.AdditionalFiles, Plugins: settings.Plugins,
	}.Fit()
	text, err := mycnf.Render(in)
	if err != nil {
		return Workspace{}, err
	}
	cnf := filepath.Join(s.RunDir, "my.cnf")
	if err := os.WriteFile(cnf, []byte(text), 0o600); err != nil {
		return Workspace{}, fmt.Errorf("writing the option file: %w", err)
	}
	w.Host = Host{Dialect: server.Dialect(), Reaper: s.Reaper, Command: s.Mysqld("--defaults-file=" + cnf), RunDir: s.RunDir, Volume: s.Dir, Log: s.Log}
	w.Command.Args = slices.Concat(w.Command.Args, mycnf.StartArgs(text), small, w.Dialect.Recovery().Small, s.Memory.options(w.Dialect))
	w.Memory, w.VolumeGrows, w.StartTimeout = s.Memory, s.VolumeGrows, s.StartTimeout
	w.Server, w.namedZone = Describe(in), mycnf.NamedTimeZoneIn(text)
	return w, nil
}

// SetTimeZone gives a server the Cluster's named time zone, if its data has that zone. A dump needs it to reproduce
// generated columns.
func (w Workspace) SetTimeZone(ctx context.Context, s *Server) error {
	if w.namedZone == "" {
		return nil
	}
	return s.Exec(ctx, timezone.SetDefault(w.namedZone))
}

// StartEmpty initializes DataDir and starts a server on it. The password of root is random, and is not kept.
func (w Workspace) StartEmpty(ctx context.Context) (*Server, error) {
	if err := tempserver.Initialise(ctx, w.options(w.Dialect.Accounts.Initialize(randompassword.New())...)); err != nil {
		return nil, err
	}
	return w.Start(ctx)
}

func (s Scratch) workDir() string { return filepath.Join(s.Dir, "job") }

// Empty removes the Workspace, with its copy of the data.
func (s Scratch) Empty() error {
	if err := os.RemoveAll(s.workDir()); err != nil {
		return fmt.Errorf("emptying the scratch volume: %w", err)
	}
	return nil
}

// Describe is what the data directory of a server with this configuration depends on.
func Describe(in mycnf.Input) format.Server {
	return format.Server{
		Flavor: string(in.Server.Flavor), Version: in.Server.Version.String(),
		Options: mycnf.FixedOptions(in.Parameters, in.AdditionalFiles),
	}
}

func (s Scratch) detect(ctx context.Context) (flavor.Server, error) {
	var mu sync.Mutex
	var lines []string
	c := s.Mysqld("--no-defaults", "--version")
	c.Output = func(line string) {
		mu.Lock()
		defer mu.Unlock()
		lines = append(lines, line)
	}
	p, err := s.Reaper.Start(c)
	if err != nil {
		return flavor.Server{}, fmt.Errorf("reading the version of mysqld: %w", err)
	}
	if _, err := p.Wait(ctx); err != nil {
		_ = p.Kill()
		return flavor.Server{}, fmt.Errorf("reading the version of mysqld: %w", err)
	}
	mu.Lock()
	defer mu.Unlock()
	return flavor.Detect(strings.Join(lines, " "))
}
