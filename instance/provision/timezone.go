package provision

import (
	"context"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/mysql/timezone"
)

// loadTimeZones fills the empty tables of a new server, and sets its default.
func (d Database) loadTimeZones(ctx context.Context, s *mysql.Server) error {
	if !d.LoadTimeZones && d.TimeZone == "" {
		return nil
	}
	statements, err := timezone.Statements(d.loadedZones)
	if err != nil {
		return err
	}
	if d.TimeZone != "" {
		statements = append(statements, timezone.SetDefault(d.TimeZone))
	}
	for _, statement := range statements {
		if err := s.Execute(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

// recoverTimeZones adds the zones that the source lacked, so that a named default_time_zone holds from the first write.
func (m *provisioner) recoverTimeZones(ctx context.Context, s *scratch.Server) error {
	in, err := m.p.Recovery.Server(ctx)
	if err != nil || mycnf.NamedTimeZone(in.Parameters, in.AdditionalFiles) == "" {
		return err
	}
	loaded, err := loadedTimeZones(ctx, s)
	if err != nil {
		return err
	}
	statements, err := timezone.Statements(loaded)
	if err != nil {
		return err
	}
	return s.Exec(ctx, statements...)
}

func loadedTimeZones(ctx context.Context, s *scratch.Server) (loaded [][]string, err error) {
	rows, err := s.Rows(ctx, timezone.ListLoaded)
	for _, row := range rows {
		loaded = append(loaded, []string{row["name"], row["id"]})
	}
	return loaded, err
}
