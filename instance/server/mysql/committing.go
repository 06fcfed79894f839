package mysql

import (
	"context"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/server/processlist"
)

// Committing returns the ids of the clients and appliers that are in a commit. It returns none while any commit waits for a
// lock or a semi-sync acknowledgement, because the others queue behind that one.
func (s *Server) Committing(ctx context.Context) ([]uint64, error) {
	list, err := s.sessions.Read(ctx)
	if err != nil || slices.ContainsFunc(list, delaysCommits) {
		return nil, err
	}
	var ids []uint64
	for _, c := range list {
		// Group Replication's applier module never leaves the command Connect, and shows a commit while it is idle.
		applies := c.User == s.d.Sessions.ApplierUser && c.Command != "Connect"
		if (s.sessions.IsClient(c) || applies) && (c.State == "waiting for handler commit" || c.State == "Commit") {
			ids = append(ids, c.ID)
		}
	}
	return ids, nil
}

func delaysCommits(c processlist.Session) bool {
	return strings.Contains(c.State, "semi-sync") || c.State == "Waiting for commit lock" || c.State == "Waiting for backup lock"
}
