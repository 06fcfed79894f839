package managers

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"runtime"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// indexFailed has Clusters by status.failedExecutable.hash.
	indexFailed = "managers.failed"
	// indexRunning has running Backups and Restores by the name of their Cluster.
	indexRunning = "managers.running"
)

func failedHash(o client.Object) []string {
	if c, ok := o.(*api.Cluster); ok && c.Status.FailedExecutable != nil {
		return []string{c.Status.FailedExecutable.Hash}
	}
	return nil
}

func runningFor(o client.Object) []string {
	if b, ok := o.(*api.Backup); ok && b.Status.Phase == api.BackupRunning {
		return []string{b.Spec.Cluster.Name}
	}
	if r, ok := o.(*api.Restore); ok && r.Status.Phase == api.RestoreRunning {
		return []string{r.Spec.Cluster.Name}
	}
	return nil
}

func hashFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}

func (r *reconciler) observe(ctx context.Context, c *api.Cluster, hash string) (input, error) {
	in := input{cluster: c, hash: hash, architecture: runtime.GOARCH, reports: map[string]*protocol.Report{}}
	for _, name := range c.Status.InstanceNames {
		if report, age, ok := r.Instances.Report(client.ObjectKeyFromObject(c), name); ok && age <= protocol.SilentAfter {
			in.reports[name] = &report
		}
	}
	failed := &api.ClusterList{}
	if err := r.client.List(ctx, failed, client.InNamespace(r.peerNamespace(c)), client.MatchingFields{indexFailed: hash}, client.UnsafeDisableDeepCopy); err != nil {
		return in, fmt.Errorf("listing the Clusters with a failed instance manager: %w", err)
	}
	in.failedElsewhere = len(failed.Items) > 0
	return in, nil
}

// peerNamespace is the namespace whose Clusters can delay or stop the upgrade of c, or "" for all.
func (r *reconciler) peerNamespace(c *api.Cluster) string {
	if r.FleetWide {
		return ""
	}
	return c.Namespace
}

// runningJob names a running Backup or Restore of a Cluster, or returns "". Their Jobs log in to mysqld, so its manager
// does not know of them.
func (r *reconciler) runningJob(ctx context.Context, c *api.Cluster) (string, error) {
	of := []client.ListOption{client.InNamespace(c.Namespace), client.MatchingFields{indexRunning: c.Name}}
	backups, restores := &api.BackupList{}, &api.RestoreList{}
	var err error
	if r.Backups {
		err = r.client.List(ctx, backups, of...)
	}
	if r.Restores && err == nil {
		err = r.client.List(ctx, restores, of...)
	}
	switch {
	case err != nil:
		return "", fmt.Errorf("listing the running Backups and Restores: %w", err)
	case len(backups.Items) > 0:
		return "a Backup", nil
	case len(restores.Items) > 0:
		return "a Restore", nil
	}
	return "", nil
}
