package basebackup

import (
	"context"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/backup/scratch"
)

// forgetGroup removes the channels of Group Replication from the copy of a member. One of them has the replication
// password, and resetting all channels skips them.
func forgetGroup(ctx context.Context, s *scratch.Server) error {
	if s.SQL.GroupChannels == "" {
		return nil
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
