package archive

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
)

// The metrics of this package, by Cluster. docs/reference/metrics.md lists them.
var (
	lagSeconds         = describe("cnmsql_archive_lag_seconds", "Age of the oldest unarchived transaction; 0 if there is none.")
	rpoTarget          = describe("cnmsql_archive_rpo_target_seconds", "continuousArchiving.targetRPOSeconds.")
	failing            = describe("cnmsql_archive_failing", "1 while the condition ContinuousArchiving is False.")
	pendingFiles       = describe("cnmsql_archive_pending_files", "Closed binary log files of the primary with unarchived transactions.")
	archiveForked      = describe("cnmsql_archive_forked", "1 while the condition ArchiveForked is True.")
	backupRecoverable  = describe("cnmsql_backup_recoverable", "1 while the condition Recoverable is True.")
	storeInaccessible  = describe("cnmsql_backup_store_inaccessible", "1 while the condition StoreAccessible is False.")
	lastSuccess        = describe("cnmsql_backup_last_success_timestamp_seconds", "When the newest backup completed, in Unix time.")
	lastFailure        = describe("cnmsql_backup_last_failure_timestamp_seconds", "When the newest failed Backup stopped, in Unix time.")
	lastVerified       = describe("cnmsql_backup_last_verified_timestamp_seconds", "When a verification last passed, in Unix time.")
	verificationFailed = describe("cnmsql_backup_verification_failed", "1 while the condition BackupVerified is False.")
	recoverySeconds    = describe("cnmsql_backup_recovery_seconds", "How long restore and replay took in the last verification that passed.")
)

var series = &collector{}

func init() { metrics.Registry.MustRegister(series) }

func describe(name, help string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, []string{"namespace", "cluster"}, nil)
}

// sample is the metrics of one Cluster.
type sample struct {
	values map[*prometheus.Desc]float64
	// lag is read at each scrape, because it changes faster than Clusters are reconciled. It is nil without archiving.
	lag func() (time.Duration, bool)
}

type collector struct {
	clusters scope.Memo[sample]
}

func (*collector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		lagSeconds, rpoTarget, failing, pendingFiles, archiveForked, backupRecoverable, storeInaccessible,
		lastSuccess, lastFailure, lastVerified, verificationFailed, recoverySeconds,
	} {
		out <- d
	}
}

func (c *collector) Collect(out chan<- prometheus.Metric) {
	for key, s := range c.clusters.All() {
		for d, value := range s.values {
			out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, key.Namespace, key.Name)
		}
		if s.lag == nil {
			continue
		}
		if lag, known := s.lag(); known {
			out <- prometheus.MustNewConstMetric(lagSeconds, prometheus.GaugeValue, lag.Seconds(), key.Namespace, key.Name)
		}
	}
}

func (c *collector) set(key types.NamespacedName, s sample) {
	c.clusters.Update(key, func(old sample, _ bool) sample {
		// The status has only the last run, which may be running or have failed.
		if last, had := old.values[recoverySeconds]; had && s.values[recoverySeconds] == 0 {
			s.values[recoverySeconds] = last
		}
		return s
	})
}

func (c *collector) delete(key types.NamespacedName) { c.clusters.Delete(key) }

func (p *pass) measure() {
	key := client.ObjectKeyFromObject(p.cluster)
	if p.next.Backup == nil {
		series.delete(key)
		return
	}
	s := sample{values: gauges(p.facts, p.next)}
	if c, r := p.cluster, p.Reconciler; c.Archiving().Enabled {
		s.lag = func() (time.Duration, bool) {
			report, age, ok := r.Instances.Report(key, c.Status.CurrentPrimary)
			a := currentArchive(c, &report)
			return lag(a, r.Now()), ok && age <= protocol.SilentAfter && (a.State != nil || a.Failure != nil)
		}
	}
	series.set(key, s)
}

func gauges(f *facts, s *api.ClusterStatus) map[*prometheus.Desc]float64 {
	values := map[*prometheus.Desc]float64{}
	flag := func(d *prometheus.Desc, kind string, status metav1.ConditionStatus) {
		values[d] = 0
		if meta.IsStatusConditionPresentAndEqual(s.Conditions, kind, status) {
			values[d] = 1
		}
	}
	flag(backupRecoverable, api.ConditionRecoverable, metav1.ConditionTrue)
	flag(storeInaccessible, api.ConditionStoreAccessible, metav1.ConditionFalse)
	flag(verificationFailed, api.ConditionBackupVerified, metav1.ConditionFalse)
	if a := s.ContinuousArchiving; a != nil {
		values[rpoTarget], values[pendingFiles] = float64(f.cluster.Archiving().TargetRPOSeconds), float64(a.PendingFiles)
		flag(failing, api.ConditionContinuousArchiving, metav1.ConditionFalse)
		flag(archiveForked, api.ConditionArchiveForked, metav1.ConditionTrue)
	}
	if t := s.Backup.LastSuccessful; t != nil {
		values[lastSuccess] = float64(t.Unix())
	}
	if t := s.Backup.LastVerified; t != nil && !turnedOff(f.cluster) {
		values[lastVerified] = float64(t.Unix())
	}
	if n := verification(s).RecoverySeconds; n > 0 {
		values[recoverySeconds] = float64(n)
	}
	// A Backup that failed before it started names no archive, so only its time distinguishes it from one of an earlier
	// Cluster of this name.
	for i := range f.backups {
		b := &f.backups[i]
		if at := stoppedAt(b); b.Status.Phase == api.BackupFailed && !at.Before(f.cluster.CreationTimestamp.Time) && !f.dumpedSince(b) {
			values[lastFailure] = max(values[lastFailure], float64(at.Unix()))
		}
	}
	return values
}
