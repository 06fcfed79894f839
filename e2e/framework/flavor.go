package framework

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Flavor is what tests need to know about a kind of server. It is independent of the operator's own tables, so that a
// mistake there is not repeated here.
type Flavor struct {
	Name api.Flavor
	// Image is the lab's image, and Sample the manifest that the demo applies, from the root of the checkout.
	Image, Sample string
	// Server and Client are the names of the programs. Prompt is the end of the client's prompt.
	Server, Client, Prompt string
	// VerifyIdentity is the client's flag that checks the server's certificate and host name.
	VerifyIdentity string
	// ReadOnly is the variable that is set on every server but the primary. Identity is unique to a server.
	ReadOnly, Identity string
	// Source and Replica are the words for the two sides in the names of semi-sync variables.
	Source, Replica string
	// MaxAcknowledgements is the most replicas that a commit can wait for.
	MaxAcknowledgements int32
	// ReceiverState returns ON if a replica is connected to its source without an error.
	ReceiverState string

	// series is what the lab builds on demand; empty if every lab has the image.
	series string
	small  func() map[string]string
	// executed returns one row of GTID text. parse reads one column, without heartbeat writes.
	executed string
	parse    func(text string) (gtid.Set, error)
}

// MySQL is the default flavor.
func MySQL() Flavor {
	return Flavor{
		Name: api.FlavorMySQL, Image: ServerImage, Sample: "config/samples/mysql_v1alpha1_cluster.yaml",
		Server: "mysqld", Client: "mysql", Prompt: "mysql>", VerifyIdentity: "--ssl-mode=VERIFY_IDENTITY",
		ReadOnly: "@@GLOBAL.super_read_only", Identity: "@@GLOBAL.server_uuid", Source: "source", Replica: "replica",
		MaxAcknowledgements: 65535,
		ReceiverState:       "SELECT IF(last_error_number = 0, service_state, last_error_number) FROM performance_schema.replication_connection_status",
		small:               SmallServer,
		executed:            "SELECT @@GLOBAL.gtid_executed, ''",
		parse: func(text string) (gtid.Set, error) {
			set, err := gtid.Parse(text)
			return set.WithoutSource(flavor.HeartbeatSource), err
		},
	}
}

// MySQLSeries is MySQL 8.0 or 8.4, which the lab builds on demand.
func MySQLSeries(series string) Flavor {
	f := MySQL()
	f.Image, f.series = "mysql:"+series, series
	return f
}

// The series of MariaDB that the lab has.
const (
	NewestMariaDB = "11.8"
	OldestMariaDB = "10.11"
)

// MariaDB is one of those series.
func MariaDB(series string) Flavor {
	return Flavor{
		Name: api.FlavorMariaDB, Image: "mariadb:" + series, Sample: "config/samples/mysql_v1alpha1_cluster_mariadb.yaml",
		Server: "mariadbd", Client: "mariadb", Prompt: "]>", VerifyIdentity: "--ssl-verify-server-cert",
		ReadOnly: "@@GLOBAL.read_only", Identity: "@@GLOBAL.server_id", Source: "master", Replica: "slave",
		MaxAcknowledgements: 1,
		ReceiverState:       "SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'SLAVE_RUNNING'",
		series:              series,
		small:               smallMariaDB,
		executed:            "SELECT @@GLOBAL.gtid_binlog_pos, @@GLOBAL.gtid_slave_pos",
		parse:               clientDomain,
	}
}

// clientDomain reads the part of a MariaDB position that clients write: domain 0.
func clientDomain(text string) (gtid.Set, error) {
	for element := range strings.SplitSeq(text, ",") {
		if strings.HasPrefix(element, "0-") {
			return gtid.ParseMariaDB(element)
		}
	}
	return gtid.Set{}, nil
}

// ParseFlavor reads FLAVOR, MARIADB_VERSION and MYSQL_VERSION of the Makefile. Each may be empty.
func ParseFlavor(name, series, mysqlSeries string) (Flavor, error) {
	series = cmp.Or(series, NewestMariaDB)
	if series != NewestMariaDB && series != OldestMariaDB {
		return Flavor{}, fmt.Errorf("unknown MariaDB version %q: use %s or %s", series, NewestMariaDB, OldestMariaDB)
	}
	switch api.Flavor(name) {
	case "", api.FlavorMySQL:
		return parseMySQL(mysqlSeries)
	case api.FlavorMariaDB:
		return MariaDB(series), nil
	default:
		return Flavor{}, fmt.Errorf("unknown flavor %q: use %s or %s", name, api.FlavorMySQL, api.FlavorMariaDB)
	}
}

func parseMySQL(series string) (Flavor, error) {
	switch {
	case series == "" || "mysql:"+series == ServerImage:
		return MySQL(), nil
	case series == "8.0" || series == "8.4":
		return MySQLSeries(series), nil
	}
	return Flavor{}, fmt.Errorf("the lab has no image of MySQL %q: use 8.0 or 8.4, or leave it empty for %s", series, ServerImage)
}

// flavorOf is for talking to the servers of a Cluster, which is the same in every series.
func flavorOf(c *api.Cluster) Flavor {
	if c.Spec.Flavor == api.FlavorMariaDB {
		return MariaDB(NewestMariaDB)
	}
	return MySQL()
}

// Executed is what a server has executed, without heartbeat writes. On MariaDB it is an unresolved position.
func (f Flavor) Executed(ctx context.Context, db *sql.DB) (gtid.Set, error) {
	var logged, applied string
	if err := db.QueryRowContext(ctx, f.executed).Scan(&logged, &applied); err != nil {
		return gtid.Set{}, fmt.Errorf("reading the executed GTIDs: %w", err)
	}
	return f.later(logged, applied)
}

// later prefers the binary log at equal sequence numbers: a local write shows only there.
func (f Flavor) later(logged, applied string) (gtid.Set, error) {
	a, err := f.parse(logged)
	if err != nil {
		return gtid.Set{}, err
	}
	b, err := f.parse(applied)
	if b.Contains(a) {
		return b, err
	}
	return a, err
}

// LoadServer builds the flavor's image if necessary, and imports it into the lab. An existing cluster pulls it.
func (e *Environment) LoadServer(ctx context.Context, f Flavor) error {
	if f.series == "" || e.existing != nil {
		return nil
	}
	archive, err := run(ctx, nil, e.Lab.Script, string(f.Name)+"-image", f.series)
	if err != nil {
		return err
	}
	return e.Lab.Load(ctx, strings.TrimSpace(archive))
}
