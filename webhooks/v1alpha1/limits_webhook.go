package v1alpha1

import (
	"context"
	"fmt"
	"reflect"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

const (
	maxRefusals = 20      // errors, or warnings
	maxFinding  = 1 << 10 // bytes
	maxMessage  = 8 << 10 // bytes
)

// enforceLimits makes a webhook refuse an oversized object or quantity before any other check, and keeps its responses short.
// The webhook decodes its objects into the type of empty.
func enforceLimits(empty runtime.Object, w *admission.Webhook) *admission.Webhook {
	next, t := w.Handler, reflect.TypeOf(empty)
	_, pod := empty.(*corev1.Pod)
	w.Handler = admission.HandlerFunc(func(ctx context.Context, request admission.Request) admission.Response {
		// A stored quantity must not make the update that corrects it time out.
		request.OldObject.Raw, _ = slowQuantities(t, request.OldObject.Raw)
		_, errs := slowQuantities(t, request.Object.Raw)
		if !pod { // an application's Pod may be as large as Kubernetes allows
			errs = append(exceeded(request.OldObject.Raw, request.Object.Raw), errs...)
		}
		if len(errs) == 0 {
			return brief(next.Handle(ctx, request))
		}
		var refusal admission.Response
		kind := schema.GroupKind{Group: request.Kind.Group, Kind: request.Kind.Kind}
		refusal.Result = &apierrors.NewInvalid(kind, request.Name, firstErrors(errs)).ErrStatus
		return brief(refusal)
	})
	return w
}

// firstErrors returns the first errors, and one that counts the rest. Call it before joining errors, which takes quadratic time.
func firstErrors(errs field.ErrorList) field.ErrorList {
	return first(errs, func(rest int) *field.Error {
		return field.Invalid(field.NewPath("spec"), field.OmitValueType{}, fmt.Sprintf("%d more errors are not shown", rest))
	})
}

func first[T any](all []T, summary func(rest int) T) []T {
	if len(all) <= maxRefusals {
		return all
	}
	const kept = maxRefusals - 1
	return append(all[:kept:kept], summary(len(all)-kept))
}

func brief(r admission.Response) admission.Response {
	r.Warnings = first(r.Warnings, func(rest int) string { return fmt.Sprintf("%d more warnings are not shown", rest) })
	for i, warning := range r.Warnings {
		r.Warnings[i] = shorten(warning, maxFinding)
	}
	if r.Result == nil {
		return r
	}
	r.Result.Message = shorten(r.Result.Message, maxMessage)
	if d := r.Result.Details; d != nil {
		d.Name = shorten(d.Name, maxFinding)
		d.Causes = d.Causes[:min(len(d.Causes), maxRefusals)]
		for i, cause := range d.Causes {
			d.Causes[i].Field, d.Causes[i].Message = shorten(cause.Field, maxPath), shorten(cause.Message, maxFinding)
		}
	}
	return r
}

// shorten removes the middle, because a message begins with the field and ends with the remedy.
func shorten(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	const gap = "..."
	half := (limit - len(gap)) / 2
	return strings.ToValidUTF8(text[:half]+gap+text[len(text)-half:], "")
}
