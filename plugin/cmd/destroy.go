package cmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

func destroyCommand(o Options) *cobra.Command {
	yes := false
	cmd := &cobra.Command{
		Use:   "destroy [CLUSTER] INSTANCE",
		Short: "Delete the PVCs of an instance removed by a scale-down",
		Long: "Delete the PVCs that a scale-down left behind. The volumes are deleted too, unless their reclaim policy is Retain. " +
			"Backups are not affected. For a current instance, use reinit to re-clone it or kubectl scale to remove it. " +
			namesInstance + " " + namesCluster,
		Example: "  kubectl cnmsql destroy demo 4",
		Args:    arguments(1, 2),
		ValidArgsFunction: completeWith(o, func(ctx context.Context, c client.Client, cluster *api.Cluster) []string {
			d := destruction{o: o, c: c, cluster: cluster}
			of, _ := d.left(ctx)
			return slices.Sorted(maps.Keys(of))
		}),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, cluster, instance, err := instanceOf(cmd.Context(), o, args)
			if err != nil {
				return err
			}
			d := destruction{o: o, c: c}
			return d.run(cmd.Context(), cluster, instance, yes)
		},
	}
	yesFlag(cmd, &yes)
	return cmd
}

// destruction is a request to delete a removed instance's PVCs.
type destruction struct {
	o       Options
	c       client.Client
	cluster *api.Cluster
}

func (d *destruction) run(ctx context.Context, key client.ObjectKey, asked string, yes bool) (err error) {
	if d.cluster, err = find(ctx, d.c, key.Namespace, key.Name); err != nil {
		return err
	}
	claims, err := d.claims(ctx, asked)
	if err != nil {
		return err
	}
	names := make([]string, 0, len(claims))
	for _, claim := range claims {
		names = append(names, claim.Name)
		_, _ = fmt.Fprintf(d.o.Out, "%s: %s, created %s\n", claim.Name, cmp.Or(claim.Status.Capacity.Storage().String(), "no size yet"), claim.CreationTimestamp.Format("2006-01-02 15:04"))
	}
	if d.cluster.BackupStore().IsSet() {
		_, _ = fmt.Fprintf(d.o.Out, "The backups and the binary log archive of %s are not affected.\n", d.cluster.Name)
	}
	if a := d.cluster.Status.ContinuousArchiving; a != nil && a.MissingGTIDs != "" {
		_, _ = fmt.Fprintf(d.o.Out, "The archive lacks %s, and these volumes may hold the last copy in a binary log.\n", a.MissingGTIDs)
	}
	if err := confirm(d.o, yes, "Delete "+strings.Join(names, ", ")+" and all their data?"); err != nil {
		return err
	}
	for _, claim := range claims {
		// Delete only the PVC that was shown: one that was created meanwhile has another UID.
		err := d.c.Delete(ctx, &claim, client.Preconditions{UID: &claim.UID})
		if apierrors.IsForbidden(err) {
			return fmt.Errorf("you are not allowed to delete the PVC %s: %w", claim.Name, err)
		}
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting the PVC %s: %w", claim.Name, err)
		}
		_, _ = fmt.Fprintf(d.o.Out, "PVC %s deleted\n", claim.Name)
	}
	return nil
}

// claims returns the instance's PVCs, if the instance was removed.
func (d *destruction) claims(ctx context.Context, asked string) ([]corev1.PersistentVolumeClaim, error) {
	if name, err := resolve(d.cluster, asked); err == nil {
		return nil, fmt.Errorf("%s is a current instance of %s. To re-clone it: kubectl cnmsql reinit %s %s. To remove a replica: "+
			"kubectl scale mysql %s --replicas=%d, which removes a diverged or broken replica, or else the newest, and keeps its PVCs until you destroy them",
			name, d.cluster.Name, d.cluster.Name, name, d.cluster.Name, max(d.cluster.Spec.Instances-1, 1))
	}
	of, err := d.left(ctx)
	if err != nil {
		return nil, err
	}
	name := asked
	if _, is := of[name]; !is {
		name = d.cluster.Name + "-" + asked
	}
	if len(of[name]) == 0 {
		return nil, fmt.Errorf("the Cluster %s has no PVCs of a removed instance %q; %s", d.cluster.Name, asked, alternatives(of))
	}
	pod := &corev1.Pod{}
	switch err := d.c.Get(ctx, client.ObjectKey{Namespace: d.cluster.Namespace, Name: name}, pod); {
	case err == nil:
		return nil, fmt.Errorf("the Pod %s still uses the PVCs: retry when it is gone", name)
	case !apierrors.IsNotFound(err):
		return nil, fmt.Errorf("checking that the Pod %s is gone: %w", name, err)
	}
	return of[name], nil
}

// left returns the PVCs of removed instances, by instance.
func (d *destruction) left(ctx context.Context) (map[string][]corev1.PersistentVolumeClaim, error) {
	if s := d.cluster.Status; len(s.InstanceNames) == 0 || s.CurrentPrimary == "" {
		return nil, fmt.Errorf("the status of %s lists no instances or no primary, so any PVC may be in use: see kubectl cnmsql explain %s", d.cluster.Name, d.cluster.Name)
	}
	list := &corev1.PersistentVolumeClaimList{}
	if err := d.c.List(ctx, list, client.InNamespace(d.cluster.Namespace), client.MatchingLabels(d.cluster.Selector())); err != nil {
		return nil, fmt.Errorf("listing PVCs: %w", err)
	}
	of := map[string][]corev1.PersistentVolumeClaim{}
	for _, claim := range list.Items {
		instance := claim.Labels[api.LabelInstance]
		if objects.BelongsTo(&claim, d.cluster) && objects.Removed(d.cluster, instance) {
			of[instance] = append(of[instance], claim)
		}
	}
	return of, nil
}

// alternatives lists the alternatives, for the end of an error message.
func alternatives(of map[string][]corev1.PersistentVolumeClaim) string {
	if len(of) == 0 {
		return "no removed instance has PVCs"
	}
	return "removed instances with PVCs: " + strings.Join(slices.Sorted(maps.Keys(of)), ", ")
}
