package v1alpha1

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	jsonpatch "github.com/evanphx/json-patch/v5"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
)

func defaults(objects client.Reader) *admission.Webhook {
	handle := func(ctx context.Context, request admission.Request) admission.Response {
		return mutate(ctx, objects, request)
	}
	return (&admission.Webhook{Handler: admission.HandlerFunc(handle)}).WithRecoverPanic(true)
}

// mutate converts shorthand to its stored form and adds the defaults that a stored Cluster keeps.
func mutate(ctx context.Context, objects client.Reader, request admission.Request) admission.Response {
	raw, errs := expandShorthand(request.Object.Raw, decode(request.OldObject.Raw))
	if len(errs) > 0 {
		return admission.Denied(firstErrors(errs).ToAggregate().Error())
	}
	if errs = wrongUnits(raw); len(errs) > 0 {
		refusal := admission.Denied("")
		refusal.Result = &apierrors.NewInvalid(api.GroupVersion.WithKind("Cluster").GroupKind(), request.Name, firstErrors(errs)).ErrStatus
		return refusal
	}
	// The schema has the better message for any other object that does not decode.
	if c := decode(raw); c != nil && c.DeletionTimestamp == nil {
		c.Namespace = request.Namespace
		stored := decode(request.OldObject.Raw)
		var err error
		if raw, err = addDefaults(raw, c, stored, fieldManager(request), cpuDefault(ctx, objects, c, stored)); err != nil {
			return admission.Errored(http.StatusInternalServerError, field.InternalError(spec, err))
		}
	}
	return admission.PatchResponseFromRaw(request.Object.Raw, raw)
}

// decode returns nil if raw is not a Cluster.
func decode(raw []byte) *api.Cluster {
	c := &api.Cluster{}
	if json.Unmarshal(raw, c) != nil {
		return nil
	}
	return c
}

// addDefaults applies to raw only what defaulting changes in c. Encoding c instead would rewrite the user's durations
// and quantities, 1000ms as 1s and 1024Mi as 1Gi, which GitOps tools show as drift.
func addDefaults(raw []byte, c, stored *api.Cluster, manager string, cpu *resource.Quantity) ([]byte, error) {
	before, err := json.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("encoding the Cluster: %w", err)
	}
	recordResize(c, stored, manager)
	keepArchiving(c, stored)
	completeVerification(raw, c, stored)
	c.DefaultStored(stored)
	defaultCPURequest(c, cpu)
	defaultServerIDBase(c, stored)
	defaultAuditFilter(c, stored)
	defaultSecureTransport(c, stored)
	after, err := json.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("encoding the defaults: %w", err)
	}
	patch, err := jsonpatch.CreateMergePatch(before, after)
	if err != nil {
		return nil, fmt.Errorf("comparing the defaults: %w", err)
	}
	return jsonpatch.MergePatch(raw, patch)
}
