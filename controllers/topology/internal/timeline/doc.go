// Package timeline maintains the history of primaries, and whether each promotion was lossless: status.promotions on
// MySQL, and status.mariadbTimeline on MariaDB. MariaDB GTID positions are compared by that history, so the package also
// decides what it cannot: when a divergence mark stays, and when a replica that the primary refused is diverged.
package timeline
