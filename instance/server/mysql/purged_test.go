package mysql_test

import (
	"testing"

	"github.com/onsi/gomega"
)

// A real server's error for purged binary logs is distinguished from all other faults.
func TestPurgedSourceIsDetected(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	ctx := t.Context()
	must(t, p.b.SQL.StopReplica(ctx))
	p.a.Exec(t, "INSERT INTO app.t (v) VALUES (1)")
	// The source can purge the log that it was sending only after it notices that the replica is gone.
	p.Eventually(func() bool {
		p.a.Exec(t, "FLUSH BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
		return read(t, p.b).Executed.Contains(read(t, p.a).Purged)
	}).WithTimeout(waitTimeout).Should(gomega.BeFalse())
	if read(t, p.b).Replication.SourcePurged() {
		t.Error("it is reported before the receiver has connected")
	}
	must(t, p.b.SQL.StartReplica(ctx))
	p.Eventually(func() bool { return read(t, p.b).Replication.SourcePurged() }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	if r := read(t, p.b).Replication; !r.Broken() || r.Connected {
		t.Errorf("%+v", r)
	}
}
