package main

import (
	"context"
	"errors"
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// server is an instance or a Service of a Cluster.
type server struct {
	db   *framework.Database
	host string
}

// identical compares the tables of all instances by checksum. Unlike the ledger it sees writes that were never
// acknowledged, and unlike GTIDs it sees two histories with the same sequence numbers. Clients only add rows with
// growing keys, so the rows below a key stop changing while they continue.
func (r *runner) identical(ctx context.Context, c *api.Cluster) (err error) {
	var servers []server
	for _, instance := range c.Status.InstanceNames {
		servers = append(servers, server{r.db, instance})
	}
	for table, ledger := range r.clients.ledgers {
		query := fmt.Sprintf("%s WHERE id < %d", checksumQuery(table, "id, server, written"), ledger.Next())
		err = errors.Join(err, awaitEqual(ctx, servers, table, query))
	}
	return errors.Join(err, r.identicalLoad(ctx, servers), r.checkHeavyWork(ctx, servers), r.checkXA(ctx, servers))
}

func checksumQuery(table, columns string) string {
	return "SELECT COUNT(*), COALESCE(SUM(CRC32(CONCAT_WS('#', " + columns + "))), 0) FROM " + table
}

// awaitEqual waits until a checksum query has the same result on all servers.
func awaitEqual(ctx context.Context, servers []server, table, query string) error {
	return framework.Await(ctx, "equal checksums of "+table, storedWithin, func(ctx context.Context) (bool, string, error) {
		sums, distinct := map[string]string{}, map[string]bool{}
		for _, s := range servers {
			sum, err := s.checksum(ctx, query)
			if err != nil {
				return false, "", fmt.Errorf("%s: %w", s.host, err)
			}
			sums[s.host], distinct[sum] = sum, true
		}
		return len(distinct) == 1, fmt.Sprint(sums), nil
	})
}

func (s server) checksum(ctx context.Context, query string) (string, error) {
	db, err := s.db.Open(s.host)
	if err != nil {
		return "", err
	}
	defer db.Close()
	var rows, sum string
	err = db.QueryRowContext(ctx, query).Scan(&rows, &sum)
	return rows + " rows, checksum " + sum, err
}
