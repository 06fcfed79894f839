package manager

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/agent"
	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/config/reload"
	"cnmsql.co/operator/instance/internal/control/certs"
	"cnmsql.co/operator/instance/internal/control/report"
	"cnmsql.co/operator/instance/mycnf"
	"cnmsql.co/operator/instance/mysqld"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/provision"
)

// clusterWait is for how long, in the life of this process, the Cluster is waited for before the server starts with the
// my.cnf that the container before left behind: a replica comes back during an outage of the API server.
const clusterWait = 10 * time.Second

// configurer writes my.cnf from this instance's revision before each start of the server.
type configurer struct {
	Config
	reaper  *mysqld.Reaper
	cluster func() *api.Cluster
	changed func() // is called when more is known of what is wanted
	log     logr.Logger
	looked  sync.Once
	found   provision.Layout             // by layout
	volume  atomic.Pointer[mycnf.Volume] // by pinVolume
	cloned  atomic.Bool                  // whether a clone has begun since the data directory was initialized

	reloader *reload.Reloader // nil in a configurer that only starts servers
	// starting is held while a start is prepared, so that a reload cannot replace my.cnf meanwhile.
	starting sync.Mutex

	// writing is held while my.cnf is written. archived is whether that has ever had the archiving section.
	writing  sync.Mutex
	archived bool

	mu      sync.Mutex
	silent  bool      // the server that was started last has not answered
	waitEnd time.Time // of the one wait for the Cluster
	server  *flavor.Server
	version string               // of the Cluster that is about to be judged, or was
	now     report.Configuration // of that version
	target  reload.Wanted        // of that version
	// judgedHash is of the present spec, which now.Refused refers to.
	judgedHash string
	starts     int
	trial      trial
}

// layout is where the data are. It looks once: a second time it might wait for a volume that does not answer.
func (c *configurer) layout() provision.Layout {
	c.looked.Do(func() { c.found = c.Paths.layout() })
	return c.found
}

func (c *configurer) file() string { return filepath.Join(c.Paths.Run, "my.cnf") }

// prepare implements mysqld.SupervisorOptions.Prepare.
func (c *configurer) prepare(ctx context.Context) (mysqld.Command, error) {
	c.starting.Lock()
	defer c.starting.Unlock()
	command := c.Mysqld("--defaults-file=" + c.file())
	if err := checkDataFlavor(c.Dialect.OrDefault(), c.layout().Data); err != nil {
		return command, err
	}
	if err := forgetSocket(c.Paths.socket()); err != nil {
		return command, err
	}
	if err := c.Paths.resetTmpDir(); err != nil {
		return command, err
	}
	if err := c.pinVolume(); err != nil {
		return command, err
	}
	before, err := os.ReadFile(c.file())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return command, fmt.Errorf("configuring the server: %w", err)
	}
	first := err != nil
	if first {
		if err := c.beginPod(ctx); err != nil {
			return command, err
		}
	}
	text, err := c.choose(ctx, withoutArchiving(string(before)), first)
	if err != nil {
		return command, err
	}
	if err := c.write(text); err != nil {
		return command, fmt.Errorf("configuring the server: %w", err)
	}
	args, err := c.componentArgs(text)
	if err != nil {
		return command, err
	}
	command.Args = slices.Concat(command.Args, mycnf.StartArgs(text), args)
	c.started(hash(text))
	return command, nil
}

// choose is the my.cnf to start with. A server that ran in this Pod before starts with what it had: what has changed since waits for
// the Pod to be made anew, and may want another one, with more memory. Where that server does not answer the instance's revision is
// tried, unless the Cluster is not known or asks for what no server starts with.
func (c *configurer) choose(ctx context.Context, before string, first bool) (string, error) {
	switch {
	case c.stage() == provision.Initialising:
		// No server has shown that what was there before would do, and to make one in vain takes much longer than to ask.
		text, err := c.present(ctx, true)
		if err == nil {
			err = c.refusal(ctx, text)
		}
		return text, err
	case first:
		return c.present(ctx, true)
	case c.ran():
		// After a container restart nothing else asks, and without the version no change would be noticed.
		if _, err := c.program(ctx); err != nil {
			c.log.Error(err, "changes of the configuration will not be noticed")
		}
		return before, nil
	}
	text, err := c.present(ctx, false)
	if err == nil && text != before {
		err = c.refusal(ctx, text)
	}
	if err != nil && ctx.Err() == nil {
		c.log.Error(err, "starting with the previous configuration")
		return before, nil
	}
	return text, err
}

// present is the my.cnf of this instance's revision. Where there is none of before that would do, and the Cluster has data, what is
// refused of it is left out.
func (c *configurer) present(ctx context.Context, first bool) (string, error) {
	cluster, err := c.known(ctx)
	if err != nil {
		return "", fmt.Errorf("configuring the server: the Cluster has not been read from the API server yet: %w", err)
	}
	wanted, err := c.wanted(ctx, cluster)
	if err != nil {
		return "", err
	}
	text, err := mycnf.Render(wanted)
	if err != nil && first && cluster.Established() {
		c.log.Error(err, "starting without the rejected settings")
		text, err = mycnf.Render(wanted.Fit())
	}
	return text, err
}

// known is the Cluster as soon as it was seen, or an error when that takes too long.
func (c *configurer) known(ctx context.Context) (*api.Cluster, error) {
	c.mu.Lock()
	if c.waitEnd.IsZero() {
		c.waitEnd = time.Now().Add(clusterWait)
	}
	ctx, cancel := context.WithDeadline(ctx, c.waitEnd)
	c.mu.Unlock()
	defer cancel()
	return await(ctx, c.cluster, func(c *api.Cluster) bool { return c != nil })
}

// fenced reports whether the Cluster, as far as it is known, keeps this instance's server stopped.
func (c *configurer) fenced(ctx context.Context) bool {
	cluster, err := c.known(ctx)
	return err == nil && slices.Contains(api.JoinFencing(cluster.Status.FencedInstances, api.ParseFencing(cluster.Annotations[api.AnnotationFencing])), c.Instance)
}

// forgetSocket removes the lock on the socket that a killed container leaves on the volume. It names the server of that time
// by a number, which in this container may be any process: beside that one, a server would refuse to start. None runs now.
func forgetSocket(path string) error {
	if err := os.Remove(path + ".lock"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing a stale socket lock: %w", err)
	}
	return nil
}

func (c *configurer) started(hash string) {
	c.mu.Lock()
	c.now.Running, c.version, c.silent = hash, "", true
	c.starts++
	c.mu.Unlock()
}

// answered is told when the server that was started last accepts connections.
func (c *configurer) answered() {
	c.mu.Lock()
	c.silent = false
	c.mu.Unlock()
}

// ran reports whether the instance has served with the my.cnf that is there, and no server has failed to start with it since this
// process began. While data are being made, the specification may be what keeps them from it.
func (c *configurer) ran() bool {
	c.mu.Lock()
	silent := c.silent
	c.mu.Unlock()
	return !silent && c.stage() == provision.Complete
}

// stage is how far the data are; empty where there are none, and where nobody can tell.
func (c *configurer) stage() provision.Stage {
	s, err := provision.ReadState(c.layout().State)
	if err != nil || s == nil {
		return ""
	}
	return s.Stage
}

// configuration describes the my.cnf in use and the wanted one; empty where not known.
func (c *configurer) configuration() report.Configuration {
	now, target := c.judged()
	if c.reloader != nil {
		now.Reload = c.reloader.Report(target)
	}
	return now
}

// judged checks the Cluster if it has changed.
func (c *configurer) judged() (report.Configuration, reload.Wanted) {
	cluster := c.cluster()
	c.mu.Lock()
	defer c.mu.Unlock()
	if cluster != nil && c.server != nil && c.version != cluster.ResourceVersion {
		c.version = cluster.ResourceVersion
		c.targetLocked(cluster)
		c.judgeLocked(cluster)
	}
	target := c.target
	target.Start, target.Running, target.Hash = c.starts, c.now.Running, c.now.Wanted
	return c.now, target
}

// targetLocked finds what the Cluster wants of this instance. c.mu is held.
func (c *configurer) targetLocked(cluster *api.Cluster) {
	own := cluster.ForInstance(c.Instance)
	c.target = reload.Wanted{
		Revision: own.Revision(), Manual: cluster.UpdateStrategy() == api.UpdateManual,
		Request: reloadRequest(cluster), SemiSync: cluster.SemiSyncEnabled(),
	}
	var err error
	if c.target.Text, c.now.Wanted, err = c.renderLocked(own); err != nil {
		c.target.Invalid = err.Error()
	}
}

// judgeLocked finds whether mysqld would start with the present spec. A rollout needs to know that before it gives the
// spec to any instance. c.mu is held.
func (c *configurer) judgeLocked(cluster *api.Cluster) {
	text, sum, err := c.renderLocked(cluster)
	c.now.Refused, c.judgedHash = "", sum
	switch {
	case err != nil:
		c.now.Refused = err.Error()
	case c.trial.of == sum:
		c.now.Refused = c.trial.refused
	case sum != c.now.Running:
		c.tryLocked(text)
		return
	}
	c.now.Generation = cluster.Generation
}

// renderLocked returns a Cluster's my.cnf and the hash to compare with the running one. c.mu is held.
func (c *configurer) renderLocked(cluster *api.Cluster) (text, sum string, err error) {
	input := c.input(*c.server, cluster)
	if text, err = mycnf.Render(input); err != nil {
		return "", protocol.ConfigInvalid, err
	}
	if c.lacksSemiSyncAlone(input) {
		return text, c.now.Running, nil
	}
	return text, hash(text), nil
}

// lacksSemiSyncAlone reports whether the running server was started with all that is wanted but what semi-synchronous replication adds. That
// is set while it runs (mysql.Server.TuneSemiSync), so that nobody need restart it. c.mu is held.
func (c *configurer) lacksSemiSyncAlone(wanted mycnf.Input) bool {
	if !wanted.SemiSync.Enabled {
		return false
	}
	wanted.SemiSync.Enabled = false
	text, err := mycnf.Render(wanted)
	return err == nil && hash(text) == c.now.Running
}

// wanted is what this instance's revision asks of the server in the image.
func (c *configurer) wanted(ctx context.Context, cluster *api.Cluster) (mycnf.Input, error) {
	server, err := c.program(ctx)
	if err != nil {
		return mycnf.Input{}, err
	}
	return c.input(server, cluster.ForInstance(c.Instance)), nil
}

// program is the flavor and version of the server in the image. It is detected once.
func (c *configurer) program(ctx context.Context) (flavor.Server, error) {
	c.mu.Lock()
	known := c.server
	c.mu.Unlock()
	if known != nil {
		return *known, nil
	}
	found, err := c.detect(ctx)
	if err == nil {
		c.mu.Lock()
		c.server = &found
		c.mu.Unlock()
	}
	return found, err
}

// detect asks the program in the image what it is.
func (c *configurer) detect(ctx context.Context) (flavor.Server, error) {
	d := c.Dialect.OrDefault()
	exit, lines, err := c.ask(ctx, d.Programs.Version...)
	if err != nil {
		return flavor.Server{}, fmt.Errorf("spec.imageName: reading the server version: %w", explainMissingServer(d, err))
	}
	text := strings.Join(lines, " ")
	if exit.Code != 0 {
		return flavor.Server{}, fmt.Errorf("spec.imageName: reading the server version: %s: %s", exit, text)
	}
	server, err := flavor.Detect(text)
	if err == nil {
		err = d.CheckImage(server.Dialect())
	}
	if err != nil {
		return flavor.Server{}, fmt.Errorf("spec.imageName: %w", err)
	}
	return server, nil
}

// ask runs the program in the image for what it prints. It serves nothing and opens no data.
func (c *configurer) ask(ctx context.Context, args ...string) (mysqld.Exit, []string, error) {
	var lines []string
	var mu sync.Mutex
	command := c.Mysqld(args...)
	command.Output = func(line string) {
		mu.Lock()
		lines = append(lines, line)
		mu.Unlock()
	}
	p, err := c.reaper.Start(command)
	if err != nil {
		return mysqld.Exit{}, nil, err
	}
	exit, err := p.Wait(ctx)
	if err != nil {
		return exit, nil, errors.Join(err, p.Kill())
	}
	mu.Lock()
	defer mu.Unlock()
	return exit, lines, nil
}

func (c *configurer) input(server flavor.Server, cluster *api.Cluster) mycnf.Input {
	layout, s := c.layout(), &cluster.Spec
	ordinal, _ := cluster.InstanceOrdinal(c.Instance)
	return mycnf.Input{
		Server: server, InstanceName: c.Instance, ServerID: api.ServerID(ordinal),
		ReportHost: cluster.InstanceHost(c.Instance), Port: c.port(c.Instance),
		DataDir: layout.Data, BinlogDir: layout.Binlog, SocketPath: c.Paths.socket(),
		PidFile: filepath.Join(c.Paths.Run, "mysqld.pid"), TmpDir: c.Paths.tmpDir(),
		TLS: mycnf.TLS{
			CA:   c.Paths.trusted(certs.TrustedClients),
			Cert: filepath.Join(c.Paths.MySQLTLS, "tls.crt"),
			Key:  filepath.Join(c.Paths.MySQLTLS, "tls.key"),
		},
		// How many acknowledgements a commit waits for, and for how long, is set at run time: changing that needs no restart.
		SemiSync: mycnf.SemiSync{Enabled: cluster.SemiSyncEnabled(), TimeoutMillis: api.DefaultSemiSyncTimeout, WaitForReplicaCount: 1},
		Mode:     mycnf.Mode(s.Replication.Mode), BinlogFormat: s.MySQL.BinlogFormat, MemoryLimitBytes: c.MemoryLimit,
		Parameters: s.MySQL.Parameters, AdditionalFiles: s.MySQL.AdditionalConfigFiles,
		Plugins: s.MySQL.Plugins, Components: s.MySQL.Components, Group: c.groupInput(cluster), Tuning: c.tuningInput(cluster),
	}
}

// retryOn tells the instance to start a server that does not come up again at once when the Cluster gives it
// another configuration.
func (c *configurer) retryOn(instance *agent.Instance) {
	now, _ := c.judged()
	c.mu.Lock()
	refused := now.Wanted == protocol.ConfigInvalid || now.Refused != "" && c.judgedHash == now.Wanted
	c.mu.Unlock()
	if now.Wanted != "" && !refused && now.Running != now.Wanted {
		instance.Retry()
	}
}

func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}
