package framework

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Archiving is a spec.backup that uploads the binary log to a store every second.
func Archiving(store api.Store) *api.BackupConfiguration {
	return &api.BackupConfiguration{Store: store, ContinuousArchiving: &api.ContinuousArchiving{Enabled: new(true), TargetRPOSeconds: 1}}
}

// WithoutArchiving is spec.backup with a store and no archiving, so that the operator takes no first backup.
func WithoutArchiving(store api.Store) *api.BackupConfiguration {
	return &api.BackupConfiguration{Store: store, ContinuousArchiving: &api.ContinuousArchiving{Enabled: new(false)}}
}

// RecoveredCluster is [Flavor.RecoveredCluster] for MySQL.
func RecoveredCluster(key client.ObjectKey, source string, store api.Store, target api.RecoveryTarget) *api.Cluster {
	return MySQL().RecoveredCluster(key, source, store, target)
}

// RecoveredCluster is a small Cluster of one instance that recovers the Cluster named source from a store.
func (f Flavor) RecoveredCluster(key client.ObjectKey, source string, store api.Store, target api.RecoveryTarget) *api.Cluster {
	c := f.SmallCluster(key, 1)
	c.Spec.ExternalClusters = []api.ExternalCluster{{Name: source, Store: store}}
	c.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: source, RecoveryTarget: &target}}
	return c
}

// Executed is what the server behind a host has executed, without heartbeat writes, which are not archived.
func (d *Database) Executed(ctx context.Context, host string) (gtid.Set, error) {
	db, err := d.Open(host)
	if err != nil {
		return gtid.Set{}, err
	}
	defer db.Close()
	set, err := d.flavor.Executed(ctx, db)
	if err != nil {
		return gtid.Set{}, fmt.Errorf("%s: %w", host, err)
	}
	return set, nil
}

// AwaitArchived waits until the status reports everything as archived that the primary has executed by now.
func (e *Environment) AwaitArchived(ctx context.Context, d *Database, limit time.Duration) error {
	var executed gtid.Set
	return Await(ctx, "the archive of "+d.cluster.String()+" to catch up", limit, func(ctx context.Context) (bool, string, error) {
		c, err := e.Cluster(ctx, d.cluster)
		if err != nil {
			return false, "", err
		}
		if executed.IsEmpty() {
			if executed, err = d.Executed(ctx, c.ServiceName("rw")); err != nil {
				return false, "", err
			}
		}
		status := c.Status.ContinuousArchiving
		if status == nil {
			return false, "no status.continuousArchiving", nil
		}
		timeline := protocol.TimelineOf(&c.Status)
		covered, err := timeline.Parse(status.LastArchivedGTID)
		lacking := timeline.Resolve(executed).Minus(covered)
		return lacking.IsEmpty(), fmt.Sprintf("%s is not archived; %s", lacking, describeCondition(c, api.ConditionContinuousArchiving)), err
	})
}

// AwaitFirstBackup returns the ID of the backup that the operator takes when archiving starts. The namespace must have
// only one Cluster.
func (e *Environment) AwaitFirstBackup(ctx context.Context, namespace string, limit time.Duration) (string, error) {
	id := ""
	err := Await(ctx, "the first backup", limit, func(ctx context.Context) (bool, string, error) {
		list := &api.BackupList{}
		err := e.Client.List(ctx, list, client.InNamespace(namespace))
		now := "no Backup"
		for _, b := range list.Items {
			if now = fmt.Sprintf("%s is %s %s", b.Name, b.Status.Phase, b.Status.Error); b.Status.Phase == api.BackupCompleted {
				id = b.Status.BackupID
			}
		}
		return id != "", now, err
	})
	return id, err
}

// AwaitCondition waits until a condition of a Cluster has a status.
func (e *Environment) AwaitCondition(ctx context.Context, key client.ObjectKey, kind string, want metav1.ConditionStatus, limit time.Duration) error {
	what := fmt.Sprintf("condition %s of Cluster %s to be %s", kind, key, want)
	return Await(ctx, what, limit, func(ctx context.Context) (bool, string, error) {
		c, err := e.Cluster(ctx, key)
		if err != nil {
			return false, "", err
		}
		return meta.IsStatusConditionPresentAndEqual(c.Status.Conditions, kind, want), describeCondition(c, kind), nil
	})
}

func describeCondition(c *api.Cluster, kind string) string {
	condition := meta.FindStatusCondition(c.Status.Conditions, kind)
	if condition == nil {
		return kind + " is absent"
	}
	return fmt.Sprintf("%s is %s: %s: %s", kind, condition.Status, condition.Reason, condition.Message)
}
