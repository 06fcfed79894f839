package control

import "github.com/prometheus/client_golang/prometheus"

// legacyNames exports the three replica metrics that every MySQL dashboard and alert uses, under their old names with
// "slave". The server's own columns give the current names (mysql_slave_status_replica_io_running).
type legacyNames struct{ present Present }

var (
	legacyIO     = legacyName("slave_io_running", "1 when the receiver runs and is connected.")
	legacySQL    = legacyName("slave_sql_running", "1 when the applier runs.")
	legacyBehind = legacyName("seconds_behind_master", "Seconds_Behind_Source as reported by MySQL. Absent while it is NULL.")
)

func legacyName(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("mysql_slave_status_"+name, help, []string{"master_host", "master_uuid", "channel_name", "connection_name"}, nil)
}

// Describe implements prometheus.Collector.
func (legacyNames) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{legacyIO, legacySQL, legacyBehind} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c legacyNames) Collect(ch chan<- prometheus.Metric) {
	r := c.present.Report()
	if r.MySQL == nil || r.MySQL.Replication == nil {
		return
	}
	replication := r.MySQL.Replication
	gauge := func(d *prometheus.Desc, v float64) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, replication.SourceHost, replication.SourceUUID, "", "")
	}
	gauge(legacyIO, number(replication.IORunning && replication.Connected))
	gauge(legacySQL, number(replication.SQLRunning))
	if behind := replication.SecondsBehind; behind != nil {
		gauge(legacyBehind, float64(*behind))
	}
}
