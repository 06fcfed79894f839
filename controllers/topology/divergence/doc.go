// Package divergence finds the transactions that an instance has and the primary never had, and keeps their marks in the
// status.
//
// It also keeps the history of primaries: status.promotions on MySQL, and status.mariadbTimeline on MariaDB. MariaDB GTID
// positions are compared by that history; forks.go decides what it cannot.
package divergence
