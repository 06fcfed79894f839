package flavor

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// Flavor is a family of servers with one dialect. Percona Server is MySQL here.
type Flavor string

// The flavors, with the names that the Cluster's flavor field uses.
const (
	MySQL   Flavor = "mysql"
	MariaDB Flavor = "mariadb"
)

// oldest is the first version of MySQL that is supported.
var oldest = Version{8, 0, 26}

// ErrNotSupported is in every error about a server that this operator cannot run.
var ErrNotSupported = errors.New("not supported")

// ErrUnknownVersion is the error for an image whose name does not tell the version of its server.
var ErrUnknownVersion = errors.New("cannot determine the server version from the image name")

// HeartbeatPeriod is how often a source that has nothing to send tells its replicas that it is alive.
const HeartbeatPeriod = 2 * time.Second

// Server is a supported flavor in one version. The fields depend on the version; [Server.Dialect] has the rest.
type Server struct {
	Flavor  Flavor
	Version Version

	// SemiSync names the plugins of semi-synchronous replication, their variables and status variables.
	SemiSync SemiSync
	// ClonePlugin is the library of the CLONE plugin; empty if the flavor has none.
	ClonePlugin string

	// TaggedGTIDs: transactions may carry a tag, and GTID sets then have a form that older servers cannot read.
	TaggedGTIDs bool
	// CommitOrderPreserved: the applier commits in the source's order and in parallel unless told otherwise. Where it
	// is false, both have to be configured.
	CommitOrderPreserved bool
	// GroupReplication: the operator can run a replication group of such servers.
	GroupReplication bool
	// NativePassword: accounts with the old mysql_native_password can log in without further settings.
	NativePassword bool

	// ShowBinaryLogStatus returns the own binary log position and executed set.
	ShowBinaryLogStatus string
	// ResetBinaryLogs deletes all binary logs and empties the executed set.
	ResetBinaryLogs string
}

// SemiSync names the two sides of semi-synchronous replication.
type SemiSync struct {
	SourcePlugin, ReplicaPlugin string // libraries; empty if semi-sync is built in
	// Variables of the source: switched on, milliseconds until a commit goes on without acknowledgements, how many
	// acknowledgements it needs, whether it waits while fewer replicas than that are there, and at which point.
	// WaitForReplicaCount is empty if the server always waits for one.
	SourceEnabled, SourceTimeout, WaitForReplicaCount, WaitNoReplica, WaitPoint string
	// ReplicaEnabled is the variable of the replica. A change takes effect when the receiver thread starts.
	ReplicaEnabled string
	// Status variables: replicas connected, whether it is in effect on either side, commits with and without
	// acknowledgement, sessions that wait for one, and how often the source side went off.
	StatusClients, StatusSource, StatusReplica, StatusYes, StatusNo, StatusWaiting, StatusOff string
}

// For returns the server of this flavor and version. The error wraps ErrNotSupported and says what to use instead.
func For(f Flavor, v Version) (Server, error) {
	d, err := DialectOf(f)
	if err != nil {
		return Server{}, err
	}
	if !d.versions.supported(v) {
		return Server{}, fmt.Errorf("%s %s is %w: use %s", d.Name, v, ErrNotSupported, d.versions.use)
	}
	return d.server(v), nil
}

// Untested reports whether the server is of a later series than any that the operator is tested with.
func (s Server) Untested() bool { return s.Dialect().versions.untested(s.Version) }

// OnDataOf returns why this server cannot start on the data of another, with the remedy. It is empty if it can.
func (s Server) OnDataOf(data Server) string {
	if ours, theirs := s.Dialect(), data.Dialect(); ours != theirs {
		return fmt.Sprintf("%s cannot start on data from %s: use a %[2]s image", ours.Name, theirs.Name)
	}
	return s.Dialect().versions.onDataOf(s.Version, data.Version)
}

// CheckImage returns an error with the remedy if a Cluster of this dialect has the image of another.
func (d *Dialect) CheckImage(image *Dialect) error {
	if d == image {
		return nil
	}
	return fmt.Errorf("is a %s image, but spec.flavor is %s: use a %s image, or create the Cluster with flavor %s",
		image.Name, d.Flavor, d.Name, image.Flavor)
}

// Detect is Parse and For together.
func Detect(text string) (Server, error) {
	f, v, err := Parse(text)
	if err != nil {
		return Server{}, err
	}
	return For(f, v)
}

// images are the repositories, by the last part of their name, whose tags are the version of the server inside.
var images = map[string]Flavor{
	"mysql":            MySQL, // Docker official image
	"mysql-server":     MySQL,
	"community-server": MySQL, // container-registry.oracle.com/mysql
	"percona":          MySQL,
	"percona-server":   MySQL,
	"mariadb":          MariaDB,
}

// ForImage guesses the server from the name of an image, for advice before anything runs. A tag with fewer than three
// numbers stands for the newest release of its series. The error is ErrUnknownVersion for a repository whose tags mean
// nothing to us, and for a tag or digest without a version, or with one that the flavor never had: who builds images of their
// own may count them as they like. It wraps ErrNotSupported for what For refuses.
func ForImage(image string) (Server, error) {
	d, tag := splitImage(image)
	if d == nil {
		return Server{}, ErrUnknownVersion
	}
	v, err := parseNumbers(tag, 1)
	if err != nil || !d.versions.released(v) {
		return Server{}, ErrUnknownVersion
	}
	s, err := For(d.Flavor, v)
	if err != nil {
		return Server{}, fmt.Errorf("image %q: %w", image, err)
	}
	return s, nil
}

// ForSeries returns the newest server of a series such as "8.4". Its errors are those of ForImage.
func ForSeries(f Flavor, series string) (Server, error) {
	d, err := DialectOf(f)
	if err != nil {
		return Server{}, err
	}
	v, err := parseNumbers(series, 2)
	if err != nil || !d.versions.released(v) {
		return Server{}, ErrUnknownVersion
	}
	return For(d.Flavor, v)
}

// DialectOfImage guesses the flavor from the repository of an image, whatever its tag. It is nil if that is unknown.
func DialectOfImage(image string) *Dialect {
	d, _ := splitImage(image)
	return d
}

func splitImage(image string) (d *Dialect, tag string) {
	name, _, _ := strings.Cut(image, "@")
	repository, tag, _ := strings.Cut(name[strings.LastIndex(name, "/")+1:], ":")
	return dialects[images[repository]], tag
}
