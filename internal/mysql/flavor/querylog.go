package flavor

// The slow query log and the general log, on all flavors. Unless an option names them, they are in the data directory,
// under the host name with a suffix.
const (
	SlowLogSuffix    = "-slow.log"
	GeneralLogSuffix = ".log"
	// Without LOCAL these statements get a GTID, even on a read-only replica.
	ReopenSlowLog    = "FLUSH LOCAL SLOW LOGS"
	ReopenGeneralLog = "FLUSH LOCAL GENERAL LOGS"
)
