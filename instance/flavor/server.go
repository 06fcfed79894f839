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
	// ClonePlugin is the library of the CLONE plugin.
	ClonePlugin string

	// TaggedGTIDs: transactions may carry a tag, and GTID sets then have a form that older servers cannot read.
	TaggedGTIDs bool
	// CommitOrderPreserved: the applier commits in the source's order and in parallel unless told otherwise. Where it
	// is false, both have to be configured.
	CommitOrderPreserved bool
	// NativePassword: accounts with the old mysql_native_password can log in without further settings.
	NativePassword bool

	// ShowBinaryLogStatus returns the own binary log position and executed set.
	ShowBinaryLogStatus string
	// ResetBinaryLogs deletes all binary logs and empties the executed set.
	ResetBinaryLogs string
}

// SemiSync names the two sides of semi-synchronous replication.
type SemiSync struct {
	SourcePlugin, ReplicaPlugin string // libraries
	// Variables of the source: switched on, milliseconds until a commit goes on without acknowledgements, how many
	// acknowledgements it needs, whether it waits while fewer replicas than that are there, and at which point.
	SourceEnabled, SourceTimeout, WaitForReplicaCount, WaitNoReplica, WaitPoint string
	// ReplicaEnabled is the variable of the replica. A change takes effect when the receiver thread starts.
	ReplicaEnabled string
	// Status variables: replicas connected, whether it is in effect on either side, commits with and without
	// acknowledgement, sessions that wait for one, and how often the source side went off.
	StatusClients, StatusSource, StatusReplica, StatusYes, StatusNo, StatusWaiting, StatusOff string
}

// For returns the server of this flavor and version. The error wraps ErrNotSupported and says what to use instead.
func For(f Flavor, v Version) (Server, error) {
	d, supported := dialects[f]
	switch {
	case !supported && f == MariaDB:
		return Server{}, fmt.Errorf("MariaDB %s is %w yet: use MySQL or Percona Server %s or newer", v, ErrNotSupported, oldest)
	case !supported:
		return Server{}, fmt.Errorf("flavor %.40q is %w: use %q", f, ErrNotSupported, MySQL)
	case v.Compare(d.oldest) < 0:
		return Server{}, fmt.Errorf("%s %s is %w: use %s or newer", d.Name, v, ErrNotSupported, d.oldest)
	}
	return d.server(v), nil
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
// nothing to us, and for a tag or digest without a version, or with one that MySQL never had: who builds images of their
// own may count them as they like. It wraps ErrNotSupported for what For refuses.
func ForImage(image string) (Server, error) {
	name, _, _ := strings.Cut(image, "@")
	name = name[strings.LastIndex(name, "/")+1:]
	repository, tag, _ := strings.Cut(name, ":")
	f, known := images[repository]
	if !known {
		return Server{}, ErrUnknownVersion
	}
	if f == MariaDB {
		return Server{}, fmt.Errorf("image %q: MariaDB is %w yet: use MySQL or Percona Server %s or newer", image, ErrNotSupported, oldest)
	}
	v, err := parseNumbers(tag, 1)
	if err != nil || !v.released() {
		return Server{}, ErrUnknownVersion
	}
	s, err := For(f, v)
	if err != nil {
		return Server{}, fmt.Errorf("image %q: %w", image, err)
	}
	return s, nil
}
