package cmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// newRequest connects and reads the named Cluster, or the only one of the namespace.
func newRequest(ctx context.Context, o Options, name string) (*request, *api.Cluster, error) {
	c, namespace, err := o.Connect()
	if err != nil {
		return nil, nil, err
	}
	r := &request{o: o, c: c, cluster: client.ObjectKey{Namespace: namespace, Name: name}}
	cluster, err := r.read(ctx)
	return r, cluster, err
}

// edit changes the Cluster's spec and returns the stored result. It writes nothing if change leaves the spec as it is.
func (r *request) edit(ctx context.Context, change func(*api.Cluster) error) (edited *api.Cluster, err error) {
	err = retry.RetryOnConflict(conflictBackoff, func() error {
		c, err := r.read(ctx)
		if err != nil {
			return err
		}
		edited = c.DeepCopy()
		if err := change(edited); err != nil || equality.Semantic.DeepEqual(c.Spec, edited.Spec) {
			return err
		}
		return r.patchCluster(ctx, c, edited)
	})
	return edited, err
}

// patchCluster stores a change, and warns of each line that a manifest will set back.
func (r *request) patchCluster(ctx context.Context, before, after *api.Cluster) error {
	changes, err := managedChanges(before, after)
	if err != nil {
		return err
	}
	if err := r.c.Patch(ctx, after, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), fieldOwner); err != nil {
		return permitted(err, fmt.Sprintf("patch the Cluster %s", before.Name))
	}
	for _, change := range changes {
		if warning := change.Warning(before, after); warning != "" {
			r.warn("%s", warning)
		}
	}
	return nil
}

// completeCluster offers the names of Clusters for the first argument, and nothing for the others.
func completeCluster(o Options) cobra.CompletionFunc {
	return completeWith(o, func(context.Context, client.Client, *api.Cluster) []string { return nil })
}

// splitLast splits [CLUSTER] VALUE. The Cluster's name is empty if it was omitted.
func splitLast(args []string) (cluster, value string) {
	return first(args[:len(args)-1]), args[len(args)-1]
}
