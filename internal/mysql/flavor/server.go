package flavor

import (
	"errors"
	"fmt"
	"regexp"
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

// ErrNotSupported is wrapped by every error about a server that this operator cannot run.
var ErrNotSupported = errors.New("not supported")

// ErrUnknownVersion means that an image's name does not show its server version.
var ErrUnknownVersion = errors.New("cannot determine the server version from the image name")

// HeartbeatPeriod is how often an idle source sends a replication heartbeat to its replicas.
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
	// CommitOrderPreserved: by default the applier works in parallel and commits in the source's order. If false, both
	// must be configured.
	CommitOrderPreserved bool
	// GroupReplication: the operator can run a replication group of such servers.
	GroupReplication bool
	// NativePassword: accounts with the old mysql_native_password can log in without further settings.
	NativePassword bool

	// ShowBinaryLogStatus returns the server's binary log position and executed set.
	ShowBinaryLogStatus string
	// ResetBinaryLogs deletes all binary logs and empties the executed set.
	ResetBinaryLogs string
}

// SemiSync names the two sides of semi-synchronous replication.
type SemiSync struct {
	SourcePlugin, ReplicaPlugin string // libraries; empty if semi-sync is built in
	// Variables of the source: whether it is enabled, the acknowledgement timeout in milliseconds, the number of
	// acknowledgements, whether it still waits with fewer replicas connected, and the wait point. WaitForReplicaCount
	// is empty if the server always waits for one.
	SourceEnabled, SourceTimeout, WaitForReplicaCount, WaitNoReplica, WaitPoint string
	// ReplicaEnabled is the variable of the replica. A change takes effect when the receiver thread starts.
	ReplicaEnabled string
	// Status variables: connected replicas, whether each side is active, commits with and without an acknowledgement,
	// waiting sessions, and how often the source side turned off.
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

// ForImage guesses the server from an image name, for warnings before anything runs. A tag with fewer than three
// numbers means the newest release of its series. It returns ErrUnknownVersion for an unknown repository, for a tag or
// digest without a version, and for a version that the flavor never had, because custom images may use any numbering.
// If For refuses the version, the error wraps ErrNotSupported.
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

// movingTag matches the tags that the known repositories move from one series to the next: none, a release channel, a
// base system, or a major version alone.
var movingTag = regexp.MustCompile(`^(|latest|lts|innovation|oracle\w*|debian|bookworm|jammy|noble|ubi\d*|centos|(ps-)?\d{1,2})(-\D.*)?$`)

// ChangesSeries reports whether the name of an image can come to mean another series. It is false for a digest, and for an
// unknown repository.
func ChangesSeries(image string) bool {
	d, tag := splitImage(image)
	return d != nil && !strings.Contains(image, "@") && movingTag.MatchString(tag)
}

func splitImage(image string) (d *Dialect, tag string) {
	name, _, _ := strings.Cut(image, "@")
	repository, tag, _ := strings.Cut(name[strings.LastIndex(name, "/")+1:], ":")
	return dialects[images[repository]], tag
}
