package archive

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/bootstrap"
	"cnmsql.co/operator/controllers/backup/stores"
)

// bootstrapFile fills the recovery's file with the request for a recovery or an import.
func (p *pass) bootstrapFile(ctx context.Context, f file, source *bootstrap.Source) file {
	named, err := p.namedBackup(ctx, source.Backup)
	if f.err = err; err != nil {
		return f
	}
	q, err := source.Request(named)
	from, field := source.External()
	switch {
	case err != nil:
	case named != nil:
		from = named.Status.Store
		q.Store, err = p.reachBackup(ctx, source.Field, named)
	default:
		q.Store, err = p.reach(ctx, field, from, f.server)
	}
	if f.err = err; err != nil {
		return f
	}
	if q.Import == nil {
		q.Snapshots = p.listSourceSnapshots(ctx, q.Cluster)
		f.continues = q.Cluster == p.cluster.Name && stores.SameLocation(from, p.cluster.BackupStore())
	}
	f.content, f.served = q, q.Store.Server != nil
	return f
}

// namedBackup returns nil if there is no reference, or if its Backup does not exist.
func (p *pass) namedBackup(ctx context.Context, ref *corev1.LocalObjectReference) (*api.Backup, error) {
	if ref == nil {
		return nil, nil
	}
	b := &api.Backup{}
	if err := p.Client.Get(ctx, client.ObjectKey{Namespace: p.cluster.Namespace, Name: ref.Name}, b); apierrors.IsNotFound(err) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("reading Backup %s: %w", ref.Name, err)
	}
	return b, nil
}

func (f *facts) bootstrap() bootstrap.Progress {
	progress := bootstrap.Progress{Cluster: f.cluster, Reports: f.reports, Explain: f.storeFailure}
	if f.sourceProblem != nil {
		progress.SourceProblem = condition(metav1.ConditionFalse, f.sourceProblem.reason, f.sourceProblem.message)
	}
	return progress
}

func (p *pass) warnOfBootstrap() {
	if warning := p.bootstrap().RecoveryWarning(p.next); warning != "" {
		p.warn("recovery", api.EventRecoveryWarning, "%s", warning)
	}
	if warning := p.bootstrap().ImportWarning(); warning != "" {
		p.warn("import", api.EventImportWarning, "%s", warning)
	}
}

// parentKnown reports whether it is settled which archive, if any, this Cluster's archive descends from. A running primary
// settles it even without an outcome: the status may have been lost after the recovered instance was replaced.
func parentKnown(f *facts, next *api.ClusterStatus) bool {
	archived := next.ContinuousArchiving != nil && next.ContinuousArchiving.LastArchivedGTID != ""
	if !f.cluster.MayRecover() || next.Recovery != nil || f.cluster.RecoversIfExists() && archived {
		return true
	}
	primary := f.primary()
	return primary != nil && primary.MySQL != nil && primary.Provision == nil
}
