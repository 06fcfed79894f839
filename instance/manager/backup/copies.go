package backup

import (
	"context"
	"database/sql"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/server/program"
	"cnmsql.co/operator/instance/storage/copyrate"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/donor"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// pauseTimeout bounds the wait for the lock that pauses writes. Nothing writes at that time.
const pauseTimeout = 2 * time.Second

// Copies sends and receives physical copies, and upgrades the data, for a flavor whose server does not do that itself.
// It is nil for other flavors.
type Copies struct {
	mariabackup.Donor
	Tools mariabackup.Tools

	o      Options
	client *http.Client
}

func newCopies(o Options) *Copies {
	if o.Dialect.DataTools() == nil {
		return nil
	}
	log := o.Log.WithName("copy")
	c := &Copies{o: o, client: o.Peers.HTTP(), Tools: mariabackup.Tools{Dialect: o.Dialect, Reaper: o.Reaper, Program: o.Program, Log: log}}
	c.Tools.DataDir = func() string { return o.Layout.Data }
	c.Donor = mariabackup.Donor{
		Version: c.runningVersion, Stream: c.stream, Timeline: c.timeline, Log: log,
		Size: func() int64 { return mariabackup.Size(o.Layout.Data) },
		Waiting: func() bool {
			state := o.Reports.Report().MySQL
			return state != nil && state.SemiSync.Waiting > 0
		},
	}
	return c
}

// timeline is for mariabackup.Donor.Timeline.
func (c *Copies) timeline() format.LineTimeline {
	cluster, report := c.o.Cluster(), c.o.Reports.Report()
	if cluster == nil {
		return nil
	}
	return mariabackup.FollowedTimeline(&cluster.Status, &report)
}

// handler is for control.Control.
func (c *Copies) handler() control.Copies {
	if c == nil {
		return nil
	}
	return c
}

// MayCopy implements control.Copies. Backup Jobs have the replication certificate.
func (c *Copies) MayCopy(subject string) bool {
	cluster := c.o.Cluster()
	return cluster != nil && (subject == api.SubjectReplication || slices.Contains(cluster.Status.InstanceNames, subject))
}

// BeforeOpen pauses writes for a blocked copy (see mariabackup.Donor.Blocked). They could not commit in that time
// anyway.
func (c *Copies) BeforeOpen() {
	if c == nil || !c.Blocked() {
		return
	}
	since := time.Now()
	needed := func() bool { return c.Blocked() && commitsWouldWait(c.o.Reports.Report().MySQL, time.Since(since)) }
	ctx, cancel := context.WithTimeout(context.Background(), pauseTimeout)
	defer cancel()
	login, err := c.login()
	if err == nil && needed() {
		err = c.Tools.PauseWrites(ctx, login, needed)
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

// ImageVersion is that of the server in the image.
func (c *Copies) ImageVersion(ctx context.Context) (flavor.Version, error) {
	found, err := c.o.Configurer.ImageServer(ctx)
	return found.Version, err
}

func (c *Copies) runningVersion(ctx context.Context) (flavor.Version, error) {
	if !c.o.Server.Process.Running() {
		return flavor.Version{}, errors.New("the donor's server is not running")
	}
	return c.ImageVersion(ctx)
}

func (c *Copies) login() (mariabackup.Login, error) {
	password, err := c.o.Credentials.ControlPassword()
	return mariabackup.Login{Socket: c.o.Paths.Socket(), User: api.AccountControl, Password: password}, err
}

func (c *Copies) stream(ctx context.Context, out io.Writer) error {
	login, err := c.login()
	if err != nil {
		return err
	}
	limited, stop := copyrate.Donor{
		Dialect: c.o.Dialect, Log: c.Log, Open: func() (*sql.DB, error) { return mysql.OpenPool(c.o.Server.SQL), nil },
		Critical: func() bool { return donor.Critical(&c.o.Cluster().Status, c.o.Instance, "") },
	}.LimitStream(ctx, out, c.Size())
	defer stop()
	return c.Tools.Stream(ctx, login, limited)
}

// Join is for provision.Plan.Copy.
func (c *Copies) Join() func(context.Context, flavor.Source, func(protocol.Provision)) error {
	if c == nil {
		return nil
	}
	return func(ctx context.Context, from flavor.Source, progress func(protocol.Provision)) error {
		version, err := c.ImageVersion(ctx)
		if err != nil {
			return err
		}
		base := "https://" + net.JoinHostPort(from.Host, strconv.Itoa(api.PortControl))
		return mariabackup.Joiner{
			Tools: c.Tools, Dir: c.o.Layout.Data, Progress: progress, PrepareLimit: c.o.MaxStart(),
			Fetch: func(ctx context.Context) (*mariabackup.Download, error) {
				return mariabackup.Fetch(ctx, c.client, base, version)
			},
		}.Run(ctx)
	}
}

// Upgrade runs before each start, with the command that is about to start the server.
func (c *Copies) Upgrade(ctx context.Context, command mysqld.Command) error {
	if c == nil || !c.Tools.Dialect.IsMariaDB() {
		return nil
	}
	version, err := c.ImageVersion(ctx)
	if err != nil {
		return err
	}
	dir := c.o.Layout.Data
	if stage := c.o.Configurer.Stage(); stage == volume.Initialising || stage == volume.Joining {
		return program.RecordVersion(dir, version) // the data was just created by this series
	}
	return program.Upgrader{Dialect: c.Tools.Dialect, Runner: c.Tools.Runner()}.Run(ctx, command, dir, c.o.Paths.Run, version)
}
