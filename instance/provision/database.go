package provision

import (
	"context"
	"fmt"
	"strings"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// Database is the initial content of a new server.
type Database struct {
	// Name, CharacterSet and Collation describe the database. None is created if Name is empty.
	Name, CharacterSet, Collation string
	// Owner has all privileges on the database, from any host. No account is created if Owner.User is empty.
	Owner Account
	// Heartbeat creates the heartbeat table, before commits start to wait for acknowledgements.
	Heartbeat bool
	// Components are installed after the owner is created and before PostInitSQL runs.
	Components []string
	// LoadTimeZones loads the time zone tables before PostInitSQL runs. TimeZone, the named default_time_zone, implies it.
	LoadTimeZones bool
	TimeZone      string
	// PostInitSQL are scripts that root runs in order.
	PostInitSQL []string

	// imported is true if an import has created the database. loadedZones are the time zones that it has loaded.
	imported    bool
	loadedZones [][]string
	// needsTransaction is true if nothing else may be logged. An empty GTID set would stand for a server without data.
	needsTransaction bool
}

// statements create the database and its owner. literal is true if the server reads the database name in a GRANT
// literally, not as a pattern.
func (d Database) statements(dialect *flavor.Dialect, literal bool) []string {
	var list []string
	if d.Heartbeat && dialect.Stamps {
		list = append(list, dialect.Heartbeat.CreateDatabase, dialect.Heartbeat.CreateTable)
	}
	if d.Name != "" && !d.imported {
		list = append(list, dialect.Accounts.CreateDatabase(d.Name, d.CharacterSet, d.Collation))
	}
	if d.Owner.User == "" {
		return list
	}
	owner := user(d.Owner.User, "%")
	list = append(list, dialect.Accounts.CreateOwner(owner, d.Owner.Password))
	if d.Name != "" {
		name := d.Name
		if !literal {
			name = strings.NewReplacer(`\`, `\\`, "_", `\_`, "%", `\%`).Replace(name)
		}
		list = append(list, dialect.Accounts.GrantDatabase(name, owner))
	}
	return list
}

// fill creates the content of a new server. It is written to the binary log as the Cluster's first transactions. The
// server is read-only again afterwards.
func (d Database) fill(ctx context.Context, s *mysql.Server, root string) error {
	if d.Owner.User != "" {
		if err := d.Owner.validate(); err != nil {
			return err
		}
	}
	if err := s.ForgetBinaryLogs(ctx); err != nil {
		return err
	}
	literal, err := s.PartialRevokes(ctx)
	if err != nil {
		return err
	}
	if err := s.Execute(ctx, s.Dialect().Writes.Open); err != nil {
		return fmt.Errorf("making the new server writable: %w", err)
	}
	for _, statement := range d.statements(s.Dialect(), literal) {
		what, _, _ := strings.Cut(statement, " ")
		if err := s.Execute(ctx, statement); err != nil {
			return fmt.Errorf("creating the database and its owner (spec.bootstrap.initdb): %s: %w", what, err)
		}
	}
	if d.needsTransaction {
		if err := logTransaction(ctx, s, root); err != nil {
			return fmt.Errorf("writing the first transaction: %w", err)
		}
	}
	for _, statement := range mycnf.InstallComponents(d.Components) {
		if err := s.Execute(ctx, statement); err != nil {
			return fmt.Errorf("spec.mysql.components: %s: %w", statement, err)
		}
	}
	if err := d.loadTimeZones(ctx, s); err != nil {
		return fmt.Errorf("loading the time zones: %w", err)
	}
	if err := runPostInitSQL(ctx, s, root, d.PostInitSQL); err != nil {
		return err
	}
	return s.SetReadOnly(ctx)
}

// logTransaction writes a harmless statement to the binary log. Root's sessions are logged on both flavors.
func logTransaction(ctx context.Context, s *mysql.Server, root string) error {
	session := s.As("root", root)
	defer session.Close()
	return session.Execute(ctx, flavor.CreateHeartbeatDatabase)
}
