package scratch

import (
	"context"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// ForgetChannels removes the donor's replication channels, with their passwords, from a copy. Resetting all channels
// skips those of Group Replication.
func (s *Server) ForgetChannels(ctx context.Context) error {
	if err := s.Exec(ctx, s.SQL.ForgetSource); err != nil || s.SQL.GroupChannels == "" {
		return err
	}
	channels, err := s.Rows(ctx, s.SQL.GroupChannels)
	if err != nil {
		return err
	}
	for _, row := range channels {
		if err := s.Exec(ctx, s.SQL.ForgetSource+" FOR CHANNEL "+flavor.Quote(row["channel"])); err != nil {
			return err
		}
	}
	return nil
}
