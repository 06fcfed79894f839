package main

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/bench/internal/report"
	"cnmsql.co/operator/e2e/framework"
)

// backlogWithin is how long replicas may take to apply a workload. MariaDB needs most of it for the keyless delete.
const backlogWithin = time.Hour

func (h *heavyBench) clusterKey() client.ObjectKey {
	return client.ObjectKey{Namespace: namespace, Name: "heavy-" + string(h.flavor.Name)}
}

// cluster has the production profile. Its binary logs expire early, because each run adds several GiB of them.
func (h *heavyBench) cluster() *api.Cluster {
	return &api.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: h.clusterKey().Name},
		Spec: api.ClusterSpec{
			Profile: api.ProfileProduction, Instances: instances, Flavor: h.flavor.Name, ImageName: h.flavor.Image,
			Resources: loadResources(), VolumeRetention: api.VolumesDelete,
			Storage:  api.StorageConfiguration{Size: resource.MustParse("20Gi")},
			MySQL:    api.MySQLConfiguration{Parameters: map[string]string{"binlog_expire_logs_seconds": "600"}},
			Affinity: api.AffinityConfiguration{Tolerations: defaultTolerations()},
		},
	}
}

func (h *heavyBench) createCluster(ctx context.Context) (err error) {
	h.say("setting up a Cluster of %s", h.flavor.Image)
	if err := h.freshNamespace(ctx); err != nil {
		return err
	}
	if h.side, err = h.operated(ctx, string(h.flavor.Name), h.flavor, h.cluster()); err != nil {
		return err
	}
	s := h.side
	h.subject = &subject{
		side: report.Ours, flavor: h.flavor, db: s.db, open: s.db.Open, service: s.service, instances: s.instances, primary: s.primary,
	}
	return h.subject.createMarker(ctx)
}

// keepPrimary sets whether the Cluster waits for its primary to return, instead of promoting a replica.
func (h *heavyBench) keepPrimary(ctx context.Context, keep bool) error {
	patch := `{"spec":{"failoverDelay":null,"enableSwitchoverOnDrain":null}}`
	if keep {
		patch = `{"spec":{"failoverDelay":600,"enableSwitchoverOnDrain":false}}`
	}
	if err := h.e.Client.Patch(ctx, h.cluster(), client.RawPatch(client.Merge.Type(), []byte(patch))); err != nil {
		return fmt.Errorf("setting failoverDelay: %w", err)
	}
	return h.side.settle(ctx)
}

// copiedSettings reads the variables that plain servers share with the Cluster. Each flavor has some of them. With the
// servers' own timeout, a commit would stop waiting for a replica after 10 s.
const copiedSettings = `SHOW GLOBAL VARIABLES WHERE Variable_name IN ('innodb_buffer_pool_size', 'innodb_redo_log_capacity',
'innodb_log_file_size', 'innodb_io_capacity', 'innodb_io_capacity_max', 'replica_parallel_workers', 'slave_parallel_threads',
'binlog_expire_logs_seconds', 'rpl_semi_sync_source_timeout', 'rpl_semi_sync_master_timeout')`

// replaceWithPlain deletes the Cluster, and creates plain semi-sync servers with its sizes and guarantees.
func (h *heavyBench) replaceWithPlain(ctx context.Context) error {
	settings, err := h.subject.variables(ctx, copiedSettings)
	if err != nil {
		return err
	}
	h.say("setting up plain servers with %v", settings)
	base := defaultsKind(h.flavor)
	if h.flavor.Name == api.FlavorMariaDB {
		base = durableKind(h.flavor)
	}
	k := kind{name: base.name, options: func(n int) []string {
		options := base.options(n)
		for _, setting := range settings {
			options = append(options, "--"+setting)
		}
		return options
	}}
	if err := h.e.FreshNamespace(ctx, namespace, nil); err != nil {
		return err
	}
	s, _, err := (&loadBench{b: h.bench, flavor: h.flavor}).startPlain(ctx, k, report.Plain)
	if err != nil {
		return err
	}
	h.subject = s
	h.side = &side{db: s.db, service: s.service, instances: s.instances, primary: s.primary}
	return s.createMarker(ctx)
}

// createTables fills the tables that a workload needs, unless they exist.
func (h *heavyBench) createTables(ctx context.Context, w *workload) (err error) {
	s := h.subject
	switch {
	case w.large:
		if has, err := h.hasRows(ctx, framework.LargeTable, h.sizes.rows); has || err != nil {
			return err
		}
		h.say("inserting %d rows", h.sizes.rows)
		return h.execute(ctx, framework.FillLargeTable(h.sizes.rows))
	case w.name == workLoad:
		if s.client, err = h.e.Sysbench(ctx, s.db, s.service, loadTables, loadRows); err != nil {
			return err
		}
		if has, err := h.hasRows(ctx, s.client.TableNames()[loadTables-1], loadRows); has || err != nil {
			return err
		}
		return s.client.Prepare(ctx)
	}
	return nil
}

// hasRows reports whether a table exists and has a number of rows.
func (h *heavyBench) hasRows(ctx context.Context, table string, rows int) (bool, error) {
	db, err := h.patient().Open(h.subject.service)
	if err != nil {
		return false, err
	}
	defer db.Close()
	exists, err := query[bool](ctx, db, "SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = ?", table)
	if err != nil || !exists {
		return false, err
	}
	count, err := query[int](ctx, db, "SELECT COUNT(*) FROM "+table)
	return count == rows, err
}

// patient returns the database with a timeout that no workload reaches.
func (h *heavyBench) patient() *framework.Database {
	db := *h.subject.db
	db.Patience = backlogWithin
	return &db
}

func (h *heavyBench) execute(ctx context.Context, statements []string) error {
	_, err := h.subject.db.RunOn(ctx, h.subject.service, statements...)
	return err
}

// defaultTolerations are those of Kubernetes. The lab would evict the primary after 10 s, in the middle of a run.
func defaultTolerations() (all []corev1.Toleration) {
	for _, taint := range []string{corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable} {
		all = append(all, corev1.Toleration{
			Key: taint, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoExecute, TolerationSeconds: new(int64(300)),
		})
	}
	return all
}
