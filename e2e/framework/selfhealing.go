package framework

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// WithFencing sets the fencing method of a Cluster that is not created yet, and returns the Cluster.
func WithFencing(c *api.Cluster, method api.FencingMethod) *api.Cluster {
	policyOf(c).Fencing = method
	return c
}

// WithAutoReinit lets the operator re-clone for every cause after a delay, and returns the Cluster.
func WithAutoReinit(c *api.Cluster, after time.Duration) *api.Cluster {
	p := policyOf(c)
	for _, cause := range []api.ReinitCause{api.ReinitDiverged, api.ReinitBinlogsPurged, api.ReinitDamaged, api.ReinitNodeDeleted} {
		p.AutoReinit = append(p.AutoReinit, api.AutoReinitRule{Cause: cause, After: &metav1.Duration{Duration: after}})
	}
	return c
}

func policyOf(c *api.Cluster) *api.FailoverPolicy {
	if c.Spec.FailoverPolicy == nil {
		c.Spec.FailoverPolicy = &api.FailoverPolicy{}
	}
	return c.Spec.FailoverPolicy
}

// ClaimUID returns the UID of an instance's data PVC, which changes with a re-clone.
func (e *Environment) ClaimUID(ctx context.Context, instance client.ObjectKey) (types.UID, error) {
	claim := &corev1.PersistentVolumeClaim{}
	if err := e.Client.Get(ctx, instance, claim); err != nil {
		return "", fmt.Errorf("reading PVC %s: %w", instance, err)
	}
	return claim.UID, nil
}

// AwaitSelfHealed waits until the Cluster is Ready, every instance is routed and none has diverged. Unlike Heal, it
// repairs nothing.
func (e *Environment) AwaitSelfHealed(ctx context.Context, key client.ObjectKey, limit time.Duration) error {
	return Await(ctx, "Cluster "+key.String()+" to heal without a manual step", limit, func(ctx context.Context) (bool, string, error) {
		c, err := e.Cluster(ctx, key)
		if err != nil {
			return false, "", err
		}
		if !Ready(c) || len(c.Status.Divergence) > 0 || len(c.Status.Reinit) > 0 {
			return false, Describe(c), nil
		}
		pods, err := e.Pods(ctx, key)
		for _, name := range c.Status.InstanceNames {
			if !slices.ContainsFunc(pods, func(p corev1.Pod) bool { return p.Name == name && p.Labels[api.LabelRoutable] == "true" }) {
				return false, "no Service routes to " + name, err
			}
		}
		return true, "", err
	})
}

// AwaitEqualChecksums waits until the columns of a table have the same checksum on all hosts.
func (d *Database) AwaitEqualChecksums(ctx context.Context, hosts []string, table, columns string, limit time.Duration) error {
	query := "SELECT CONCAT(COUNT(*), ' rows, checksum ', COALESCE(SUM(CRC32(CONCAT_WS('#', " + columns + "))), 0)) FROM " + table
	return Await(ctx, "equal checksums of "+table, limit, func(ctx context.Context) (bool, string, error) {
		sums, distinct := map[string]string{}, map[string]bool{}
		for _, host := range hosts {
			db, err := d.Open(host)
			if err != nil {
				return false, "", err
			}
			var sum string
			err = db.QueryRowContext(ctx, query).Scan(&sum)
			_ = db.Close()
			if err != nil {
				return false, "", fmt.Errorf("%s: %w", host, err)
			}
			sums[host], distinct[sum] = sum, true
		}
		return len(distinct) == 1, fmt.Sprint(sums), nil
	})
}

// AwaitAckers waits until every replica of a semi-sync Cluster acknowledges. Before that, a failover may wait for the
// lease.
func (e *Environment) AwaitAckers(ctx context.Context, key client.ObjectKey, limit time.Duration) error {
	return Await(ctx, "all replicas of "+key.String()+" to acknowledge", limit, func(ctx context.Context) (bool, string, error) {
		c, err := e.Cluster(ctx, key)
		if err != nil || !c.Resolved().SemiSyncEnabled() {
			return true, "", err
		}
		if c.Resolved().MayGoAlone() && !c.Status.AcksBegan() {
			return false, "the primary commits alone", nil
		}
		s := &c.Status
		missing := slices.DeleteFunc(slices.Clone(s.InstanceNames), func(name string) bool {
			return name == s.CurrentPrimary || s.SemiSync != nil && slices.Contains(s.SemiSync.Ackers, name)
		})
		return len(missing) == 0, fmt.Sprintf("%v do not", missing), nil
	})
}
