package apply

import (
	"context"
	"errors"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Result is the outcome of applying several objects.
type Result struct {
	// Written counts the objects that were created or changed.
	Written int
	// Foreign has the names that objects of another owner occupy.
	Foreign []*ForeignError
	// Err joins all other errors. An error for one object does not block the others.
	Err error
}

// All applies every object, and continues after an error.
func All[T client.Object](ctx context.Context, c client.Client, manager string, owner client.Object, desired []T) Result {
	var r Result
	for _, o := range desired {
		changed, err := Apply(ctx, c, manager, owner, o)
		var taken *ForeignError
		switch {
		case errors.As(err, &taken):
			r.Foreign = append(r.Foreign, taken)
		case err != nil:
			r.Err = errors.Join(r.Err, err)
		case changed:
			r.Written++
		}
	}
	return r
}

// And merges two results.
func (r Result) And(other Result) Result {
	return Result{
		Written: r.Written + other.Written,
		Foreign: append(r.Foreign, other.Foreign...),
		Err:     errors.Join(r.Err, other.Err),
	}
}

// ForeignMessage describes the foreign objects in one sentence; empty if there are none.
func (r Result) ForeignMessage() string {
	texts := make([]string, 0, len(r.Foreign))
	for _, f := range r.Foreign {
		texts = append(texts, f.Error())
	}
	return strings.Join(texts, "; ")
}
