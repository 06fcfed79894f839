package manager

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/backup/mariabackup"
	"cnmsql.co/operator/instance/internal/mariadb/dataupgrade"
	"cnmsql.co/operator/instance/mysql"
	"cnmsql.co/operator/instance/mysqld"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server"
)

// pauseTimeout bounds the wait for the lock that pauses writes. Nothing writes at that time.
const pauseTimeout = 2 * time.Second

// copies sends and receives physical copies, and upgrades the data, for a flavor whose server does not do that itself.
// It is nil for other flavors.
type copies struct {
	mariabackup.Donor
	m      *manager
	tools  mariabackup.Tools
	client *http.Client
}

func (m *manager) newCopies(client *http.Client) *copies {
	if m.Dialect.DataTools() == nil {
		return nil
	}
	log := m.log.WithName("copy")
	c := &copies{m: m, client: client, tools: mariabackup.Tools{Dialect: m.Dialect, Reaper: m.reaper, Program: m.Program, Log: log}}
	c.tools.DataDir = func() string { return m.configurer.Layout().Data }
	c.Donor = mariabackup.Donor{
		Version: c.runningVersion, Stream: c.stream, Log: log,
		Size: func() int64 { return mariabackup.Size(m.configurer.Layout().Data) },
		Waiting: func() bool {
			s := m.reporter.Report().MySQL
			return s != nil && s.SemiSync.Waiting > 0
		},
	}
	return c
}

// handler is for server.Control.
func (c *copies) handler() server.Copies {
	if c == nil {
		return nil
	}
	return c
}

// MayCopy implements server.Copies. Backup Jobs have the replication certificate.
func (c *copies) MayCopy(subject string) bool {
	cluster := c.m.watcher.Cluster()
	return cluster != nil && (subject == api.SubjectReplication || slices.Contains(cluster.Status.InstanceNames, subject))
}

// beforeOpen pauses writes for a blocked copy (see mariabackup.Donor.Blocked). They could not commit in that time
// anyway.
func (c *copies) beforeOpen() {
	if c == nil || !c.Blocked() {
		return
	}
	since := time.Now()
	needed := func() bool { return c.Blocked() && commitsWouldWait(c.m.reporter.Report().MySQL, time.Since(since)) }
	ctx, cancel := context.WithTimeout(context.Background(), pauseTimeout)
	defer cancel()
	login, err := c.login()
	if err == nil && needed() {
		err = c.tools.PauseWrites(ctx, login, needed)
	}
	if err != nil {
		c.Log.Error(err, "the clone of a replica may stall again")
	}
}

// commitsWouldWait is false once a commit that began this long ago would have finished.
func commitsWouldWait(m *protocol.MySQL, waited time.Duration) bool {
	switch {
	case m == nil:
		return true
	case !m.Writable():
		return m.SemiSync.Clients == 0 // semi-sync may be about to be enabled
	}
	return !m.SemiSync.CanAcknowledge() && waited.Milliseconds() < m.SemiSync.TimeoutMillis
}

// version is that of the server in the image.
func (c *copies) version(ctx context.Context) (flavor.Version, error) {
	found, err := c.m.configurer.ImageServer(ctx)
	return found.Version, err
}

func (c *copies) runningVersion(ctx context.Context) (flavor.Version, error) {
	if !c.m.instance.Running() {
		return flavor.Version{}, errors.New("the donor's server is not running")
	}
	return c.version(ctx)
}

func (c *copies) login() (mariabackup.Login, error) {
	password, err := c.m.data.controlPassword()
	return mariabackup.Login{Socket: c.m.paths().Socket(), User: api.AccountControl, Password: password}, err
}

func (c *copies) stream(ctx context.Context, out io.Writer) error {
	login, err := c.login()
	if err != nil {
		return err
	}
	return c.tools.Stream(ctx, login, out)
}

// join is for provision.Plan.Copy.
func (c *copies) join() func(context.Context, mysql.Source, func(protocol.Provision)) error {
	if c == nil {
		return nil
	}
	return func(ctx context.Context, donor mysql.Source, progress func(protocol.Provision)) error {
		version, err := c.version(ctx)
		if err != nil {
			return err
		}
		base := "https://" + net.JoinHostPort(donor.Host, strconv.Itoa(api.PortControl))
		return mariabackup.Joiner{
			Tools: c.tools, Dir: c.m.configurer.Layout().Data, Progress: progress, PrepareLimit: c.m.data.maxStart(),
			Fetch: func(ctx context.Context) (*mariabackup.Download, error) {
				return mariabackup.Fetch(ctx, c.client, base, version)
			},
		}.Run(ctx)
	}
}

// upgrade runs before each start, with the command that is about to start the server.
func (c *copies) upgrade(ctx context.Context, command mysqld.Command) error {
	if c == nil || !c.tools.Dialect.IsMariaDB() {
		return nil
	}
	version, err := c.version(ctx)
	if err != nil {
		return err
	}
	dir := c.m.configurer.Layout().Data
	if stage := c.m.configurer.Stage(); stage == provision.Initialising || stage == provision.Joining {
		return dataupgrade.RecordVersion(dir, version) // the data was just created by this series
	}
	return dataupgrade.Upgrader{Dialect: c.tools.Dialect, Runner: c.tools.Runner()}.Run(ctx, command, dir, c.m.Paths.Run, version)
}
