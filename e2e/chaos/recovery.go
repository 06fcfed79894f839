package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// recoveredWithin is how long a backup, the archive's last upload and the recovery may each take.
const recoveredWithin = 10 * time.Minute

// enableArchiving gives the Cluster a bucket before it is created. The S3 server runs on the lab's nodes, so node faults
// are store outages too.
func (r *runner) enableArchiving(ctx context.Context, c *api.Cluster) error {
	s3, err := r.e.S3(ctx)
	if err != nil {
		return err
	}
	if r.bucket, err = s3.NewBucket(ctx, "chaos"); err != nil {
		return err
	}
	c.Spec.Backup = framework.Archiving(r.bucket.Store())
	return r.bucket.Grant(ctx, namespace)
}

// recoverAndCompare recovers a new Cluster from the first backup, so that the whole run is replayed. It must hold the
// same rows as the source's primary and every acknowledged write. The clients have stopped.
func (r *runner) recoverAndCompare(ctx context.Context) error {
	if err := r.e.AwaitArchived(ctx, r.db, recoveredWithin); err != nil {
		return err
	}
	key := client.ObjectKey{Namespace: namespace, Name: "recovered"}
	c := r.flavor.RecoveredCluster(key, clusterName, r.bucket.Store(), api.RecoveryTarget{})
	c.Spec.Bootstrap.Recovery.BackupID = r.firstBackup
	c.Spec.Bootstrap.Recovery.Secret = &corev1.LocalObjectReference{Name: clusterName + "-app"}
	r.say("recovering Cluster %s from backup %s to the end of the archive", key.Name, r.firstBackup)
	if err := r.e.Client.Create(ctx, c); err != nil {
		return fmt.Errorf("creating the Cluster to recover: %w", err)
	}
	// The replay may take as long as the run did.
	if err := r.e.AwaitReady(ctx, key, recoveredWithin+r.duration, func(now string) { r.say("  %s", now) }); err != nil {
		return err
	}
	if err := r.e.AwaitCondition(ctx, key, api.ConditionRecovered, metav1.ConditionTrue, time.Minute); err != nil {
		return err
	}
	db, err := r.e.Database(ctx, key)
	if err != nil {
		return err
	}
	err = r.identicalLoad(ctx, []server{{r.db, clusterName + "-rw"}, {db, c.ServiceName("rw")}})
	for table, ledger := range r.clients.ledgers {
		err = errors.Join(err, r.compareTable(ctx, db, c.ServiceName("rw"), table, ledger))
	}
	return err
}

func (r *runner) compareTable(ctx context.Context, recovered *framework.Database, host, table string, ledger *framework.Ledger) error {
	want, err := readKeys(ctx, r.db, clusterName+"-rw", table)
	if err != nil {
		return err
	}
	got, err := readKeys(ctx, recovered, host, table)
	if err != nil {
		return err
	}
	missing, invented := ledger.Missing(got), ledger.Invented(got)
	r.say("recovered %s: %d rows (the source has %d); %d acknowledged, %d missing, %d never written",
		table, len(got), len(want), ledger.Count(), len(missing), len(invented))
	// With asynchronous replication the source itself may have lost acknowledged writes.
	if !slices.Equal(got, want) || len(invented) > 0 || len(missing) > 0 && !r.async {
		return fmt.Errorf("the recovered table %s differs from the source or from the ledger", table)
	}
	return nil
}

func readKeys(ctx context.Context, d *framework.Database, host, table string) (keys []int64, err error) {
	db, err := d.Open(host)
	if err != nil {
		return nil, err
	}
	defer db.Close()
	err = framework.Await(ctx, table+" on "+host, time.Minute, func(ctx context.Context) (bool, string, error) {
		found, err := framework.Keys(ctx, db, table)
		keys = found
		return err == nil, "", err
	})
	return keys, err
}
