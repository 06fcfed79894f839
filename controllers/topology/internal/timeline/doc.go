// Package timeline maintains status.mariadbTimeline, the history of primaries by which MariaDB GTID positions are
// compared, and decides what that history cannot: when a divergence mark stays, and when a replica that the primary
// refused is diverged. It does nothing for a MySQL Cluster.
package timeline
