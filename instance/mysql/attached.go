package mysql

import (
	"context"
	"fmt"
)

// ReplicaHosts returns the report_host of each connected replica. Replicas that report none are omitted.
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
