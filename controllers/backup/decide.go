package backup

import (
	"cmp"
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/internal/protocol"
)

// joinTimeout is how long a Backup waits for new instances. One that never joins must not prevent all backups.
const joinTimeout = 10 * time.Minute

// snapshot is what decides whether a pending Backup starts.
type snapshot struct {
	now    time.Time
	backup *api.Backup
	// cluster is nil if there is none or it is being deleted.
	cluster *api.Cluster
	reports reports
	// running is the Cluster's running Backup, if any.
	running string
	// baseDonor is the instance that a differential Backup should copy, if known.
	baseDonor string
}

// decision has the donor, or the reason to wait.
type decision struct {
	donor           string
	reason, message string
	// final is set if waiting cannot help, so that the Backup fails.
	final bool
}

func wait(reason, format string, args ...any) decision {
	return decision{reason: reason, message: fmt.Sprintf(format, args...)}
}

func decide(s snapshot) decision {
	c, name := s.cluster, s.backup.Spec.Cluster.Name
	switch {
	case c == nil:
		return wait(api.ReasonBackupClusterNotFound, "Cluster %s does not exist in this namespace, or is being deleted%s", name, immutable("spec.cluster"))
	case !storeOf(s.backup, c).IsSet():
		return wait(string(protocol.CauseStoreMisconfigured),
			"Cluster %s has no backup store; set its spec.backup.objectStore or spec.backup.volumeStore", name)
	case c.Hibernated():
		return wait(api.ReasonHibernated, "Cluster %s is hibernated; the backup starts when it wakes", name)
	case recovering(c):
		return wait(api.ReasonBackupClusterRecovering, "Cluster %s is being recovered; the backup starts afterwards", name)
	case s.running != "":
		return queued()
	}
	primary := s.reports[c.Status.CurrentPrimary]
	if c.Status.PendingTransition() != nil || !serving(primary) || primary.Role.Name != api.RolePrimary {
		return wait(api.ReasonNoPrimary, "Cluster %s has no running primary, or is changing it", name)
	}
	donor := s.donor(s.target())
	if s.joining(donor) {
		return wait(api.ReasonBackupInstanceJoining, "an instance is joining Cluster %s; the backup starts afterwards", name)
	}
	return decision{donor: donor}
}

// target returns the Backup's target, else the Cluster's.
func (s snapshot) target() api.BackupTarget {
	if b := s.cluster.Spec.Backup; b != nil {
		return cmp.Or(s.backup.Spec.Target, b.Target)
	}
	return s.backup.Spec.Target
}

// recovering reports whether the Cluster's data is not complete yet: its first promotion follows the replay.
func recovering(c *api.Cluster) bool {
	return c.Spec.Bootstrap != nil && c.Spec.Bootstrap.Recovery != nil && !c.Established()
}

// queued does not name the running Backup, so that a long queue is not rewritten each time it advances.
func queued() decision {
	return wait(api.ReasonBackupQueued, "another Backup of this Cluster is running")
}

// joining reports whether a join goes first. After joinTimeout only a clone that is copying from this donor does,
// because a donor serves one clone at a time.
func (s snapshot) joining(donor string) bool {
	status := &s.cluster.Status
	toAdd := int(s.cluster.Spec.Instances) - len(status.InstanceNames)
	joining := toAdd > 0 || toAdd == 0 && status.Phase == api.PhaseProvisioning
	for _, r := range s.reports {
		p := r.Provision
		if p == nil || p.Step == protocol.StepFenced {
			continue
		}
		if p.Step == protocol.StepCloning && !p.Stalled && donor == cmp.Or(p.Donor, status.CurrentPrimary) {
			return true
		}
		joining = true
	}
	return joining && s.now.Sub(s.backup.CreationTimestamp.Time) < joinTimeout
}

// storeOf is the store that a Backup is written to.
func storeOf(b *api.Backup, c *api.Cluster) api.Store {
	if b.Spec.ObjectStore == nil {
		return c.BackupStore()
	}
	own := api.Store{ObjectStore: b.Spec.ObjectStore.DeepCopy()}
	if own.ObjectStore.EncryptionKey == nil && stores.SameLocation(own, c.BackupStore()) {
		// The Cluster's archive would refuse a plain backup.
		own.ObjectStore.EncryptionKey = stores.EncryptionKey(c.BackupStore())
	}
	return own
}

// storeField is where that store is configured, for messages.
func storeField(b *api.Backup) string {
	if b.Spec.ObjectStore != nil {
		return "spec"
	}
	return "Cluster " + b.Spec.Cluster.Name + ": spec.backup"
}

// immutable ends a message whose cause may be a field of the Backup.
func immutable(field string) string {
	return ". To change " + field + ", delete this Backup and create a new Backup"
}
