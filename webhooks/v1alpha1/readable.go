package v1alpha1

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	admissionv1 "k8s.io/api/admission/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

// readable refuses an object that passed the schema but does not decode as a T, such as one with a number out of range.
type readable[T any] struct{ admission.Handler }

// Handle implements admission.Handler.
func (r readable[T]) Handle(ctx context.Context, request admission.Request) admission.Response {
	if err := json.Unmarshal(request.Object.Raw, new(T)); err != nil && len(request.Object.Raw) > 0 {
		return admission.Denied(unreadable(err).Error())
	}
	// The stored object may be undecodable too, if it bypassed all validation. It must remain replaceable.
	if request.Operation == admissionv1.Update && json.Unmarshal(request.OldObject.Raw, new(T)) != nil {
		request.Operation, request.OldObject.Raw = admissionv1.Create, nil
	}
	return r.Handler.Handle(ctx, request)
}

// unreadable names the field that cannot be decoded.
func unreadable(err error) *field.Error {
	if wrong, is := errors.AsType[*json.UnmarshalTypeError](err); is {
		return field.Invalid(field.NewPath(wrong.Field), wrong.Value, fmt.Sprintf("is not a valid %s", wrong.Type))
	}
	return field.Invalid(spec, nil, err.Error())
}

var spec = field.NewPath("spec")
