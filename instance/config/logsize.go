package config

import (
	"fmt"
	"os"

	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// logSizeArgs sizes the log files by the Cluster's volume size, or by the file system if the Cluster is unknown.
func (c *Configurer) logSizeArgs() ([]string, error) {
	stored, err := os.ReadFile(c.File()) // with the archiving section
	if err != nil {
		return nil, fmt.Errorf("reading my.cnf: %w", err)
	}
	if cluster := c.Cluster(); cluster != nil {
		return mycnf.LogSizeArgs(string(stored), volume.RequestedLogSpace(cluster)), nil
	}
	used, available, _ := volume.MeasureLogSpace(c.Layout().Binlog) // An unknown size keeps the defaults.
	return mycnf.LogSizeArgs(string(stored), used+available), nil
}
