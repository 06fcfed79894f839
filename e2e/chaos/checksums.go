package main

import (
	"context"
	"errors"
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// identical compares the tables of all instances by checksum. Unlike the ledger it sees writes that were never
// acknowledged, and unlike GTIDs it sees two histories with the same sequence numbers. Clients only add rows with
// growing keys, so the rows below a key stop changing while they continue.
func (r *runner) identical(ctx context.Context, c *api.Cluster) (err error) {
	for table, ledger := range map[string]*framework.Ledger{serviceTable: r.clients.service, directTable: r.clients.direct} {
		below := ledger.Next()
		err = errors.Join(err, framework.Await(ctx, "equal checksums of "+table, storedWithin, func(ctx context.Context) (bool, string, error) {
			sums, distinct := map[string]string{}, map[string]bool{}
			for _, instance := range c.Status.InstanceNames {
				sum, err := r.checksum(ctx, instance, table, below)
				if err != nil {
					return false, "", fmt.Errorf("%s: %w", instance, err)
				}
				sums[instance], distinct[sum] = sum, true
			}
			return len(distinct) == 1, fmt.Sprint(sums), nil
		}))
	}
	return err
}

// checksum covers every column of the rows below a key.
func (r *runner) checksum(ctx context.Context, instance, table string, below int64) (string, error) {
	db, err := r.db.Open(instance)
	if err != nil {
		return "", err
	}
	defer db.Close()
	var rows, sum string
	query := "SELECT COUNT(*), COALESCE(SUM(CRC32(CONCAT_WS('#', id, server, written))), 0) FROM " + table + " WHERE id < ?"
	err = db.QueryRowContext(ctx, query, below).Scan(&rows, &sum)
	return rows + " rows, checksum " + sum, err
}
