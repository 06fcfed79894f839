// Command demo shows the product at work on the lab or on an existing cluster. It installs the operator, creates a
// Cluster of three, backs it up, and removes its primary in three ways while an application writes. On a lab of three
// nodes it also powers off the primary's node. Then it undoes a DELETE, drops the application's table and restores it
// into the running Cluster. It exits with a non-zero code at the first failed check. Run it with `make demo`, from the root of the
// checkout.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

func main() {
	d := &demo{}
	flag.StringVar(&d.image, "image", "cnmsql/operator:dev", "the operator's `image`")
	flag.StringVar(&d.archive, "archive", "bin/operator.tar", "the `file` that contains the image")
	flag.IntVar(&d.nodes, "nodes", 1, "number of lab nodes")
	flag.BoolVar(&d.delete, "delete", false, "delete the Cluster at the end")
	flag.StringVar(&d.context, "context", "", "use this `context` of the kubeconfig instead of the lab")
	flag.StringVar(&d.load, "load", "", "the `command` that imports an image archive into the nodes of -context; not needed for kind")
	down := flag.Bool("down", false, "only delete what an earlier demo created on -context")
	flavor := flag.String("flavor", "mysql", "the kind of server: mysql or mariadb")
	mysqlSeries := flag.String("mysql-version", "", "an older `series` of MySQL: 8.0 or 8.4")
	mode := flag.String("mode", "", "the replication `mode`: async or groupReplication")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	var err error
	if d.flavor, err = framework.ParseFlavor(*flavor, "", *mysqlSeries); err == nil {
		d.group, err = d.flavor.ParseMode(*mode)
	}
	if d.group {
		d.flavor.Sample = framework.GroupSample
	}
	if err == nil {
		err = d.start(ctx, *down)
	}
	interrupted := ctx.Err() != nil
	stop()
	if err == nil {
		return
	}
	if interrupted {
		fmt.Fprintln(os.Stderr, "\nThe demo was interrupted.")
	} else {
		fmt.Fprintf(os.Stderr, "\nThe demo failed: %v\nDetails are in %s.\n", err, logFile)
	}
	if d.context == "" {
		fmt.Fprintln(os.Stderr, "If the lab is up, it was left running. Stop it with make demo-down.")
	} else if d.changed {
		fmt.Fprintf(os.Stderr, "make demo-down CONTEXT=%s deletes what the demo created.\n", d.context)
	}
	os.Exit(1)
}

func (d *demo) start(ctx context.Context, down bool) error {
	if d.context == "" && (down || d.load != "") {
		return errors.New("-down and -load (LOAD) need -context (CONTEXT)")
	}
	root, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("finding the checkout: %w", err)
	}
	if _, err := os.Stat(filepath.Join(root, "config/default")); err != nil {
		return fmt.Errorf("run this from the root of the checkout: %w", err)
	}
	if d.temp, err = os.MkdirTemp("", "cnmsql-demo"); err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(d.temp) }()
	if d.say, err = newSay(ctx); err != nil {
		return err
	}
	defer d.say.log.Close()
	d.root, d.archive = root, filepath.Join(root, d.archive)
	d.lab = framework.Lab{Script: filepath.Join(root, "e2e/lab/lab")}
	d.cluster = client.ObjectKey{Namespace: "default", Name: "demo"}
	if d.context != "" {
		d.cluster.Namespace = demoNamespace
	}
	if down {
		return d.cleanUp(ctx)
	}
	return d.run(ctx)
}
