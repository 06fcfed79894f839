package scale

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// backup takes a backup. The first one is the operator's own, which it takes when the Cluster gets its store.
func (l *life) backup(ctx context.Context, f figures) (err error) {
	if l.backupID == "" {
		spec := &api.BackupConfiguration{Store: l.store.spec}
		if l.benchCase.Dimension == burst {
			spec = framework.Archiving(l.store.spec)
		}
		err = l.setSpec(ctx, "backup", spec)
	} else {
		_, err = l.e.Plugin(ctx, namespace, "backup", l.name)
	}
	if err != nil {
		return err
	}
	var s api.BackupStatus
	err = l.retry(ctx, "the backup", func(ctx context.Context) error {
		all := &api.BackupList{}
		if err := l.e.Client.List(ctx, all, client.InNamespace(namespace)); err != nil {
			return err
		}
		for _, b := range all.Items {
			if string(b.UID) != l.backupID {
				s = b.Status
			}
		}
		if s.StoppedAt == nil {
			return fmt.Errorf("it is %s: %v", s.Phase, s.Conditions)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if s.Phase != api.BackupCompleted {
		return fmt.Errorf("the backup failed: %s", s.Error)
	}
	l.backupID = s.BackupID
	f[figureJob], f[figureStored] = s.StoppedAt.Sub(s.StartedAt.Time).Seconds(), float64(s.Size)/mebibyte
	f["copies of "+s.InstanceName] = float64(1 + s.Retries)
	return nil
}

func (l *life) ensureBackup(ctx context.Context) error {
	if l.backupID == "" {
		if err := l.backup(ctx, figures{}); err != nil {
			return err
		}
	}
	return l.awaitScratchFreed(ctx)
}

func (l *life) verify(ctx context.Context, _ figures) error {
	return l.plugin(ctx, "backup", "verify", l.name)
}

// awaitScratchFreed waits until only the instances have volumes, so that the host's disk holds one copy at a time.
func (l *life) awaitScratchFreed(ctx context.Context) error {
	c, err := l.e.Cluster(ctx, key(l.name))
	if err != nil {
		return err
	}
	return l.awaitVolumes(ctx, int(c.Spec.Instances))
}

func (l *life) awaitVolumes(ctx context.Context, atMost int) error {
	ctx, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	return l.retry(ctx, "volumes to be deleted", func(ctx context.Context) error {
		all, count := &corev1.PersistentVolumeList{}, 0
		err := l.e.Client.List(ctx, all)
		for _, v := range all.Items {
			if claim := v.Spec.ClaimRef; claim != nil && claim.Namespace == namespace {
				count++
			}
		}
		if count > atMost {
			return fmt.Errorf("%d volumes exist", count)
		}
		return err
	})
}

// deleteSource deletes the Cluster and its volumes, once the store has all of its writes.
func (l *life) deleteSource(ctx context.Context) error {
	if err := errors.Join(l.ensureBackup(ctx), l.e.AwaitArchived(ctx, l.account, settleWithin)); err != nil {
		return err
	}
	l.disconnect()
	l.monitor.throttle(diskLimit{})
	defer l.monitor.throttle(l.disk)
	if err := l.e.Client.Delete(ctx, l.cluster(1)); err != nil {
		return err
	}
	return l.awaitVolumes(ctx, 0)
}

// recoverCluster recovers three instances to the latest point, and checks that they have every acknowledged write.
func (l *life) recoverCluster(ctx context.Context, f figures) (err error) {
	source, started := l.name, time.Now()
	l.name = "recovered"
	l.account = l.account.CopiedTo(key(l.name))
	c := l.cluster(instances)
	c.Spec.ExternalClusters = []api.ExternalCluster{{Name: source, Store: l.store.spec}}
	c.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: source}}
	if err := l.e.Client.Create(ctx, c); err != nil {
		return err
	}
	if l.app, err = l.connect(ctx, l.account); err != nil {
		return err
	}
	if err := l.retry(ctx, "the first write", func(ctx context.Context) error { return l.client.write(ctx, l.app, l.batches()) }); err != nil {
		return err
	}
	f[figureFirstWrite] = time.Since(started).Seconds()
	if err := l.awaitReady(ctx); err != nil {
		return err
	}
	return l.check(ctx, f)
}
