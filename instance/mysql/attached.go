package mysql

import (
	"context"
	"fmt"
)

// ReplicaHosts are the host names by which the servers that read this one's binary log have introduced
// themselves; a server that names none is left out.
func (s *Server) ReplicaHosts(ctx context.Context) ([]string, error) {
	rows, err := s.reader.QueryContext(ctx, s.d.Replication.ShowReplicas)
	if err != nil {
		return nil, fmt.Errorf("listing the connected replicas: %w", err)
	}
	defer rows.Close()
	var hosts []string
	for rows.Next() {
		r, err := row(rows)
		if err != nil {
			return nil, fmt.Errorf("listing the connected replicas: %w", err)
		}
		if host := r[s.d.Replication.Columns.ReplicaHost]; host != "" {
			hosts = append(hosts, host)
		}
	}
	if err := rows.Err(); err != nil {
		return nil, fmt.Errorf("listing the connected replicas: %w", err)
	}
	return hosts, nil
}
