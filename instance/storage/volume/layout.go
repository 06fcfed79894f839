// Package volume describes an instance's volumes: their directories, and the state file that names their owner and how
// far provisioning has got. Package provision fills a volume, and package config configures the server for it.
package volume

// Layout has the directories on the volumes.
type Layout struct {
	// State is the manager's own directory on the data volume, for the state file and the lock.
	State string
	// Data is the server's data directory. Binlog is the directory of its binary and relay logs, or "" if they are in
	// Data.
	Data, Binlog string
}
