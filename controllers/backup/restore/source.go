package restore

import (
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/webhooks/validate"
)

// source returns the request for the data, and the store that the Job must reach.
func (p *pass) source(ctx context.Context) (q protocol.Recovery, store api.Store, err error) {
	c, spec := p.cluster, &p.restore.Spec
	q = protocol.Recovery{Cluster: c.Name, ArchiveID: spec.ArchiveID, BackupID: spec.BackupID}
	if q.Target, err = validate.RestoreTarget(spec); err != nil {
		return q, store, protocol.Failf(protocol.CauseInvalidTarget, "spec.recoveryTarget: %s", err)
	}
	store, field := c.BackupStore(), "Cluster "+c.Name+": spec.backup"
	switch {
	case spec.Backup != nil:
		return p.namedBackup(ctx, q)
	case spec.Source != "":
		i := slices.IndexFunc(c.Spec.ExternalClusters, func(e api.ExternalCluster) bool { return e.Name == spec.Source })
		if i < 0 {
			return q, store, protocol.Failf(protocol.CauseStoreMisconfigured,
				"spec.source: spec.externalClusters of Cluster %s has no entry %q; add one with the source's store%s", c.Name, spec.Source, immutable("spec.source"))
		}
		q.Cluster, store, field = spec.Source, c.Spec.ExternalClusters[i].Store, fmt.Sprintf("Cluster %s: spec.externalClusters[%d]", c.Name, i)
	case q.ArchiveID == "" && q.BackupID == "":
		q.ArchiveID = string(c.UID)
	}
	if spec.Source == "" && q.ArchiveID == string(c.UID) {
		q.Adopted = c.Status.AdoptedUIDs()
	}
	q.Store, err = stores.Resolve(ctx, p.live, c.Namespace, field, store)
	return q, store, err
}

func (p *pass) namedBackup(ctx context.Context, q protocol.Recovery) (protocol.Recovery, api.Store, error) {
	c, b, name := p.cluster, &api.Backup{}, p.restore.Spec.Backup.Name
	switch err := p.client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, b); {
	case apierrors.IsNotFound(err):
		return q, api.Store{}, protocol.Failf(protocol.CauseBackupNotFound,
			"spec.backup: Backup %s does not exist in this namespace; create a new Restore with another Backup, or with backupID", name)
	case err != nil:
		return q, api.Store{}, fmt.Errorf("reading Backup %s: %w", name, err)
	case b.Status.Phase == api.BackupFailed:
		return q, api.Store{}, protocol.Failf(protocol.CauseBackupNotFound, "spec.backup: Backup %s failed; create a new Restore with a completed one", name)
	case b.Status.Phase != api.BackupCompleted:
		return q, api.Store{}, protocol.Failf(api.ReasonBackupQueued, "waiting for Backup %s to complete", name)
	}
	origin := &api.Cluster{}
	if err := p.client.Get(ctx, client.ObjectKey{Namespace: b.Namespace, Name: b.Spec.Cluster.Name}, origin); client.IgnoreNotFound(err) != nil {
		return q, api.Store{}, fmt.Errorf("reading Cluster %s: %w", b.Spec.Cluster.Name, err)
	}
	var candidates []api.Store
	for _, e := range c.Spec.ExternalClusters {
		candidates = append(candidates, e.Store)
	}
	candidates = append(candidates, origin.BackupStore())
	if former := jobs.DecodeSettings(b.Status.JobSettings); former != nil {
		candidates = append(candidates, former.Store)
	}
	access, err := stores.Reopen(ctx, p.live, b, append(candidates, b.Status.Store, c.BackupStore()),
		"recreate it, or add an entry with the same store and the present credentials to spec.externalClusters of Cluster "+c.Name)
	if err != nil {
		return q, api.Store{}, fmt.Errorf("spec.backup: %w", err)
	}
	q.Cluster, q.ArchiveID, q.BackupID = b.Spec.Cluster.Name, b.Status.ArchiveID, b.Status.BackupID
	q.Store, err = stores.Resolve(ctx, p.live, c.Namespace, "Backup "+name, access.Store)
	q.Store.EncryptionKey = access.Keys
	return q, access.Store, err
}

// archiveWait is how long the Cluster's own archiver may need to reach a target that has just passed.
func archiveWait(c *api.Cluster, q protocol.Recovery) time.Duration {
	// An idle archiver advances the archive's end every five minutes.
	const margin, idle = 30 * time.Second, 5 * time.Minute
	archiving := c.Archiving()
	if !archiving.Enabled || q.Cluster != c.Name || q.ArchiveID != "" && q.ArchiveID != string(c.UID) {
		return 0
	}
	wait := time.Duration(archiving.TargetRPOSeconds)*time.Second + margin
	if q.Target.Kind == protocol.TargetTime {
		wait += idle
	}
	return wait
}
