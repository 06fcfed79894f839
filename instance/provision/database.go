package provision

import (
	"context"
	"fmt"
	"strings"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/mycnf"
	"cnmsql.co/operator/instance/mysql"
)

// Database is what a new database server contains.
type Database struct {
	// Name, CharacterSet and Collation of the database; no database is made when Name is empty.
	Name, CharacterSet, Collation string
	// Owner has all privileges on it, from everywhere. No account is made when Owner.User is empty.
	Owner Account
	// Heartbeat makes the table of the heartbeat, while nobody waits for acknowledgements yet.
	Heartbeat bool
	// Components are installed after the owner is created and before PostInitSQL runs.
	Components []string
	// LoadTimeZones loads the time zone tables before PostInitSQL runs. TimeZone, the named default_time_zone, implies it.
	LoadTimeZones bool
	TimeZone      string
	// PostInitSQL are scripts that root runs in order.
	PostInitSQL []string
}

// statements make the database and its owner. literal tells that the server takes the name of a database in a
// GRANT as it is, and not as a pattern.
func (d Database) statements(dialect *flavor.Dialect, literal bool) []string {
	var list []string
	if d.Heartbeat && dialect.Stamps {
		list = append(list, dialect.Heartbeat.CreateDatabase, dialect.Heartbeat.CreateTable)
	}
	if d.Name != "" {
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

// fill makes the content of a new database server. It is written to the binary log, as the first
// transactions of the Cluster, and the server is read-only again afterwards.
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
