package cmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// declaredKind finds and drops the objects of one kind, Database or DatabaseUser.
type declaredKind[T client.Object] struct {
	name        string
	newList     func() client.ObjectList
	declaration func(T) declaration
}

// list returns the objects that belong to a Cluster.
func (k declaredKind[T]) list(ctx context.Context, r *request, c *api.Cluster) ([]T, error) {
	list := k.newList()
	if err := r.c.List(ctx, list, client.InNamespace(c.Namespace)); err != nil {
		return nil, declarationError(err, "list "+k.name+"s")
	}
	items, err := meta.ExtractList(list)
	if err != nil {
		return nil, fmt.Errorf("listing %ss: %w", k.name, err)
	}
	var out []T
	for _, item := range items {
		if object, ok := item.(T); ok && k.declaration(object).cluster == c.Name {
			out = append(out, object)
		}
	}
	return out, nil
}

// listCommand is the verb list. It prints the given columns of each object, then its state.
func (k declaredKind[T]) listCommand(o Options, header []string, columns func(T) []string) *cobra.Command {
	short := "List the " + k.name + " objects of a Cluster"
	return listCommand(o, strings.ToLower(k.name), short, func(ctx context.Context, r *request, c *api.Cluster) error {
		all, err := k.list(ctx, r, c)
		if err != nil {
			return err
		}
		rows := [][]string{append(header, "STATE")}
		for _, object := range all {
			_, state := appliedState(k.declaration(object).status, object.GetGeneration())
			rows = append(rows, append(columns(object), state))
		}
		return r.table(rows, c.Name+" has no "+k.name+" objects")
	})
}

// dropTarget is the schema or account that a user wants to drop.
type dropTarget[T client.Object] struct {
	// what names it in messages. extent ends the confirmation question with what else is dropped.
	what, extent string
	declaredBy   func(T) bool
}

// dropCommand completes the verb drop. until is what --wait waits for.
func (k declaredKind[T]) dropCommand(o Options, cmd *cobra.Command, until string, target func(name string) dropTarget[T]) *cobra.Command {
	w, yes := waiting{}, false
	cmd = named(o, cmd, func(ctx context.Context, r *request, c *api.Cluster, name string) error {
		if err := refuseDeferredDrop(c); err != nil {
			return err
		}
		t := target(name)
		d, err := k.only(ctx, r, c, t)
		if err != nil {
			return err
		}
		if err := confirm(o, yes, fmt.Sprintf("Drop %s of %s%s?", t.what, c.Name, t.extent)); err != nil {
			return err
		}
		return r.drop(ctx, d, w)
	})
	w.flags(cmd, until, appliedTimeout)
	yesFlag(cmd, &yes)
	return cmd
}

// errAmbiguous is returned when several objects declare one name.
var errAmbiguous = errors.New("several objects declare it: delete the right one with kubectl")

// only returns the one declaration of a target.
func (k declaredKind[T]) only(ctx context.Context, r *request, c *api.Cluster, t dropTarget[T]) (declaration, error) {
	all, err := k.list(ctx, r, c)
	if err != nil {
		return declaration{}, err
	}
	switch found := slices.DeleteFunc(all, func(object T) bool { return !t.declaredBy(object) }); len(found) {
	case 0:
		return declaration{}, fmt.Errorf("no object declares %s in %s: see kubectl cnmsql %s list %s", t.what, c.Name, strings.ToLower(k.name), c.Name)
	case 1:
		return k.declaration(found[0]), nil
	}
	return declaration{}, fmt.Errorf("%s: %w", t.what, errAmbiguous)
}
