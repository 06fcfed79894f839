package relaylog_test

import (
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// If semi-sync is disabled and enabled between two passes, the Guard sees only the value that the reload has set.
func TestBackgroundFlushReplacesAnyOtherValue(t *testing.T) {
	i := newInstance(t, "replica", mysqltest.Options{PKI: mysqltest.NewPKI(t)}, false)
	i.background.Store(true)
	defer i.run(t)()
	for _, value := range []string{"1", "10000", "100"} {
		i.admin(t, flavor.SetGlobal("sync_relay_log", value))
		eventually(t, "0 has replaced "+value, func() bool {
			i.read(t) // The Guard acts on the last read.
			return i.Query(t, "SELECT @@GLOBAL.sync_relay_log") == "0"
		})
	}
}
