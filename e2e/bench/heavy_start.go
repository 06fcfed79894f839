package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"cnmsql.co/operator/e2e/framework"
)

// A run and its baseline must start alike. Otherwise the second pays for what the first left behind.

// replaceUsedPrimary switches away from a primary that an earlier run has put at a disadvantage. One that took the role back
// would not do so again, and the kubelet delays a container's second restart by 10 s.
func (t *heavyTrial) replaceUsedPrimary(ctx context.Context, fault string) error {
	c, err := t.e.Cluster(ctx, t.clusterKey())
	if err != nil {
		return err
	}
	pods, err := t.e.Pods(ctx, t.clusterKey())
	if err != nil {
		return err
	}
	usable := usablePrimaries(pods, fault)
	if c.Status.PrimaryResumedAt == nil && slices.Contains(usable, c.Status.CurrentPrimary) {
		return nil
	}
	replicas, err := t.subject.replicas(ctx)
	if err != nil {
		return err
	}
	n := slices.IndexFunc(replicas, func(name string) bool { return slices.Contains(usable, name) })
	if n < 0 {
		n = 0
		if err := errors.Join(t.deletePod(ctx, replicas[n]), t.awaitNewPods(ctx), t.side.settle(ctx)); err != nil {
			return err
		}
	}
	if _, err := t.e.Plugin(ctx, namespace, "promote", c.Name, replicas[n], "--wait"); err != nil {
		return err
	}
	return t.side.settle(ctx)
}

// usablePrimaries returns the Pods whose restart after a fault the kubelet would not delay.
func usablePrimaries(pods []corev1.Pod, fault string) (names []string) {
	restarted := func(s corev1.ContainerStatus) bool { return s.RestartCount > 0 }
	for n := range pods {
		if fault != "container" || !slices.ContainsFunc(pods[n].Status.ContainerStatuses, restarted) {
			names = append(names, pods[n].Name)
		}
	}
	return names
}

const (
	flushAtOnce = "FLUSH BINARY LOGS; SET GLOBAL innodb_io_capacity = @@innodb_io_capacity_max, GLOBAL innodb_max_dirty_pages_pct = 0"
	// undoFlushAtOnce returns the statement that restores the present settings.
	undoFlushAtOnce = `SELECT CONCAT('SET GLOBAL innodb_io_capacity = ', @@innodb_io_capacity,
', GLOBAL innodb_max_dirty_pages_pct = ', @@innodb_max_dirty_pages_pct,
', GLOBAL innodb_max_dirty_pages_pct_lwm = ', @@innodb_max_dirty_pages_pct_lwm)`
	// idleDirtyPages allows for heartbeat writes and purging.
	idleDirtyPages = 200
)

// checkpoint rotates the primary's binary log and flushes its pages, so that crash recovery reads only this run's work.
func (t *heavyTrial) checkpoint(ctx context.Context) error {
	db, err := t.patient().Open(t.primary)
	if err != nil {
		return err
	}
	defer db.Close()
	undo, err := query[string](ctx, db, undoFlushAtOnce)
	if err != nil {
		return err
	}
	asRoot := func(statements string) error { return t.e.SQL(ctx, podKey(t.primary), t.clusterKey().Name, statements) }
	if err := asRoot(flushAtOnce); err != nil {
		return err
	}
	err = framework.Await(ctx, "a checkpoint on "+t.primary, readyWithin, func(ctx context.Context) (bool, string, error) {
		var dirty int
		err := db.QueryRowContext(ctx, "SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_pages_dirty'").Scan(new(string), &dirty)
		return dirty <= idleDirtyPages, fmt.Sprintf("%d dirty pages", dirty), err
	})
	return errors.Join(err, asRoot(undo))
}
