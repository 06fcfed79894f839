package mysql

import (
	"context"
	"fmt"

	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// ReplicaHosts returns the report_host of each connected replica. Replicas that report none are omitted.
func (s *Server) ReplicaHosts(ctx context.Context) ([]string, error) {
	rows, err := sqlconn.NamedRows(ctx, s.reader, s.d.Replication.ShowReplicas)
	if err != nil {
		return nil, fmt.Errorf("listing the connected replicas: %w", err)
	}
	var hosts []string
	for _, r := range rows {
		if host := r[s.d.Replication.Columns.ReplicaHost]; host != "" {
			hosts = append(hosts, host)
		}
	}
	return hosts, nil
}
