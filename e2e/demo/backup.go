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

// accident is a statement that damages the application's table, and the plugin's command that repairs it.
type accident struct {
	statement string
	// match is for backup find. repair has the verbs %[1]s for the Cluster and %[2]s for the statement's GTID.
	match, repair string
}

// deleteAndUndo deletes the application's rows, and undoes that.
func (d *demo) deleteAndUndo(ctx context.Context) error {
	return d.survive(ctx, accident{"DELETE FROM ledger", "delete from", "undo %s --gtid %s"})
}

// dropAndRestore drops the application's table, and brings it back into the running Cluster.
func (d *demo) dropAndRestore(ctx context.Context) error {
	return d.survive(ctx, accident{"DROP TABLE ledger", "drop table", "restore %s --tables app.ledger --target-before-gtid %s"})
}

// survive has an accident, finds it, repairs it, and checks the table against the application's ledger.
func (d *demo) survive(ctx context.Context, a accident) error {
	var mistake gtid.Set
	err := d.say.step("accident: "+a.statement, func() (err error) {
		mistake, err = d.commit(ctx, a.statement)
		return err
	})
	if err != nil {
		return err
	}
	if err := d.find(ctx, a.match, mistake); err != nil {
		return err
	}
	command := fmt.Sprintf(a.repair, d.cluster.Name, mistake) + " --wait"
	return d.say.step("repair: kubectl cnmsql "+fmt.Sprintf(a.repair, "demo", "..."), func() error {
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
			return errors.New("the repaired table does not match the ledger")
		}
		return nil
	})
}

// commit runs a statement and returns its GTID. The application has stopped, so it is the only new one.
func (d *demo) commit(ctx context.Context, statement string) (gtid.Set, error) {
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
	if _, err := rw.ExecContext(ctx, statement); err != nil {
		return gtid.Set{}, err
	}
	after, err := d.db.Executed(ctx, host)
	return after.Minus(before), err
}

// find looks for the statement in the archive, as a user who does not know its GTID would.
func (d *demo) find(ctx context.Context, match string, mistake gtid.Set) error {
	return d.say.step(fmt.Sprintf("search: kubectl cnmsql backup find demo --table ledger --match %q", match), func() error {
		return framework.Await(ctx, "the statement in the archive", 2*time.Minute, func(ctx context.Context) (bool, string, error) {
			out, err := d.env.Plugin(ctx, d.cluster.Namespace, "backup", "find", d.cluster.Name, "--table", "ledger", "--match", match)
			found := err == nil && strings.Contains(out, mistake.String())
			if found {
				d.say.Log(out)
			}
			return found, out, err
		})
	})
}
