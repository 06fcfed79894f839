package v1alpha1

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"gomodules.xyz/jsonpatch/v2"
	admissionv1 "k8s.io/api/admission/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

// readable answers for an object that does not decode as a T: a text where a number belongs, or a number that none of its kind holds. Before
// the schema is asked it says nothing, since the API server's answer is better; after that it refuses with the field.
type readable[T any] struct {
	admission.Handler
	// afterSchema tells that the API server has found nothing wrong.
	afterSchema bool
}

// Handle implements admission.Handler.
func (r readable[T]) Handle(ctx context.Context, request admission.Request) admission.Response {
	if err := json.Unmarshal(request.Object.Raw, new(T)); err != nil && len(request.Object.Raw) > 0 {
		if !r.afterSchema {
			return admission.Allowed("")
		}
		return admission.Denied(unreadable(err).Error())
	}
	// What is stored may be none either, if it was stored past everybody: it is to be replaced.
	if request.Operation == admissionv1.Update && json.Unmarshal(request.OldObject.Raw, new(T)) != nil {
		request.Operation, request.OldObject.Raw = admissionv1.Create, nil
	}
	response := r.Handler.Handle(ctx, request)
	// A field that is not there is null where its type has no other way to say so. The schema would refuse that, and not what is wrong.
	response.Patches = slices.DeleteFunc(response.Patches, func(p jsonpatch.Operation) bool { return p.Operation == "add" && p.Value == nil })
	return response
}

// unreadable names the field that cannot be read.
func unreadable(err error) *field.Error {
	if wrong, is := errors.AsType[*json.UnmarshalTypeError](err); is {
		return field.Invalid(field.NewPath(wrong.Field), wrong.Value, fmt.Sprintf("is no %s: use one", wrong.Type))
	}
	return field.Invalid(spec, nil, err.Error())
}

var spec = field.NewPath("spec")
