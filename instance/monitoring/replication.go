package monitoring

import (
	"database/sql"

	"github.com/prometheus/client_golang/prometheus"
)

// readReplica makes a metric of every column that is a number, under the name of the column and under MySQL's name for it.
func readReplica(s *sink) reading {
	c := s.dialect.Replication.Columns
	return reading{row: func(columns []string, values []sql.RawBytes) {
		labels := []string{named(columns, values, c.SourceHost), named(columns, values, c.SourceUUID), named(columns, values, c.Channel), ""}
		take := func(name string, v float64) {
			desc := prometheus.NewDesc("mysql_slave_status_"+name, "From SHOW REPLICA STATUS.",
				[]string{"master_host", "master_uuid", "channel_name", "connection_name"}, nil)
			s.take(prometheus.MustNewConstMetric(desc, prometheus.UntypedValue, v, labels...))
		}
		for i, column := range columns {
			if v, ok := number(values[i]); ok {
				take(metricName(column), v)
				if alias := s.alias(column); alias != "" {
					take(alias, v)
				}
			}
		}
	}}
}

// named returns the value of a column.
func named(columns []string, values []sql.RawBytes, name string) string {
	for i, c := range columns {
		if c == name {
			return string(values[i])
		}
	}
	return ""
}

var (
	heartbeatNow    = prometheus.NewDesc("mysql_heartbeat_now_timestamp_seconds", "Timestamp of the current server.", []string{"server_id"}, nil)
	heartbeatStored = prometheus.NewDesc("mysql_heartbeat_stored_timestamp_seconds", "Timestamp stored in the heartbeat table.", []string{"server_id"}, nil)
)

// readHeartbeat exports only the latest primary's row. The rows of former primaries never change, and would look like
// ever-growing lag.
func readHeartbeat(s *sink) reading {
	var server string
	var now, stored float64
	return reading{
		row: func(_ []string, values []sql.RawBytes) {
			if at, _ := number(values[2]); server == "" || at > stored {
				server, stored = string(values[0]), at
				now, _ = number(values[1])
			}
		},
		end: func() {
			if server != "" {
				s.take(prometheus.MustNewConstMetric(heartbeatNow, prometheus.GaugeValue, now, server))
				s.take(prometheus.MustNewConstMetric(heartbeatStored, prometheus.GaugeValue, stored, server))
			}
		},
	}
}
