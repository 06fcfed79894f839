package cmd

import (
	"context"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	api "cnmsql.co/operator/api/v1alpha1"
)

// This file has what the commands for Database and DatabaseUser objects share.

const appliedTimeout = 2 * time.Minute

// declaration is a Database or a DatabaseUser.
type declaration struct {
	kind, cluster string
	object        client.Object
	// status and policy point into object.
	status *api.AppliedStatus
	policy *api.DropPolicy
}

func (d declaration) String() string { return d.kind + " " + d.object.GetName() }

// objectName derives the name of an object from its Cluster and its name in the server.
func objectName(cluster, name string) (string, error) {
	derived := cluster + "-" + strings.ToLower(strings.ReplaceAll(name, "_", "-"))
	if len(validation.IsDNS1123Subdomain(derived)) > 0 {
		return "", fmt.Errorf("cannot derive an object name from %q: use letters, digits, _ and -, or write a manifest with spec.name", name)
	}
	return derived, nil
}

// declare creates the object and, with --wait, waits until it has been applied.
func (r *request) declare(ctx context.Context, d declaration, w waiting) error {
	if err := r.c.Create(ctx, d.object, fieldOwner); err != nil {
		return declarationError(err, "create "+d.String())
	}
	r.say("%s created", d)
	if !w.wait {
		return nil
	}
	undo := fmt.Sprintf("kubectl delete %s.%s %s", strings.ToLower(d.kind), api.GroupVersion.Group, d.object.GetName())
	return w.until(ctx, r.o.Out, undo, func(ctx context.Context) (bool, string, error) {
		if err := r.reread(ctx, d); err != nil {
			return false, "", err
		}
		done, how := appliedState(d.status, d.object.GetGeneration())
		return done, fmt.Sprintf("%s: %s", d, how), nil
	})
}

// reread replaces the object with the stored one.
func (r *request) reread(ctx context.Context, d declaration) error {
	*d.status = api.AppliedStatus{} // decoding keeps fields that the answer omits
	return r.c.Get(ctx, client.ObjectKeyFromObject(d.object), d.object)
}

func appliedState(s *api.AppliedStatus, generation int64) (applied bool, how string) {
	switch {
	case s.Applied == nil || s.ObservedGeneration != generation:
		return false, "waiting for the operator"
	case *s.Applied:
		return true, "applied"
	}
	return false, "not applied: " + s.Message
}

// drop deletes the object with reclaimPolicy delete, so that the operator drops what it declares.
func (r *request) drop(ctx context.Context, d declaration, w waiting) error {
	if err := r.armDrop(ctx, d, w); err != nil {
		return err
	}
	if tool := applierOf(d.object); tool != "" {
		r.warn("the next apply by %q creates %s again. Remove it from your manifests in Git", tool, d)
	}
	uid := d.object.GetUID()
	if err := r.c.Delete(ctx, d.object, client.Preconditions{UID: &uid}); err != nil {
		return declarationError(err, "delete "+d.String())
	}
	r.say("%s deleted", d)
	if !w.wait {
		return nil
	}
	return w.until(ctx, r.o.Out, "restore from a backup", func(ctx context.Context) (bool, string, error) {
		err := r.reread(ctx, d)
		if apierrors.IsNotFound(err) {
			return true, "dropped", nil
		}
		return false, strings.TrimSuffix("dropping: "+d.status.Message, ": "), err
	})
}

// armDrop sets reclaimPolicy delete and waits for the operator's finalizer, without which a deletion drops nothing.
func (r *request) armDrop(ctx context.Context, d declaration, w waiting) error {
	err := retry.RetryOnConflict(conflictBackoff, func() error {
		if err := r.reread(ctx, d); err != nil || *d.policy == api.DropPolicyDelete {
			return err
		}
		before, _ := d.object.DeepCopyObject().(client.Object)
		*d.policy = api.DropPolicyDelete
		return r.c.Patch(ctx, d.object, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), fieldOwner)
	})
	if err != nil {
		return declarationError(err, "patch "+d.String())
	}
	return w.until(ctx, r.o.Out, "set spec.reclaimPolicy of "+d.String()+" to retain", func(ctx context.Context) (bool, string, error) {
		if err := r.reread(ctx, d); err != nil {
			return false, "", err
		}
		if controllerutil.ContainsFinalizer(d.object, api.FinalizerDrop) {
			return true, d.String() + " has reclaimPolicy delete", nil
		}
		progress := "waiting for the operator to accept reclaimPolicy delete; " + d.String() + " has not been deleted yet"
		if d.status.Message != "" {
			progress += ", and must be applied first: " + d.status.Message
		}
		return false, progress, nil
	})
}

func declarationError(err error, what string) error {
	if meta.IsNoMatchError(err) {
		return fmt.Errorf("cannot %s: its CRD is missing; install the operator's current manifests (%w)", what, err)
	}
	return permitted(err, what)
}

// table prints rows in aligned columns, or the text none if there is only the header.
func (r *request) table(rows [][]string, none string) error {
	if len(rows) == 1 {
		r.say("%s", none)
		return nil
	}
	out := tabwriter.NewWriter(r.o.Out, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		_, _ = fmt.Fprintln(out, strings.Join(row, "\t"))
	}
	return out.Flush()
}
