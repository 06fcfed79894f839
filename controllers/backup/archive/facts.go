package archive

import (
	"context"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/internal/protocol"
)

// facts are the inputs of all decisions about one Cluster.
type facts struct {
	cluster *api.Cluster
	now     time.Time
	// reports are those of the reachable instances, by name.
	reports map[string]*protocol.Report
	// backups name this Cluster. They are shared with the cache: copy one before changing it.
	backups []api.Backup
	// identities are those of the instances' Pods, by name, while a store is reached with an IAM role or an
	// Azure identity.
	identities map[string]identity
	// storeProblem is why spec.backup's store is not usable, sourceProblem why a recovery's source is not.
	storeProblem, sourceProblem *problem
}

// problem is the reason and message of a condition that is not met.
type problem struct{ reason, message string }

func (p *problem) Error() string { return p.message }

// waiting is a problem that is expected to resolve itself.
func waiting(format string, args ...any) *problem {
	return &problem{api.ReasonProvisioning, fmt.Sprintf(format, args...)}
}

func (p *problem) waits() bool { return p != nil && p.reason == api.ReasonProvisioning }

func (p *problem) blocks() bool { return p != nil && !p.waits() }

func (r *Reconciler) observe(ctx context.Context, c *api.Cluster) (*facts, error) {
	f := &facts{cluster: c, now: r.Now(), reports: map[string]*protocol.Report{}}
	for _, instance := range c.Status.InstanceNames {
		if report, age, ok := r.Instances.Report(client.ObjectKeyFromObject(c), instance); ok && age <= protocol.SilentAfter {
			f.reports[instance] = &report
		}
	}
	if err := r.observeIdentities(ctx, f); err != nil {
		return nil, err
	}
	if !c.BackupStore().IsSet() {
		return f, nil
	}
	list := &api.BackupList{}
	err := r.Client.List(ctx, list, client.InNamespace(c.Namespace), client.MatchingFields{backup.IndexCluster: c.Name}, client.UnsafeDisableDeepCopy)
	if err != nil {
		return nil, fmt.Errorf("listing the Backups of Cluster %s: %w", c.Name, err)
	}
	f.backups = list.Items
	return f, nil
}

// primary is the current primary's report; nil without one.
func (f *facts) primary() *protocol.Report { return f.reports[f.cluster.Status.CurrentPrimary] }

// archiver is the primary's report about the archive; never nil.
func (f *facts) archiver() *protocol.Archive { return currentArchive(f.cluster, f.primary()) }

// currentArchive is empty unless archiving is enabled and the report is of the current generation, or from before a takeover.
func currentArchive(c *api.Cluster, primary *protocol.Report) *protocol.Archive {
	if primary == nil || primary.Archive == nil || !c.Archiving().Enabled {
		return &protocol.Archive{}
	}
	if s := primary.Archive.State; s != nil && s.Generation != c.Status.CurrentPrimaryGeneration {
		return &protocol.Archive{}
	}
	return primary.Archive
}

func (f *facts) disownedChanged() bool {
	var stored string
	if s := f.cluster.Status.ContinuousArchiving; s != nil {
		stored = s.DisownedGTIDs
	}
	state := f.archiver().State
	return state != nil && state.Disowned.String() != stored
}

// inArchive reports whether a Backup's data is in this Cluster's archive in its present store.
func (f *facts) inArchive(b *api.Backup) bool {
	return b.Status.ArchiveID == string(f.cluster.UID) && stores.SameLocation(b.Status.Store, f.cluster.BackupStore())
}

// newest is the base Backup in the archive that last stopped in a phase; nil without one.
func (f *facts) newest(phase api.BackupPhase) *api.Backup {
	var newest *api.Backup
	for i := range f.backups {
		b := &f.backups[i]
		if b.Status.Phase == phase && !b.IsLogical() && b.Status.StoppedAt != nil && f.inArchive(b) && (newest == nil || newest.Status.StoppedAt.Before(b.Status.StoppedAt)) {
			newest = b
		}
	}
	return newest
}

// unfinished are the Backups that write or will write to the archive.
func (f *facts) unfinished() []*api.Backup {
	var list []*api.Backup
	for i := range f.backups {
		b := &f.backups[i]
		elsewhere := b.Spec.ObjectStore != nil && !stores.SameLocation(api.Store{ObjectStore: b.Spec.ObjectStore}, f.cluster.BackupStore())
		if !b.Status.Phase.Finished() && !elsewhere {
			list = append(list, b)
		}
	}
	return list
}
