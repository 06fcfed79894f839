package mysql

import (
	"context"

	"cnmsql.co/operator/instance/server/processlist"
)

// MarkedSessions maps the marker of each session that a proxy is moving to whether it has other user variables.
func MarkedSessions(ctx context.Context, s *Server) (map[string]bool, error) {
	return processlist.MarkedSessions(ctx, s.db)
}
