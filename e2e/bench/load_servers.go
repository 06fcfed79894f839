package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/bench/internal/report"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// What both sides have in common. The tables fit the buffer pool.
const (
	bufferPool  = "256M"
	loadThreads = 32
	loadTables  = 4
	loadRows    = 25000
)

func loadResources() corev1.ResourceRequirements {
	return corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("2Gi")}}
}

var loadKey = client.ObjectKey{Namespace: namespace, Name: clusterName}

// primaryService routes to the first plain server, which is always the primary.
func (k kind) primaryService() string { return k.name + "-rw" }

// setUp creates the sides of a flavor and fills their tables.
func (l *loadBench) setUp(ctx context.Context) error {
	e := l.b.e
	l.b.say("setting up %s", l.flavor.Image)
	if err := l.slow.set(false); err != nil {
		return err
	}
	if err := e.FreshNamespace(ctx, namespace, nil); err != nil {
		return err
	}
	if err := e.LoadServer(ctx, l.flavor); err != nil {
		return err
	}
	bucket, err := l.s3.NewBucket(ctx, "load")
	if err != nil {
		return err
	}
	if err := bucket.Grant(ctx, namespace); err != nil {
		return err
	}
	if err := e.Client.Create(ctx, l.cluster(bucket.Store())); err != nil {
		return fmt.Errorf("creating the Cluster: %w", err)
	}
	l.plain, l.durable = nil, nil
	var plainErr, durableErr error
	if l.wants(partThroughput, partExtras) {
		l.plain, _, plainErr = l.setUpPlain(ctx, defaultsKind(l.flavor), report.Plain)
	}
	if l.wants(partThroughput) && l.flavor.Name == api.FlavorMariaDB {
		l.durable, l.durableAdmin, durableErr = l.setUpPlain(ctx, durableKind(l.flavor), report.PlainDurable)
	}
	if err := errors.Join(plainErr, durableErr); err != nil {
		l.b.say("plain %s FAILED: %v", l.flavor.Image, err)
		l.log.fail(fmt.Errorf("setting up plain %s: %w", l.flavor.Image, err))
	}
	return l.setUpOurs(ctx)
}

// cluster leaves everything that is under test to the defaults of a new Cluster.
func (l *loadBench) cluster(store api.Store) *api.Cluster {
	c := l.flavor.SmallCluster(loadKey, instances)
	c.Spec.MySQL.Parameters = map[string]string{"innodb_buffer_pool_size": bufferPool}
	c.Spec.Resources = loadResources()
	c.Spec.Storage.Size = resource.MustParse("10Gi")
	c.Spec.Affinity.PodAntiAffinityType = "required"
	c.Spec.Backup = framework.Archiving(store)
	c.Spec.Backup.ContinuousArchiving.TargetRPOSeconds = int32(l.rpo)
	c.Spec.Volumes, c.Spec.VolumeMounts = l.slow.volumes()
	return c
}

func (l *loadBench) setUpOurs(ctx context.Context) error {
	e := l.b.e
	if err := e.AwaitReady(ctx, loadKey, 2*readyWithin, func(now string) { l.b.say("    %s", now) }); err != nil {
		return err
	}
	// Its Job must not run during a measurement.
	if _, err := e.AwaitFirstBackup(ctx, namespace, readyWithin); err != nil {
		return err
	}
	c, err := e.Cluster(ctx, loadKey)
	if err != nil {
		return err
	}
	l.b.say("the Cluster has relayLogFlush %q and tuning %q", c.Spec.MySQL.SemiSync.RelayLogFlush, c.Spec.MySQL.Tuning)
	db, err := e.Database(ctx, loadKey)
	if err != nil {
		return err
	}
	l.ours = &subject{
		side: report.Ours, flavor: l.flavor, db: db, open: db.Open, service: c.ServiceName("rw"), instances: c.Status.InstanceNames,
		primary: func(ctx context.Context) (string, error) { return l.b.ourPrimary(ctx, loadKey) },
	}
	return l.fill(ctx, l.ours)
}

func (l *loadBench) setUpPlain(ctx context.Context, k kind, side report.Side) (*subject, *plain, error) {
	s, p, err := l.startPlain(ctx, k, side)
	if err == nil {
		err = l.fill(ctx, s)
	}
	if err != nil {
		return nil, nil, err
	}
	return s, p, nil
}

// startPlain creates a primary and its semi-sync replicas, without tables.
func (l *loadBench) startPlain(ctx context.Context, k kind, side report.Side) (*subject, *plain, error) {
	p, err := l.b.createPlain(ctx, k, l.plainObjects(k, rand.Text()))
	if err != nil {
		return nil, nil, err
	}
	primary := p.names[0]
	for _, name := range p.others(primary) {
		if err := p.exec(ctx, name, followStatements(l.flavor, host(primary), p.password)...); err != nil {
			return nil, nil, err
		}
	}
	if err := p.exec(ctx, primary, "SET GLOBAL rpl_semi_sync_"+l.flavor.Source+"_enabled = ON"); err != nil {
		return nil, nil, err
	}
	s := &subject{
		side: side, db: p.database(), service: k.primaryService(), instances: p.names,
		primary: func(context.Context) (string, error) { return primary, nil },
	}
	s.flavor, s.open = l.flavor, s.db.Open
	return s, p, nil
}

// fill checks that the flush delay reaches a side's servers, creates its tables and prints its settings.
func (l *loadBench) fill(ctx context.Context, s *subject) (err error) {
	if l.slow != nil {
		for _, pod := range s.instances {
			if _, err := l.b.e.Kubectl(ctx, "-n", namespace, "exec", pod, "-c", "mysql", "--", "sh", "-c", slowFlushLoaded); err != nil {
				return fmt.Errorf("%s has not loaded the flush delay; -disks %s does not need it: %w", pod, realDisk, err)
			}
		}
	}
	if s.client, err = l.b.e.Sysbench(ctx, s.db, s.service, loadTables, loadRows); err != nil {
		return err
	}
	if err := s.prepare(ctx); err != nil {
		return err
	}
	settings, err := s.variables(ctx, settingsQuery)
	l.b.say("%s is ready; a replica has %s", s.side, strings.Join(settings, " "))
	return err
}

// defaultsKind is servers with their own defaults. They get only the buffer pool, their paths, and what replication
// with GTIDs and semi-sync needs.
func defaultsKind(f framework.Flavor) kind {
	return kind{name: "plain", options: func(n int) []string {
		options := []string{
			"--no-defaults", "--datadir=" + plainData + "/mysql", "--socket=" + plainData + "/mysql.sock",
			"--pid-file=" + plainData + "/mysql.pid", "--skip-name-resolve", "--server-id=" + strconv.Itoa(n),
			"--innodb-buffer-pool-size=" + bufferPool,
		}
		if f.Name == api.FlavorMariaDB {
			return append(options, "--log-bin=binlog", "--init-file="+plainConfig+"/init.sql")
		}
		return append(options, "--mysqlx=OFF", "--secure-file-priv=NULL", "--gtid-mode=ON", "--enforce-gtid-consistency=ON",
			"--plugin-load-add=semisync_source.so", "--plugin-load-add=semisync_replica.so")
	}}
}

// initialiseMariaDB cannot create accounts: the server does that when it starts.
const initialiseMariaDB = `[ -d ` + plainData + `/mysql/mysql ] || mariadb-install-db --no-defaults --datadir=` + plainData +
	`/mysql --auth-root-authentication-method=normal --skip-test-db --skip-name-resolve`

func (l *loadBench) plainObjects(k kind, password string) []client.Object {
	files := map[string]string{"init.sql": "SET sql_log_bin = 0;\n" + accounts(k, password), "password": password}
	objects := []client.Object{
		&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: k.name}, StringData: files},
		service(k.primaryService(), "", map[string]string{"instance": k.instance(1)}),
	}
	volumes, mounts := l.slow.volumes()
	for n := 1; n <= instances; n++ {
		name, pod := k.instance(n), plainPod(k, n)
		first, server := &pod.Spec.InitContainers[0], &pod.Spec.Containers[0]
		first.Image, server.Image = l.flavor.Image, l.flavor.Image
		if l.flavor.Name == api.FlavorMariaDB {
			first.Command = []string{"sh", "-c", initialiseMariaDB}
		}
		server.Command = []string{"sh", "-c", "exec " + l.flavor.Server + " " + strings.Join(k.options(n), " ")}
		server.Resources = loadResources()
		server.VolumeMounts = slices.Concat(server.VolumeMounts, mounts)
		// A Cluster's Pods have this profile, which forbids io_uring.
		pod.Spec.SecurityContext.SeccompProfile = &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault}
		pod.Spec.Volumes = append(pod.Spec.Volumes, volumes...)
		objects = append(objects, claim(name), pod, service(name, corev1.ClusterIPNone, map[string]string{"instance": name}))
	}
	return objects
}

// followStatements make a plain server a semi-sync replica. It uses TLS, as a Cluster's replicas do.
func followStatements(f framework.Flavor, source, password string) []string {
	change := "CHANGE REPLICATION SOURCE TO SOURCE_HOST = %s, SOURCE_USER = 'repl', SOURCE_PASSWORD = %s, SOURCE_SSL = 1, " +
		"SOURCE_CONNECT_RETRY = 1, SOURCE_RETRY_COUNT = 100000, SOURCE_AUTO_POSITION = 1"
	if f.Name == api.FlavorMariaDB {
		change = "CHANGE MASTER TO MASTER_HOST = %s, MASTER_USER = 'repl', MASTER_PASSWORD = %s, MASTER_SSL = 1, " +
			"MASTER_SSL_VERIFY_SERVER_CERT = 0, MASTER_CONNECT_RETRY = 1, MASTER_USE_GTID = slave_pos"
	}
	return []string{
		"SET GLOBAL rpl_semi_sync_" + f.Replica + "_enabled = ON",
		fmt.Sprintf(change, flavor.Quote(source), flavor.Quote(password)), "START REPLICA",
	}
}
