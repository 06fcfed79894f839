package sweeps

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

const fullVolumeRunbook = "A volume fills"

func TestSweepFullVolumeMySQL(t *testing.T) {
	extended(featureOperations).Parallel(t)
	fullVolumeSweep("full-mysql", api.FlavorMySQL, 1,
		dropOnFullVolume("drop a table", nil),
		dropOnFullVolume("restart, then drop a table", restartOnFullVolume),
		growFullVolume(),
	).run(t)
}

func TestSweepFullVolumeMariaDB(t *testing.T) {
	extended(featureOperations).Parallel(t)
	s := fullVolumeSweep("full-mariadb", api.FlavorMariaDB, 1,
		dropOnFullVolume("restart, then drop a table", restartOnFullVolume),
		purgeFullVolume(),
	)
	s.noProfile = "with archiving the manager purges the binary logs itself, so they never fill their volume"
	s.initial = func(s *api.ClusterSpec) {
		s.BinlogStorage = new(growthStorage(framework.CSIExt4StorageClass, "400Mi", ""))
		s.MySQL.Parameters["binlog_expire_logs_seconds"] = "0"
		s.Backup = framework.WithoutArchiving(s.Backup.Store)
	}
	s.run(t)
}

func TestSweepFullVolumeReplicas(t *testing.T) {
	extended(featureOperations).Parallel(t)
	fullVolumeSweep("full-replicas", api.FlavorMariaDB, 3,
		oneFullVolume("a replica", "demo-3"), oneFullVolume("the primary", "demo-1"), dropOnFullVolume("all at once", nil),
	).run(t)
}

func TestSweepFullVolumeGroup(t *testing.T) {
	extended(featureOperations).Parallel(t)
	s := fullVolumeSweep("full-group", api.FlavorMySQL, 3, oneFullVolume("the primary", "demo-1"), dropOnAllFullVolumes())
	s.group = true
	s.run(t)
}

func fullVolumeSweep(name string, flavor api.Flavor, instances int32, mistakes ...mistake) sweep {
	return sweep{
		name: name, flavor: flavor, instances: instances, mistakes: mistakes,
		prepare: func(t *testing.T, _ *sweepRun, s *api.ClusterSpec) {
			framework.InstallCSI(t)
			s.Storage = growthStorage(framework.CSIStorageClass, "400Mi", "")
		},
	}
}

// dropOnFullVolume fills the data volume and follows the runbook while the clients keep writing. meanwhile may be nil.
func dropOnFullVolume(name string, meanwhile func(*testing.T, *sweepRun)) mistake {
	var stop func()
	return mistake{
		name: name, runbook: fullVolumeRunbook,
		commit: func(t *testing.T, r *sweepRun) {
			r.query(t, "demo", "USE app; DROP TABLE IF EXISTS bulk; CREATE TABLE old_logs (id SERIAL, data LONGBLOB);"+
				strings.Repeat("INSERT INTO old_logs (data) VALUES (REPEAT('x', 1 << 20));", 60))
			stop = r.fillVolume(t, "data", fillWithRows)
			if meanwhile != nil {
				meanwhile(t, r)
			}
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.types(t, fullVolumeRemedy(t, "DROP TABLE"))
			stop()
		},
	}
}

// dropOnAllFullVolumes frees space after a failover has become due. That must not cause one.
func dropOnAllFullVolumes() mistake {
	m := dropOnFullVolume("all at once", func(t *testing.T, r *sweepRun) {
		must(t, r.await(t, "a full primary without a successor", sweepWithin, func(c *api.Cluster) bool {
			since := c.Status.PrimaryFailingSince
			return reportsFullVolume(c) && since != nil && time.Since(since.Time) > api.PrimaryLeaseTTL+5*time.Second
		}))
	})
	drop := m.correct
	m.correct = func(t *testing.T, r *sweepRun) {
		before := status(t, r.e, r.cluster).Status.CurrentPrimary
		drop(t, r)
		r.settles(t)
		NewWithT(t).Expect(status(t, r.e, r.cluster).Status.CurrentPrimary).To(Equal(before))
	}
	return m
}

func reportsFullVolume(c *api.Cluster) bool {
	return meta.FindStatusCondition(c.Status.Conditions, api.ConditionReady).Reason == api.ReasonVolumeNotWritable
}

func restartOnFullVolume(t *testing.T, r *sweepRun) {
	r.types(t, "kubectl delete pod demo-1")
	must(t, r.await(t, "the server to run on its full volume", sweepWithin, func(c *api.Cluster) bool {
		return reportsFullVolume(c) && r.readsLedger(t) == nil
	}))
}

func growFullVolume() mistake {
	return mistake{
		name: "grow the volume", runbook: "CnmsqlVolumeFillsUp",
		commit: func(t *testing.T, r *sweepRun) { r.fillVolume(t, "data", fillWithRows)() },
		correct: func(t *testing.T, r *sweepRun) {
			r.types(t, strings.Replace(fullVolumeRemedy(t, "resize"), "200Gi", "600Mi", 1))
		},
	}
}

func purgeFullVolume() mistake {
	var stop func()
	return mistake{
		name: "purge the binary logs", runbook: "CnmsqlVolumeAlmostFull",
		commit: func(t *testing.T, r *sweepRun) {
			r.query(t, "demo", "DROP TABLE IF EXISTS app.bulk")
			stop = r.fillVolume(t, "binlog", fillWithLogs)
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.types(t, fullVolumeRemedy(t, "PURGE"))
			stop()
		},
	}
}

// oneFullVolume takes all of an instance's free space at once. Another instance must take the writes.
func oneFullVolume(name, instance string) mistake {
	var repair func() error
	return mistake{
		name: name, runbook: "Writes hang",
		commit: func(t *testing.T, r *sweepRun) {
			volume, err := r.e.DataVolume(t.Context(), r.key(instance))
			must(t, err)
			repair, err = r.e.Lab.DisturbVolume(t.Context(), volume, framework.Full)
			must(t, err)
			t.Cleanup(func() { must(t, repair()) })
			r.reports(t, instance+" cannot write: its data volume is full")
			must(t, r.await(t, "a primary with space", sweepWithin, func(c *api.Cluster) bool { return c.Status.CurrentPrimary != instance }))
			must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now(), judgeWithin))
		},
		correct: func(t *testing.T, _ *sweepRun) { must(t, repair()) },
	}
}

// fullVolumeRemedy returns the one of the runbook's alternatives that has a word.
func fullVolumeRemedy(t *testing.T, word string) string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "troubleshooting.md"))
	must(t, err)
	_, entry, _ := strings.Cut(string(page), "\n## "+fullVolumeRunbook+"\n")
	entry, _, _ = strings.Cut(entry, "\n## ")
	var command string
	NewWithT(t).Expect(codeBlocks(entry)).To(ContainElement(ContainSubstring(word), &command))
	return command
}

func (r *sweepRun) readsLedger(t *testing.T) error {
	t.Helper()
	db, err := r.db.Open("demo-rw")
	must(t, err)
	defer db.Close()
	_, err = r.writer.Keys(t.Context(), db)
	return err
}

const (
	fillWithRows = "INSERT INTO bulk (data) VALUES (REPEAT('x', 1 << 18))"
	fillWithLogs = "REPLACE INTO bulk (id, data) VALUES (1, REPEAT(LEFT(UUID(), 32), 1 << 13))"
)

// fillVolume returns once the status names the full volume. Its clients keep writing until stop is called, and reconnect
// when a write hangs.
func (r *sweepRun) fillVolume(t *testing.T, volume, statement string) (stop func()) {
	t.Helper()
	r.query(t, "demo", "CREATE TABLE IF NOT EXISTS app.bulk (id SERIAL, data LONGBLOB)")
	db, err := r.db.Open("demo-rw")
	must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	var failed atomic.Bool
	for range 2 {
		clients.Go(func() {
			for pace := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-pace {
				if _, err := db.ExecContext(ctx, statement); err != nil && !failed.Swap(true) {
					t.Logf("the first failed write: %v", err)
				}
			}
		})
	}
	stop = func() { cancel(); clients.Wait(); db.Close() }
	t.Cleanup(stop)
	NewWithT(t).Eventually(failed.Load, sweepWithin, "200ms").Should(BeTrue(), "a write fails")
	r.reports(t, volume+" volume is full")
	NewWithT(t).Eventually(func() error { return r.readsLedger(t) }, judgeWithin, "1s").Should(Succeed(), "reads still work")
	return stop
}
