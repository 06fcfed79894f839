package control

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

// Metrics serves /metrics for the manager's process, its report and the further collectors. If one collector fails, the
// others are still served, and promhttp_metric_handler_errors_total counts the failure.
func Metrics(present Present, further ...prometheus.Collector) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		Reported(present),
		legacyNames{present},
	)
	registry.MustRegister(further...)
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{
		MaxRequestsInFlight: 2, ErrorHandling: promhttp.ContinueOnError, Registry: registry,
	}))
	return mux
}

// Reported is the collector of what an instance reports.
func Reported(present Present) prometheus.Collector { return instance{present} }

var (
	up           = description("up", "1 when mysqld responds.")
	writable     = description("writable", "1 when the server is writable.")
	standsBy     = description("read_only_primary", "1 when this instance serves as the read-only primary of a replica cluster.")
	roleInfo     = description("role", "1 for the current role of this instance.", "role")
	generation   = description("generation", "The primary generation that this instance last saw.")
	leaseHeld    = description("lease_held", "1 when this instance holds the primary lease and renews it in time.")
	grantGap     = description("longest_grant_gap_seconds", "The longest time that this primary went without a grant of its replicas or a renewal of its lease, since the instance manager started.")
	pauses       = description("pauses_total", "Times the watchdog paused mysqld because it had no grant, since the container started.")
	selfFenced   = description("self_fenced", "1 when the manager made the server read-only because it could not renew the lease.")
	fenced       = description("fenced", "1 while mysqld is kept stopped because the instance is fenced.")
	provisioning = description("provisioning", "1 while the data directory is being initialized, cloned or restored.")
	restarts     = description("server_restarts_total", "Unexpected exits of mysqld since the instance manager started.")
	ioRunning    = description("replica_io_running", "1 when the receiver runs and is connected. Absent without replication.")
	sqlRunning   = description("replica_sql_running", "1 when the applier runs. Absent without replication.")
	unapplied    = description("replica_unapplied_transactions", "Transactions received and not applied. Absent without replication.")
	lag          = ofCluster("replication_lag_seconds", "Replication lag, measured by the heartbeat. Absent on the primary and while it is unknown.")
	stampWait    = description("heartbeat_waiting_seconds", "How long the current heartbeat write has been waiting. Other commits wait as well. On MariaDB, how long semi-sync acknowledgements have been missing. Absent on replicas.")
	stampFails   = description("heartbeat_failing", "1 when the primary could not write its last heartbeat. Absent on replicas and on MariaDB.")
	available    = description("volume_available_bytes", "Free space on the data or binary log volume.", "volume")
	size         = description("volume_size_bytes", "Size of the data or binary log volume.", "volume")
	configOld    = description("config_outdated", "1 when mysqld runs with an outdated configuration.")
)

var reasserts = ofCluster("primary_reasserts_total", "Times the primary was made writable again after an external change to read-only, since the instance manager started.")

// ofCluster describes a metric that is named like the operator's. It is about the Cluster's replication, whichever
// instance exports it.
func ofCluster(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("cnmsql_"+name, help, nil, nil)
}

func description(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("cnmsql_instance_"+name, help, labels, nil)
}

// instance converts the current report to metrics at each scrape.
type instance struct{ present Present }

// Describe implements prometheus.Collector.
func (instance) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{up, writable, standsBy, roleInfo, generation, leaseHeld, grantGap, pauses, selfFenced, fenced, provisioning, restarts, ioRunning, sqlRunning, unapplied, lag, stampWait, stampFails, available, size, configOld, reasserts, memberState, memberMajority, memberBacklog, sourceStreaming, sourceLag} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c instance) Collect(ch chan<- prometheus.Metric) {
	r := c.present.Report()
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	gauge(up, number(r.MySQL != nil))
	gauge(writable, number(r.MySQL.Writable()))
	gauge(standsBy, number(r.Leads() && !r.MySQL.Writable()))
	for _, name := range []string{role.Primary, role.Replica, protocol.RoleNone, protocol.RoleLeaving} {
		gauge(roleInfo, number(r.Role.Name == name), name)
	}
	gauge(generation, float64(r.Role.Generation))
	gauge(leaseHeld, number(r.Lease.Held))
	gauge(grantGap, float64(r.Lease.LongestGrantGapMillis)/1000)
	ch <- prometheus.MustNewConstMetric(pauses, prometheus.CounterValue, float64(r.Lease.Pauses))
	gauge(selfFenced, number(r.Lease.Fenced))
	gauge(fenced, number(r.Server.State == protocol.ServerFenced))
	gauge(provisioning, number(r.Provision.Busy()))
	for _, v := range r.Volumes {
		gauge(available, float64(v.AvailableBytes), v.Name)
		gauge(size, float64(v.SizeBytes), v.Name)
	}
	gauge(configOld, number(r.Server.Outdated()))
	ch <- prometheus.MustNewConstMetric(reasserts, prometheus.CounterValue, float64(r.Role.Reasserts))
	ch <- prometheus.MustNewConstMetric(restarts, prometheus.CounterValue, float64(r.Server.Restarts))
	if r.MySQL != nil && r.MySQL.Replication != nil {
		gauge(ioRunning, number(r.MySQL.Replication.IORunning && r.MySQL.Replication.Connected))
		gauge(sqlRunning, number(r.MySQL.Replication.SQLRunning))
		// The difference of two MariaDB positions is a position, which counts its whole history.
		gauge(unapplied, float64(r.MySQL.Held().Count()-r.MySQL.Executed.Count()))
	}
	collectGroup(&r, gauge)
	collectSource(r.Following, gauge)
	if behind, known := r.Lag(); known {
		gauge(lag, behind.Seconds())
	}
	if r.Heartbeat != nil && r.Role.Name == role.Primary {
		gauge(stampWait, float64(r.Heartbeat.WaitingMillis)/1000)
		if !r.Heartbeat.Passive {
			gauge(stampFails, number(r.Heartbeat.StampError != ""))
		}
	}
}

func number(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
