package validate

import (
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// noMemoryLimit warns that the buffer pool is not sized, unless the user sizes it.
func noMemoryLimit(c *api.Cluster) string {
	m := &c.Spec.MySQL
	if !c.Spec.Resources.Limits.Memory().IsZero() || mycnf.Sets(m.Parameters, m.AdditionalConfigFiles, "innodb_buffer_pool_size") {
		return ""
	}
	return "spec.resources.limits[memory]: is not set, so the InnoDB buffer pool has only 128 MiB. Set a limit, from which the pool is sized"
}

func semiSyncTimeout(c *api.Cluster) string {
	timeout := c.Spec.MySQL.SemiSync.TimeoutMillis
	if !c.SemiSyncEnabled() || timeout >= api.LongestSemiSyncTimeout {
		return ""
	}
	return fmt.Sprintf("spec.mysql.semiSync.timeoutMillis: after %s without an acknowledgement the primary commits asynchronously, "+
		"so a failover may lose committed transactions. Remove it to make commits wait", time.Duration(timeout)*time.Millisecond)
}
