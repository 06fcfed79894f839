package cmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/requests"
)

func resizeCommand(o Options) *cobra.Command {
	w, z := waiting{}, resize{}
	cmd := &cobra.Command{
		Use:               "resize [CLUSTER] SIZE",
		Short:             "Expand the volumes of all instances",
		Long:              "Set spec.storage.size. The StorageClass must allow volume expansion. You can lower the size again until all volumes have reached it. To shrink volumes, edit the spec: the operator then replaces the instances. " + namesCluster,
		Example:           "  kubectl cnmsql resize demo 200Gi --wait",
		Args:              arguments(1, 2),
		ValidArgsFunction: completeCluster(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := z.submit(cmd.Context(), o, args); err != nil || !w.wait {
				return err
			}
			return z.complete(cmd.Context(), w, "resize to the earlier size, unless all volumes have grown", z.look)
		},
	}
	w.flags(cmd, "all volumes have the size", 15*time.Minute)
	cmd.Flags().BoolVar(&z.binlog, "binlog", false, "expand spec.binlogStorage instead")
	return cmd
}

// resize is a request for larger volumes.
type resize struct {
	*request
	size   resource.Quantity
	binlog bool
}

func (z *resize) submit(ctx context.Context, o Options, args []string) (err error) {
	name, size := splitLast(args)
	if z.size, err = podlayout.ParseQuantity(size); err != nil {
		return fmt.Errorf("invalid size %q: expected a quantity such as 200Gi", size)
	}
	if z.request, _, err = newRequest(ctx, o, name); err != nil {
		return err
	}
	if _, err = z.edit(ctx, z.apply); err != nil {
		return err
	}
	z.say("expansion of the volumes of %s to %s requested", z.cluster.Name, &z.size)
	return nil
}

func (z *resize) apply(c *api.Cluster) error {
	storage := &c.Spec.Storage
	least, binlog := c.Status.ReachedStorage.Sizes()
	stored := cmp.Or(c.Status.Storage, &api.StorageStatus{})
	accepted := stored.Data
	if z.binlog {
		least, accepted = binlog, stored.Binlog
		if storage = c.Spec.BinlogStorage; storage == nil {
			return fmt.Errorf("%s has no spec.binlogStorage: its binary logs are on the data volume, so omit --binlog", c.Name)
		}
	}
	if least == nil || least.Cmp(storage.Size) > 0 {
		least = &storage.Size
	}
	// The spec may have a lower size than the volumes, while a move is blocked or running.
	if has := max(accepted.Bytes, accepted.FormerBytes); least.CmpInt64(has) < 0 {
		least = resource.NewQuantity(has, resource.BinarySI)
	}
	if z.size.Cmp(*least) < 0 {
		return fmt.Errorf("%s is less than the current size %s, and volumes cannot shrink in place: "+
			"to replace the instances with smaller ones, lower the size in the spec", &z.size, least)
	}
	before := c.DeepCopy()
	storage.Size = z.size
	requests.RecordResizeCommand(before, c)
	return nil
}

func (z *resize) look(ctx context.Context) (done bool, how string, err error) {
	c, err := z.read(ctx)
	if err != nil {
		return false, "", err
	}
	ready := meta.FindStatusCondition(c.Status.Conditions, api.ConditionVolumesReady)
	if ready != nil && ready.ObservedGeneration == c.Generation &&
		(ready.Reason == api.ReasonResizeRefused || ready.Reason == api.ReasonResizeFailed || ready.Reason == api.ReasonVolumeDeleted) {
		return false, "", errors.New(ready.Message)
	}
	claims := &corev1.PersistentVolumeClaimList{}
	if err := z.c.List(ctx, claims, client.InNamespace(c.Namespace), client.MatchingLabels(c.Selector())); err != nil {
		return false, "", permitted(err, "list PersistentVolumeClaims")
	}
	expanded := map[string]bool{}
	for n := range claims.Items {
		claim := &claims.Items[n]
		expanded[claim.Name] = claim.Status.Capacity.Storage().Cmp(z.size) >= 0
	}
	var left []string
	for _, name := range c.Status.InstanceNames {
		if z.binlog {
			name = api.BinlogPVCName(name)
		}
		if !expanded[name] {
			left = append(left, name)
		}
	}
	all := len(c.Status.InstanceNames)
	how = fmt.Sprintf("%d of %d volumes have %s", all-len(left), all, &z.size)
	if len(left) > 0 {
		how += "; remaining: " + strings.Join(left, ", ")
	}
	return len(left) == 0, how, nil
}
