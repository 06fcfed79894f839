package restore

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// state is the reason and the message of a condition. The zero value means that nothing is in the way.
type state struct{ reason, message string }

func statef(reason, format string, args ...any) state {
	return state{reason, fmt.Sprintf(format, args...)}
}

// unavailable returns why a Cluster takes no writes and no account now.
func unavailable(c *api.Cluster, reports map[string]*protocol.Report) state {
	primary := reports[c.Status.CurrentPrimary]
	switch {
	case c.Hibernated():
		return statef(api.ReasonHibernated, "Cluster %s is hibernated; the restore continues when it wakes", c.Name)
	case c.Status.ReadOnly():
		return statef(api.ReasonClusterReadOnly, "Cluster %s is a read-only replica cluster; restore into its source, or promote it", c.Name)
	case primary == nil || c.Status.PendingTransition() != nil || !primary.MySQL.Writable() || primary.Role.Generation != c.Status.CurrentPrimaryGeneration:
		return statef(api.ReasonNoPrimary, "Cluster %s has no writable primary, or is changing it", c.Name)
	}
	return state{}
}

// upgrading returns a reason to wait while the instances run different series. A privilege that the primary grants may
// not exist in the next series, and would stop its replicas.
func upgrading(c *api.Cluster, reports map[string]*protocol.Report) state {
	series := map[[2]int]bool{}
	for _, r := range reports {
		if _, v, err := flavor.Parse(r.Server.Version); err == nil {
			series[[2]int{v.Major, v.Minor}] = true
		}
	}
	if len(series) > 1 {
		return statef(api.ReasonRestoreClusterUpgrading, "the instances of Cluster %s run different server series; finish the upgrade", c.Name)
	}
	return state{}
}

// immutable ends a message whose cause may be a field of the Restore.
func immutable(field string) string {
	return ". To change " + field + ", delete this Restore and create a new Restore"
}
