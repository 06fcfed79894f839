package config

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
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/config/reload"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// clusterWait is how long this process waits for the Cluster in total. After that the server starts with the previous
// container's my.cnf, so that a replica can restart during an API server outage.
const clusterWait = 10 * time.Second

// Options configure a Configurer.
type Options struct {
	// Instance is the instance's name, and Port is the port of its mysqld.
	Instance string
	Port     uint16
	// MemoryLimit is the container's limit at its start in bytes, or 0 if it has none.
	MemoryLimit uint64
	Paths       Paths
	// Dialect is that of the Cluster's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	// Mysqld returns the command that runs the server binary with these arguments.
	Mysqld func(args ...string) mysqld.Command
	Reaper *mysqld.Reaper
	// Cluster returns the cached Cluster, or nil if it has not been read yet.
	Cluster func() *api.Cluster
	// Changed is called when the validation of a new configuration has finished.
	Changed func()
	Log     logr.Logger
}

// Configurer writes my.cnf from this instance's revision before each start of the server.
type Configurer struct {
	Options
	// Reloader must be set before the first use. It is nil in a Configurer that only starts servers.
	Reloader *reload.Reloader

	looked sync.Once
	found  volume.Layout                // set by Layout
	volume atomic.Pointer[mycnf.Volume] // set by pinVolume
	size   atomic.Pointer[podSize]      // read with podSize
	cloned atomic.Bool                  // whether a clone has begun since the data directory was initialized

	// starting is held while a start is prepared, so that a reload cannot replace my.cnf meanwhile.
	starting sync.Mutex

	// writing is held while my.cnf is written. archived is whether that has ever had the archiving section.
	writing  sync.Mutex
	archived bool

	mu          sync.Mutex
	unconfirmed bool      // the server that was started last has not accepted a connection
	waitEnd     time.Time // when clusterWait ends
	server      *flavor.Server
	version     string               // resourceVersion of the Cluster that was evaluated last
	now         report.Configuration // for that version
	target      reload.Wanted        // for that version
	// checkedHash is the hash of the current spec's my.cnf, which now.Refused refers to.
	checkedHash string
	starts      int
	trial       trial
}

// Layout returns the server's directories. It checks the volumes only once, because a later check could block on a hung
// volume.
func (c *Configurer) Layout() volume.Layout {
	c.looked.Do(func() { c.found = c.Paths.Layout() })
	return c.found
}

// File is the path of my.cnf.
func (c *Configurer) File() string { return filepath.Join(c.Paths.Run, "my.cnf") }

// Prepare implements mysqld.SupervisorOptions.Prepare.
func (c *Configurer) Prepare(ctx context.Context) (mysqld.Command, error) {
	c.starting.Lock()
	defer c.starting.Unlock()
	command := c.Mysqld("--defaults-file=" + c.File())
	if err := checkDataFlavor(c.Dialect.OrDefault(), c.Layout().Data); err != nil {
		return command, err
	}
	if err := removeSocketLock(c.Paths.Socket()); err != nil {
		return command, err
	}
	if err := c.Paths.resetTmpDir(); err != nil {
		return command, err
	}
	if err := c.pinVolume(); err != nil {
		return command, err
	}
	before, err := os.ReadFile(c.File())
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
	sizes, err := c.logSizeArgs()
	if err != nil {
		return command, err
	}
	command.Args = slices.Concat(command.Args, mycnf.StartArgs(text), mycnf.MemoryArgs(c.Dialect.OrDefault(), text, c.podSize().MemoryLimit), sizes, args)
	c.started(hash(text))
	return command, nil
}

// choose returns the my.cnf to start with. A server that has run in this Pod restarts with the same file: later changes
// wait for the Pod to be recreated, and may need a different Pod, such as one with more memory. If that server does not
// come up, the instance's revision is tried, unless the Cluster is unknown or mysqld rejects that configuration.
func (c *Configurer) choose(ctx context.Context, before string, first bool) (string, error) {
	switch {
	case c.Stage() == volume.Initialising:
		// No server has run with the previous file yet, and a failed initialization takes much longer than a
		// validation.
		text, err := c.present(ctx, true)
		if err == nil {
			err = c.refusal(ctx, text)
		}
		return text, err
	case first:
		return c.present(ctx, true)
	case c.ran():
		// After a container restart nothing else detects the version, and without it no change would be noticed.
		if _, err := c.program(ctx); err != nil {
			c.Log.Error(err, "changes of the configuration will not be noticed")
		}
		return before, nil
	}
	text, err := c.present(ctx, false)
	if err == nil && text != before {
		err = c.refusal(ctx, text)
	}
	if err != nil && ctx.Err() == nil {
		c.Log.Error(err, "starting with the previous configuration")
		return before, nil
	}
	return text, err
}

// present renders the my.cnf of this instance's revision. If there is no usable previous file and the Cluster has data,
// it omits the rejected settings.
func (c *Configurer) present(ctx context.Context, first bool) (string, error) {
	cluster, err := c.AwaitCluster(ctx)
	if err != nil {
		return "", fmt.Errorf("configuring the server: the Cluster has not been read from the API server yet: %w", err)
	}
	wanted, err := c.WantedInput(ctx, cluster)
	if err != nil {
		return "", err
	}
	text, err := mycnf.Render(wanted)
	if err != nil && first && cluster.Established() {
		c.Log.Error(err, "starting without the rejected settings")
		text, err = mycnf.Render(wanted.Fit())
	}
	return text, err
}

// AwaitCluster returns the Cluster as soon as it has been read, or an error once clusterWait is over.
func (c *Configurer) AwaitCluster(ctx context.Context) (*api.Cluster, error) {
	c.mu.Lock()
	if c.waitEnd.IsZero() {
		c.waitEnd = time.Now().Add(clusterWait)
	}
	ctx, cancel := context.WithDeadline(ctx, c.waitEnd)
	c.mu.Unlock()
	defer cancel()
	return kube.Await(ctx, c.Cluster, func(c *api.Cluster) bool { return c != nil })
}

// Fenced reports whether the cached Cluster fences this instance. It is false if the Cluster is unknown.
func (c *Configurer) Fenced(ctx context.Context) bool {
	cluster, err := c.AwaitCluster(ctx)
	return err == nil && slices.Contains(api.JoinFencing(cluster.Status.FencedInstances, api.ParseFencing(cluster.Annotations[api.AnnotationFencing])), c.Instance)
}

// removeSocketLock removes the socket's lock file, which a killed container leaves on the volume. The file has the old
// server's PID. In this container that may be any process, and mysqld would then refuse to start. No server is running
// at this point.
func removeSocketLock(path string) error {
	if err := os.Remove(path + ".lock"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing a stale socket lock: %w", err)
	}
	return nil
}

func (c *Configurer) started(hash string) {
	c.mu.Lock()
	c.now.Running, c.version, c.unconfirmed = hash, "", true
	c.starts++
	c.mu.Unlock()
}

// Answered records that the server that was started last accepts connections.
func (c *Configurer) Answered() {
	c.mu.Lock()
	c.unconfirmed = false
	c.mu.Unlock()
}

// ran reports whether the instance has served with the existing my.cnf, and no server has failed to start with it since
// this process began. It is false during provisioning, which the spec may be what blocks.
func (c *Configurer) ran() bool {
	c.mu.Lock()
	unconfirmed := c.unconfirmed
	c.mu.Unlock()
	return !unconfirmed && c.Stage() == volume.Complete
}

// Stage returns the provisioning stage, or "" if there is no data or the state file cannot be read.
func (c *Configurer) Stage() volume.Stage {
	s, err := volume.ReadState(c.Layout().State)
	if err != nil || s == nil {
		return ""
	}
	return s.Stage
}

// Configuration describes the running and the wanted my.cnf. Unknown fields are empty.
func (c *Configurer) Configuration() report.Configuration {
	now, target := c.evaluate()
	if c.Reloader != nil {
		now.Reload = c.Reloader.Report(target)
	}
	return now
}

// evaluate returns the state of the configuration. It recomputes it if the Cluster has changed.
func (c *Configurer) evaluate() (report.Configuration, reload.Wanted) {
	cluster := c.Cluster()
	c.mu.Lock()
	defer c.mu.Unlock()
	if cluster != nil && c.server != nil && c.version != cluster.ResourceVersion {
		c.version = cluster.ResourceVersion
		c.targetLocked(cluster)
		c.checkSpecLocked(cluster)
	}
	target := c.target
	target.Start, target.Running, target.Hash = c.starts, c.now.Running, c.now.Wanted
	return c.now, target
}

// targetLocked computes the configuration that the Cluster wants for this instance. c.mu is held.
func (c *Configurer) targetLocked(cluster *api.Cluster) {
	own := cluster.ForInstance(c.Instance)
	c.target = reload.Wanted{
		Revision: own.Revision(), Manual: cluster.UpdateStrategy() == api.UpdateManual,
		Request: reloadRequest(cluster), SemiSync: cluster.SemiSyncEnabled(),
	}
	c.target.Size = c.wantedSize(own)
	var err error
	if c.target.Text, c.now.Wanted, err = c.renderLocked(own); err != nil {
		c.target.Invalid = err.Error()
	}
}

// checkSpecLocked checks whether mysqld would start with the current spec. A rollout needs to know that before it gives
// the spec to any instance. c.mu is held.
func (c *Configurer) checkSpecLocked(cluster *api.Cluster) {
	text, sum, err := c.renderLocked(cluster)
	c.now.Refused, c.checkedHash = "", sum
	switch {
	case err != nil:
		c.now.Refused = err.Error()
	case c.trial.of == sum && slices.Equal(c.trial.libraries, librariesOf(cluster)):
		c.now.Refused = c.trial.refused
	case sum != c.now.Running:
		c.tryLocked(text, librariesOf(cluster))
		return
	}
	c.now.Generation = cluster.Generation
}

// renderLocked returns a Cluster's my.cnf and the hash to compare with the running one. c.mu is held.
func (c *Configurer) renderLocked(cluster *api.Cluster) (text, sum string, err error) {
	input := c.input(*c.server, cluster)
	if text, err = mycnf.Render(input); err != nil {
		return "", protocol.ConfigInvalid, err
	}
	if c.differsOnlyInSemiSync(input) {
		return text, c.now.Running, nil
	}
	return text, hash(text), nil
}

// differsOnlyInSemiSync reports whether the running server has the wanted configuration except for the semi-sync
// options. Those are set at run time (mysql.Server.TuneSemiSync), and are safe to keep when semi-sync ends, as after
// scaling to one instance. So they need no restart. c.mu is held.
func (c *Configurer) differsOnlyInSemiSync(wanted mycnf.Input) bool {
	wanted.SemiSync.Enabled = !wanted.SemiSync.Enabled
	text, err := mycnf.Render(wanted)
	return err == nil && hash(text) == c.now.Running
}

// WorthRetrying reports whether the Cluster has a new configuration that is not known to be invalid. A server that fails
// to start should then be started again at once.
func (c *Configurer) WorthRetrying() bool {
	now, _ := c.evaluate()
	c.mu.Lock()
	refused := now.Wanted == protocol.ConfigInvalid || now.Refused != "" && c.checkedHash == now.Wanted
	c.mu.Unlock()
	return now.Wanted != "" && !refused && now.Running != now.Wanted
}

func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}
