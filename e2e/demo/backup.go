package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// startS3 starts the S3 server in the background, while the next steps wait for their Pods.
func (d *demo) startS3(ctx context.Context) {
	d.awaitS3 = inBackground(func() (err error) {
		d.s3, err = d.env.S3(ctx)
		return err
	})
}

// backUp gives the Cluster a bucket while the application writes. Archiving and the first backup follow from that.
func (d *demo) backUp(ctx context.Context) error {
	err := d.say.step("store: an S3 server in a Pod, with TLS, and a bucket in spec.backup", func() error {
		err := d.awaitS3()
		if err != nil {
			return err
		}
		if d.bucket, err = d.s3.NewBucket(ctx, "demo"); err != nil {
			return err
		}
		if err := d.bucket.Grant(ctx, d.cluster.Namespace); err != nil {
			return err
		}
		return d.setBackup(ctx, &api.BackupConfiguration{Store: d.bucket.Store()})
	})
	if err != nil {
		return err
	}
	return d.say.step("backup: the operator archives, and takes the first backup", func() error {
		return d.env.AwaitCondition(ctx, d.cluster, api.ConditionRecoverable, "True", 10*time.Minute)
	})
}

func (d *demo) setBackup(ctx context.Context, backup *api.BackupConfiguration) error {
	patch, err := json.Marshal([]map[string]any{{"op": "add", "path": "/spec/backup", "value": backup}})
	if err != nil {
		return err
	}
	_, err = d.env.Kubectl(ctx, "-n", d.cluster.Namespace, "patch", "mysql", d.cluster.Name, "--type=json", "-p", string(patch))
	return err
}

// dropAndRestore drops the application's table, and brings it back into the running Cluster.
func (d *demo) dropAndRestore(ctx context.Context) error {
	var drop gtid.Set
	err := d.say.step("accident: DROP TABLE ledger", func() (err error) {
		drop, err = d.dropTable(ctx)
		return err
	})
	if err != nil {
		return err
	}
	if err := d.findDrop(ctx, drop); err != nil {
		return err
	}
	command := fmt.Sprintf("restore %s --tables app.ledger --target-before-gtid %s --wait", d.cluster.Name, drop)
	return d.say.step("restore: kubectl cnmsql restore demo --tables app.ledger ...", func() error {
		d.say.Log("kubectl cnmsql " + command)
		out, err := d.env.Plugin(ctx, d.cluster.Namespace, append(strings.Fields(command), "--timeout", "10m")...)
		d.say.Log(out)
		if err != nil {
			return err
		}
		missing, invented, err := d.writer.Verdict(ctx, d.db, d.cluster.Name+"-rw", 30*time.Second)
		if err != nil {
			return err
		}
		d.say.result("%d missing, %d unexpected", len(missing), len(invented))
		if len(missing)+len(invented) > 0 {
			return errors.New("the restored table does not match the ledger")
		}
		return nil
	})
}

// dropTable returns the GTID of the statement. The application has stopped, so it is the only new one.
func (d *demo) dropTable(ctx context.Context) (gtid.Set, error) {
	host := d.cluster.Name + "-rw"
	before, err := d.db.Executed(ctx, host)
	if err != nil {
		return gtid.Set{}, err
	}
	rw, err := d.db.Open(host)
	if err != nil {
		return gtid.Set{}, err
	}
	defer rw.Close()
	if _, err := rw.ExecContext(ctx, "DROP TABLE ledger"); err != nil {
		return gtid.Set{}, err
	}
	after, err := d.db.Executed(ctx, host)
	return after.Minus(before), err
}

// findDrop looks for the statement in the archive, as a user who does not know its GTID would.
func (d *demo) findDrop(ctx context.Context, drop gtid.Set) error {
	return d.say.step(`search: kubectl cnmsql backup find demo --table ledger --match "drop table"`, func() error {
		return framework.Await(ctx, "the statement in the archive", 2*time.Minute, func(ctx context.Context) (bool, string, error) {
			out, err := d.env.Plugin(ctx, d.cluster.Namespace, "backup", "find", d.cluster.Name, "--table", "ledger", "--match", "drop table")
			found := err == nil && strings.Contains(out, drop.String())
			if found {
				d.say.Log(out)
			}
			return found, out, err
		})
	})
}
