package schema

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/timezone"
)

// UTC is the default time zone of a session.
const UTC = "+00:00"

// RowSettings are those of the session that loads a table. The zero value is that of every other session that writes.
type RowSettings struct {
	// Zone is empty for UTC.
	Zone string
	// Modes are SQL modes besides loadMode, with commas between them.
	Modes string
}

// Set returns the statement that applies the settings.
func (r RowSettings) Set() string {
	mode := strings.TrimSuffix(Unquote(session.LoadMode)+","+r.Modes, ",")
	return "SET SESSION time_zone = " + flavor.Quote(cmp.Or(r.Zone, UTC)) + ", sql_mode = " + flavor.Quote(mode)
}

// WithSettings runs a function in a session that writes, with other settings.
func WithSettings(ctx context.Context, s *session.Conn, r RowSettings, run func() error) error {
	if r == (RowSettings{}) {
		return run()
	}
	if err := s.Exec(ctx, r.Set()); err != nil {
		return fmt.Errorf("preparing the session for the rows: %w", err)
	}
	err := run()
	return cmp.Or(err, s.Exec(ctx, RowSettings{}.Set()))
}

// ModeTypes has the SQL modes that change the results of expressions but no loaded value, and the types that they affect.
var ModeTypes = map[string][]string{"NO_ZERO_DATE": {"date", "datetime"}, "PAD_CHAR_TO_FULL_LENGTH": {"char"}}

// ServerSettings returns the server's defaults in a form that another server knows. The zone SYSTEM becomes its present
// offset.
func ServerSettings(ctx context.Context, s *session.Conn) (RowSettings, error) {
	row, err := s.Row(ctx, "SELECT @@global.time_zone, TIME_FORMAT(TIMEDIFF(CONVERT_TZ(NOW(), '+00:00', @@global.time_zone), NOW()), '%H:%i'), @@global.sql_mode")
	if err != nil {
		return RowSettings{}, fmt.Errorf("reading the server's settings: %w", err)
	}
	if !strings.HasPrefix(row[1], "-") {
		row[1] = "+" + row[1]
	}
	zone := cmp.Or(timezone.Canonical(row[0]), row[1])
	if zone == UTC || zone == "UTC" {
		zone = ""
	}
	modes := slices.DeleteFunc(strings.Split(row[2], ","), func(mode string) bool { return ModeTypes[mode] == nil })
	return RowSettings{zone, strings.Join(modes, ",")}, nil
}
