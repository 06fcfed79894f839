package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/clients/internal/fleet"
	"cnmsql.co/operator/e2e/framework"
)

// Paths in the checkout. The Makefile builds the first two.
const (
	archive  = "bin/operator.tar"
	programs = "bin/client-programs"
	logs     = "dist/bench-clients"
)

const (
	readyWithin = 5 * time.Minute
	// writeWithin is how long a client may take to start, and a tuned one to resume.
	writeWithin = time.Minute
)

var cluster = client.ObjectKey{Namespace: "bench-clients", Name: "clients"}

// bench is one run of the command.
type bench struct {
	flags
	e     *framework.Environment
	root  string
	begin time.Time
	table fleet.Table

	db *framework.Database
	// options are those that all runs share.
	options fleet.Options
}

func (b *bench) say(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "%6.1f s  %s\n", time.Since(b.begin).Seconds(), fmt.Sprintf(format, args...))
}

func (b *bench) progress(now string) { b.say("    %s", now) }

// setUp installs the operator, and creates the Cluster and the table.
func (b *bench) setUp(ctx context.Context) error {
	// An interrupted chaos run leaves a DNS server on every node, and place needs a node without one.
	if err := b.e.ScaleDNS(ctx, 1); err != nil {
		return err
	}
	if err := b.e.Install(ctx, filepath.Join(b.root, archive)); err != nil {
		return fmt.Errorf("installing the operator: %w", err)
	}
	if err := b.e.FreshNamespace(ctx, cluster.Namespace, nil); err != nil {
		return err
	}
	if err := b.e.LoadServer(ctx, b.flavor); err != nil {
		return err
	}
	c := b.flavor.SmallCluster(cluster, instances)
	c.Spec.MySQL.Parameters["max_connections"] = strconv.Itoa(b.idle + 100)
	c.Spec.Affinity.PodAntiAffinityType = "required"
	c.Spec.FailoverPolicy = &api.FailoverPolicy{Fencing: api.FencingAcknowledgements}
	if err := b.e.Client.Create(ctx, c); err != nil {
		return fmt.Errorf("creating the Cluster: %w", err)
	}
	err := b.e.AwaitReady(ctx, cluster, readyWithin, b.progress)
	if err != nil {
		return err
	}
	if b.db, err = b.e.Database(ctx, cluster); err != nil {
		return err
	}
	if b.options, err = b.readOptions(ctx, c); err != nil {
		return err
	}
	db, err := b.db.Service("rw")
	if err != nil {
		return err
	}
	defer db.Close()
	return framework.Await(ctx, "the table", writeWithin, func(ctx context.Context) (bool, string, error) {
		_, err := db.ExecContext(ctx, fleet.Schema)
		return err == nil, "", err
	})
}

// readOptions reads what an application's Pod would get from its environment, its volumes and DNS.
func (b *bench) readOptions(ctx context.Context, c *api.Cluster) (fleet.Options, error) {
	service, account, trust := &corev1.Service{}, &corev1.Secret{}, &corev1.Secret{}
	err := errors.Join(
		b.e.Client.Get(ctx, named(c.ServiceName("rw")), service),
		b.e.Client.Get(ctx, named(c.AppSecretName()), account),
		b.e.Client.Get(ctx, named(c.TrustSecretName()), trust))
	if err != nil {
		return fleet.Options{}, fmt.Errorf("reading the connection settings: %w", err)
	}
	return fleet.Options{
		Programs: filepath.Join(b.root, programs), Dir: filepath.Join(b.root, logs),
		Host: service.Name, Address: service.Spec.ClusterIP,
		User: string(account.Data["username"]), Password: string(account.Data["password"]), CA: trust.Data["servers.crt"],
	}, nil
}

func named(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: cluster.Namespace, Name: name}
}

// awaitWriting waits until all clients have written steadily after since.
func awaitWriting(ctx context.Context, clients fleet.Fleet, since time.Time) error {
	return framework.Await(ctx, "all clients to write", writeWithin, func(context.Context) (bool, string, error) {
		stalled := clients.Stalled(since, fleet.Tuned, fleet.Defaults)
		return len(stalled) == 0, strings.Join(stalled, ", "), nil
	})
}

// verify looks for the acknowledged writes on the primary. It avoids -rw, which the healed node may still route to the
// former primary.
func (b *bench) verify(ctx context.Context, clients fleet.Fleet) error {
	c, err := b.e.Cluster(ctx, cluster)
	if err != nil {
		return err
	}
	db, err := b.db.Open(c.Status.CurrentPrimary)
	if err != nil {
		return err
	}
	defer db.Close()
	err = framework.Await(ctx, "a connection to the primary", writeWithin, func(ctx context.Context) (bool, string, error) {
		err := db.PingContext(ctx)
		return err == nil, "", err
	})
	if err != nil {
		return err
	}
	writes, err := clients.Verify(ctx, db)
	if err != nil {
		return err
	}
	b.say("    %s has all %d acknowledged writes, each once", c.Status.CurrentPrimary, writes)
	return nil
}
