package flavor

var (
	mariadbHeartbeat HeartbeatSQL
	mariadbEvents    EventsSQL
	mariadbMetrics   MetricsSQL
)
