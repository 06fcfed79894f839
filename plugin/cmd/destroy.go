package cmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

func destroyCommand(o Options) *cobra.Command {
	yes := false
	cmd := &cobra.Command{
		Use:   "destroy [CLUSTER] INSTANCE",
		Short: "Discard the data of an instance that was removed",
		Long: "Discard the volume claims of an instance that the Cluster does not have any more: scaling down keeps them. With them go the\n" +
			"volumes, unless their class retains these. An instance that the Cluster has is refused: reinit makes its data anew, and\n" +
			"kubectl scale removes a replica. INSTANCE is a name (demo-3) or a number (3). CLUSTER may be left out when the namespace\n" +
			"has only one. Backups are not affected.",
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
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

// destruction is one request.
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
		_, _ = fmt.Fprintf(d.o.Out, "%s: %s, made %s\n", claim.Name, cmp.Or(claim.Status.Capacity.Storage().String(), "no size yet"), claim.CreationTimestamp.Format("2006-01-02 15:04"))
	}
	if d.cluster.BackupStore().IsSet() {
		_, _ = fmt.Fprintf(d.o.Out, "The backups and the binary log archive of %s are not affected.\n", d.cluster.Name)
	}
	if a := d.cluster.Status.ContinuousArchiving; a != nil && a.MissingGTIDs != "" {
		_, _ = fmt.Fprintf(d.o.Out, "The archive lacks %s, and these volumes may hold the last copy in a binary log.\n", a.MissingGTIDs)
	}
	if err := confirm(d.o, yes, "Discard "+strings.Join(names, ", ")+", with all that is in them?"); err != nil {
		return err
	}
	for _, claim := range claims {
		// The very claim that was shown: one that was made meanwhile has another UID.
		err := d.c.Delete(ctx, &claim, client.Preconditions{UID: &claim.UID})
		if apierrors.IsForbidden(err) {
			return fmt.Errorf("you may not delete the volume claim %s: %w", claim.Name, err)
		}
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting the volume claim %s: %w", claim.Name, err)
		}
		_, _ = fmt.Fprintf(d.o.Out, "volume claim %s deleted\n", claim.Name)
	}
	return nil
}

// claims are those of the instance, if it is one that was removed.
func (d *destruction) claims(ctx context.Context, asked string) ([]corev1.PersistentVolumeClaim, error) {
	if name, err := resolve(d.cluster, asked); err == nil {
		return nil, fmt.Errorf("%s is an instance of %s, and would be cloned anew at once. To make its data anew: kubectl cnmsql reinit %s %s. To have one instance fewer: "+
			"kubectl scale mysql %s --replicas=%d, which removes a diverged or broken replica, or else the newest, and keeps its volume claims; then destroy that",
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
		return nil, fmt.Errorf("the Cluster %s has no volume claims of a removed instance %q; %s", d.cluster.Name, asked, thereAre(of))
	}
	pod := &corev1.Pod{}
	switch err := d.c.Get(ctx, client.ObjectKey{Namespace: d.cluster.Namespace, Name: name}, pod); {
	case err == nil:
		return nil, fmt.Errorf("the Pod %s still uses them: ask again when it is gone", name)
	case !apierrors.IsNotFound(err):
		return nil, errors.Join(errors.New("whether its Pod is gone is not known"), err)
	}
	return of[name], nil
}

// left are the claims that removed instances left, by instance.
func (d *destruction) left(ctx context.Context) (map[string][]corev1.PersistentVolumeClaim, error) {
	if s := d.cluster.Status; len(s.InstanceNames) == 0 || s.CurrentPrimary == "" {
		return nil, fmt.Errorf("the status of %s does not tell which instances and which primary it has, so that any data may be in use: see kubectl cnmsql explain %s", d.cluster.Name, d.cluster.Name)
	}
	list := &corev1.PersistentVolumeClaimList{}
	if err := d.c.List(ctx, list, client.InNamespace(d.cluster.Namespace), client.MatchingLabels(d.cluster.Selector())); err != nil {
		return nil, fmt.Errorf("listing volume claims: %w", err)
	}
	of := map[string][]corev1.PersistentVolumeClaim{}
	for _, claim := range list.Items {
		instance := claim.Labels[api.LabelInstance]
		if metav1.IsControlledBy(&claim, d.cluster) && objects.Removed(d.cluster, instance) {
			of[instance] = append(of[instance], claim)
		}
	}
	return of, nil
}

// thereAre is for the end of an error message.
func thereAre(of map[string][]corev1.PersistentVolumeClaim) string {
	if len(of) == 0 {
		return "none was left by any"
	}
	return "there are those of: " + strings.Join(slices.Sorted(maps.Keys(of)), ", ")
}
